// Package lan connects processes over a network that a test takes apart: each [Host] is a
// network namespace of its own, and a [Network] passes packets between them, or does not.
//
// The test itself is on the network, too; a box ([box.Run]) keeps that away from the machine.
//
//	n, err := lan.New(3)
//	cmd := exec.Command(…)
//	err = n.Start(0, cmd)  // runs on the first host, whose address is lan.Address(0)
//	n.Cut(0, 1)            // the first host's packets do not reach the second any more
//	n.Isolate(2)           // nor any to or from the third, but those of the test
//	n.Lose(10)             // every tenth packet is lost
//	n.Heal()
//
// # Caveats
//
// Packets vanish without a word, as in a network that is cut, not as on a machine that is
// down. Only IPv4 is passed on. A process that a host started is killed when the network is
// closed.
package lan

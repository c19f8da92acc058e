// Package lan connects processes over a virtual network that a test can partition. Each [Host] is a
// network namespace, and a [Network] forwards or drops the packets between them.
//
// The test process is on the network too; [box.Run] isolates it from the machine.
//
//	n, err := lan.New(3)
//	cmd := exec.Command(…)
//	err = n.Start(0, cmd)  // runs on the first host, whose address is lan.Address(0)
//	n.Cut(0, 1)            // drops packets from the first host to the second
//	n.Isolate(2)           // drops packets to and from the third, except the test's
//	n.Lose(10)             // drops every tenth packet
//	n.Heal()
//
// # Caveats
//
// Packets are dropped silently, as in a partition; the sender gets no error, as it might from a
// machine that is down. Only IPv4 is forwarded. Closing the network kills the processes that its
// hosts started.
package lan

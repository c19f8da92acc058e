package replica_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/blobtest"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// story is one random life of a cluster.
type story struct {
	*world

	t      *testing.T
	random *rand.Rand
	blobs  map[abi.Digest][]byte
	seed   int
	// struck counts the faults by name.
	struck map[string]int
}

func (s *story) chance(percent int) bool { return s.random.IntN(100) < percent }

// healthy returns the nodes without a fault.
func (s *story) healthy() []*member {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(m *member) bool {
		return m.fault != none || len(m.cut) > 0
	})
}

// publish commits some blobs while some nodes end at any change of their disks. They are back
// before anything else happens.
func (s *story) publish() {
	ending := s.pick()
	for _, m := range ending {
		m.disk.DieAfter(s.random.IntN(60))
	}
	for range 6 {
		s.seed++
		size := 1 + s.random.IntN(3000)
		if s.chance(20) {
			size += blob.ChunkBytes
		}
		data := content(s.seed, size)
		m := s.nodes[s.random.IntN(len(s.nodes))]
		if _, err := m.publish(data); err == nil {
			s.blobs[abi.SumDigest(data)] = data
		}
	}
	for _, m := range ending {
		m.crash(s.random)
	}
}

// pick returns as many nodes as a blob may lose.
func (s *story) pick() []*member {
	nodes := slices.Clone(s.nodes)
	s.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes[:s.copies-1]
}

// strike lets something happen to a node.
func (s *story) strike(m *member) {
	faults := []string{
		"power loss", "new disk", "bit rot", "gone", "silent", "lying", "truncated", "halfway", "cut off",
	}
	f := faults[s.random.IntN(len(faults))]
	s.struck[f]++
	switch f {
	case "power loss":
		m.crash(s.random)
	case "new disk":
		m.end()
		m.disk = blobtest.New()
		m.start()
	case "bit rot":
		for d := range s.blobs {
			if s.chance(50) {
				_ = m.disk.Damage(path(d), 0) // where there is one
			}
		}
	case "cut off":
		s.mu.Lock()
		for _, other := range s.nodes {
			m.cut[other.address()] = true
		}
		s.mu.Unlock()
	default:
		m.set(fault(slices.Index(faults, f)) - 2)
	}
}

// read asserts that every committed blob can be read through a node to which nothing happened.
func (s *story) read(when string) {
	s.t.Helper()
	for d, data := range s.blobs {
		through := s.healthy()
		if err := read(through[s.random.IntN(len(through))], data); err != nil {
			s.t.Fatalf("%s: %s of %v: %v", when, d.Short(), s.holders(d), err)
		}
	}
}

// count asserts that enough living nodes have a good copy of every blob.
func (s *story) count(when string) {
	s.t.Helper()
	for d, data := range s.blobs {
		var good int
		for _, m := range s.nodes {
			if !m.dead && slices.Contains(s.holders(d), m.address()) && m.has(data) {
				good++
			}
		}
		if good < s.copies {
			s.t.Errorf("%s: %s has %d good copies of %d", when, d.Short(), good, s.copies)
		}
	}
}

// rest is long enough to find what is damaged and to replace what is missing.
func rest() { pass(replica.RepairDelayDefault + 65*time.Minute) }

// TestNothingIsLost is the promise of this package: a blob that was committed with k holders is
// read equal whatever happens to k-1 nodes, again and again.
func TestNothingIsLost(t *testing.T) {
	slowtest.Heavy(t)
	const copies, rounds = 3, 5
	struck := make(map[string]int)
	for seed := range uint64(stories()) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inWorld(t, copies, five(), func(t *testing.T, w *world) {
				s := &story{
					world: w, t: t, random: rand.New(rand.NewPCG(seed, 5)), struck: struck,
					blobs: make(map[abi.Digest][]byte),
				}
				for _, m := range w.nodes {
					m.config = func(c *replica.Config) {
						c.CacheBytesMax = -1 // what was read must not help
						c.ScrubBytesPerSecond = 64 << 20
						if seed%50 != 0 { // each failed audit hashes a whole blob twice
							c.AuditInterval = 10 * time.Minute
						}
					}
				}
				w.run()
				for round := range rounds {
					s.publish()
					for _, m := range s.pick() {
						s.strike(m)
					}
					s.read(fmt.Sprintf("round %d, with faults", round))
					rest()
					s.count(fmt.Sprintf("round %d, with faults", round))
					s.read(fmt.Sprintf("round %d, with faults, later", round))
					for _, m := range w.nodes {
						m.set(none)
						w.mu.Lock()
						clear(m.cut)
						w.mu.Unlock()
					}
					rest()
					s.count(fmt.Sprintf("round %d", round))
				}
			})
		})
	}
	t.Log("faults:", struck)
	if len(struck) != 9 {
		t.Errorf("only %d kinds of faults struck", len(struck))
	}
}

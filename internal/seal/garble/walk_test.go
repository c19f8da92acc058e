package garble

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// A walkCase describes an answer that has as many nodes as fit into some bytes.
type walkCase struct{ bytes, scores, wires, steps int }

func (c walkCase) face(tb testing.TB) *Face {
	tb.Helper()
	shape := &forest.Shape{Columns: []forest.Column{{Bits: 4}}}
	newFace := func(nodes int) *Face {
		f, err := NewFace(abi.Digest{1}, shape, c.scores, 16, Sizes{c.wires, nodes, c.steps})
		if err != nil {
			tb.Fatal(err)
		}
		return f
	}

	least := newFace(c.steps)
	return newFace(c.steps + (c.bytes/blockBytes-least.blocks)/(2*least.edgeBlocks()))
}

func TestWalkTime(t *testing.T) {
	for name, c := range map[string]struct {
		walkCase

		micros int
	}{
		"one output":     {walkCase{2 << 20, 1, 1024, 640}, 740},
		"three outputs":  {walkCase{2 << 20, 3, 1024, 640}, 1060},
		"16 outputs":     {walkCase{2 << 20, 16, 1024, 640}, 2020},
		"more steps":     {walkCase{10 << 20, 1, 8192, 6144}, 6244},
		"a large answer": {walkCase{11 << 20, 1, 8192, 6144}, 12388},
	} {
		if got := c.face(t).WalkTime(); got != time.Duration(c.micros)*time.Microsecond {
			t.Errorf("%s: got %v, want %d µs", name, got, c.micros)
		}
	}
}

// scatteredWalk returns a dishonest member's answer, in which each step goes to a random slot and a
// random wire.
func scatteredWalk(f *Face) *Walk {
	size, random := f.edgeBlocks(), rand.New(rand.NewPCG(1, 0))
	w := &Walk{
		face: f, hasher: newHasher(make([]byte, blockBytes)), wires: make([]block, f.Wires),
		tape: bytes.Repeat([]byte{1}, f.AnswerBytes()), nodes: f.blocks - 2*f.Nodes*size,
		edge: make([]uint32, 4*size), pads: make([]block, size),
	}

	// All labels are zero, so a step opens the first edge of its slot.
	slots := random.Perm(f.Nodes)
	w.edge[slotWord] = uint32(slots[0])
	first := slices.Clone(w.edge)
	for i := range f.Steps {
		w.step()
		clear(w.edge)
		w.edge[slotWord], w.edge[wireWord] = uint32(slots[i+1]), random.Uint32N(uint32(f.Wires))

		for k, pad := range w.pads {
			position := w.nodes + 2*slots[i]*size + k
			pad.xor(blockOfWords(w.edge[4*k:])).store(w.tape[position*blockBytes:])
		}
	}

	w.edge = first
	return w
}

// BenchmarkWorstWalk reports the median share of [Face.WalkTime] that a scattered walk takes, if
// neither the answer nor the labels are in a cache. The share should be at most 0.5.
func BenchmarkWorstWalk(b *testing.B) {
	evictor := make([]byte, 256<<20)
	for _, c := range []walkCase{
		{2 << 20, 1, 1024, 640},
		{10 << 20, 1, 8192, 128},
		{10 << 20, 1, 8192, 640},
		{10 << 20, 1, 8192, 6144},
		{10 << 20, 16, 8192, 640},
		{RowBytesMax, 1, 8192, 640},
		{RowBytesMax, 1, 49152, 32768},
		{RowBytesMax, 16, 49152, 32768},
	} {
		name := fmt.Sprintf("MiB=%d/outputs=%d/steps=%d", c.bytes>>20, c.scores, c.steps)
		b.Run(name, func(b *testing.B) {
			w := scatteredWalk(c.face(b))
			first := slices.Clone(w.edge)

			var times []time.Duration
			for b.Loop() {
				for i := 0; i < len(evictor); i += 64 {
					evictor[i]++
				}
				copy(w.edge, first)

				start := time.Now()
				_, intact := w.Run()
				times = append(times, time.Since(start))
				if !intact {
					b.Fatal("the walk has left its path")
				}
			}

			slices.Sort(times)
			median := float64(times[len(times)/2])
			b.ReportMetric(0, "ns/op") // It would include the eviction.
			b.ReportMetric(median/float64(w.face.Steps), "ns/step")
			b.ReportMetric(median/float64(w.face.WalkTime()), "of-budget")
		})
	}
}

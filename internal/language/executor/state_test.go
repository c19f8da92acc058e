package executor

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

func TestLogitsGolden(t *testing.T) {
	for _, k := range allKernels(t) {
		text := ""
		for _, hostile := range []bool{false, true} {
			n := newNetwork(t, 4, 100, 80)
			n.hostile = hostile
			logits := feed(t, n.transformer(small).state(k, nil), n.prompt(70))
			data, _ := binary.Append(nil, binary.LittleEndian, logits)
			sampler := newSampler(t, k, 100, Sampling{Temperature: 0.8, TopP: 0.9, TopK: 40})
			var tokens []int32
			for range 12 {
				tokens = append(tokens, sampler.Sample(logits, n.random.Uint64()))
			}
			text += fmt.Sprintf("%x %d\n", sha256.Sum256(data), tokens)
		}
		goldentest.Equal(t, "testdata/logits.golden", text,
			"Recorded conversations replay only with the same bits.")
	}
}

// withDead inserts dead slots of every kind at random places, and at both ends.
func (n *network) withDead(live []int32, count int) []int32 {
	dead := []int32{0, -1, int32(n.graph.Vocabulary) + 1, math.MinInt32, math.MaxInt32}
	slots := slices.Concat(dead[:1], live, dead[2:3])
	for i := range count - 2 {
		slots = slices.Insert(slots, n.random.IntN(len(slots)), dead[i%len(dead)])
	}
	return slots
}

func TestDeadSlotsAndSplitsChangeNoBit(t *testing.T) {
	pool := cores.New(3)
	defer pool.Close()
	for i := range 12 {
		s := small
		s.causal, s.pooling = i%2 == 0, abi.Pooling(i%3)
		n := newNetwork(t, uint64(i), 50, 200)
		n.hostile = i >= 6
		live := n.transformer(s).prompt(40)
		want := feed(t, n.state(portable{}, nil), live)
		for _, slots := range [][]int32{n.withDead(live, 95), append(make([]int32, 70), live...)} {
			parts := [][]int32{slots}
			if s.causal {
				parts = [][]int32{slots[:1], nil, slots[1:9], slots[9:100], slots[100:]}
			}
			state := n.state(fastest(t), pool)
			var got []float32
			for _, part := range parts {
				got = feed(t, state, part)
			}
			if !sameBits(got, want) || state.Slots() != len(slots) {
				t.Errorf("%+v: %d slots give\n%v, want\n%v", s, state.Slots(), got[:4], want[:4])
			}
		}
	}
}

func TestPoolOfNoLiveSlotIsZero(t *testing.T) {
	for pooling := range abi.PoolMean + 1 {
		n := newNetwork(t, 5, 50, 80)
		x := n.product(n.embed(9), 12, 9)
		s := n.finish(n.must(n.Pool(x, pooling)), 12).state(fastest(t), nil)
		for _, slots := range [][]int32{nil, {0, 51, -7}} {
			if got := feed(t, s, slots); !sameBits(got, make([]float32, 12)) {
				t.Errorf("pooling %d of %v: %v", pooling, slots, got)
			}
		}
	}
}

func TestKeepAndRewind(t *testing.T) {
	for pooling := range abi.PoolMean + 1 {
		shape := small
		shape.pooling = pooling
		n := newNetwork(t, 6, 50, 200).transformer(shape)
		a, b := n.withDead(n.prompt(60), 10), n.prompt(9)
		for _, from := range []int{0, 33, 70, 1000} {
			s, fresh := n.state(fastest(t), nil), n.state(fastest(t), nil)
			feed(t, s, a)
			want := feed(t, fresh, a[:min(from, len(a))])
			s.Keep(fresh.Position())
			if !sameBits(feed(t, s), want) || s.Slots() != len(a) {
				t.Errorf("pooling %d: the slots from %d on are not dead", pooling, from)
			}
			mark := s.Mark()
			feed(t, s, n.prompt(66))
			s.Rewind(mark)
			if !sameBits(feed(t, s, b), feed(t, fresh, b)) || s.Slots() != len(a)+len(b) {
				t.Errorf("pooling %d: wrong output after Keep(%d) and Rewind", pooling, from)
			}
		}
	}
}

func TestPaddingTakesNoPositions(t *testing.T) {
	pool := cores.New(2)
	defer pool.Close()
	for pooling := range abi.PoolMean + 1 {
		shape := small
		shape.pooling = pooling
		n := newNetwork(t, 6, 50, 100).transformer(shape)
		s, live := n.state(fastest(t), pool), n.prompt(110)
		check := func(tokens int) {
			t.Helper()
			got, err := s.Output(t.Context())
			if err != nil || s.Position() != tokens ||
				!sameBits(got, feed(t, n.state(fastest(t), nil), live[:tokens])) {
				t.Fatalf("pooling %d: wrong output after %d tokens; %v", pooling, tokens, err)
			}
			for i, k := 0, 0; i < s.Slots(); i++ {
				if k += int(s.live[i] & 1); s.live[i] != 0 && int32(s.history[i])+1 != live[k-1] {
					t.Fatalf("slot %d has the wrong token", i)
				}
			}
		}
		var marks []Mark
		for part := range slices.Chunk(live, 10) {
			marks = append(marks, s.Mark())
			if err := s.Append(t.Context(), n.withDead(part, 61)); err != nil {
				t.Fatal(err)
			}
			check(min(10*len(marks), 100))
		}
		for i, mark := range slices.Backward(marks) {
			s.Rewind(mark)
			check(10 * i)
		}
	}
}

func TestFailedFeedAppendsNothing(t *testing.T) {
	n := newNetwork(t, 7, 50, 100).transformer(small)
	s, slots := n.state(fastest(t), nil), n.prompt(100)
	feed(t, s, slots[:10])
	if err := s.Feed(t.Context(), slots[9:]); !errors.Is(err, ErrContext) {
		t.Errorf("one slot too many: %v", err)
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Feed(cancelled, slots[10:]); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	good, calls := s.multiplier, 0
	s.multiplier = multiplierFunc(func(matrix int, y, x []int32) error {
		if calls++; calls == 30 { // in the second block
			return mask.ErrCheck
		}
		return good.Multiply(t.Context(), matrix, y, x)
	})
	if err := s.Feed(t.Context(), n.prompt(90)); !errors.Is(err, mask.ErrCheck) || s.Slots() != 10 {
		t.Fatalf("%d slots after the error %v", s.Slots(), err)
	}
	if !sameBits(feed(t, s, slots[10:]), feed(t, n.state(fastest(t), nil), slots)) {
		t.Error("a failed Feed changed the output")
	}
}

func TestEncoderTakesAllSlotsAtOnce(t *testing.T) {
	shape := small
	shape.causal = false
	n := newNetwork(t, 8, 50, 100).transformer(shape)
	s, slots := n.state(fastest(t), nil), n.prompt(70)
	want := feed(t, s, slots[:5])
	if err := s.Feed(t.Context(), slots[5:]); !errors.Is(err, ErrAppend) {
		t.Errorf("second Feed: %v", err)
	}
	s.Rewind(Mark{})
	feed(t, s, slots)
	s.Rewind(Mark{})
	if !sameBits(feed(t, s, slots[:5]), want) {
		t.Error("an earlier text changed the output")
	}
}

func TestCallsDependOnlyOnTheNumbersOfSlots(t *testing.T) {
	for _, causal := range []bool{true, false} {
		n := newNetwork(t, 9, 50, 100)
		x := n.product(n.embed(8), 16, 8)
		x = n.product(n.must(n.Attention(x, x, x, 8, causal)), 4, 16)
		n.finish(n.product(n.must(n.Pool(x, abi.PoolLast)), 2, 4), 2)
		want := "0:64 1:64 0:6 1:6 2:1 "
		if !causal {
			want = "0:64 0:6 1:64 1:6 2:1 "
		}
		for _, slots := range [][]int32{n.prompt(70), make([]int32, 70)} {
			s, got := n.state(fastest(t), nil), ""
			s.multiplier = multiplierFunc(func(matrix int, _, x []int32) error {
				got += fmt.Sprintf("%d:%d ", matrix, len(x)/n.graph.Matrices[matrix].Cols)
				return nil
			})
			if feed(t, s, slots); got != want {
				t.Errorf("calls %q, want %q", got, want)
			}
		}
	}
}

func TestTokensDoNotAllocate(t *testing.T) {
	n := newNetwork(t, 10, 50, 100).transformer(small)
	s, slot, ctx := n.state(fastest(t), nil), n.prompt(1), t.Context()
	s.multiplier = multiplierFunc(func(int, []int32, []int32) error { return nil })
	sampler := newSampler(t, fastest(t), 50, Sampling{Temperature: 1, TopP: 0.9, TopK: 5})
	if count := testing.AllocsPerRun(50, func() {
		s.Feed(ctx, slot)
		logits, _ := s.Output(ctx)
		slot[0] = 1 + sampler.Sample(logits, 1<<63)
	}); count != 0 || s.Slots() != 51 {
		t.Errorf("%v allocations for each of %d tokens", count, s.Slots())
	}
}

func TestStateBytes(t *testing.T) {
	for _, causal := range []bool{true, false} {
		shape := small
		shape.causal = causal
		n := newNetwork(t, 11, 50, 300).transformer(shape)
		s := n.state(fastest(t), nil)
		feed(t, s, n.prompt(130))
		numbers := cap(s.live) + cap(s.history) + cap(s.sums) +
			cap(s.tokens) + cap(s.positions) + cap(s.x) + cap(s.y)
		for _, buffer := range slices.Concat(s.pages, s.scores, [][]float32{s.slotArena, s.pooledArena}) {
			numbers += cap(buffer)
		}
		if got := StateBytes(nil, n.graph, 130); got != int64(4*numbers) {
			t.Errorf("StateBytes = %d, but the buffers have %d bytes", got, 4*numbers)
		}
	}
	deep := small
	deep.layers = 30
	arena := func(s shape) int {
		return newPlan(newNetwork(t, 1, 9, 9).transformer(s).graph).slots.width
	}
	if arena(deep) != arena(small) {
		t.Errorf("the arena grows with the layers, from %d to %d", arena(small), arena(deep))
	}
}

func TestWeightsMustMatchTheGraph(t *testing.T) {
	n := newNetwork(t, 12, 5, 5)
	n.vector(3) // unused
	x := n.must(n.Add(n.product(n.embed(8), 4, 8), n.vector(4)))
	n.finish(n.must(n.Pool(x, abi.PoolLast)), 4)
	if got := Needs(n.graph); !slices.Equal(got, []int{1, 3}) {
		t.Errorf("Needs = %v", got)
	}
	for name, change := range map[string]func(w *Weights){
		"":               func(*Weights) {},
		"no tensor":      func(w *Weights) { w.Tensors = w.Tensors[:3] },
		"no data":        func(w *Weights) { w.Data = w.Data[:3] },
		"short table":    func(w *Weights) { w.Data[1] = w.Data[1][1:] },
		"no scales":      func(w *Weights) { w.Scales = nil },
		"short scales":   func(w *Weights) { w.Scales[0] = w.Scales[0][1:] },
		"no length":      func(w *Weights) { w.RowSquare = nil },
		"negative":       func(w *Weights) { w.RowSquare[0] = -1 },
		"too long a row": func(w *Weights) { w.RowSquare[0] = 1 << 40 },
	} {
		w := Weights{
			Tensors: n.manifest.Model.Tensors, Data: [][]byte{1: make([]byte, 60), 3: make([]byte, 32)},
			Scales: [][]byte{make([]byte, 16)}, RowSquare: []int64{0},
		}
		change(&w)
		if _, err := NewModel(n.graph, w); errors.Is(err, ErrWeights) != (name != "") {
			t.Errorf("%q: %v", name, err)
		}
	}
	if _, _, err := NewLocal(nil, n.graph, n.manifest, n.data[1:]); !errors.Is(err, ErrWeights) {
		t.Errorf("a short model: %v", err)
	}
}

func TestLocalRefusesALongRow(t *testing.T) {
	n := newNetwork(t, 13, 1, 1)
	x := n.product(n.embed(graph.ColumnsMax), 1, graph.ColumnsMax)
	n.finish(n.must(n.Pool(x, abi.PoolLast)), 1)
	for i := range n.data {
		n.data[i] = 127
	}
	if _, _, err := NewLocal(nil, n.graph, n.manifest, n.data); !errors.Is(err, mask.ErrLongRow) {
		t.Error(err)
	}
}

// BenchmarkSmolLM2 measures the work between the products of a model with the shape of
// SmolLM2-135M, after 256 slots.
func BenchmarkSmolLM2(b *testing.B) {
	n := newNetwork(b, 1, 49152, 512).transformer(shape{
		layers: 30, heads: 9, kvHeads: 3, headSize: 64, hidden: 1536, causal: true,
		pooling: abi.PoolLast,
	})
	for _, k := range allKernels(b) {
		s := n.state(k, nil)
		s.multiplier = multiplierFunc(func(int, []int32, []int32) error { return nil })
		feed(b, s, n.prompt(256))
		mark := s.Mark()
		for _, slots := range [][]int32{n.prompt(1), n.prompt(64)} {
			b.Run(fmt.Sprintf("%T/slots=%d", k, len(slots)), func(b *testing.B) {
				for b.Loop() {
					s.Feed(b.Context(), slots)
					s.Output(b.Context())
					s.Rewind(mark)
				}
			})
		}
	}
}

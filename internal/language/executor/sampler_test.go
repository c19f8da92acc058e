package executor

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func newSampler(t testing.TB, k kernels, vocabulary int, settings Sampling) *Sampler {
	t.Helper()
	s, err := NewSampler(vocabulary, settings)
	if err != nil {
		t.Fatal(err)
	}
	s.kernels = k
	return s
}

func randomLogits(r *rand.Rand, n int) []float32 {
	logits := make([]float32, n)
	for i := range logits {
		logits[i] = float32(2 * r.NormFloat64())
	}
	return logits
}

// distribution computes the probabilities of distinct logits by sorting them.
func distribution(logits []float32, s Sampling) []float64 {
	weight := func(logit float32) float64 { return math.Exp(float64(logit) / s.Temperature) }
	kept := slices.Sorted(slices.Values(logits))
	slices.Reverse(kept)
	mass := func(n int) float64 { return sumOf(n, func(i int) float64 { return weight(kept[i]) }) }
	if s.TopK > 0 {
		kept = kept[:min(s.TopK, len(kept))]
	}
	for n := 1; s.TopP > 0 && n < len(kept); n++ {
		if mass(n) >= s.TopP*mass(len(kept)) {
			kept = kept[:n]
		}
	}
	p := make([]float64, len(logits))
	for i, logit := range logits {
		if slices.Contains(kept, logit) {
			p[i] = weight(logit) / mass(len(kept))
		}
	}
	return p
}

func TestDrawsFollowTheDistribution(t *testing.T) {
	const draws = 1 << 10
	logits := randomLogits(rand.New(rand.NewPCG(1, 1)), 43)
	for _, settings := range []Sampling{
		{1, 0, 0},
		{0.3, 1, 0},
		{5, 0, 1000},
		{1, 0.9, 0},
		{2, 0.5, 0},
		{1, 1e-30, 0},
		{1, 0, 1},
		{3, 0, 7},
		{3, 0.7, 7},
		{1, 1 - 0x1p-53, 0},
	} {
		want := distribution(logits, settings)
		for _, k := range allKernels(t) {
			// Evenly spaced draws hit each token in proportion to its probability, to within one draw.
			s, counts := newSampler(t, k, len(logits), settings), make([]float64, len(logits))
			for i := range uint64(draws) {
				counts[s.Sample(logits, i*(math.MaxUint64/(draws-1)))]++
			}
			for token, p := range want {
				if math.Abs(counts[token]-p*draws) > 2 || p == 0 && counts[token] > 0 {
					t.Errorf("%T %+v: token %d drawn %v times, want %.1f", k, settings, token, counts[token],
						p*draws)
				}
			}
		}
	}
}

func TestSampleAtTheEdges(t *testing.T) {
	nan, inf := float32(math.NaN()), float32(math.Inf(1))
	for _, c := range []struct {
		logits      []float32
		settings    Sampling
		first, last int32 // for the smallest and the largest draw
	}{
		{[]float32{-3, -1, -2, -1}, Sampling{}, 1, 1},
		{[]float32{0, 0, 0, 0, 0, 0, 0, 0, 1}, Sampling{TopK: 3}, 8, 8},
		{[]float32{-inf, 1, inf, nan}, Sampling{}, 2, 2},
		{[]float32{-inf, 1, inf, nan, 0}, Sampling{Temperature: 1}, 2, 3},
		{[]float32{-inf}, Sampling{Temperature: 1, TopP: 0.5, TopK: 1}, 0, 0},
		{[]float32{-99, 0, 0, -99}, Sampling{Temperature: 1}, 1, 2},
		{[]float32{1, 2, 2, 1}, Sampling{Temperature: 1, TopK: 1}, 1, 2},
		{[]float32{1, 1.001, 1}, Sampling{Temperature: 5e-324}, 1, 1},
		{[]float32{-99, 99, -99}, Sampling{Temperature: math.MaxFloat64}, 0, 2},
	} {
		for _, k := range allKernels(t) {
			s := newSampler(t, k, len(c.logits), c.settings)
			first, last := s.Sample(c.logits, 0), s.Sample(c.logits, math.MaxUint64)
			if first != c.first || last != c.last {
				t.Errorf("%T %+v: tokens %d and %d", k, c, first, last)
			}
		}
	}
}

func TestPenalties(t *testing.T) {
	state := newNetwork(t, 1, 50, 80).transformer(small).state(fastest(t), nil)
	feed(t, state, []int32{41, 0, 3})
	state.Keep(1) // only token 40 has occurred
	for _, c := range []struct {
		penalties Penalties
		shift     float32
		want      []int32
	}{
		{Penalties{}, 0, []int32{40, 40, 40, 40, 40}},
		{Penalties{Presence: 1.5}, 0, []int32{40, 2, 40, 40, 40}},
		{Penalties{Frequency: 0.75}, 0, []int32{40, 40, 2, 40, 2}},
		{Penalties{Repetition: 3}, 0, []int32{2, 0, 40, 40, 40}},
		{Penalties{Repetition: 2.5}, -5, []int32{2, 40, 40, 40, 40}},
	} {
		logits := slices.Repeat([]float32{-100}, 50)
		logits[40], logits[2], logits[0] = 4+c.shift, 3+c.shift, 2+c.shift
		s := newSampler(t, fastest(t), 50, Sampling{})
		s.Penalise(c.penalties, state)
		for i, want := range c.want {
			if got := s.Sample(logits, 0); got != want {
				t.Errorf("%+v: draw %d is %d", c, i, got)
			}
		}
	}
	for _, p := range []Penalties{{Repetition: -1}, {Frequency: math.NaN()}, {Presence: 3}} {
		if !errors.Is(p.Check(), ErrSampling) {
			t.Errorf("%+v is accepted", p)
		}
	}
}

func TestSampleHasNoMemory(t *testing.T) {
	r, settings := rand.New(rand.NewPCG(2, 1)), Sampling{0.7, 0.95, 50}
	used := newSampler(t, fastest(t), 301, settings)
	for range 50 {
		logits, draw := randomLogits(r, 301), r.Uint64()
		got := used.Sample(logits, draw)
		if want := newSampler(t, portable{}, 301, settings).Sample(logits, draw); got != want {
			t.Fatalf("token %d, but a new portable sampler draws %d", got, want)
		}
	}
}

func TestSamplerRefusesInvalidSettings(t *testing.T) {
	for _, s := range []Sampling{
		{Temperature: -1},
		{Temperature: math.NaN()},
		{Temperature: math.Inf(1)},
		{TopP: -0.1},
		{TopP: 1.1},
		{TopP: math.NaN()},
		{TopK: -1},
	} {
		if _, err := NewSampler(5, s); !errors.Is(err, ErrSampling) {
			t.Errorf("%+v: %v", s, err)
		}
	}
	for _, vocabulary := range []int{0, 1<<20 + 1} {
		if _, err := NewSampler(vocabulary, Sampling{}); !errors.Is(err, ErrSampling) {
			t.Errorf("%d tokens: %v", vocabulary, err)
		}
	}
}

func BenchmarkSample(b *testing.B) {
	logits := randomLogits(rand.New(rand.NewPCG(3, 1)), 49152)
	for _, k := range allKernels(b) {
		for _, settings := range []Sampling{{}, {1, 0.9, 0}, {1, 0.9, 50}} {
			b.Run(fmt.Sprintf("%T/%v", k, settings), func(b *testing.B) {
				s := newSampler(b, k, len(logits), settings)
				for b.Loop() {
					s.Sample(logits, 1<<63)
				}
			})
		}
	}
}

package executor

import (
	"errors"
	"fmt"
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/abi"
)

// ErrSampling is returned for invalid settings of a [Sampler].
var ErrSampling = errors.New("invalid sampling settings")

// weightBits is the precision of a token's weight. The most likely token weighs 2^weightBits.
const weightBits = 30

// Sampling selects the distribution that tokens are drawn from. The temperature applies first, then
// TopK, and then TopP to the remaining tokens. Tokens of equal weight are kept or dropped together.
type Sampling struct {
	// Temperature divides the logits. At 0 the first token with the largest logit is chosen.
	Temperature float64
	// TopP keeps the fewest most likely tokens that have this share of the probability. The values 0
	// and 1 keep all.
	TopP float64
	// TopK keeps this number of the most likely tokens. The value 0 keeps all.
	TopK int
}

// Sampler draws tokens in a time that depends only on its settings and on the size of the
// vocabulary. It is not safe for concurrent use.
type Sampler struct {
	kernels kernels
	// factor turns logits into exponents of two. It is 0 for greedy sampling.
	factor float32
	// topP is in units of 2^-64. It and topK are 0 if they keep all tokens.
	topP, topK uint64

	scores  []float32
	weights []int32
	// all has a mask of ones for each token.
	all []uint32
	// penaliser is nil without penalties.
	penaliser *penaliser
}

// NewSampler returns a Sampler for a vocabulary of the given size.
func NewSampler(vocabulary int, settings Sampling) (*Sampler, error) {
	switch t, p := settings.Temperature, settings.TopP; {
	case vocabulary < 1 || vocabulary > abi.VectorLengthMax:
		return nil, fmt.Errorf("%w: the vocabulary has %d tokens, outside 1 to %d", ErrSampling,
			vocabulary, abi.VectorLengthMax)
	case !(t >= 0 && t <= math.MaxFloat64):
		return nil, fmt.Errorf("%w: the temperature is %v, want a finite number of 0 or more",
			ErrSampling, t)
	case !(p >= 0 && p <= 1):
		return nil, fmt.Errorf("%w: top-p is %v, outside 0 to 1", ErrSampling, p)
	case settings.TopK < 0:
		return nil, fmt.Errorf("%w: top-k is %d, want 0 or more", ErrSampling, settings.TopK)
	}
	k, err := fastestKernels()
	if err != nil {
		return nil, err
	}
	s := &Sampler{
		kernels: k, topK: uint64(min(settings.TopK, vocabulary)), scores: make([]float32, vocabulary),
		weights: make([]int32, vocabulary), all: make([]uint32, vocabulary),
	}
	for i := range s.all {
		s.all[i] = math.MaxUint32
	}
	if settings.Temperature > 0 {
		s.factor = float32(min(max(math.Log2E/settings.Temperature, 0x1p-30), 0x1p30))
	}
	if p := settings.TopP; p > 0 && p < 1 {
		s.topP = max(uint64(p*(1<<63))<<1, 1)
	}
	return s, nil
}

// Sample returns the token that a uniformly random draw selects. There must be one logit for each
// token. The logits may have any value and are not changed.
func (s *Sampler) Sample(logits []float32, draw uint64) int32 {
	s.kernels.limit(s.scores, logits)
	if s.penaliser == nil {
		return s.pick(draw)
	}
	s.penaliser.apply(s.scores)
	token := s.pick(draw)
	s.penaliser.count(uint32(token))
	return token
}

// pick draws a token by the scores.
func (s *Sampler) pick(draw uint64) int32 {
	k := s.kernels
	top := k.maximum(s.scores, s.all)
	if s.factor == 0 {
		return firstIndex(s.scores, top)
	}
	k.weigh(s.scores, s.all, top, s.factor)
	k.quantise(s.weights, s.scores, 1<<weightBits)
	threshold := int32(0)
	if s.topK != 0 {
		threshold = s.threshold(s.topK, 0)
	}
	_, mass := k.tally(s.weights, threshold)
	if s.topP != 0 {
		share, _ := bits.Mul64(mass-1, s.topP)
		threshold = s.threshold(0, share+1)
		_, mass = k.tally(s.weights, threshold)
	}
	target, _ := bits.Mul64(mass, draw)
	return locate(s.weights, threshold, target)
}

// threshold returns the largest weight such that the tokens that reach it have at least the given
// count and mass. It finds one bit in each pass over all tokens.
func (s *Sampler) threshold(count, mass uint64) int32 {
	found := int32(0)
	for bit := int32(1 << weightBits); bit > 0; bit >>= 1 {
		n, sum := s.kernels.tally(s.weights, found|bit)
		short := int32(int64((n-count)|(sum-mass)) >> 63)
		found |= bit &^ short
	}
	return found
}

// firstIndex returns the index of the first score that equals x.
func firstIndex(scores []float32, x float32) int32 {
	index, searching := uint32(0), uint32(1)
	for _, score := range scores {
		searching &= below(0, math.Float32bits(score)^math.Float32bits(x))
		index += searching
	}
	return int32(index)
}

// locate returns the index at which the sum of the weights that reach the threshold first exceeds
// the target.
func locate(weights []int32, threshold int32, target uint64) int32 {
	index, sum := uint64(0), uint64(0)
	for _, w := range weights {
		sum += uint64(uint32(w) &^ below(uint32(w), uint32(threshold)))
		index += 1 - (target-sum)>>63
	}
	return int32(index)
}

package executor

import (
	"cmp"
	"fmt"
	"math"
)

// Penalties lower the logits of tokens that have occurred. The zero value changes nothing.
type Penalties struct {
	// Repetition divides the positive logits and multiplies the negative ones of all tokens in the
	// sequence, as in transformers. The value 0 means 1.
	Repetition float64
	// Frequency is then subtracted for each draw of a token by the Sampler, and Presence once.
	Frequency, Presence float64
}

// Check returns [ErrSampling] if a penalty is out of range.
func (p Penalties) Check() error {
	r := cmp.Or(p.Repetition, 1)
	if r >= 0.1 && r <= 10 && math.Abs(p.Frequency) <= 2 && math.Abs(p.Presence) <= 2 {
		return nil
	}
	return fmt.Errorf("%w: the repetition penalty must be from 0.1 to 10, and the frequency and "+
		"presence penalties from -2 to 2", ErrSampling)
}

// penaliser applies Penalties. Tokens are secret, so every update scans a whole table.
type penaliser struct {
	up, down, frequency, presence float32
	// counts has the draws of each token, and seen a bit for each token of the sequence.
	counts, seen []uint32
}

// Penalise applies valid penalties to the following draws, which continue the sequence of state.
func (s *Sampler) Penalise(p Penalties, state *State) {
	if p.Repetition = cmp.Or(p.Repetition, 1); p == (Penalties{Repetition: 1}) {
		return
	}
	s.penaliser = &penaliser{
		up: float32(p.Repetition), down: float32(1 / p.Repetition),
		frequency: clamp(float32(p.Frequency)), presence: clamp(float32(p.Presence)),
		counts: make([]uint32, len(s.scores)), seen: make([]uint32, len(s.scores)/32+1),
	}
	for i, live := range state.live {
		s.penaliser.see(state.history[i], live)
	}
}

func (p *penaliser) see(token, live uint32) {
	bit := 1 << (token & 31) & live
	for i := range p.seen {
		p.seen[i] |= bit & below(uint32(i)^token>>5, 1)
	}
}

func (p *penaliser) count(token uint32) {
	p.see(token, math.MaxUint32)
	for i := range p.counts {
		p.counts[i] += below(uint32(i)^token, 1) & 1
	}
}

// apply changes clamped scores.
func (p *penaliser) apply(scores []float32) {
	for i, score := range scores {
		negative, seen := -(math.Float32bits(score) >> 31), -(p.seen[i/32] >> (i % 32) & 1)
		factor := choose(negative, math.Float32bits(p.up), math.Float32bits(p.down))
		score = float32(score * math.Float32frombits(choose(seen, factor, oneBits)))
		presence := math.Float32frombits(math.Float32bits(p.presence) & below(0, p.counts[i]))
		scores[i] = clamp(score - float32(float32(int32(p.counts[i]))*p.frequency) - presence)
	}
}

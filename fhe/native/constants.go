package native

import (
	"context"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// constants are those of a Plan, transformed, and those that are added also as they were.
//
// A constant for vectors that repeat in the slots is a polynomial in X^r, so that its transform has
// r equal neighbours all along. Such a constant is kept short, because to read the constants of a
// matrix takes longer than to multiply with them.
type constants struct {
	// whole are the vectors behind the slots of others, as far as no run has its own there, and short
	// the repeated vectors ([kernel.Repeats]) of the same slots. What no stage reads is nil.
	whole, short [][]uint64
	// narrow takes their place for narrow constants.
	narrow []*narrowLimb
	// distinctBytes counts towards [distinctBytesMax].
	distinctBytes int
}

// loadConstants transforms the constants and decides in which form each stage reads them.
func (l *loadedPlan) loadConstants(ctx context.Context, encoded []fhe.Poly, s *fhe.Schedule) error {
	list, n := l.plan.Constants, l.plan.Params.N()
	l.constants = constants{
		whole: make([][]uint64, l.layout.results), short: make([][]uint64, l.layout.results),
		narrow: make([]*narrowLimb, l.layout.results),
	}
	spare := make([]uint64, n*narrowScratch(l.plan.Params, l.engine.cores.Cores()))
	for i, c := range list {
		if err := ctx.Err(); err != nil {
			return err
		}
		if c.Narrow {
			l.bytes += l.loadNarrow(i, encoded[i].Limbs[0], spare)
			continue
		}
		transformed := fhe.NewPoly(n, len(encoded[i].Limbs)).Limbs
		at := int(l.layout.constants[i])
		l.engine.cores.Each(len(transformed), func(k int) {
			l.tables.primes[l.layout.primeAt(c.Level, k)].Forward(transformed[k], encoded[i].Limbs[k])
			own := at + len(transformed) + k
			if l.constants.short[own] = shorten(transformed[k]); l.constants.short[own] == nil {
				l.constants.whole[own] = transformed[k]
			}
		})
		if s.Term[i] {
			copy(l.constants.whole[at:], encoded[i].Limbs)
		}
	}
	l.constants.settle(l.layout.stages, l.layout.inputs)
	for _, v := range l.constants.whole {
		l.bytes += wordBytes * int64(len(v))
	}
	for _, v := range l.constants.short {
		l.bytes += wordBytes * int64(len(v))
	}
	return nil
}

// settle lets sums whose constants are all short read them like that, and makes those whole again
// that other stages read.
func (c *constants) settle(stages []stage, first slot) {
	needed := make([]bool, len(c.short))
	var a access
	for _, s := range stages {
		if sum, ok := s.(*dots); ok && c.areShort(sum.factors) {
			sum.short = true
			for _, factor := range sum.factors {
				for _, s := range factor {
					needed[s] = true
				}
			}
			continue
		}
		for unit := range s.units() {
			a.of(s, unit)
			for _, s := range a.reads {
				if s >= first && int(s) < len(c.short) && c.whole[s] == nil && c.short[s] != nil {
					c.whole[s] = lengthen(c.short[s])
				}
			}
		}
	}
	for s := range c.short {
		if !needed[s] {
			c.short[s] = nil
		}
	}
}

func (c *constants) areShort(factors []polynomial) bool {
	for _, factor := range factors {
		for _, s := range factor {
			if c.short[s] == nil {
				return false
			}
		}
	}
	return true
}

// shorten returns a repeated vector, or nil for a vector that is none.
func shorten(v []uint64) []uint64 {
	for i, x := range v {
		if x != v[i-i%kernel.Repeats] {
			return nil
		}
	}
	short := make([]uint64, len(v)/kernel.Repeats)
	for i := range short {
		short[i] = v[i*kernel.Repeats]
	}
	return short
}

// lengthen undoes shorten.
func lengthen(short []uint64) []uint64 {
	v := make([]uint64, len(short)*kernel.Repeats)
	for i := range v {
		v[i] = short[i/kernel.Repeats]
	}
	return v
}

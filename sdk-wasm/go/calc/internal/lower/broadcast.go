package lower

import (
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

const (
	// summedMin is the least length of a register whose sum is cheaper than a matrix that has it in
	// each row.
	summedMin = 16
	// denseMax is the most constants that are spent on repeating a number, rather than a level.
	denseMax = 1 << 14
)

// A repetition is a node that is used in a vector of some length.
type repetition struct {
	node   *formula.Node
	length int
}

// broadcast returns the form of a single number, for use in each element of a vector of that
// length. With its own terms in each element, centring a series would take a dense matrix.
func (l *lowering) broadcast(n *formula.Node, length int) form {
	key := repetition{n, length}
	if f, done := l.broadcasts[key]; done {
		return f
	}

	f := l.summed(l.formsOf(n)[0])

	dense := func(t term) bool { return length*len(t.register.slots) > max(denseMax, length) }
	if slices.ContainsFunc(f.terms, dense) {
		scale := scaleFor(f.reach(), boostGain, false).withRoomFor(boostGain, f)
		f = l.store([]form{f}, []Scale{scale})[0]
	}

	l.broadcasts[key] = f
	return f
}

// summed replaces the terms of a register by its sum, if all its slots have one public weight. A
// sum takes no level.
func (l *lowering) summed(f form) form {
	rest := f.terms
	f.terms = nil

	// The form may already have a term of a sum, with which the new one must merge.
	var sums form

	for len(rest) > 0 {
		r, count := rest[0].register, 1
		for count < len(rest) && rest[count].register == r {
			count++
		}

		own, w := rest[:count], rest[0].weight
		differs := func(t term) bool { return t.weight.limits != w.limits }
		whole := count == len(r.slots) && count >= summedMin
		if whole && w.limits.IsPoint() && !slices.ContainsFunc(own, differs) {
			sums = sums.add(form{terms: []term{{l.sumOf(r), 0, w}}})
		} else {
			f.terms = append(f.terms, own...)
		}
		rest = rest[count:]
	}
	return f.add(sums)
}

func (l *lowering) sumOf(r *register) *register {
	if known := l.sums[r]; known != nil {
		return known
	}

	var total slot
	var size float64
	for _, s := range r.slots {
		total.exact = total.exact.Add(s.exact)
		total.deviation = total.deviation.plus(1, s.deviation)
		size += s.magnitude()
	}
	total.exact = total.exact.Widen(float64(len(r.slots)) * operationError * size)

	l.sums[r] = &register{step: l.emit(Step{Op: Sum, A: r.step}, nil), slots: []slot{total}}
	return l.sums[r]
}

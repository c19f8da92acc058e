package network

import (
	"maps"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/fhe"
)

// degreeSteps returns the degrees that the search tries. Each takes one level more than the one
// before.
func degreeSteps() []int { return []int{2, 4, 8, 15, 27, 59} }

// perUnit reports whether every unit has its own polynomial at that degree. At other degrees a
// layer shares one.
func perUnit(degree int) bool { return degree == 2 || degree == 4 || degree == 8 }

// depth returns the levels that a polynomial takes.
func depth(degree int) int {
	// The next matrix applies the leading coefficient of a unit's own polynomial.
	return chebyshevDepth(degree) - num.Bit(perUnit(degree))
}

func chebyshevDepth(degree int) int { return bits.Len(uint(degree)) }

// stages returns the curves whose degree can be chosen, by their indices among all curves. Curves
// with the same number of curves before them share their levels, and so form one stage.
func (n *network) stages() [][]int {
	stages := make(map[int][]int)
	before := make(map[string]int)
	at := 0
	for _, l := range n.layers {
		earlier := l.most(before)
		before[l.Out] = earlier
		if l.Kind != graph.StepCurve {
			continue
		}

		before[l.Out]++
		if l.activation.square == 0 { // A square is exact at degree 2.
			stages[earlier] = append(stages[earlier], at)
		}

		at++
	}

	var out [][]int
	for _, earlier := range slices.Sorted(maps.Keys(stages)) {
		out = append(out, stages[earlier])
	}

	return out
}

// levels returns the levels that the network takes with these degrees, and those of them, counted
// from 1, that multiply two ciphertexts.
func (n *network) levels(degrees []int) (count int, products []int) {
	before := make(map[string]int)
	for _, l := range n.layers {
		used := l.most(before) + 1
		more := num.Bit(l.Kind == graph.StepProduct)
		if l.Kind == graph.StepCurve {
			more = depth(degrees[0])
			degrees = degrees[1:]
		}

		for range more {
			used++
			products = append(products, used)
		}

		before[l.Out], count = used, max(count, used)
	}
	return count, products
}

// lowest returns the degrees that the search begins with.
func (s *search) lowest() []int {
	degrees := slices.Repeat([]int{2}, s.network.curves())
	if s.Options.Degree != 0 {
		for _, at := range slices.Concat(s.network.stages()...) {
			degrees[at] = s.Options.Degree
		}
	}
	return degrees
}

// raised returns the ways to raise one of the stages with the lowest degree. It keeps those that
// need the smallest ring.
func (s *search) raised(degrees []int) (out [][]int) {
	stages := s.network.stages()
	low := len(degreeSteps()) - 1
	for _, stage := range stages {
		low = min(low, slices.Index(degreeSteps(), degrees[stage[0]]))
	}

	if s.Options.Degree != 0 || low == len(degreeSteps())-1 {
		return nil
	}

	for _, stage := range stages {
		next := slices.Clone(degrees)
		for _, at := range stage {
			next[at] = degreeSteps()[low+1]
		}
		switch ring := s.ring(next); {
		case degrees[stage[0]] != degreeSteps()[low] || ring == 0:
		case out == nil || ring < s.ring(out[0]):
			out = [][]int{next}
		case ring == s.ring(out[0]):
			out = append(out, next)
		}
	}

	return out
}

// affordable reports whether the degrees are worth trying for accuracy beyond the limits, which the
// degrees first already meet.
func (s *search) affordable(first, degrees []int) bool {
	const usual = 14 // Larger rings have several times larger keys.
	needed, _ := s.network.levels(first)
	levels, _ := s.network.levels(degrees)
	return s.ring(degrees) <= usual || s.ring(degrees) == s.ring(first) && levels <= needed+2
}

// ring returns log2 of the smallest ring degree that serves the degrees, or 0 if none does.
func (s *search) ring(degrees []int) int {
	if sets := s.sets(degrees); len(sets) > 0 {
		return sets[0].LogN()
	}
	return 0
}

const (
	// levelsMax is the most levels that a set has whose keys clients can be expected to make.
	levelsMax = 17
	// mixedParams has one more level than the other set of its ring, but some of its levels serve
	// only for matrices.
	mixedParams = "ckks-14m32"
)

// sets returns the parameter sets with enough levels for the degrees, smallest first.
func (s *search) sets(degrees []int) []*fhe.Params {
	levels := 1
	products := []int(nil)
	if s.network != nil {
		levels, products = s.network.levels(degrees)
	}

	sets := fhe.DeeperParams(levels)
	if levels > levelsMax {
		sets = nil
	}

	name := s.Options.Params
	if name == "" {
		name = mixedParams
	} else {
		sets = nil
	}

	p, err := fhe.ParamsByName(name)
	if err != nil || levels > p.MaxLevel() || slices.ContainsFunc(products, func(used int) bool {
		return p.MixedPrimes() && bits.Len64(p.Q(levels+1-used)) < p.ScaleBits()
	}) {
		return sets
	}
	if len(sets) == 0 || p.LogN() < sets[0].LogN() {
		return append([]*fhe.Params{p}, sets...)
	}

	return sets
}

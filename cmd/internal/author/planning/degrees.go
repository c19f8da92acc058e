package planning

import (
	"math/bits"
	"slices"
)

const (
	// A series is raised beside the one that errs most if it has this part of that one's error. A
	// smaller part may be no more than the looseness of that one's bound.
	comparablePart = 1.0 / 8
	// negligiblePart is the part of an output's error below which a series is not raised at all.
	negligiblePart = 1.0 / 128
	// finestPart is the part of an output's bound below which a closer fit gains nothing. A manifest
	// states at least a millionth, of a bound that other layouts can make smaller.
	finestPart = 0.25 / million
)

// offeredDegrees returns the degrees to which a series can be raised. Every second one is the
// highest that its levels allow, and those in between save products.
func offeredDegrees() []int { return []int{degreeMin, 5, 7, 11, 15, 23, 31, 47, 63} }

// raisedDegrees returns the next degrees to try, or nil if no series that matters can be raised. It
// raises the series that errs most, and with it those that alone would miss the accuracy.
func (c *candidate) raisedDegrees(sealed bool) []int {
	index, ratio := worstOutput(c.Outputs, func(i int) float64 {
		o := c.Outputs[i]
		if o.deviation() < finestPart*float64(o.Bound) {
			return 0
		}
		return o.fitError(sealed)
	})
	o, offered := c.Outputs[index], offeredDegrees()

	parts := make([]float64, len(c.Series))
	var largest float64
	for i := range len(o.Errors) - 1 {
		if c.layout.Degrees[i] < slices.Max(offered) && o.Errors[i+1] > negligiblePart*o.deviation() {
			parts[i] = o.Errors[i+1]
			largest = max(largest, parts[i])
		}
	}
	if ratio == 0 || !(largest > 0) {
		return nil
	}

	degrees := slices.Clone(c.layout.Degrees)
	for i, part := range parts {
		if part == largest || part >= comparablePart*largest && part*o.Unit > o.Accuracy {
			degrees = raisedAt(degrees, i)
		}
	}
	return degrees
}

// raisedAt returns the degrees in which one series is a step higher, or nil at the highest.
func raisedAt(degrees []int, series int) []int {
	offered := offeredDegrees()
	index, _ := slices.BinarySearch(offered, degrees[series]+1)
	if index == len(offered) {
		return nil
	}

	raised := slices.Clone(degrees)
	raised[series] = offered[index]
	return raised
}

// atMost reports whether no series has a higher degree than in some others.
func atMost(degrees, others []int) bool {
	return slices.EqualFunc(degrees, others, func(degree, other int) bool { return degree <= other })
}

func sum(degrees []int) (total int) {
	for _, degree := range degrees {
		total += degree
	}
	return total
}

// leastLevels returns the levels that a candidate's products and series would take at some degrees.
// If a series has several steps or none, they keep their present degrees.
func (c *candidate) leastLevels(degrees []int) int {
	var own []int
	for _, s := range c.Steps {
		if s.Op == "chebyshev" {
			own = append(own, s.Count-1)
		}
	}
	if len(own) != len(degrees) {
		degrees = own
	}

	levels, most := make([]int, len(c.Steps)), 0
	for i, s := range c.Steps {
		switch s.Op {
		case "input":
		case "add":
			levels[i] = max(levels[s.A], levels[s.B])
		case "mul":
			levels[i] = max(levels[s.A], levels[s.B]) + 1
		case "chebyshev":
			levels[i] = levels[s.A] + bits.Len(uint(degrees[0]))
			degrees = degrees[1:]
		default:
			levels[i] = levels[s.A]
		}
		most = max(most, levels[i])
	}
	return most
}

func (c *candidate) ownLevels() int { return c.leastLevels(c.layout.Degrees) }

// degreesBelow returns the next degrees below one, the lowest first.
//
// The highest degree that some levels allow takes a further product, unless its last coefficient is
// large enough for the compiler to share one. That of a smooth function is tiny, so the degree
// just below can be cheaper and nearly as accurate.
func degreesBelow(degree int) []int {
	offered := offeredDegrees()
	index, _ := slices.BinarySearch(offered, degree)
	if index == 0 {
		return nil
	}

	below := []int{offered[index-1]}
	if degree > degreeMin && bits.OnesCount(uint(degree+1)) == 1 {
		below = append(below, degree-1)
	}
	return below
}

// loweredAt returns the degrees in which one series is a step lower.
func loweredAt(degrees []int, series int) (list [][]int) {
	for _, degree := range degreesBelow(degrees[series]) {
		lowered := slices.Clone(degrees)
		lowered[series] = degree
		list = append(list, lowered)
	}
	return list
}

// loweredTogether returns the degrees in which the highest are a step lower. The other series
// either stay, or make up for that with the same degree.
func loweredTogether(degrees []int) (list [][]int) {
	if len(degrees) < 2 {
		return nil
	}

	for _, highest := range degreesBelow(slices.Max(degrees)) {
		capped := slices.Clone(degrees)
		for i := range capped {
			capped[i] = min(capped[i], highest)
		}
		list = append(list, slices.Repeat([]int{highest}, len(degrees)), capped)
	}
	return list
}

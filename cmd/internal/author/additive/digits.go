package additive

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A line's number has so many digits of this base, which is the largest for keys of four bits.
const digits, base = 5, 14

// A scale divides the public range of an argument into at most base^digits units.
//
// A client rounds the argument to the nearest unit, counted from the origin, and sends the digits
// of that count as derived fields. A tree on one digit then has the line's increase for each of its
// values, and these trees add up to the line. The unit is a power of two and the origin a multiple
// of it, so that whole numbers in a range of up to 2^19 are exact.
type scale struct {
	argument

	origin, unit float64
	// first is the field of the most significant digit, which the others follow.
	first int
}

// scaleOf returns the scale of an argument, and adds its digits to the forest if they are new.
func (l *lowering) scaleOf(arg argument) *scale {
	if s := l.scales[arg]; s != nil {
		return s
	}

	// A line may end at a secret cap, so its range is rounded unless the field's range ends there.
	f := &l.source.Fields[arg.field]
	r := roundOutward(l.usages[arg.field].reach).intersect(f.Range)
	if arg.log {
		r.Low = max(r.Low, roundDown(l.usages[arg.field].reach.Low))
	}

	s := &scale{argument: arg, first: len(l.Fields)}
	low, high := s.of(r.Low), s.of(r.High)
	_, exponent := math.Frexp((high - low) / (placeOf(-1) - 3))
	s.unit = math.Ldexp(1, exponent)
	s.origin = math.Floor(low/s.unit) * s.unit

	x := apply(recipe.OpMin, apply(recipe.OpMax, read(arg.field), constant(r.Low)), constant(r.High))
	if arg.log {
		x = apply(recipe.OpLog, x)
	}
	count := apply(recipe.OpRound,
		apply(recipe.OpDiv, apply(recipe.OpSub, x, constant(s.origin)), constant(s.unit)))

	higher := constant(0)
	for i := range digits {
		leading := apply(recipe.OpFloor, apply(recipe.OpDiv, count, constant(placeOf(i))))
		digit := apply(recipe.OpSub, leading, apply(recipe.OpMul, higher, constant(base)))
		higher = leading

		l.Fields = append(l.Fields, Field{
			Name: f.Name, Formula: digit, Optional: f.Optional, Range: Interval{0, base - 1}, Per: 1,
			isDigit: true,
		})
	}

	l.scales[arg] = s
	if !slices.Contains(l.Lines, f.Name) {
		l.Lines = append(l.Lines, f.Name)
	}
	return s
}

// placeOf returns the number of units that digit i counts. The most significant digit is 0.
func placeOf(i int) float64 { return math.Pow(base, float64(digits-1-i)) }

// of returns the argument for a field's number.
func (s *scale) of(x float64) float64 {
	if s.log {
		return Log(x)
	}
	return x
}

// digitsIn returns the first and the last value that digit i can have for the numbers in a band.
// It allows for a client's logarithm that differs from ours in the last place.
func (s *scale) digitsIn(i int, band Interval) (first, last float64) {
	if i > 0 {
		return 0, base - 1
	}

	digit := func(x, margin float64) float64 {
		count := (s.of(x)-s.origin)/s.unit + margin
		return min(max(math.Floor(count/placeOf(0)), 0), base-1)
	}
	return digit(band.Low, -1), digit(band.High, 1)
}

// centre returns the argument whose digits are in the middle of their values for a band.
func (s *scale) centre(band Interval) float64 {
	count := 0.0
	for i := range digits {
		first, last := s.digitsIn(i, band)
		count += float64((first + last) / 2 * placeOf(i))
	}
	return s.origin + float64(count*s.unit)
}

// addDigits adds a tree for each digit of a term's lines in one argument.
func (l *lowering) addDigits(t Term, arg argument) {
	s := l.scaleOf(arg)
	steepest := 0.0

	for i := range digits {
		l.addTree(t, func(leaf *Node, box []Interval) *Node {
			slope := 0.0
			for _, p := range leaf.Parts {
				if p.Curve == nil && (argument{p.Field, p.Log}) == arg {
					slope += p.Slope
				}
			}
			if slope == 0 {
				return l.leaf(0, leaf)
			}
			steepest = max(steepest, math.Abs(slope))

			var cuts []float64
			var children []*Node
			first, last := s.digitsIn(i, box[arg.field].intersect(l.usages[arg.field].reach))
			for digit := first; digit <= last; digit++ {
				units := (digit - (first+last)/2) * placeOf(i)
				children = append(children, l.leaf(slope*units*s.unit, leaf))
				cuts = append(cuts, Below(digit+1))
			}
			return Branch(s.first+i, cuts[:len(cuts)-1], children)
		})
	}

	// The margin covers the rounding of a client's arithmetic.
	const margin = 1.01
	l.Error += float64(margin * steepest * s.unit / 2)
}

package series

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// lebesgue bounds how much interpolation at up to 23 Chebyshev nodes magnifies an error.
	lebesgue = 3
	// cutsMax limits how often a patch is halved.
	cutsMax = 24
	// surfaceRounding is evaluationError for all coefficients of both series of a term.
	surfaceRounding = 2 * 64 * evaluationError
)

// A Relief is a smooth function of two numbers, on the [Square].
type Relief struct {
	// At returns the function's value in floats.
	At func(x, y float64) float64
	// Roughness bounds, within a box and for each argument, the Taylor coefficient of degree Order
	// times the box's radius to that power. That is of a real function within rounding of At. Its
	// results need not be finite.
	Roughness func(Box) (coefficients [2]float64, rounding float64)
	Order     int
}

// An Atlas covers the [Square] with patches, on each of which a tensor is close to a function.
//
// A bound by slopes, as for one argument, would need a million cells for five digits. That of
// interpolation shrinks with a high power of a patch's width, so a hundred patches can give six.
type Atlas []patch

type patch struct {
	box    Box
	tensor Tensor
	// remainder bounds the distance between the tensor and the function.
	remainder float64
}

type surveyor struct {
	Relief

	tolerance  float64
	patchesMax int
	atlas      Atlas
}

// Survey returns an atlas that is within a tolerance of a function, or nil if that takes more than
// some patches.
func Survey(f Relief, tolerance float64, patchesMax int) Atlas {
	s := &surveyor{Relief: f, tolerance: tolerance, patchesMax: patchesMax}
	if !s.cover(Square(), cutsMax) {
		return nil
	}

	for i := range s.atlas {
		p := &s.atlas[i]
		p.tensor = Interpolate(f.At, p.box, f.Order)
		p.remainder += surfaceRounding * p.tensor.Size()
	}
	return s.atlas
}

// cover adds patches for a box, and reports whether that stays within the limits.
func (s *surveyor) cover(box Box, cuts int) bool {
	coefficients, rounding := s.Roughness(box)

	// Interpolation in one argument errs by the coefficient times a product over the nodes, which is
	// at most 2^(1-Order). That in the other argument then magnifies this error.
	rougher, smoother := max(coefficients[0], coefficients[1]), min(coefficients[0], coefficients[1])
	remainder := (rougher + lebesgue*smoother) / float64(int(1)<<(s.Order-1))

	// The function rounds at the nodes, and at the arguments of a request.
	remainder += (lebesgue*lebesgue + 1) * rounding

	if remainder <= s.tolerance {
		s.atlas = append(s.atlas, patch{box: box, remainder: remainder})
		return len(s.atlas) <= s.patchesMax
	}

	if !interval.Point(rougher).Finite() { // The wider side is halved then.
		coefficients = [2]float64{box[0].Radius(), box[1].Radius()}
	}

	axis := 0
	if coefficients[1] > coefficients[0] {
		axis = 1
	}

	lower, upper := box, box
	lower[axis].High, upper[axis].Low = box[axis].Middle(), box[axis].Middle()
	return cuts > 0 && s.cover(lower, cuts-1) && s.cover(upper, cuts-1)
}

// Range encloses the function's values.
func (a Atlas) Range() interval.Interval {
	values := interval.Point(a[0].tensor[0][0])
	for _, p := range a {
		middle := p.tensor[0][0]
		radius := p.tensor.Size() - math.Abs(middle) + p.remainder
		values = values.Hull(interval.Point(middle).Widen(radius))
	}
	return values
}

// Distance bounds the distance between the function and a surface.
func (a Atlas) Distance(s Surface) float64 {
	var distance float64
	for _, p := range a {
		difference := zeros(max(len(p.tensor), len(s[0][0])), max(len(p.tensor), len(s[0][1])))
		for i, row := range p.tensor {
			copy(difference[i], row)
		}
		for _, term := range s.Within(p.box) {
			difference.subtract(term)
		}
		distance = max(distance, difference.Size()+p.remainder)
	}
	return distance + s.Rounding()
}

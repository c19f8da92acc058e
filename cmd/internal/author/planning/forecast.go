package planning

import (
	"math"
	"slices"
)

// rootSteps is the number of binary digits of an exponent that [power] uses.
const rootSteps = 10

// A forecast predicts the errors of degrees that are not planned yet, since planning is slow. It
// has the candidates of one combination of public arguments so far, in any layout. The error of
// each series depends little on the degrees of the others.
type forecast []*candidate

// at returns the first candidate with the errors that it would have at some degrees. Only its
// degrees and errors change, so it cannot be compiled.
func (f forecast) at(degrees []int) *candidate {
	c, latest := *f[0], f[len(f)-1]
	c.layout.Degrees, c.Outputs = degrees, slices.Clone(c.Outputs)

	for index, o := range c.Outputs {
		errs := make([]float64, 1+len(degrees))
		var fits, latestFits float64
		for i, degree := range degrees {
			part := f.part(index, i, degree)
			errs[i+1] = part / o.Unit
			fits += part
			latestFits += latest.Outputs[index].part(i)
		}

		// Most of the error that no series explains is the looseness of their bounds.
		rest := latest.Outputs[index].offset() - latestFits
		if fits < latestFits {
			rest *= fits / latestFits
		}

		errs[0] = max(rest, 0) / o.Unit
		c.Outputs[index].Errors = errs
	}
	return &c
}

// A sample is the error of a series at some degree, in the author's unit.
type sample struct {
	degree int
	part   float64
}

// part predicts the error that a series adds to an output. That of a corner falls in proportion to
// the degree, and that of a smooth function by the same factor with each degree.
func (f forecast) part(output, series, degree int) float64 {
	below := f.sampleUpTo(output, series, degree)
	if below.degree == degree || below.part == 0 {
		return below.part
	}

	above := f.sampleFrom(output, series, degree)
	if f[0].Series[series].Corner {
		nearest := below
		if above.degree > 0 && above.degree*below.degree < degree*degree {
			nearest = above
		}
		return nearest.part * float64(nearest.degree) / float64(degree)
	}

	// Beyond the last sample, the line through the last two goes on.
	other := above
	if above.degree == 0 {
		other = f.sampleUpTo(output, series, below.degree-2)
	}
	if other.degree == 0 {
		return 0 // The next degree is worth a try.
	}

	distance := float64(degree-below.degree) / float64(other.degree-below.degree)
	factor := other.part / below.part
	if distance < 0 {
		distance, factor = -distance, 1/factor
	}
	return below.part * power(min(1, factor), distance)
}

// sampleUpTo returns the latest sample with the highest degree up to some limit, if there is one.
func (f forecast) sampleUpTo(output, series, limit int) (found sample) {
	for _, c := range f {
		degree := c.layout.Degrees[series]
		if degree <= limit && degree >= found.degree {
			found = sample{degree, c.Outputs[output].part(series)}
		}
	}
	return found
}

// sampleFrom returns the latest sample with the lowest degree from some limit on, if there is one.
func (f forecast) sampleFrom(output, series, limit int) (found sample) {
	for _, c := range f {
		degree := c.layout.Degrees[series]
		if degree >= limit && (degree <= found.degree || found.degree == 0) {
			found = sample{degree, c.Outputs[output].part(series)}
		}
	}
	return found
}

// power is nearly [math.Pow] for an exponent from 0 on. Unlike that, it has the same result on
// every machine.
func power(base, exponent float64) float64 {
	result := 1.0
	for range rootSteps {
		for ; exponent >= 1; exponent-- {
			result *= base
		}
		base, exponent = math.Sqrt(base), 2*exponent
	}
	return result
}

package executor

// Direction is a sum of outputs, of which only the direction matters. Like a [State], it computes
// the same bits on every machine in a time that does not depend on the numbers.
type Direction []float32

// Add adds an output of [State.Output] that has the length of d.
func (d Direction) Add(output []float32) { portable{}.add(d, d, output) }

// Round returns the sum, scaled to a Euclidean length below 2^15 and rounded. Zeros stay zero.
func (d Direction) Round(length float64) []int16 {
	factor := float32(length * inverseRoot(float64(portable{}.squares(d))))
	rounded := make([]int16, len(d))
	for i, x := range d {
		rounded[i] = int16(nearest(float32(x * factor)))
	}
	return rounded
}

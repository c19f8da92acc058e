// Package formulatest makes random formulas for tests of stated errors. Each is a function for
// package calc, and an independent program on plain numbers.
package formulatest

import (
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// Random is a seeded generator, such as that of math/rand/v2.
type Random interface {
	Float64() float64
	IntN(n int) int
}

// An instruction applies an operation to two earlier values. Before that, shape may reduce the
// second to its sum or its last element, or swap its halves.
type instruction struct {
	Operation

	x, y, shape int
	constant    float64
}

// shaped returns the second operand. The build refuses a result that is never used, so that of an
// operation with one operand stays as it is.
func (in instruction) shaped(y calc.Value) calc.Value {
	switch unary := !math.IsNaN(in.Plain(1, math.NaN(), 1)); {
	case unary, in.shape > 2:
		return y
	case in.shape == 0:
		return y.Sum()
	case in.shape == 1:
		return y.At(1)
	default:
		return calc.Join(y.At(1), y.At(0))
	}
}

// A Formula has the inputs a and b, a row of weights, and the answers 0 and 1. The inputs and the
// row have two elements.
type Formula struct {
	// Secret makes the row that of the secret table t, which must have the text [Formula.Table].
	Secret bool
	// Accuracy is the argument of Decrypt.
	Accuracy float64

	ranges       [2][2]float64
	row          []float64
	instructions []instruction
	// encrypted is the number of instructions before Decrypt.
	encrypted int
	// whole declares that the inputs are whole.
	whole bool
}

// New returns a formula of real inputs.
func New(random Random) *Formula {
	f := &Formula{Accuracy: 1, row: []float64{random.Float64(), -random.Float64()}}
	for i := range f.ranges {
		low := 4*random.Float64() - 3
		f.ranges[i] = [2]float64{low, low + math.Pow(10, 2*random.Float64()-1.5)}
	}

	// The row is value 0, and each instruction uses the latest value.
	f.encrypted = 1 + random.IntN(4)
	for i := range f.encrypted + random.IntN(2) {
		all := Operations()
		in := instruction{all[random.IntN(len(all))], i + 2, random.IntN(i + 3), random.IntN(6), 0}
		in.constant = 0.5 + 1.5*random.Float64()
		if i >= f.encrypted {
			in.y = in.x
		}
		f.instructions = append(f.instructions, in)
	}
	return f
}

// NewWhole returns a secret formula of whole inputs, and reports whether its result must be whole.
func NewWhole(random Random) (f *Formula, whole bool) {
	f = &Formula{
		Secret: true, Accuracy: 1, row: []float64{1, -1}, encrypted: 1 + random.IntN(4), whole: true,
	}
	for i := range f.ranges {
		low := float64(random.IntN(6) - 4)
		f.ranges[i] = [2]float64{low, low + float64(1+random.IntN(5))}
	}

	whole = true
	for i := range f.encrypted {
		all := wholeOperations()
		op, constant := random.IntN(len(all)), float64(1+random.IntN(3))
		in := instruction{all[op], i + 2, random.IntN(i + 3), random.IntN(6), constant}

		// The secret row counts as fractions.
		whole = whole && op < len(all)-2 && in.y > 0
		f.instructions = append(f.instructions, in)
	}
	return f, whole
}

// Table returns the text of a table that has the row.
func (f *Formula) Table() string { return fmt.Sprintf("name,x,y\nr,%v,%v", f.row[0], f.row[1]) }

// Define declares the formula in a Brain that is described already.
func (f *Formula) Define(b *calc.Brain) {
	var row calc.Value
	if f.Secret {
		row = b.SecretTable("t", -1, 1).Row("r")
	} else {
		row = b.Constant(f.row...)
	}

	values := []calc.Value{row}
	for i, name := range []string{"a", "b"} {
		low, high := f.ranges[i][0], f.ranges[i][1]
		input := calc.Encrypt(b.Array(name, 2, low, high, ""))
		input.Require(low, high) // The build refuses an input that nothing uses.

		values = append(values, input)
		if f.whole {
			b.Whole(name)
		}
	}

	for i, in := range f.instructions {
		result := in.Traced(values[in.x], in.shaped(values[in.y]), in.constant)
		if i+1 == f.encrypted {
			result = result.Decrypt(f.Accuracy)
		}
		values = append(values, result)
	}

	b.Answer("0", values[len(values)-1].At(0), "")
	b.Answer("1", values[len(values)-1].At(1), "")
}

// Plain returns the exact answers.
func (f *Formula) Plain(a, b []float64) []float64 {
	values := [][]float64{f.row, a, b}
	for _, in := range f.instructions {
		x, y := values[in.x], values[in.y]
		y = [][]float64{{y[0] + y[1], y[0] + y[1]}, {y[1], y[1]}, {y[1], y[0]}, y, y, y}[in.shape]
		values = append(values, []float64{
			in.Plain(x[0], y[0], in.constant), in.Plain(x[1], y[1], in.constant),
		})
	}
	return values[len(values)-1]
}

// Draw returns inputs whose elements are often at the ends of their range.
func (f *Formula) Draw(random Random) (a, b []float64) {
	var inputs [2][2]float64
	for i, limits := range f.ranges {
		for j := range inputs[i] {
			part := min(max(1.4*random.Float64()-0.2, 0), 1)
			inputs[i][j] = min(limits[0]+part*(limits[1]-limits[0]), limits[1])
			if f.whole {
				inputs[i][j] = math.Round(inputs[i][j])
			}
		}
	}
	return inputs[0][:], inputs[1][:]
}

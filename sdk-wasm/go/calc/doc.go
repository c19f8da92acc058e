// Package calc defines a Brain as one function of real numbers.
//
// You state the range of each input, where encryption begins and ends, and the accuracy that you
// need. `cerberus brain build` chooses everything else, and writes the manifest and the model.
// Every answer then states one error against your exact formula, which covers rounded constants,
// fitted series and encryption.
//
//	package main
//
//	import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
//
//	func risk(b *calc.Brain) {
//		b.Describe(calc.About{Name: "risk", Version: "1.0.0", IntendedUse: "An example."})
//
//		age := b.Number("age", 18, 90, "years")
//		smoker := b.Boolean("smoker")
//
//		x := calc.Encrypt(age, smoker)
//		score := x.Dot([]float64{0.05, 0.9}).Sub(4)
//		percent := score.Sigmoid().Mul(100)
//
//		result := percent.Decrypt(0.1)
//		b.Answer("risk", result, "%")
//		b.Label(result, "low", 20, "high")
//	}
//
//	func init() { calc.Serve(risk) }
//
//	func main() {}
//
// [Exact] runs the same function in `go test`.
//
// # Values
//
// A [Value] is a vector of one or more numbers. It stands for all requests at once, so Go's `if`
// cannot look at it; use [If], [Category.Pick], [Value.Clamp] or [Value.IsAbove] instead.
// Operations apply to each element. An operand of the type any is a Value, an int, a float64, a
// []int or a []float64, and one of length 1 is repeated as needed. For a number on the left, as in
// 1 - x, write b.Constant(1).Sub(x).
//
// A linear value has its exact range, so a filter can be written as a loop, in any of its forms.
// [Value.Normalize] gives a vector the length 1, which bounds its inner products, as for a cosine.
//
// # Where the code runs
//
// Operations before [Encrypt] and after [Value.Decrypt] run on the client, in 64-bit floats, and
// cost nothing. Those in between run on the node, and only they are proven. The build never moves
// these boundaries.
//
// So give the node what a third party should see proven, and everything that touches a secret
// table. That is usually the model: the weighted sum, and the curve that turns it into a risk.
// Leave the preparation of each input to the client, such as logarithms, limits and comparisons,
// and also the last steps, such as a square root, rounding or the choice of a label.
//
// An encrypted value can be combined with other encrypted values, constants and tables. A decrypted
// one can be combined with constants and with the request's values.
//
// The build warns of each number or label that depends on no decrypted value, and clients say that
// they have computed it alone.
//
// # Whole numbers
//
// Booleans, categories, comparisons, the results of Round, Floor and Ceil, and fields that
// [Brain.Whole] declares are whole. Sums, products, powers, Min, Max, Abs, Clamp, [If], picks and
// lookups of whole values and constants are whole too. Decrypt rounds a whole value, so a score
// that equals a limit gets a settled label. The build warns of other values that may equal a
// limit.
//
// The numbers of a secret table are never taken to be whole. To declare that, call Round on them.
//
// # Cost and accuracy on the node
//
// Sums, indexing and products with constants are cheap and almost exact. A product of two encrypted
// values costs a little more. Every other operation is a fitted series, which is accurate to about
// six digits of its range if it is smooth. One with a corner, like Max, keeps three at best, so
// move it before Encrypt if you can. Successive operations on one value and single constants share
// one series. A proof has room for about three series in a row, at five digits; the build says
// which accuracy it can reach.
//
// # Mistakes
//
// Operations return no errors. The first mistake ends the function, and the build or [Exact]
// reports it with its line. That includes an operation that is undefined for some valid request,
// such as a division by a value whose range includes 0, and a field or a result that is never used.
package calc

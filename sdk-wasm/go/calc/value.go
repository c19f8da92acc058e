package calc

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A Value is a vector of 1 to 16,384 numbers. Operations return a new Value, and never change one.
type Value struct {
	// This field keeps == from compiling, which would compare the operations and not the numbers.
	_    [0]func()
	node *formula.Node
}

// Constant returns public numbers as a Value, for the left side of an operation.
func (b *Brain) Constant(numbers ...float64) Value {
	return literal(b.formula, slices.Clone(numbers))
}

// Encrypt joins values that are computed from the request, and sends them to the node. Each call is
// one ciphertext for every 4,096 elements, and a Brain may have 16.
//
// Join the numbers that you will treat alike, as for Dot. Encrypt a number on its own if you will
// use it on its own, which spares the node from extracting it.
func Encrypt(values ...Value) Value {
	v := Join(values...)
	switch v.node.Place {
	case formula.Request:
	case formula.Encrypted:
		formula.Fail("this value is already encrypted; use calc.Join to join encrypted values")
	case formula.Decrypted:
		formula.Fail("a decrypted value cannot be encrypted again, because the node is asked once; " +
			"decrypt later")
	default:
		formula.Fail("this value does not depend on the request; use it without encrypting it")
	}

	encrypted := v.derive(&formula.Node{Op: formula.Encrypt})
	encrypted.node.Place = formula.Encrypted
	return encrypted
}

// Decrypt returns an encrypted value to the client, which learns all its elements. The build fails
// unless each is within maxError of its exact value, in that value's unit, for every request and
// even if the node cheats. It then names the least error that it can reach. A larger maxError makes
// the Brain cheaper. A Brain may call Decrypt 16 times.
//
// The limit holds after the client's rounding, and in a table too. There the client repeats each
// row as often as the limit needs, so a small maxError lets fewer rows share a task.
//
// An element that is known to be whole is rounded, unless that could take it beyond maxError. If
// the build says that whole numbers are exact, so are the comparisons and labels that follow. A
// maxError below 0.25 ensures that. See the package's section on whole numbers.
//
// Later operations can enlarge the error, as Sqrt does near 0. Each answer states its own.
func (v Value) Decrypt(maxError float64) Value {
	if v.use().Place != formula.Encrypted {
		formula.Fail("this value is not encrypted; remove Decrypt, or call calc.Encrypt earlier")
	}
	if !(maxError > 0) || math.IsInf(maxError, 0) {
		formula.Fail("maxError is " + interval.Text(maxError) + "; encrypted arithmetic is " +
			"approximate, so give the largest error that you accept, such as 0.01")
	}

	decrypted := v.derive(&formula.Node{Op: formula.Decrypt, Accuracy: maxError})
	decrypted.node.Place = formula.Decrypted
	return decrypted
}

// Require makes clients refuse a request unless every element lies from low to high. To move a
// value into a range instead, use [Value.Clamp].
//
// The result is v with that range. Use it where the build finds a wider range than the real one,
// and so loses accuracy or sees a division by 0. The refusal applies even if you ignore the result.
//
// A client cannot check a value that depends on a secret table, so the build must be able to prove
// the range for the table's real numbers.
func (v Value) Require(low, high float64) Value {
	return v.derive(&formula.Node{Op: formula.Require, Limits: limitsOf(low, high)})
}

// Len returns the number of elements.
func (v Value) Len() int { return v.use().Length }

// At returns one element, counted from 0.
func (v Value) At(index int) Value {
	if index < 0 || index >= v.Len() {
		formula.Fail("there is no element " + strconv.Itoa(index) + "; use an index from 0 to " +
			strconv.Itoa(v.Len()-1))
	}
	return v.Slice(index, index+1)
}

// Slice returns the elements from index start up to, but without, index end.
func (v Value) Slice(start, end int) Value {
	if start < 0 || start >= end || end > v.Len() {
		formula.Fail("there is no slice from " + strconv.Itoa(start) + " to " + strconv.Itoa(end) +
			"; keep 0 <= start < end <= " + strconv.Itoa(v.Len()))
	}
	if end-start == v.Len() {
		return v
	}
	return combine(&formula.Node{Op: formula.Slice, Start: start, Length: end - start}, v)
}

// Join returns the elements of all values as one vector.
func Join(values ...Value) Value {
	length := 0
	for _, v := range values {
		length += v.Len()
	}
	checkLength(length)

	if len(values) == 1 {
		return values[0]
	}
	return combine(&formula.Node{Op: formula.Join, Length: length}, values...)
}

// use returns the node of a Value that an operation has made.
func (v Value) use() *formula.Node {
	if v.node == nil {
		formula.Fail("this Value was declared but never set; assign it, or start a sum with " +
			"b.Constant(0)")
	}
	return v.node
}

// operand converts the argument of an operation on v.
func (v Value) operand(argument any) Value {
	if other, ok := argument.(Value); ok {
		return other
	}

	numbers := formula.Numbers(argument)
	if numbers == nil {
		formula.Fail("an operand must be a Value, an int, a float64, a []int or a []float64; for a " +
			"Category, use Is or Pick, and for a Table, Row, Column or Lookup")
	}
	return literal(v.use().Formula, numbers)
}

func literal(f *formula.Formula, numbers []float64) Value {
	checkLength(len(numbers))
	for _, number := range numbers {
		if !interval.Point(number).Finite() {
			formula.Fail("a constant is " + interval.Text(number) + "; use finite numbers")
		}
	}

	n := &formula.Node{Op: formula.Literal, Values: numbers, Length: len(numbers)}
	return Value{node: f.Append(n)}
}

func checkLength(length int) {
	if length < 1 || length > lengthMax {
		formula.Fail("this value would have " + strconv.Itoa(length) + " numbers; keep it from 1 to " +
			strconv.Itoa(lengthMax))
	}
}

// derive adds a node of the same length, whose only operand is v.
func (v Value) derive(n *formula.Node) Value {
	n.Length = v.Len()
	return combine(n, v)
}

// combine adds a node with these operands, in the place where all of them are known.
func combine(n *formula.Node, operands ...Value) Value {
	f := operands[0].use().Formula
	n.Operands = make([]*formula.Node, 0, len(operands))
	for _, operand := range operands {
		if operand.use().Formula != f {
			formula.Fail("this Value is from an earlier run of the function; keep none in a global variable")
		}

		n.Operands = append(n.Operands, operand.node)
		n.Place = commonPlace(n.Place, operand.node.Place)
	}
	return Value{node: f.Append(n)}
}

func commonPlace(a, b formula.Place) formula.Place {
	earlier, later := min(a, b), max(a, b)
	switch {
	case earlier == formula.Request && later == formula.Encrypted:
		formula.Fail("one value is encrypted, and the other is still on the client; encrypt that one " +
			"too, or use it after Decrypt")
	case earlier == formula.Decrypted && later == formula.Encrypted:
		formula.Fail("one value is encrypted, and the other is already decrypted; combine them before " +
			"Decrypt, or decrypt both")
	case earlier == formula.Model && later != formula.Model && later != formula.Encrypted:
		formula.Fail("one value is from a secret table, and the other is on the client; combine them " +
			"between Encrypt and Decrypt")
	}
	return later
}

package calc

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

// A Category is a field that has one of several values, from [Brain.Category].
type Category struct {
	field *formula.Field
	// flags has an element for each value, of which one is 1 and the others 0.
	flags Value
}

// Encrypt sends the category to the node, so that it can pick among encrypted values or the rows of
// a secret table. To pick among constants, pick first and encrypt the result, which is cheaper.
func (c Category) Encrypt() Category {
	return Category{field: c.field, flags: Encrypt(c.flags)}
}

// Is returns 1 if the category has that value, and otherwise 0.
func (c Category) Is(value string) Value {
	c.flags.use()

	index := slices.Index(c.field.Values, value)
	if index < 0 {
		formula.Fail(strconv.Quote(value) + " is not a value of " + c.field.Name + "; use one of " +
			strings.Join(c.field.Values, ", "))
	}
	return c.flags.At(index)
}

// Pick returns the option that belongs to the category's value. It takes one option for each value,
// in the order of their declaration. To pick a row of a table by its name, use [Table.Lookup].
//
// The result depends on the request, even if the options are constants. So it must be encrypted
// before it meets an encrypted value.
func (c Category) Pick(options ...any) Value {
	parts := make([]Value, len(options))
	for i, option := range options {
		parts[i] = c.flags.operand(option)
	}

	if len(parts) != c.flags.Len() {
		formula.Fail("there are " + strconv.Itoa(len(parts)) + " options; give one for each of " +
			strings.Join(c.field.Values, ", "))
	}
	return c.pick(parts)
}

func (c Category) pick(parts []Value) Value {
	for _, part := range parts {
		onNode := part.use().Place == formula.Encrypted || part.node.Place == formula.Model
		if onNode && c.flags.node.Place != formula.Encrypted {
			formula.Fail("the options are only known to the node; call Encrypt on the category first")
		}
	}

	isVector := func(part Value) bool { return part.Len() > 1 }
	if !slices.ContainsFunc(parts, isVector) {
		return c.flags.Dot(Join(parts...)).mixtureOf(parts...)
	}

	sum := c.flags.At(0).Mul(parts[0])
	for i := 1; i < len(parts); i++ {
		sum = sum.Add(c.flags.At(i).Mul(parts[i]))
	}
	return sum.mixtureOf(parts...)
}

// If returns yes where the condition is 1, and no where it is 0. In between, it blends them. A
// condition comes from [Brain.Boolean], [Brain.Has], [Category.Is] or a comparison such as
// [Value.IsAbove]. Mul combines two conditions with "and", and Max with "or".
//
// Both options are always computed, so both must be defined for every request.
func If(condition Value, yes, no any) Value {
	first, second := condition.operand(yes), condition.operand(no)
	weight := condition.derive(&formula.Node{Op: formula.Condition})

	// This form needs one encrypted product less, but on the client it would round.
	if condition.node.Place == formula.Encrypted {
		difference := first.Sub(second)
		return weight.Mul(difference).Add(second).mixtureOf(first, second)
	}

	return weight.Mul(first).Add(not(weight).Mul(second)).mixtureOf(first, second)
}

// mixtureOf records that v lies between some parts, which its operations alone do not show.
func (v Value) mixtureOf(parts ...Value) Value {
	n := &formula.Node{Op: formula.Mixture, Length: v.Len()}
	return combine(n, append([]Value{v}, parts...)...)
}

package calc

import (
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// Number declares a field with a number from low to high. Clients refuse a request outside that
// range before they encrypt anything, and narrow ranges give better accuracy. The unit is shown to
// users, and may be empty.
func (b *Brain) Number(name string, low, high float64, unit string) Value {
	return b.input(&formula.Field{
		Name: name, Type: formula.NumberField, Length: 1, Limits: limitsOf(low, high), Unit: unit,
	})
}

// Array declares a field with length numbers, each from low to high. The length is at most 16,384.
func (b *Brain) Array(name string, length int, low, high float64, unit string) Value {
	if length < 1 || length > lengthMax {
		formula.Fail("the length is " + strconv.Itoa(length) + "; an array has 1 to " +
			strconv.Itoa(lengthMax) + " numbers")
	}

	return b.input(&formula.Field{
		Name: name, Type: formula.ArrayField, Length: length, Limits: limitsOf(low, high), Unit: unit,
	})
}

// Whole declares that a number or an array, which is already declared, has only whole numbers.
// Clients refuse a request with a fraction, and round what is decrypted of such fields: see
// [Value.Decrypt].
func (b *Brain) Whole(name string) {
	field := b.field(name)
	if field.Type != formula.NumberField && field.Type != formula.ArrayField {
		formula.Fail(strconv.Quote(name) + " is not a number or an array; remove this line")
	}
	if !formula.IsWhole(field.Limits.Low) || !formula.IsWhole(field.Limits.High) {
		formula.Fail("the range of " + strconv.Quote(name) + " is " + field.Limits.String() +
			"; give it whole ends")
	}

	isFraction := func(v float64) bool { return !formula.IsWhole(v) }
	if slices.ContainsFunc(field.Fallback, isFraction) {
		formula.Fail("the default of " + strconv.Quote(name) + " has a fraction; make it whole")
	}
	field.Whole = true
}

// Boolean declares a field that is true or false. Its value is 1 or 0.
func (b *Brain) Boolean(name string) Value {
	return b.input(&formula.Field{
		Name: name, Type: formula.BooleanField, Length: 1, Limits: limitsOf(0, 1),
	})
}

// Category declares a field that has one of up to 64 values. The node does not learn which.
func (b *Brain) Category(name string, values ...string) Category {
	for _, value := range values {
		checkName("a value", value)
	}

	field := enumField(name, values)
	return Category{field: field, flags: b.input(field)}
}

// Public declares a field that has one of some values, and returns the request's. The node sees
// it, so the function may branch on it with Go's `if`. The build plans each combination of public
// values on its own, and there may be 16 of them. All must declare the same fields and answers.
func (b *Brain) Public(name string, values ...string) string {
	checkPlainName("the name of a public field", name)
	for _, value := range values {
		checkPlainName("a value of a public field", value)
	}

	field := enumField(name, values)
	field.Public = true
	b.declare(field)
	return b.source.Public(field)
}

// Default makes a field optional that is already declared. If a request omits it, the field has
// this value: a number, a []float64, a bool or a string, according to its type.
func (b *Brain) Default(name string, value any) {
	field := b.field(name)
	if field.Public {
		formula.Fail("a public field cannot be optional; use b.Category")
	}
	if field.Fallback != nil {
		formula.Fail(strconv.Quote(name) + " already has a default; call Default once")
	}

	vector, err := field.Vector(value)
	if err != nil {
		formula.Fail("the default is not a valid value: " + err.Error())
	}
	field.Fallback = vector
}

// Has returns 1 if the request has an optional field, and 0 if it omits it.
func (b *Brain) Has(name string) Value {
	field := b.field(name)
	if field.Fallback == nil {
		formula.Fail("every request has " + strconv.Quote(name) + "; call b.Default before this line")
	}

	given := &formula.Node{Op: formula.Given, Field: field, Length: 1, Place: formula.Request}
	return Value{node: b.formula.Append(given)}
}

func (b *Brain) field(name string) *formula.Field {
	field := b.formula.Field(name)
	if field == nil {
		formula.Fail("there is no field " + strconv.Quote(name) + "; declare it before this line")
	}
	return field
}

func (b *Brain) input(field *formula.Field) Value {
	b.declare(field)

	n := &formula.Node{Op: formula.Input, Field: field, Length: field.Length, Place: formula.Request}
	return Value{node: b.formula.Append(n)}
}

func (b *Brain) declare(field *formula.Field) {
	checkName("the name of the field", field.Name)
	if field.Unit != "" {
		checkName("the unit", field.Unit)
	}

	f := b.formula
	if f.Field(field.Name) != nil {
		formula.Fail(strconv.Quote(field.Name) + " is already declared; keep its value in a variable")
	}
	if len(f.Fields) == fieldsMax {
		formula.Fail("a request has at most " + strconv.Itoa(fieldsMax) + " fields; use b.Array")
	}

	field.Site = f.Here()
	f.Fields = append(f.Fields, field)
}

func enumField(name string, values []string) *formula.Field {
	if len(values) == 0 || len(values) > categoriesMax {
		formula.Fail("the field has " + strconv.Itoa(len(values)) + " values; list 1 to " +
			strconv.Itoa(categoriesMax) + ", or select a row of a table with a whole number")
	}
	for i, value := range values {
		if slices.Contains(values[:i], value) {
			formula.Fail("the value " + strconv.Quote(value) + " is listed twice; remove one")
		}
	}

	return &formula.Field{
		Name: name, Type: formula.EnumField, Length: len(values), Limits: limitsOf(0, 1),
		Values: slices.Clone(values),
	}
}

func limitsOf(low, high float64) interval.Interval {
	limits := interval.Interval{Low: low, High: high}
	if !limits.Finite() || low >= high {
		formula.Fail("the range is " + interval.Text(low) + " to " + interval.Text(high) +
			"; give two finite numbers, the smaller one first")
	}
	return limits
}

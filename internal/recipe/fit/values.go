package fit

import (
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// valueState holds the declarations of the lines that complete a request and compute values.
type valueState struct {
	computed, tables map[string]bool
	defaults         map[recipe.Value]string
	// listed has the fields with a line known or other.
	listed map[string]bool
}

func newValueState() valueState {
	return valueState{
		computed: make(map[string]bool), tables: make(map[string]bool),
		defaults: make(map[recipe.Value]string), listed: make(map[string]bool),
	}
}

// declareValue checks a line that completes the request or computes a value, and records it for the
// lines that refer to it.
func (e *encoding) declareValue(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Default:
		e.standIn(l)
	case *recipe.Known:
		e.list(l, l.Field)
	case *recipe.Other:
		e.list(l, l.Field)
	case *recipe.Read:
		e.value(l, l.Of)
		e.define(l, l.Name, e.computed)
	case *recipe.Lookup:
		e.lookup(l)
		e.define(l, l.Name, e.computed)
	case *recipe.Table:
		e.define(l, l.Name, e.tables)
	case *recipe.Let:
		e.formula(l)
		e.define(l, l.Name, e.computed)
	}
}

func (e *encoding) standIn(l *recipe.Default) {
	if _, twice := e.defaults[l.Of]; twice || l.Of.Field == "" {
		e.wrongf(l, "the value is computed, or already has such a line")
		return
	}
	e.defaults[l.Of] = l.Value
	e.optional(l, l.Of)
	f, _ := e.manifest.Field(l.Of.Field)
	if f.Type != abi.FieldNumber && f.Type != abi.FieldNumbers {
		return
	}
	if v, ok := recipe.Literal(l.Value); !ok || math.IsNaN(v) || math.IsInf(v, 0) {
		e.wrongf(l, "VALUE must be a finite number")
	}
}

func (e *encoding) list(l recipe.Line, field string) {
	e.field(l, field, abi.FieldText)
	if e.listed[field] {
		e.wrongf(l, "the field already has a line known or other")
	}
	e.listed[field] = true
}

// define adds a name to a set, unless a formula could take it for something else.
func (e *encoding) define(l recipe.Line, name string, set map[string]bool) {
	_, literal := recipe.Literal(name)
	if literal || recipe.Operator(name).Operands() > 0 || e.computed[name] || e.tables[name] {
		e.wrongf(l, "the name is a number, an operator, or already in use")
		return
	}
	set[name] = true
}

func (e *encoding) lookup(l *recipe.Lookup) {
	e.field(l, l.Field, abi.FieldEnum, abi.FieldText)
	_, valid := recipe.Literal(l.Otherwise)
	var values []string
	for _, c := range l.Cases {
		_, ok := recipe.Literal(c.Number)
		valid, values = valid && ok, append(values, c.Value)
	}
	if !valid {
		e.wrongf(l, "OTHERWISE and each NUMBER must be numbers")
	}
	e.twice(l, values)
}

// formula checks that each operator has its operands and that one result remains.
func (e *encoding) formula(l *recipe.Let) {
	depth := 0
	for _, word := range l.Words {
		operands := recipe.Operator(word).Operands()
		if e.tables[word] {
			operands = 1
		}
		if _, literal := recipe.Literal(word); operands == 0 && !literal && !e.computed[word] {
			e.wrongf(l, "%.64q is not a number, an operator, or a name from an earlier line", word)
			return
		}
		if depth < operands {
			e.wrongf(l, "%.64q lacks an operand", word)
			return
		}
		depth += 1 - operands
	}
	if depth != 1 {
		e.wrongf(l, "the formula leaves %d results instead of one", depth)
	}
}

// value checks the name of a number of the request, or of a computed one.
func (e *encoding) value(l recipe.Line, of recipe.Value) {
	switch {
	case of.Field != "":
		e.input(l, of)
	case !e.computed[of.Key]:
		e.wrongf(l, "missing line: let %.64s", of.Key)
	}
}

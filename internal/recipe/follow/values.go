package follow

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// declarations holds the lines of the encode section, and its rules that complete a request.
type declarations struct {
	lines []recipe.Line
	// optional has the values that may be missing, and defaults the substitutes for others.
	optional map[recipe.Value]bool
	defaults map[recipe.Value]string
	clamps   map[recipe.Value]*recipe.Clamp
}

func declare(lines []recipe.Line) *declarations {
	d := &declarations{
		lines: lines, optional: make(map[recipe.Value]bool), defaults: make(map[recipe.Value]string),
		clamps: make(map[recipe.Value]*recipe.Clamp),
	}
	for _, line := range lines {
		switch l := line.(type) {
		case *recipe.Missing:
			d.optional[l.Of] = true
		case *recipe.Optional:
			d.optional[l.Of] = true
		case *recipe.Default:
			d.defaults[l.Of] = l.Value
		case *recipe.Clamp:
			d.clamps[l.Of] = l
		}
	}
	return d
}

// valueState holds the values that are computed from the request.
type valueState struct {
	// replaced has the substitute text of each field that a line other applies to.
	replaced map[string]string
	computed map[string]float64
	tables   map[string][]float32
}

func newValueState() valueState {
	return valueState{
		replaced: make(map[string]string), computed: make(map[string]float64),
		tables: make(map[string][]float32),
	}
}

// compute checks the request's categories and then computes the named values, in their order.
func (e *encoder) compute() error {
	for _, line := range e.lines {
		switch l := line.(type) {
		case *recipe.Known:
			if e.isNoneOf(l.Field, l.Values) {
				e.unknown = unknownText(l.Field, l.Values)
			}
		case *recipe.Other:
			if e.isNoneOf(l.Field, l.Values) {
				e.replaced[l.Field] = l.Other
			}
		}
	}
	for _, line := range e.lines {
		var err error
		switch l := line.(type) {
		case *recipe.Read:
			err = e.read(l)
		case *recipe.Lookup:
			err = e.lookup(l)
		case *recipe.Table:
			e.tables[l.Name] = l.Numbers
		case *recipe.Let:
			e.computed[l.Name] = e.evaluate(l.Words)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isNoneOf reports whether the request has a text in a field that is none of the values.
func (e *encoder) isNoneOf(field string, values []string) bool {
	v, ok := e.req.Text(field)
	return ok && !slices.Contains(values, v)
}

func unknownText(field string, values []string) error {
	return errors.New(field + " is none of the " + strconv.Itoa(len(values)) +
		" texts that the model knows, such as " + strconv.Quote(values[0]))
}

func (e *encoder) read(l *recipe.Read) error {
	v, ok, err := e.number(l.Of)
	if !ok {
		v = math.NaN()
	}
	e.computed[l.Name] = v
	return err
}

func (e *encoder) lookup(l *recipe.Lookup) error {
	text, ok, err := e.word(l.Field)
	number := l.Otherwise
	for _, c := range l.Cases {
		if ok && c.Value == text {
			number = c.Number
		}
	}
	e.computed[l.Name], _ = recipe.Literal(number)
	return err
}

// evaluate returns the result of a formula in postfix notation.
func (e *encoder) evaluate(words []string) float64 {
	var stack []float64
	for _, word := range words {
		op := recipe.Operator(word)
		if n := op.Operands(); n > 0 {
			first := len(stack) - n
			stack = append(stack[:first], op.Apply(stack[first:]))
			continue
		}
		if table, ok := e.tables[word]; ok {
			stack[len(stack)-1] = recipe.Pick(table, stack[len(stack)-1])
			continue
		}
		v, named := e.computed[word]
		if !named {
			v, _ = recipe.Literal(word)
		}
		stack = append(stack, v)
	}
	return stack[0]
}

// number returns a number of the request or a computed one. ok is false if it is missing, which is
// an error unless it is optional.
func (e *encoder) number(of recipe.Value) (v float64, ok bool, err error) {
	if of.Field == "" {
		v = e.computed[of.Key]
		if math.IsInf(v, 0) || math.IsNaN(v) && !e.optional[of] {
			return 0, false, errors.New("the model is not defined for this " + e.called(of))
		}
		ok = !math.IsNaN(v)
	} else {
		v, ok = e.req.NumberIn(of.Field, of.Key)
	}
	if !ok {
		if v, ok = recipe.Literal(e.defaults[of]); !ok {
			return 0, false, e.absent(of)
		}
	}
	if c := e.clamps[of]; c != nil {
		v = min(max(v, c.Least), c.Most)
	}
	return v, true, nil
}

// word is [encoder.number] for texts and enums.
func (e *encoder) word(field string) (v string, ok bool, err error) {
	if v, ok = e.replaced[field]; ok {
		return v, true, nil
	}
	if v, ok = e.req.Text(field); ok {
		return v, true, nil
	}
	of := recipe.Value{Field: field}
	if v, ok = e.defaults[of]; ok {
		return v, true, nil
	}
	return "", false, e.absent(of)
}

func (e *encoder) absent(of recipe.Value) error {
	if e.optional[of] {
		return nil
	}
	return errors.New(e.called(of) + " is missing: the model needs it")
}

// missing reports whether the request leaves a value out, or a computed one is NaN.
func (e *encoder) missing(of recipe.Value) bool {
	var ok bool
	switch {
	case of.Field == "":
		ok = !math.IsNaN(e.computed[of.Key])
	case e.words[of.Field]:
		_, ok = e.req.Text(of.Field)
	default:
		_, ok = e.req.NumberIn(of.Field, of.Key)
	}
	return !ok
}

// calledMax is how many inputs a message names.
const calledMax = 4

// called names a value in a message. A computed value is named by the inputs that it depends on.
func (e *encoder) called(of recipe.Value) string {
	switch {
	case of.Field != "" && of.Key != "":
		return of.Key
	case of.Field != "":
		return of.Field
	}
	var inputs []string
	wanted := map[string]bool{of.Key: true}
	for _, line := range slices.Backward(e.lines) {
		switch l := line.(type) {
		case *recipe.Let:
			for _, word := range l.Words {
				wanted[word] = wanted[word] || wanted[l.Name]
			}
		case *recipe.Read:
			if wanted[l.Name] {
				inputs = append(inputs, e.called(l.Of))
			}
		case *recipe.Lookup:
			if wanted[l.Name] && !slices.Contains(inputs, l.Field) {
				inputs = append(inputs, l.Field)
			}
		}
	}
	slices.Reverse(inputs)
	switch {
	case len(inputs) == 1:
		return "value of " + inputs[0]
	case len(inputs) == 0 || len(inputs) > calledMax:
		return "combination of values"
	}
	return "combination of " + strings.Join(inputs, ", ")
}

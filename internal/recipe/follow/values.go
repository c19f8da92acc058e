package follow

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/recipe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// valueNames holds the rules that complete a request, and the places of its values in a row.
type valueNames struct {
	// optional has the values that may be missing, and defaults the substitutes for others.
	optional map[recipe.Value]bool
	defaults map[recipe.Value]string
	clamps   map[recipe.Value]*recipe.Clamp
	// isText has the fields that are no numbers.
	isText map[string]bool
	// positions has the index of each number in a row.
	positions map[recipe.Value]int
	tables    map[string][]float32
}

func newValueNames(lines int) valueNames {
	return valueNames{
		optional: make(map[recipe.Value]bool), defaults: make(map[recipe.Value]string),
		clamps: make(map[recipe.Value]*recipe.Clamp), isText: make(map[string]bool),
		positions: make(map[recipe.Value]int, lines), tables: make(map[string][]float32),
	}
}

// declareValue records a line that says how a value is read.
func (s *resolver) declareValue(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Missing:
		s.optional[l.Of] = true
	case *recipe.Optional:
		s.optional[l.Of] = true
	case *recipe.Default:
		s.defaults[l.Of] = l.Value
	case *recipe.Clamp:
		s.clamps[l.Of] = l
	case *recipe.Lookup:
		s.isText[l.Field] = true
	case *recipe.One:
		s.isText[l.Field] = true
	case *recipe.Only:
		s.isText[l.Field] = true
	case *recipe.Picture:
		s.isText[l.Field] = true
	}
}

// A numberField has the keys of a field that the lines use.
type numberField struct {
	name string
	// keys each end with a zero byte, and positions has the index of each in a row.
	keys      strings.Builder
	positions []int
}

func (f *numberField) read(r *row, req *brain.Request) error {
	numbers := r.read[:len(f.positions)]
	err := readNumbers(req, f.name, f.keys.String(), numbers)
	for i, at := range f.positions {
		r.numbers[at] = numbers[i]
	}
	return err
}

// numberAt returns the index in a row of a number of the request, or of a computed one.
func (s *resolver) numberAt(of recipe.Value) int {
	at, known := s.positions[of]
	if known {
		return at
	}

	at = s.numbers
	s.positions[of] = at
	s.numbers++
	if of.Field == "" {
		return at
	}

	i := slices.IndexFunc(s.numberFields, func(f *numberField) bool { return f.name == of.Field })
	if i < 0 {
		i = len(s.numberFields)
		s.numberFields = append(s.numberFields, &numberField{name: of.Field})
	}
	f := s.numberFields[i]
	f.keys.WriteString(of.Key)
	f.keys.WriteByte(0)
	f.positions = append(f.positions, at)
	return at
}

// A number is a number of the request or a computed one, with the rules that apply to it.
type number struct {
	encoder *encoder
	of      recipe.Value
	at      int
	// substitute replaces a missing number if hasDefault is set.
	substitute           float64
	hasDefault, optional bool
	clamp                *recipe.Clamp
}

func (s *resolver) number(of recipe.Value) *number {
	n := &number{
		encoder: s.encoder, of: of, at: s.numberAt(of), optional: s.optional[of], clamp: s.clamps[of],
	}
	if text, ok := s.defaults[of]; ok {
		n.substitute, n.hasDefault = recipe.Literal(text)
	}
	return n
}

// get returns the number, or false if it is missing, which is an error unless it is optional. Even
// then v is not NaN, so that callers can do the same work for it.
func (n *number) get(r *row) (v float64, given bool, err error) {
	v, given = r.numbers[n.at], true
	if n.of.Field == "" && (math.IsInf(v, 0) || math.IsNaN(v) && !n.optional) {
		return 0, false, errors.New("the model is not defined for this " + n.encoder.called(n.of))
	}

	if math.IsNaN(v) {
		v, given = n.substitute, n.hasDefault
	}
	if c := n.clamp; c != nil {
		v = min(max(v, c.Least), c.Most)
	}

	if !n.optional && !given {
		err = absent(n.encoder.called(n.of))
	}
	return v, given, err
}

// orNaN is like get, but returns NaN for a missing number.
func (n *number) orNaN(r *row) (float64, error) {
	v, given, err := n.get(r)
	if !given {
		v = math.NaN()
	}
	return v, err
}

func absent(name string) error { return errors.New(name + " is missing: the model needs it") }

// A textField is a text or an enum of the request, with the rules that apply to it.
type textField struct {
	name string
	at   int
	// substitute replaces a missing text if hasDefault is set.
	substitute           string
	hasDefault, optional bool
}

// A textValue is what a row has in a textField.
type textValue struct {
	text  string
	given bool
}

func (s *resolver) text(field string) *textField {
	i := slices.IndexFunc(s.textFields, func(f *textField) bool { return f.name == field })
	if i >= 0 {
		return s.textFields[i]
	}

	of := recipe.Value{Field: field}
	f := &textField{name: field, at: len(s.textFields), optional: s.optional[of]}
	f.substitute, f.hasDefault = s.defaults[of]
	s.textFields = append(s.textFields, f)
	return f
}

func (f *textField) read(r *row, req *brain.Request) {
	r.texts[f.at].text, r.texts[f.at].given = req.Text(f.name)
}

// get is [number.get] for a text.
func (f *textField) get(r *row) (text string, given bool, err error) {
	switch v := r.texts[f.at]; {
	case v.given:
		return v.text, true, nil
	case f.hasDefault || f.optional:
		return f.substitute, f.hasDefault, nil
	default:
		return "", false, absent(f.name)
	}
}

// listStep returns the step of a line that compares a text with a list, and otherwise nil.
func (s *resolver) listStep(line recipe.Line) step {
	switch l := line.(type) {
	case *recipe.Known:
		return s.ifUnlisted(l.Field, l.Values, func(r *row, _ *textValue) {
			r.unknown = unknownText(l.Field, l.Values)
		})
	case *recipe.Other:
		return s.ifUnlisted(l.Field, l.Values, func(_ *row, v *textValue) { v.text = l.Other })
	default:
		return nil
	}
}

// ifUnlisted returns a step that calls do if the request has a text that is none of the values.
func (s *resolver) ifUnlisted(field string, values []string, do func(*row, *textValue)) step {
	at, listed := s.text(field).at, indexOf(values)
	return func(r *row) error {
		v := &r.texts[at]
		if _, known := listed[v.text]; v.given && !known {
			do(r, v)
		}
		return nil
	}
}

func unknownText(field string, values []string) error {
	return errors.New(field + " is none of the " + strconv.Itoa(len(values)) +
		" texts that the model knows, such as " + strconv.Quote(values[0]))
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

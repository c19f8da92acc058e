package fit

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// numberShiftMax bounds the power of two that a number is divided by.
const numberShiftMax = 1000

// encoding knows what the lines of encode have declared and filled.
type encoding struct {
	*checker
	valueState
	textState
	treeState
	// filled has for each vector which elements have a line.
	filled map[string][]bool
	// clamped has the values with a line clamp.
	clamped map[recipe.Value]bool
}

func (c *checker) encode(lines []recipe.Line) {
	e := &encoding{
		checker: c, filled: make(map[string][]bool),
		clamped: make(map[recipe.Value]bool), valueState: newValueState(),
		textState: newTextState(), treeState: newTreeState(),
	}
	for _, line := range lines {
		if l, ok := line.(*recipe.Vector); ok {
			e.vector(l)
		}
		e.declareValue(line)
		e.declareText(line)
		e.declareTree(line)
	}
	for _, in := range c.manifest.Inputs {
		if e.filled[in.Name] == nil {
			c.wrongf(nil, "inputs of the manifest: encode lacks the line: vector %s %d", in.Name, in.Length)
		}
	}
	for _, line := range lines {
		e.line(line)
	}
}

func (e *encoding) vector(l *recipe.Vector) {
	if e.filled[l.Name] != nil {
		e.wrongf(l, "duplicate vector")
		return
	}
	for _, in := range e.manifest.Inputs {
		if in.Name != l.Name {
			continue
		}
		e.filled[l.Name] = make([]bool, in.Length)
		switch {
		case in.Length != l.Length:
			e.wrongf(l, "the input has length %d in the manifest", in.Length)
		case in.Bound != 1:
			e.wrongf(l, "the input has bound %d in the manifest, but a recipe requires 1", in.Bound)
		case in.When != nil:
			e.wrongf(l, "the input has a when condition in the manifest, which recipes do not support")
		}
		return
	}
	e.wrongf(l, "the manifest has no such input")
}

func (e *encoding) line(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Number:
		e.fill(l, l.To, 1)
		e.value(l, l.Of)
		if l.Shift < -numberShiftMax || l.Shift > numberShiftMax {
			e.wrongf(l, "SHIFT is outside %d to %d", -numberShiftMax, numberShiftMax)
		}
	case *recipe.Missing:
		e.fill(l, l.To, 1)
		e.optional(l, l.Of)
	case *recipe.Optional:
		e.optional(l, l.Of)
	case *recipe.One:
		e.fill(l, l.To, len(l.Values))
		e.one(l)
	case *recipe.Only:
		e.fill(l, l.To, len(l.Values))
		e.field(l, l.Field, abi.FieldText)
		e.twice(l, l.Values)
	case *recipe.Clamp:
		e.value(l, l.Of)
		if e.clamped[l.Of] || l.Least > l.Most {
			e.wrongf(l, "LEAST is above MOST, or the value already has such a line")
		}
		e.clamped[l.Of] = true
	case *recipe.Picture:
		e.field(l, l.Field, abi.FieldText)
		if l.Width < 1 || l.Height < 1 || l.Width > abi.VectorLengthMax/l.Height {
			e.wrongf(l, "an image must have 1 to %d pixels", abi.VectorLengthMax)
			return
		}
		e.fill(l, l.To, l.Width*l.Height)
	case *recipe.Sphere:
		e.sphere(l)
	case *recipe.Squares:
		e.inside(l, l.From, l.Count)
		e.fill(l, l.To, l.Count)
	case *recipe.TimesElements:
		if e.inside(l, l.At, l.Count) && len(l.Numbers) != 1 && len(l.Numbers) != l.Count {
			e.wrongf(l, "there are %d elements but %d numbers", l.Count, len(l.Numbers))
		}
	default:
		e.textLine(line)
		e.treeLine(line)
	}
}

// inside reports whether a vector has those elements.
func (e *encoding) inside(l recipe.Line, at recipe.Place, count int) bool {
	have := e.filled[at.Vector]
	switch {
	case have == nil:
		e.wrongf(l, "missing line: vector %.64s LENGTH", at.Vector)
	case count < 1 || at.Slot < 0 || at.Slot > len(have) || count > len(have)-at.Slot:
		e.wrongf(l, "%d elements at offset %d are out of range for %s, which has %d",
			count, at.Slot, at.Vector,
			len(have))
	default:
		return true
	}
	return false
}

// fill notes that a line puts elements, and refuses a second one for them.
func (e *encoding) fill(l recipe.Line, to recipe.Place, count int) {
	if !e.inside(l, to, count) {
		return
	}
	have := e.filled[to.Vector][to.Slot:][:count]
	for i, taken := range have {
		if taken {
			e.wrongf(l, "another line also sets element %d of %s", to.Slot+i, to.Vector)
			return
		}
		have[i] = true
	}
}

// field returns the field of that name and type. The values of an enum include its default.
func (e *encoding) field(
	l recipe.Line, name string, types ...abi.FieldType,
) (f abi.Field, ok bool) {
	f, ok = e.manifest.Field(name)
	if !ok {
		e.wrongf(l, "the manifest has no field %q", name)
		return f, false
	}
	if v, ok := e.defaults[recipe.Value{Field: name}]; ok && f.Type == abi.FieldEnum {
		f.Values = append(slices.Clip(f.Values), v)
	}
	if slices.Contains(types, f.Type) {
		return f, true
	}
	e.wrongf(l, "the field has type %s in the manifest, but the line needs %s", f.Type,
		types[0])
	return f, false
}

// input checks the name of a number of the request.
func (e *encoding) input(l recipe.Line, of recipe.Value) {
	f, ok := e.field(l, of.Field, abi.FieldNumber, abi.FieldNumbers)
	switch {
	case !ok:
	case f.Type == abi.FieldNumber && of.Key != "":
		e.wrongf(l, `the field is a single number: KEY must be ""`)
	case f.Type == abi.FieldNumbers && !slices.Contains(f.Keys[""], of.Key):
		e.wrongf(l, "the field has no key %q in the manifest", of.Key)
	}
}

func (e *encoding) optional(l recipe.Line, of recipe.Value) {
	f, _ := e.manifest.Field(of.Field)
	if f.Type == abi.FieldText || f.Type == abi.FieldEnum {
		if of.Key != "" {
			e.wrongf(l, `the field has no keys: KEY must be ""`)
		}
	} else {
		e.value(l, of)
	}
	if f.Name != "" && f.Type != abi.FieldNumbers && !f.Optional {
		e.wrongf(l, "the field is never missing: make it optional in the manifest")
	}
}

func (e *encoding) one(l *recipe.One) {
	f, ok := e.field(l, l.Field, abi.FieldEnum, abi.FieldText)
	if !ok || f.Type == abi.FieldText {
		e.twice(l, l.Values)
		return
	}
	seen := make(map[string]bool)
	for _, v := range f.Values {
		seen[v] = true
	}
	for _, v := range l.Values {
		if !seen[v] {
			e.wrongf(l, "%q is not a value of the field in the manifest, or is listed twice", v)
		}
		seen[v] = false
	}
}

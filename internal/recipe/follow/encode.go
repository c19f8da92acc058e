package follow

import (
	"cmp"
	"errors"
	"math"
	"strconv"

	"github.com/cerberus-host/cerberus/internal/recipe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// encoder fills the vectors of one request.
type encoder struct {
	*declarations
	valueState
	textState
	treeState
	req     *brain.Request
	vectors map[string][]float64
	// names has the vectors in their order.
	names []string
	// words has the fields that are no numbers.
	words map[string]bool
	// unknown is why a text is refused that is none of those that the model knows. All lines are
	// followed before, so that a run takes as long as others.
	unknown error
}

// Encode makes the vectors.
func (f follower) Encode(req *brain.Request, enc *brain.Encoder) error {
	d, err := f.encode()
	if err != nil {
		return err
	}
	e := &encoder{
		req: req, declarations: d, vectors: make(map[string][]float64),
		words: make(map[string]bool), valueState: newValueState(),
		textState: newTextState(), treeState: newTreeState(),
	}
	for _, line := range d.lines {
		e.declare(line)
	}
	if err := e.compute(); err != nil {
		return cmp.Or(req.Err(), err)
	}
	for _, line := range d.lines {
		err := e.follow(line)
		if req.Err() != nil {
			return req.Err()
		}
		if err != nil {
			return err
		}
	}
	if e.unknown != nil {
		return e.unknown
	}
	if err := e.checkRange(); err != nil {
		return err
	}
	for _, name := range e.names {
		enc.Put(name, 0, e.vectors[name])
	}
	return nil
}

// declare notes what other lines need to know of one.
func (e *encoder) declare(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Vector:
		e.vectors[l.Name] = make([]float64, l.Length)
		e.names = append(e.names, l.Name)
	case *recipe.Lookup:
		e.words[l.Field] = true
	case *recipe.One:
		e.words[l.Field] = true
	case *recipe.Only:
		e.words[l.Field] = true
	case *recipe.Picture:
		e.words[l.Field] = true
	case *recipe.Optional, *recipe.Key: // A forest has one of each for every column.
	default:
		e.declareText(line)
		e.declareTree(line)
	}
}

func (e *encoder) follow(line recipe.Line) error {
	switch l := line.(type) {
	case *recipe.Vector, *recipe.Clamp, *recipe.Optional, *recipe.Default, *recipe.Known,
		*recipe.Other, *recipe.Read, *recipe.Lookup, *recipe.Table, *recipe.Let:
		return nil
	case *recipe.Key:
		v, ok, err := e.number(l.Of)
		if key := l.KeyOf(v); ok {
			l.Put(e.at(l.To), key)
		}
		return err
	case *recipe.Number:
		v, ok, err := e.number(l.Of)
		if ok {
			e.at(l.To)[0] = math.Ldexp(v-l.Middle, -l.Shift)
		}
		return err
	case *recipe.Missing:
		if e.missing(l.Of) {
			e.at(l.To)[0] = 1
		}
		return nil
	case *recipe.One:
		_, err := e.one(l)
		return err
	case *recipe.Only:
		return e.only(l)
	case *recipe.Picture:
		v, ok, err := e.word(l.Field)
		if !ok {
			return err
		}
		return readPicture(v, l.Width, l.Height, e.at(l.To))
	case *recipe.TimesElements:
		for i := range l.Count {
			e.at(l.At)[i] *= l.Numbers[min(i, len(l.Numbers)-1)]
		}
		return nil
	case *recipe.Sphere:
		return e.sphere(l)
	case *recipe.Squares:
		to, from := e.at(l.To), e.at(l.From)
		for i := range l.Count {
			to[i] = from[i] * from[i]
		}
		return nil
	}
	if known, err := e.followText(line); known {
		return err
	}
	return e.followTree(line)
}

// at returns the elements of a vector from a place on.
func (e *encoder) at(p recipe.Place) []float64 { return e.vectors[p.Vector][p.Slot:] }

// checkRange refuses a request of which an element is too large, and says which value that is.
func (e *encoder) checkRange() error {
	for _, name := range e.names {
		for slot, v := range e.vectors[name] {
			if !(math.Abs(v) <= 1) {
				return e.outside(recipe.Place{Vector: name, Slot: slot})
			}
		}
	}
	return nil
}

func (e *encoder) outside(at recipe.Place) error {
	for _, line := range e.lines {
		switch l := line.(type) {
		case *recipe.Number:
			if l.To == at && l.Of.Field == "" {
				return errors.New("this " + e.called(l.Of) + " is outside of what the model was made for")
			}
			if l.To == at {
				reach := math.Ldexp(1, l.Shift)
				return errors.New(e.called(l.Of) + " is outside of what the model was made for: it takes " +
					decimal(l.Middle-reach) + " to " + decimal(l.Middle+reach))
			}
		case *recipe.Terms:
			if l.To.Vector == at.Vector && at.Slot >= l.To.Slot && at.Slot < l.To.Slot+len(l.Terms) {
				return errors.New(l.Field + " has " + strconv.Quote(l.Terms[at.Slot-l.To.Slot]) +
					" too often: the model takes it " + decimal(math.Ldexp(1, l.Shift)) + " times")
			}
		}
	}
	return errors.New("the request leads to numbers that are too large for the model")
}

func decimal(v float64) string { return strconv.FormatFloat(v, 'g', 6, 64) }

package follow

import (
	"errors"
	"math"
	"strconv"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/internal/recipe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// An encoder is the encode section with all names resolved, so that a run looks nothing up.
type encoder struct {
	lines []recipe.Line
	// steps fill the vectors of a row whose values have been read.
	steps   []step
	vectors []vector
	// numberFields and textFields are what a run reads of the request.
	numberFields []*numberField
	textFields   []*textField
	// These are the lengths of a row's slices.
	elements, numbers, tokenLists, features int

	// spare is an erased row. Reusing it spares a table most garbage collections, each of which could
	// overrun the time of a run.
	spare atomic.Pointer[row]
}

// A step follows one line for a row.
type step func(r *row) error

// A vector is a range of a row's elements.
type vector struct {
	name string
	span
}

// A span is a range of indices.
type span struct{ from, to int }

// A row is the state of one run.
type row struct {
	// elements has all vectors, one after the other.
	elements []float64
	// numbers has those of the request and the computed ones. NaN stands for a missing one.
	numbers []float64
	// read and stack are buffers, for the numbers of one field and for a formula.
	read, stack []float64
	texts       []textValue
	tokens      []tokenList
	features    []float32
	// unknown is why a text is refused that is none of those that the model knows. All lines are
	// followed before, so that a run takes as long as others.
	unknown error
}

// at returns the elements of a span.
func (r *row) at(s span) []float64 { return r.elements[s.from:s.to:s.to] }

// Encode makes the vectors.
func (f follower) Encode(req *brain.Request, enc *brain.Encoder) error {
	e, err := f.encoder()
	if err != nil {
		return err
	}

	r := e.takeRow()
	err = e.fill(r, req)
	if err == nil {
		err = e.check(r)
	}
	for i := 0; err == nil && i < len(e.vectors); i++ {
		enc.Put(e.vectors[i].name, 0, r.at(e.vectors[i].span))
	}

	e.release(r)
	return err
}

// takeRow returns a row of zeros.
func (e *encoder) takeRow() *row {
	if r := e.spare.Swap(nil); r != nil {
		return r
	}
	return &row{
		elements: make([]float64, e.elements), numbers: make([]float64, e.numbers),
		read: make([]float64, e.numbers), texts: make([]textValue, len(e.textFields)),
		tokens: make([]tokenList, e.tokenLists), features: make([]float32, e.features),
	}
}

// release erases a row, and keeps it for the next run.
func (e *encoder) release(r *row) {
	clear(r.elements)
	clear(r.numbers)
	clear(r.read)
	clear(r.stack[:cap(r.stack)])
	clear(r.texts)
	clear(r.tokens)
	clear(r.features)
	r.unknown = nil

	e.spare.Store(r)
}

// fill reads the request, and follows all lines.
func (e *encoder) fill(r *row, req *brain.Request) error {
	for _, f := range e.numberFields {
		if err := f.read(r, req); err != nil {
			return err
		}
	}
	for _, f := range e.textFields {
		f.read(r, req)
	}
	if req.Err() != nil {
		return req.Err()
	}

	for _, follow := range e.steps {
		if err := follow(r); err != nil {
			return err
		}
	}
	return nil
}

// check refuses a row with an unknown text or with an element that is too large.
func (e *encoder) check(r *row) error {
	if r.unknown != nil {
		return r.unknown
	}

	for _, vector := range e.vectors {
		for slot, v := range r.at(vector.span) {
			if !(math.Abs(v) <= 1) {
				return e.outside(recipe.Place{Vector: vector.name, Slot: slot})
			}
		}
	}
	return nil
}

// outside returns the error that names the value behind an element that is too large.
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

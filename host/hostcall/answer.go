package hostcall

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// AnswerNumbersMax bounds the numbers of an answer.
const AnswerNumbersMax = 64

// labelName and textName are the members of the answer document that hold the label and the text.
const (
	labelName = "label"
	textName  = "text"
)

// Answer is the result of decode: one of the manifest's labels or a text, and finite numbers.
type Answer struct {
	// Label is empty if the Brain has none.
	Label string
	// Text is empty unless the Brain answers one. It can hold any character.
	Text string
	// Numbers are in the order in which decode gave them; their names are unique.
	Numbers []Number
	// Vectors are those of the manifest's numbers that have a length, in its order.
	Vectors []Vector
}

// Number is a named number of an [Answer].
type Number struct {
	Name  string
	Value float64
}

// Get returns the number of that name, for a classifier usually "confidence". A name such as
// "x[0]" gives an element of a vector.
func (a Answer) Get(name string) (float64, bool) {
	i := slices.IndexFunc(a.Numbers, func(n Number) bool { return n.Name == name })
	if i < 0 {
		_, value, ok := a.element(name)
		return value, ok
	}
	return a.Numbers[i].Value, true
}

// confidenceName is the number by which a Brain says how sure it is.
const confidenceName = "confidence"

// Confidence returns how sure the Brain says that it is of its label, from 0 to 1. ok is false for
// a Brain that does not say it. Whether the value is a probability is for the Brain's author to
// say, in Calibrated of package about.
func (a Answer) Confidence() (value float64, ok bool) {
	value, ok = a.Get(confidenceName)
	if !ok || a.Label == "" || !(value >= 0 && value <= 1) {
		return 0, false
	}
	return value, true
}

// MarshalJSON renders the answer as one object: the label first, then the text if there is one,
// then the numbers in their order, each in the shortest form that reads back exactly, and last the
// vectors as arrays.
func (a Answer) MarshalJSON() ([]byte, error) {
	type member struct {
		name  string
		value any
	}

	members := []member{{labelName, a.Label}}
	if a.Text != "" {
		members = append(members, member{textName, a.Text})
	}
	for _, n := range a.Numbers {
		members = append(members, member{n.Name, n.Value})
	}
	for _, v := range a.Vectors {
		members = append(members, member{v.Name, v.Values})
	}

	texts := make([][]byte, len(members))
	for i, m := range members {
		name, nameErr := json.Marshal(m.name)
		value, valueErr := json.Marshal(m.value)
		if err := errors.Join(nameErr, valueErr); err != nil {
			return nil, fmt.Errorf("render answer: %w", err)
		}
		texts[i] = slices.Concat(name, []byte(":"), value)
	}
	return slices.Concat([]byte("{"), bytes.Join(texts, []byte(",")), []byte("}")), nil
}

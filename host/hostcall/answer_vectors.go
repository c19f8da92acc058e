package hostcall

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// Vector is a named vector of an [Answer].
type Vector struct {
	Name   string
	Values []float64
}

// Vector returns the elements of the vector of that name, or nil.
func (a Answer) Vector(name string) []float64 {
	for _, v := range a.Vectors {
		if v.Name == name {
			return v.Values
		}
	}
	return nil
}

// Flat returns the numbers, followed by the elements of the vectors under names such as "x[0]".
func (a Answer) Flat() []Number {
	flat := slices.Clip(a.Numbers)
	for _, v := range a.Vectors {
		for i, value := range v.Values {
			flat = append(flat, Number{Name: elementName(v.Name, i), Value: value})
		}
	}
	return flat
}

// FlatNames replaces each name that has a length by those of its elements in [Answer.Flat].
func FlatNames(names []string, lengths map[string]int) []string {
	var flat []string
	for _, name := range names {
		if lengths[name] == 0 {
			flat = append(flat, name)
		}
		for i := range lengths[name] {
			flat = append(flat, elementName(name, i))
		}
	}
	return flat
}

// Stem returns the name of the vector if a name is that of one of its elements, and otherwise the
// name itself. Errors and units are listed under it.
func Stem(a Answer, name string) string {
	if vector, _, ok := a.element(name); ok {
		return vector
	}
	return name
}

func elementName(vector string, index int) string {
	return vector + "[" + strconv.Itoa(index) + "]"
}

// element finds the element with a name such as "x[0]".
func (a Answer) element(name string) (vector string, value float64, ok bool) {
	bracket := strings.LastIndexByte(name, '[')
	if bracket < 0 {
		return "", 0, false
	}

	vector = name[:bracket]
	values := a.Vector(vector)
	index, err := strconv.Atoi(strings.TrimSuffix(name[bracket+1:], "]"))
	if err != nil || index < 0 || index >= len(values) || name != elementName(vector, index) {
		return "", 0, false
	}
	return vector, values[index], true
}

// emptyVectors returns the vectors that a manifest declares, in its order and without elements.
func emptyVectors(declared abi.Answer) (vectors []Vector) {
	for _, name := range declared.Numbers {
		if length := declared.Lengths[name]; length > 0 {
			vectors = append(vectors, Vector{Name: name, Values: make([]float64, 0, length)})
		}
	}
	return vectors
}

// answerElement adds the next element to a vector of the answer.
func (c call) answerElement(v *Vector, value float64) int64 {
	switch length := c.manifest.Answer.Lengths[v.Name]; {
	case !finite(value):
		return c.refuse(abi.ErrnoRange, "a number of the answer is not finite")
	case len(v.Values) == length:
		return c.refuse(abi.ErrnoLimit, "the manifest gives %q only %d elements", v.Name, length)
	}

	v.Values = append(v.Values, value)
	return 0
}

// checkVectors fails a run that has left a vector of the answer incomplete.
func (r *Run) checkVectors() error {
	for _, v := range r.decode.answer.Vectors {
		if length := r.manifest.Answer.Lengths[v.Name]; len(v.Values) != length {
			return fmt.Errorf("%w: decode: %q has %d elements in the manifest's answer.lengths, but %d "+
				"were set", ErrGuest, v.Name, length, len(v.Values))
		}
	}
	return nil
}

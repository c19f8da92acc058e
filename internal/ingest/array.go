package ingest

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// An ArrayFault is the reason why a text is not an array of numbers.
type ArrayFault uint8

// The faults of an array.
const (
	ArrayNotNumber ArrayFault = iota
	ArrayMissing
	ArrayInfinite
	ArrayNested
	ArrayShortened
	ArrayBoolean
)

// NotBoolean follows the name of an input that is given a Boolean in place of a number.
const NotBoolean = "must be a number, not true or false: write its value, or check that the " +
	"right column or key is used"

// An ArrayError reports the first element of an array that is not a finite number.
type ArrayError struct {
	Index int
	Fault ArrayFault
}

// Error implements error. It quotes nothing, because the array is private.
func (e *ArrayError) Error() string { return e.For("") }

// For describes the fault for an array with a name.
func (e *ArrayError) For(name string) string {
	problem := [...]string{
		ArrayNotNumber: "is not a number: write an array such as [0.5, 12], with decimal points",
		ArrayMissing:   "is missing, but every element needs a number",
		ArrayInfinite:  "is not a finite number",
		ArrayNested:    "is an array, not a number: flatten the outer array",
		ArrayShortened: `is "...", so the array was shortened when it was printed, as NumPy does: ` +
			"write it again after converting it with tolist()",
		ArrayBoolean: NotBoolean,
	}[e.Fault]
	return fmt.Sprintf("%s[%d] %s", name, e.Index, problem)
}

// pythonNumber matches a number as Python prints it in a list, if its type is not built in.
var pythonNumber = regexp.MustCompile(`^(?:np\.(?:float|u?int)\d+|Decimal)\((.*)\)$`)

// Array reads numbers with commas or else white space between them. Brackets, braces or parentheses
// may enclose them, so it reads what JSON, Python, NumPy and PostgreSQL write.
//
// The decimal separator is always a point. A text with decimal commas has white space inside one of
// its elements, or too many of them.
func Array(text string) ([]float64, *ArrayError) { return readArray(text, false) }

// Flags is like [Array], and also reads Booleans, as 1 and 0.
func Flags(text string) ([]float64, *ArrayError) { return readArray(text, true) }

func readArray(text string, booleans bool) ([]float64, *ArrayError) {
	text = unbracketed(strings.TrimSpace(narrow(strings.ReplaceAll(text, "'", `"`))))

	elements := strings.Fields(text)
	if strings.Contains(text, ",") {
		elements = strings.Split(text, ",")
	}

	numbers := make([]float64, len(elements))
	for i, element := range elements {
		element = bareElement(element)

		v, ok := elementValue(element)
		if !ok && booleans {
			v, ok = Truth(element)
		}
		if !ok {
			return nil, &ArrayError{Index: i, Fault: faultOf(element)}
		}
		numbers[i] = v
	}
	return numbers, nil
}

// unbracketed removes the marks around an array.
func unbracketed(text string) string {
	if len(text) < 2 {
		return text
	}

	inner := text[1 : len(text)-1]
	switch text[:1] + text[len(text)-1:] {
	case "[]", "{}":
		return inner
	case "()": // A tuple of one element ends with a comma.
		return strings.TrimSuffix(inner, ",")
	}
	return text
}

// bareElement removes the spaces, the name of a type and the quotes around a number.
func bareElement(text string) string {
	text = strings.TrimSpace(text)
	if strings.HasSuffix(text, ")") {
		text = pythonNumber.ReplaceAllString(text, "$1")
	}
	if len(text) > 2 && text[0] == '"' && text[len(text)-1] == '"' {
		text = text[1 : len(text)-1]
	}
	return text
}

func elementValue(text string) (float64, bool) {
	// ParseFloat alone would also accept NaN, hexadecimal digits and underscores.
	if strings.Trim(text, "+-.0123456789eE") != "" {
		return 0, false
	}
	v, err := strconv.ParseFloat(text, 64)
	return v, err == nil
}

// faultOf returns the reason why an element has no value.
func faultOf(element string) ArrayFault {
	v, _ := strconv.ParseFloat(element, 64)
	_, boolean := Truth(element)
	switch {
	case boolean:
		return ArrayBoolean
	case strings.HasPrefix(element, "..."):
		return ArrayShortened
	case strings.IndexAny(element, "[{(") == 0:
		return ArrayNested
	case Missing(element):
		return ArrayMissing
	case math.IsInf(v, 0):
		return ArrayInfinite
	}
	return ArrayNotNumber
}

package ingest

import (
	"fmt"
	"math"
	"regexp"
	"slices"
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
	ArrayAmbiguous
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
		ArrayAmbiguous: "is ambiguous, because a comma or a space there may be inside one number or " +
			"between two: write decimal points, no thousands separators, and the same separator " +
			"between all numbers",
	}[e.Fault]
	return fmt.Sprintf("%s[%d] %s", name, e.Index, problem)
}

var (
	// pythonNumber matches a number as Python prints it in a list, if its type is not built in.
	pythonNumber = regexp.MustCompile(`^(?:np\.(?:float|u?int)\d+|Decimal)\((.*)\)$`)
	// pythonArray matches an array of NumPy or a tensor of PyTorch, with attributes such as dtype.
	pythonArray = regexp.MustCompile(
		`(?s)^(?:\w+\.)?(?:array|tensor)\(\s*(\[.*\])\s*(?:,\s*\w+=[^\[\]]*)?\)$`)
	// groupMark matches a thousands separator that [narrow] would turn into a plain space.
	groupMark = regexp.MustCompile(`(\d)[` + groupMarks + `](\d{3})`)
	// paddedGroup matches a thousands separator before a leading zero, as in 1,000 or 1,050.
	paddedGroup = regexp.MustCompile(`\d,0\d\d`)
	// splitDigits matches an element with a space or an apostrophe between its digits.
	splitDigits = regexp.MustCompile(`^[-+.\d]+[ "]+[-+.\d]`)
)

const groupMarks = "’\u00a0\u2009\u202f"

// Array reads numbers with commas, semicolons, line breaks or else spaces between them. Brackets,
// braces or parentheses may enclose them, so it reads what JSON, Python, NumPy, PyTorch and
// PostgreSQL write.
//
// The decimal separator is always a point, and there is none between thousands. A text that seems
// to have others, such as "1,200, 1,300", is ambiguous.
func Array(text string) ([]float64, *ArrayError) { return readArray(text, false) }

// Flags is like [Array], and also reads Booleans, as 1 and 0.
func Flags(text string) ([]float64, *ArrayError) { return readArray(text, true) }

func readArray(text string, booleans bool) ([]float64, *ArrayError) {
	elements, fault := splitArray(unbracketed(narrowLines(text)))
	if fault != nil {
		return nil, fault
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

// narrowLines is like [narrow], but keeps line breaks. Single quotes and the marks between
// thousands become double quotes, so that they separate no elements.
func narrowLines(text string) string {
	if strings.ContainsAny(text, groupMarks) {
		text = groupMark.ReplaceAllString(text, `$1"$2`)
	}

	// Beside narrow commas, a wide one is never inside a number.
	if strings.Contains(text, ",") {
		text = strings.ReplaceAll(text, "，", ";")
	}

	lines := strings.Split(strings.ReplaceAll(text, "'", `"`), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimSpace(narrow(line))
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// unbracketed removes the marks around an array, or around a matrix of one row.
func unbracketed(text string) string {
	if match := pythonArray.FindStringSubmatch(text); match != nil {
		text = match[1]
	}

	text = inside(text)
	if strings.Count(text, "[") == 1 {
		return inside(text)
	}
	return text
}

// inside removes one pair of brackets, braces or parentheses.
func inside(text string) string {
	if len(text) < 2 {
		return text
	}

	switch text[:1] + text[len(text)-1:] {
	case "[]", "{}", "()":
		return strings.TrimSpace(text[1 : len(text)-1])
	}
	return text
}

// splitArray returns the texts of the elements. A comma without a space beside it separates two of
// them only if the text has no other separator, or if it cannot be a part of one number.
func splitArray(text string) (elements []string, fault *ArrayError) {
	if !strings.ContainsAny(text, ",;") {
		return strings.Fields(text), nil
	}

	entries := splitEntries(text)
	for _, entry := range entries {
		if len(entries) > 1 && strings.Contains(entry, ",") {
			if _, isNumber := readNumber(entry); isNumber && entry[0] != ',' {
				return nil, &ArrayError{Index: len(elements), Fault: ArrayAmbiguous}
			}
		}
		if at := paddedGroup.FindStringIndex(entry); at != nil {
			index := len(elements) + strings.Count(entry[:at[0]], ",") + 1
			return nil, &ArrayError{Index: index, Fault: ArrayAmbiguous}
		}
		elements = slices.AppendSeq(elements, strings.SplitSeq(entry, ","))
	}
	return elements, nil
}

// splitEntries splits a text at the separators that no number contains: line breaks, semicolons,
// and commas beside a space. A line may end with a separator.
func splitEntries(text string) (entries []string) {
	for line := range strings.SplitSeq(text, "\n") {
		if line == "" {
			continue
		}

		line = strings.ReplaceAll(line+" ", ", ", ";")
		line = strings.ReplaceAll(line, " ,", ";")
		line = strings.TrimSuffix(strings.TrimSpace(line), ";")
		entries = slices.AppendSeq(entries, strings.SplitSeq(line, ";"))
	}
	return entries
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
	case splitDigits.MatchString(element):
		return ArrayAmbiguous
	}
	return ArrayNotNumber
}

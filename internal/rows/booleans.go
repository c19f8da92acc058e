package rows

import (
	"errors"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// boolean reads the cell of a Boolean.
func (r *reader) boolean(f *feed, c ingest.Cell) (value, error) {
	truth, ok := booleanOf(c.Text)
	if !ok {
		var name string
		name, ok = f.words.match(c.Text)
		truth = name == "true"
	}

	switch {
	case ok && truth:
		return value{kind: kindBoolean, number: 1}, nil
	case ok:
		return value{kind: kindBoolean}, nil
	case ingest.Missing(c.Text):
		return value{}, nil
	}
	return value{}, notAChoice(c, f.Name, []string{"true", "false", "yes", "no", "1", "0"})
}

// takesBooleans reports whether a field of numbers reads true as 1 and false as 0. A number or an
// array does not if it has a range that reaches beyond those two.
//
// The keys of a field always do. They are the columns of imported models, where the range of a
// one-hot column may have room for outliers, such as 0 to 2.
func (r *reader) takesBooleans(field string) bool {
	if f, _ := r.manifest.Field(field); r.texts == nil || f.Type == abi.FieldNumbers {
		return true
	}

	for _, text := range r.texts.Languages {
		if !text.Inputs[field].TakesBooleans() {
			return false
		}
	}
	return true
}

// booleanRefusal returns the error of a single request, if err refuses a cell for being a Boolean.
// Otherwise it returns nil.
func booleanRefusal(err error) error {
	e, ok := errors.AsType[*ingest.InputError](err)
	if !ok {
		return nil
	}

	input, ok := strings.CutSuffix(e.Text, " "+ingest.NotBoolean)
	if !ok {
		return nil
	}
	return &hostcall.RequestError{Field: input, Problem: ingest.NotBoolean}
}

// booleanOf reads a Boolean as people, spreadsheets and databases write it. pandas writes 1.0 and
// 0.0 in a column of integers that has gaps.
func booleanOf(text string) (truth, ok bool) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "yes", "y", "t", "1", "1.0", "1,0":
		return true, true
	case "no", "n", "f", "0", "0.0", "0,0":
		return false, true
	}

	v, ok := ingest.Truth(text)
	return v == 1, ok
}

// yesOrNo returns the value that true or false means in an enum of only "no" and "yes". A number
// means neither, because questionnaires code the two in several ways.
func yesOrNo(text string, values []string) (string, bool) {
	index := func(word string) int {
		return slices.IndexFunc(values, func(v string) bool { return strings.EqualFold(v, word) })
	}
	no, yes := index("no"), index("yes")

	truth, ok := ingest.Truth(text)
	switch {
	case !ok || len(values) != 2 || no < 0 || yes < 0:
		return "", false
	case truth == 1:
		return values[yes], true
	}
	return values[no], true
}

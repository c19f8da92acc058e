package list

import (
	"encoding/binary"
	"slices"
)

// The first byte of a key separates the keys of entries from the fillers of a question.
const (
	entryKey  = 0
	fillerKey = 1
)

// A pattern is a cell under a tolerant rule, which finds more than its own normal form.
type pattern interface {
	// entryForms returns the forms under which an entry is stored, and questionForms those that a
	// question looks up, in the order of their importance. Both begin with the normal form.
	entryForms() []string
	questionForms() []string
	// similarity scores a listed cell from 0 to 100, and reports whether it matches at all.
	similarity(listed string) (percent int, ok bool)
}

// pattern parses a cell under a tolerant rule.
func (r Rule) pattern(text string) (pattern, error) {
	switch r { //nolint:exhaustive // The other rules are not tolerant.
	case Party:
		return parseParty(text)
	case Phone:
		return parsePhone(text)
	case Domain:
		return parseDomain(text)
	}
	words, err := nameWords(text)
	return alikeName(words), err
}

// tolerantColumn returns the index and the rule of the column that is matched as a [pattern], or -1
// and "". Further columns with such rules match only their normal forms.
func tolerantColumn(keys []Column) (int, Rule) {
	for _, r := range []Rule{Alike, Party, Phone, Domain} {
		if i := slices.IndexFunc(keys, func(c Column) bool { return c.Rule == r }); i >= 0 {
			return i, r
		}
	}
	return -1, ""
}

// OptionalColumn returns the index of the key column that may be empty, or -1: the first date
// beside other columns. The client compares it with the entries that the other columns find.
func OptionalColumn(keys []Column) int {
	if len(keys) == 1 {
		return -1
	}
	return slices.IndexFunc(keys, func(c Column) bool { return c.Rule == Date })
}

// storedColumns returns the indices of the key columns whose cells begin an entry's value.
func storedColumns(keys []Column) (stored []int) {
	if i, rule := tolerantColumn(keys); i >= 0 && rule != Domain {
		stored = append(stored, i)
	}
	if i := OptionalColumn(keys); i >= 0 {
		stored = append(stored, i)
	}
	return stored
}

// normalKey holds the parsed cells of a key.
type normalKey struct {
	columns []Column
	// forms has the normal form of each column, except for those of pattern and dates.
	forms   []string
	pattern pattern
	dates   []period
}

func normalise(columns []Column, cells []string) (*normalKey, *CellError) {
	k := &normalKey{columns: columns, forms: make([]string, len(columns))}
	tolerant, _ := tolerantColumn(columns)
	for i, c := range columns {
		var err error
		cell := cells[i] //nolint:gosec // G602: callers check the lengths.
		switch i {
		case tolerant:
			k.pattern, err = c.Rule.pattern(cell)
		case OptionalColumn(columns):
			k.dates, err = parseDates(cell)
		default:
			k.forms[i], err = c.Rule.Normal(cell)
		}
		if err != nil {
			return nil, &CellError{Index: i, Column: c.Name, Err: err}
		}
	}
	return k, nil
}

// hashDigits returns the length of the first cell with the rule [Hash], or 0.
func (k *normalKey) hashDigits() int {
	if i := slices.IndexFunc(k.columns, func(c Column) bool { return c.Rule == Hash }); i >= 0 {
		return len(k.forms[i])
	}
	return 0
}

// keys returns the distinct inputs of the OPRF, that of the complete key first, and the form of the
// pattern in each.
func (k *normalKey) keys(formsOf func(pattern) []string) (keys [][]byte, forms []string) {
	if k.pattern == nil {
		return [][]byte{k.encode("")}, []string{""}
	}
	for _, form := range formsOf(k.pattern) {
		if !slices.Contains(forms, form) {
			keys, forms = append(keys, k.encode(form)), append(forms, form)
		}
	}
	return keys, forms
}

// encode joins the rule and the normal form of each column, each after its length.
func (k *normalKey) encode(patternForm string) []byte {
	key := []byte{entryKey}
	tolerant, _ := tolerantColumn(k.columns)
	for i, c := range k.columns {
		form := k.forms[i]
		if i == tolerant {
			form = patternForm
		}
		for _, part := range []string{string(c.Rule), form} {
			key = append(binary.BigEndian.AppendUint16(key, uint16(len(part))), part...)
		}
	}
	return key
}

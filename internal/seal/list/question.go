package list

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// The first byte of a key separates the keys of entries from the fillers of a question.
const (
	entryKey  = 0
	fillerKey = 1
)

// Verdict is the result of a question.
type Verdict string

// The verdicts.
const (
	// Listed means that an entry has the question's normal form.
	Listed Verdict = "listed"
	// Similar means that the rule [Alike] found an entry with a different name.
	Similar Verdict = "alike"
	// NotListed means that no entry matches under the list's rules.
	NotListed Verdict = "not listed"
)

// Answer holds the entries that a question found.
type Answer struct {
	// Verdict is that of the first match, or [NotListed].
	Verdict Verdict `json:"verdict"`
	// Matches has the most similar entry first.
	Matches []Match `json:"matches,omitempty"`
	// More reports that a key has more than [EntriesPerKeyMax] entries, so that some are missing.
	More bool `json:"more,omitempty"`
}

// Match is an entry that a question found. Its texts come from the author and are not sanitised.
type Match struct {
	Verdict Verdict `json:"verdict"`
	// Name is the name as listed, under the rule [Alike] only.
	Name string `json:"name,omitempty"`
	// Values has one text for each of [Header.Values].
	Values []string `json:"values,omitempty"`
	// Similarity is 100 for [Listed], and otherwise the percentage of letters that need no edit.
	Similarity int `json:"similarity"`
}

// String returns the verdict, the name and the values, as in "alike: Acme Trading; fraud".
func (m Match) String() string {
	fields := slices.DeleteFunc(append([]string{m.Name}, m.Values...),
		func(s string) bool { return s == "" })
	if len(fields) == 0 {
		return string(m.Verdict)
	}
	return string(m.Verdict) + ": " + strings.Join(fields, "; ")
}

// Question is a lookup in one edition of a list.
type Question struct {
	// Keys are the inputs of the OPRF: always [Header.KeysPerQuestion] of them, so that their number
	// reveals nothing. They depend only on the cells and the rules, not on the edition.
	Keys [][]byte

	header *Header
	// real is the number of keys before the fillers.
	real int
	// name has the words of the column with the rule [Alike].
	name []string
}

// Question returns the question for one cell of each key column. It returns [ErrKey] if a cell has
// no normal form; such a question has no answer, and in particular is not [NotListed].
func (h *Header) Question(cells ...string) (*Question, error) {
	if len(cells) != len(h.Keys) {
		return nil, fmt.Errorf("%w: got %d cells, but the list's key is %s", ErrKey, len(cells),
			h.Rules())
	}
	for i, c := range h.Keys {
		//nolint:gosec // G602: the lengths are equal.
		if damage := cmp.Or(c.Rule.Damage(cells[i]), c.Rule.Garbled(cells[i])); damage != "" {
			return nil, &CellError{Index: i, Column: c.Name, Err: fmt.Errorf("%w: %s", ErrKey, damage)}
		}
	}
	f, cellErr := normalise(h.Keys, cells)
	if cellErr != nil {
		return nil, cellErr
	}
	q := &Question{Keys: f.keys(questionVariants), header: h, name: f.name}
	// Blinding and the private fetch hide a filler like any other key. Deriving it from the question
	// lets a client reuse the outputs of a repeated question as a whole.
	for q.real = len(q.Keys); len(q.Keys) < h.KeysPerQuestion(); {
		q.Keys = append(q.Keys, append([]byte{fillerKey, byte(len(q.Keys))}, q.Keys[0]...))
	}
	return q, nil
}

// Answer looks the question up, given the output and the row of each key. It returns [ErrRow] if a
// row is not that of its output.
func (q *Question) Answer(outputs []Output, rows []Row) (*Answer, error) {
	h := q.header
	if len(outputs) != len(q.Keys) || len(rows) != len(q.Keys) {
		return nil, fmt.Errorf("%w: %d outputs and %d rows for %d keys", ErrRow, len(outputs),
			len(rows), len(q.Keys))
	}
	a := &Answer{Verdict: NotListed}
	seen := make(map[string]bool)
	for i, row := range rows {
		seed := newKeySeed(&h.Salt, &outputs[i])
		if row.digests != h.Digests || row.index != seed.row(h.Rows) || len(row.data) != h.RowBytes {
			return nil, fmt.Errorf("%w: it is not the row of its key in this edition", ErrRow)
		}
		if i >= q.real {
			continue
		}
		values, more := seed.lookup(h.slotBytes(), row.data)
		a.More = a.More || more
		for _, v := range values {
			if value := string(v); !seen[value] {
				seen[value] = true
				a.Matches = append(a.Matches, q.match(value))
			}
		}
	}
	slices.SortStableFunc(a.Matches, func(x, y Match) int {
		return cmp.Compare(y.Similarity, x.Similarity)
	})
	if len(a.Matches) > 0 {
		a.Verdict = a.Matches[0].Verdict
	}
	return a, nil
}

// match decodes a padded value.
func (q *Question) match(value string) Match {
	field := func() (text string) {
		text, value, _ = strings.Cut(value, valueEnd)
		return strings.ToValidUTF8(text, "\ufffd")
	}
	m := Match{Verdict: Listed, Similarity: 100}
	if q.name != nil {
		m.Name = field()
		listed, _ := nameWords(m.Name) // an invalid name has no words, and is the least similar
		if m.Similarity = similarity(q.name, listed); m.Similarity < 100 {
			m.Verdict = Similar
		}
	}
	for range q.header.Values {
		m.Values = append(m.Values, field())
	}
	return m
}

// normalKey holds the normal forms of the cells of a key.
type normalKey struct {
	columns []Column
	forms   []string
	// name has the words of the column with the rule [Alike], in their natural order.
	name []string
}

func normalise(columns []Column, cells []string) (*normalKey, *CellError) {
	k := &normalKey{columns: columns, forms: make([]string, len(columns))}
	for i, c := range columns {
		var err error
		if c.Rule == Alike {
			k.name, err = nameWords(cells[i])
		} else {
			k.forms[i], err = c.Rule.Normal(cells[i])
		}
		if err != nil {
			return nil, &CellError{Index: i, Column: c.Name, Err: err}
		}
	}
	return k, nil
}

// keys returns the distinct inputs of the OPRF, that of the complete key first. variants selects
// the shortened forms of a name.
func (k *normalKey) keys(variants func(sounds []string) [][]string) [][]byte {
	if k.name == nil {
		return [][]byte{k.encode("")}
	}
	all := sounds(k.name)
	forms := []string{sortedWords(all)}
	for _, words := range variants(all) {
		if form := sortedWords(words); !slices.Contains(forms, form) {
			forms = append(forms, form)
		}
	}
	keys := make([][]byte, len(forms))
	for i, form := range forms {
		keys[i] = k.encode(form)
	}
	return keys
}

// encode joins the rule and the normal form of each column, each after its length.
func (k *normalKey) encode(name string) []byte {
	key := []byte{entryKey}
	for i, c := range k.columns {
		form := k.forms[i]
		if c.Rule == Alike {
			form = name
		}
		for _, part := range []string{string(c.Rule), form} {
			key = append(binary.BigEndian.AppendUint16(key, uint16(len(part))), part...)
		}
	}
	return key
}

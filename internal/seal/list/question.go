package list

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Verdict is the result of a question.
type Verdict string

// The verdicts.
const (
	// Listed means that an entry has the question's normal form.
	Listed Verdict = "listed"
	// Similar means that a tolerant rule found an entry with a different form.
	Similar Verdict = "alike"
	// NotListed means that no entry matches under the list's rules.
	NotListed Verdict = "not listed"
)

// Caveat is a reason to doubt a verdict of [NotListed].
type Caveat string

// The caveats.
const (
	// SingleWord means that the name has one word, which does not find a person's full name.
	SingleWord Caveat = "single_word"
	// OtherScript means that the name finds only entries in its own script.
	OtherScript Caveat = "other_script"
	// OtherDate means that an entry matches in all columns but the date.
	OtherDate Caveat = "other_date"
	// NearMatch means that an entry is similar, but below the threshold.
	NearMatch Caveat = "near_match"
	// Checksum means that the key looks like an IBAN, but has the wrong check digits.
	Checksum Caveat = "checksum"
	// NationalPrefix means that a telephone number seems to have a prefix that the rule keeps.
	NationalPrefix Caveat = "national_prefix"
)

// Answer holds the entries that a question found.
type Answer struct {
	// Verdict is that of the first match. Without one it is [Similar] if More is set, and otherwise
	// [NotListed].
	Verdict Verdict `json:"verdict"`
	// Matches has the most similar entry first.
	Matches []Match `json:"matches,omitempty"`
	// More reports that a key has more than [Header.EntriesPerKey] entries, so that some are missing.
	More   bool   `json:"more,omitempty"`
	Caveat Caveat `json:"caveat,omitempty"`
}

// Match is an entry that a question found. Its texts come from the author and are not sanitised.
type Match struct {
	Verdict Verdict `json:"verdict"`
	// Name is the listed cell of a tolerant rule, and Date that of the [OptionalColumn].
	Name string `json:"name,omitempty"`
	Date string `json:"date,omitempty"`
	// Values has one text for each of [Header.Values].
	Values []string `json:"values,omitempty"`
	// Similarity is 100 for [Listed], and otherwise the rule's score.
	Similarity int `json:"similarity"`
}

// String returns the verdict, the name and the values, as in "alike: Acme Trading; fraud".
func (m Match) String() string {
	fields := slices.DeleteFunc(append([]string{m.Name, m.Date}, m.Values...),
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
	// Threshold is the least similarity of a matching name. It is [Header.Threshold] unless the caller
	// changes it, and does not affect the keys.
	Threshold int

	header *Header
	key    *normalKey
	// forms has the pattern's form in each key before the fillers.
	forms []string
	// caveat is the doubt that the cells alone raise.
	caveat Caveat
}

// Question returns the question for one cell of each key column. It returns [ErrKey] if a cell has
// no normal form; such a question has no answer, and in particular is not [NotListed].
func (h *Header) Question(cells ...string) (*Question, error) {
	for i, text := range cells[:min(len(cells), len(h.Keys))] {
		c := h.Keys[i]
		damage := cmp.Or(c.Rule.Damage(text), c.Rule.Garbled(text))
		if damage == "" && c.Rule == Party && strings.ContainsAny(strings.Trim(text, " ;|"), ";|") {
			damage = "the cell seems to hold several names; ask about each"
		}
		if damage != "" {
			return nil, &CellError{Index: i, Column: c.Name, Err: fmt.Errorf("%w: %s", ErrKey, damage)}
		}
	}
	return h.QuestionUnchecked(cells...)
}

// QuestionUnchecked is like [Header.Question], but accepts cells that look damaged. Those checks
// are not part of the rules and differ between releases, so a stored answer is repeated without
// them.
func (h *Header) QuestionUnchecked(cells ...string) (*Question, error) {
	if len(cells) != len(h.Keys) {
		return nil, fmt.Errorf("%w: got %d cells, but the list's key is %s", ErrKey, len(cells),
			h.Rules())
	}
	key, cellErr := normalise(h.Keys, cells)
	if cellErr != nil {
		return nil, cellErr
	}
	if n := key.hashDigits(); h.HashDigits > 0 && n != h.HashDigits {
		return nil, fmt.Errorf("%w: the hash has %d digits, but the list's have %d; use the same algorithm",
			ErrKey, n, h.HashDigits)
	}
	keys, forms := key.keys(pattern.questionForms)
	n := min(len(keys), h.KeysPerQuestion())
	q := &Question{Keys: keys[:n], Threshold: h.Threshold(), header: h, key: key, forms: forms[:n]}
	for i, c := range h.Keys {
		switch {
		case c.Rule == Account && InvalidIBAN(key.forms[i]):
			q.caveat = Checksum
		case c.Rule == Phone && q.caveat == "" && HasNationalPrefix(cells[i]):
			q.caveat = NationalPrefix
		}
	}
	// Blinding and the private fetch hide a filler like any other key. Deriving it from the question
	// lets a client reuse the outputs of a repeated question as a whole.
	for len(q.Keys) < h.KeysPerQuestion() {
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
	a := &Answer{Verdict: NotListed, Caveat: q.caveat}
	party, isParty := q.key.pattern.(*partyName)
	if isParty && a.Caveat != Checksum {
		a.Caveat = cmp.Or(party.caveat(), a.Caveat)
	}
	similar := make(map[string]bool) // by the entry's value
	for i, row := range rows {
		seed := newKeySeed(&h.Salt, &outputs[i])
		if row.digests != h.Digests || row.index != seed.row(h.Rows) || len(row.data) != h.RowBytes {
			return nil, fmt.Errorf("%w: it is not the row of its key in this edition", ErrRow)
		}
		if i >= len(q.forms) {
			continue
		}
		values, more := seed.lookup(h, row.data)
		for _, v := range values {
			value := string(v)
			if _, isDomain := q.key.pattern.(domainName); isDomain { // Its entries store no name.
				value = q.forms[i] + valueEnd + value
			}
			if _, seen := similar[value]; !seen {
				similar[value] = q.match(a, value)
			}
			// Most candidates of a crowded blocking key are unrelated to the name.
			a.More = a.More || more && (similar[value] || !isParty)
		}
	}
	slices.SortStableFunc(a.Matches, func(x, y Match) int {
		return cmp.Compare(y.Similarity, x.Similarity)
	})
	if len(a.Matches) > 0 {
		a.Verdict, a.Caveat = a.Matches[0].Verdict, ""
	} else if a.More {
		a.Verdict, a.Caveat = Similar, ""
	}
	return a, nil
}

// match adds the entry with a padded value to an answer if it matches. It reports whether the entry
// matches apart from its date.
func (q *Question) match(a *Answer, value string) bool {
	field := func() (text string) {
		text, value, _ = strings.Cut(value, valueEnd)
		return strings.ToValidUTF8(text, "\ufffd")
	}
	m := Match{Verdict: Listed, Similarity: 100}
	if p := q.key.pattern; p != nil {
		var ok bool
		m.Name = field()
		if m.Similarity, ok = p.similarity(m.Name); !ok || m.Similarity < q.Threshold {
			if ok && m.Similarity >= nearThreshold && a.Caveat != OtherDate {
				a.Caveat = NearMatch
			}
			return false
		}
		if _, isDomain := p.(domainName); isDomain {
			m.Name = norm.NFC.String(m.Name)
		}
	}
	if OptionalColumn(q.header.Keys) >= 0 {
		m.Date = field()
		listed, _ := parseDates(m.Date) // An invalid date is unknown.
		if verdict := compareDates(q.key.dates, listed); verdict == NotListed {
			a.Caveat = OtherDate
			return true
		} else if verdict == Similar {
			m.Similarity = min(m.Similarity, 99)
		}
	}
	if m.Similarity < 100 {
		m.Verdict = Similar
	}
	for range q.header.Values {
		m.Values = append(m.Values, field())
	}
	a.Matches = append(a.Matches, m)
	return true
}

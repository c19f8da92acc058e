package study

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// watchedMax bounds the columns in which repeated identifiers are looked for, and watchedRowsMax
// the identifiers that are remembered of each.
const watchedMax, watchedRowsMax = 3, 1 << 20

// people keeps the first row of each person, or else looks for signs that a person has several.
type people struct {
	// chosen reports that the user has named the column of persons. It is then the only one.
	chosen  bool
	columns []*personColumn
	// blank counts the rows without a person, and marks the texts that some of them have instead.
	blank int
	marks marks
}

// A personColumn counts the repeated identifiers in a column of the file.
type personColumn struct {
	name    string
	source  int
	seen    map[[16]byte]bool
	repeats int
}

// findPeople sets the column that the options name, or else watches those that look like one.
func (r *reader) findPeople() error {
	headers := r.rows.Columns
	add := func(source int) {
		r.people.columns = append(r.people.columns, &personColumn{
			name: headers[source].Text, source: source, seen: make(map[[16]byte]bool),
		})
	}

	if r.person == "" {
		for i, header := range headers {
			if namesPerson(header.Text) && !slices.Contains(r.sources, i) &&
				len(r.people.columns) < watchedMax {
				add(i)
			}
		}
		return nil
	}

	source, err := ingest.FindColumn(r.person, ingest.Texts(headers), sameName)
	switch {
	case err != nil:
		return headers[0].Errorf("--person: two columns are called %.60q: rename one", r.person)
	case source < 0:
		return headers[0].Errorf("--person: the table has no column %.60q, only %s", r.person,
			ingest.List(ingest.Texts(headers)))
	case slices.Contains(r.sources, source):
		return headers[source].Errorf("--person: the study reads %.60q; name the column that "+
			"identifies a person", r.person)
	}
	add(source)
	r.people.chosen, r.table.ByPerson = true, true
	r.people.marks = make(marks)
	return nil
}

// namesPerson reports whether a column's name suggests one value for each person.
func namesPerson(name string) bool {
	words := strings.Split(slug(name), "-")
	has := func(list string) bool {
		return slices.ContainsFunc(words, func(word string) bool {
			return slices.Contains(strings.Fields(list), word)
		})
	}

	if has("zip postcode address surname site hospital ward doctor visit") {
		return false
	}
	return identifier(name) || len(words) == 1 && has("patient person subject participant customer "+
		"pid patientid personid subjectid userid usubjid patnr kundennr kundennummer") ||
		has("patient pat customer client member") && has("no nr number")
}

// admit reports whether a row is used.
func (p *people) admit(cells []ingest.Cell) bool {
	for _, c := range p.columns {
		text := cells[c.source].Text

		// Identifiers with undecodable bytes could be equal for different people.
		if missing(text) || cells[c.source].Kind == ingest.CellFormula ||
			strings.ContainsRune(text, utf8.RuneError) {
			if p.chosen && missing(text) {
				p.marks.add(text)
			}
			if p.chosen {
				p.blank++
				return false
			}
			continue
		}

		digest := sha256.Sum256([]byte(foldValue(text)))
		key := [16]byte(digest[:])
		switch {
		case c.seen[key]:
			c.repeats++
			if p.chosen {
				return false
			}
		case p.chosen || len(c.seen) < watchedRowsMax:
			c.seen[key] = true
		}
	}
	return true
}

func (p *people) notes() (notes []string) {
	for _, c := range p.columns {
		switch {
		case c.repeats == 0:
		case p.chosen:
			notes = append(notes, fmt.Sprintf("Only the first row of each %.60q is used; %d later rows are "+
				"left out.", c.name, c.repeats))
		default:
			notes = append(notes, fmt.Sprintf(warning+"%d rows repeat an earlier %.60q. A person "+
				"with several rows is not protected, and intervals become too narrow: pass --person %.60[2]q.",
				c.repeats, c.name))
		}
	}

	if p.blank > 0 {
		notes = append(notes, fmt.Sprintf("Rows whose person is blank, or unreadable without --encoding, "+
			"are left out: %d.", p.blank))
	}
	if len(p.marks) > 0 {
		notes = append(notes, fmt.Sprintf("These count as a blank person: %s.", p.marks))
	}
	return notes
}

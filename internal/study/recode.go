package study

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// setOptions checks the site's names for columns and values against the study.
func (r *reader) setOptions(o ReadOptions) error {
	s := r.table.study
	r.headers = make([]string, len(s.Columns))
	r.person, r.names = o.Person, make(map[string]bool)
	for _, c := range s.Columns {
		r.names[foldName(c.Name)] = true
		r.recodings, r.absent = append(r.recodings, nil), append(r.absent, make(marks))
		r.spellings = append(r.spellings, make(spellings))
	}
	r.codes = make([]missingCodes, len(s.Columns))
	find := func(flag, name string) (int, error) {
		i := slices.IndexFunc(s.Columns, func(c Column) bool { return sameName(c.Name, name) })
		if i < 0 {
			return 0, fmt.Errorf("%s: the study has no column %.60q, only %s", flag, name,
				ingest.List(s.names()))
		}
		return i, nil
	}
	for _, name := range slices.Sorted(maps.Keys(o.Columns)) {
		i, err := find("--column", name)
		if err != nil {
			return err
		}
		r.headers[i] = o.Columns[name]
		r.names[foldName(r.headers[i])] = true
	}
	if len(o.Absent) > 0 && !s.Private() {
		return errors.New("--absent is only for private studies: exact sums would show this site's " +
			"rows as the difference of two analyses, so ask the owner to drop the column")
	}
	for _, name := range o.Absent {
		i, err := find("--absent", name)
		if err != nil {
			return err
		}
		r.lacking = append(r.lacking, i)
	}
	for _, recoding := range o.Recodings {
		i, err := find("--value", recoding.Column)
		if err != nil {
			return err
		}
		if r.recodings[i] == nil {
			r.recodings[i] = make(map[string][]Recoding)
		}
		recoding.From = strings.TrimSpace(recoding.From)
		from := recodingKey(recoding.From)
		contradicts := func(other Recoding) bool {
			return other.From == recoding.From && other.To != recoding.To
		}
		if slices.ContainsFunc(r.recodings[i][from], contradicts) {
			return fmt.Errorf("--value: %.40q has two meanings in %s", recoding.From, s.Columns[i].Name)
		}
		r.recodings[i][from] = append(r.recodings[i][from], recoding)
	}
	return nil
}

// recodingKey maps the spellings of one code, such as -9 and -9.0, to the same string.
func recodingKey(text string) string {
	if v, err := ingest.Number(text, 0); err == nil {
		return formatNumber(v)
	}
	return foldValue(text)
}

// recoded returns the text that the options substitute for a cell. A recoding covers all spellings
// of its code, unless the options give those different meanings.
func (r *reader) recoded(column int, cell ingest.Cell) (string, bool) {
	if r.recodings[column] == nil || cell.Kind == ingest.CellFormula {
		return "", false
	}

	list := r.recodings[column][recodingKey(cell.Text)]
	agree := true
	for _, recoding := range list {
		if recoding.From == strings.TrimSpace(cell.Text) {
			return recoding.To, true
		}
		agree = agree && recoding.To == list[0].To
	}
	if list == nil || !agree {
		return "", false
	}
	return list[0].To, true
}

// negative returns the value of a choice for which a mark of a missing value can also stand, or "".
func (c *Column) negative(text string) string {
	words := []string{"negative", "neg", "neg."}
	switch foldValue(text) {
	case "-", "–", "—":
	case "none":
		words = append(words, "no", "n", "0", "false", "absent", "never", "nein", "non")
	default:
		return ""
	}
	for _, value := range c.Values {
		if slices.Contains(words, foldValue(value)) {
			return value
		}
	}
	return ""
}

// noteValues names the texts that were read as missing values, the numbers that perhaps should have
// been, and the spellings that were merged.
func (r *reader) noteValues() {
	for i, c := range r.table.study.Columns {
		if len(r.absent[i]) > 0 {
			r.notef("%s", r.absent[i].note(c.Name))
		}

		// A column has either numbers or spellings.
		note := cmp.Or(r.codes[i].note(c.Name), r.spellings[i].note(c.Name, groupMin))
		if note != "" {
			r.notef("%s", note)
		}
	}
}

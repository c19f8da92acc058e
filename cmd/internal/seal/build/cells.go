package build

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// tableCells returns the texts that a row has for each key column, and its values.
func (s *source) tableCells(row []ingest.Cell, fields []field,
) (keys [][]string, values []string, _ error) {
	keys, blank := make([][]string, len(s.Keys)), true
	for i, c := range s.Keys {
		for _, indices := range fields[i] { //nolint:gosec // G602: each key has a field.
			if err := checkCells(row, indices, c); err != nil {
				return nil, nil, err
			}
			text := s.join(row, indices, c.Rule)
			for _, part := range s.split(text, c.Rule) {
				if damage := c.Rule.Damage(part); damage != "" {
					return nil, nil, fmt.Errorf("column %q: %s", c.Name, damage)
				}
				if i == list.OptionalColumn(s.Keys) && !c.Rule.Accepts(part) {
					s.suspect("invalid dates", "such an entry matches every date")
					part = ""
				}
				s.inspectKey(part, c.Rule)
				keys[i] = append(keys[i], part)
			}
			// The rules of format 1 have always rejected a key that is empty without a mark.
			blank = blank && text == "" && (c.Rule.Format() > 1 || row[indices[0]].Text != "")
		}
		if len(keys[i]) == 0 {
			keys[i] = []string{""}
		}
	}
	if blank {
		s.suspect("rows without a key", "they are not in the list")
		keys[0] = nil
	}
	for i, name := range s.Values {
		text := ""
		for _, indices := range fields[len(s.Keys)+i] {
			if err := checkCells(row, indices, list.Column{Name: name}); err != nil {
				return nil, nil, err
			}
			if text = s.join(row, indices, ""); text != "" {
				break
			}
		}
		values = append(values, text)
	}
	return keys, values, nil
}

// checkCells rejects cells that a spreadsheet has damaged. The rule is empty for a value.
func checkCells(row []ingest.Cell, indices []int, column list.Column) error {
	for _, i := range indices {
		switch c := row[i]; {
		case c.Kind == ingest.CellError:
			return fmt.Errorf("column %q: the cell has the error %s", column.Name, c.Text)
		case c.Kind == ingest.CellFormula:
			return fmt.Errorf("column %q: the cell has a formula without a saved result", column.Name)
		case column.Rule == list.Exact && c.Exact && list.Text.Damage(c.Text) != "": // a rounded number
			return fmt.Errorf("column %q: %s", column.Name, list.Text.Damage(c.Text))
		case column.Rule == list.Exact && c.Changed:
			return fmt.Errorf("column %q: %s", column.Name, ingest.ChangedText)
		}
	}
	return nil
}

// join returns the text of some cells, without the marks of empty ones. rule is empty for a value.
func (s *source) join(row []ingest.Cell, indices []int, rule list.Rule) string {
	var parts []string
	for _, i := range indices {
		text := row[i].Text
		if rule == "" {
			text = row[i].Shown()
		}
		// The US Treasury's files have "-0-" in every empty cell.
		if bare := strings.TrimSpace(text); !slices.Contains(s.Empty, bare) &&
			(rule == list.Exact || bare != "-0-") && (rule.Format() < 2 || !list.IsNull(bare)) {
			parts = append(parts, text)
		}
	}
	return ingest.JoinTexts(parts)
}

// split returns the keys in the text of a cell.
func (s *source) split(text string, rule list.Rule) (keys []string) {
	separators := s.Split
	switch {
	case text == "":
		return nil
	case separators != "":
	case rule == list.Exact || rule == list.Text:
	case strings.Contains(text, "&") && rule.Garbled(text) != "": // An HTML entity ends with ";".
	case rule == list.Phone || rule == list.Domain || rule == list.Hash,
		rule == list.Account && strings.Contains(text, ", "):
		separators = ";|,"
	default:
		separators = ";|"
	}
	if !strings.ContainsAny(text, separators) {
		return []string{text}
	}
	// Under the rules of format 1 the whole cell stays a key, and no part can make it invalid.
	whole := s.Split == "" && rule.Format() == 1
	for part := range strings.FieldsFuncSeq(text, func(r rune) bool {
		return strings.ContainsRune(separators, r)
	}) {
		if part = strings.TrimSpace(part); part != "" && (!whole || rule.Accepts(part)) {
			keys = append(keys, part)
		}
	}
	if whole {
		keys = append(keys, text)
	}
	return keys
}

// combinationsMax bounds the entries of one row.
const combinationsMax = 4096

// combinations returns every key that takes one text from each column.
func combinations(columns [][]string) ([][]string, error) {
	keys := [][]string{nil}
	for _, texts := range columns {
		if len(keys)*len(texts) > combinationsMax {
			return nil, errors.New("its cells have too many values")
		}
		var longer [][]string
		for _, key := range keys {
			for _, text := range texts {
				longer = append(longer, append(slices.Clip(key), text))
			}
		}
		keys = longer
	}
	return keys, nil
}

package rows

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// findDecimal looks in all numbers for what stands before decimals.
func (r *reader) findDecimal() {
	if r.decimal = r.options.Decimal; r.decimal != 0 {
		return
	}
	seen := make(map[ingest.Decimal]bool)
	look := func(column int) {
		for _, row := range r.table.Rows {
			if !row[column].Exact {
				seen[ingest.DecimalOf(row[column].Text)] = true
			}
		}
	}
	for i, p := range r.places {
		if r.number(p) {
			look(i)
		}
	}
	for _, column := range []int{r.label, r.original} {
		if column >= 0 && r.answersNumbers() {
			look(column)
		}
	}
	delete(seen, 0)
	if len(seen) == 1 {
		r.decimal = slices.Collect(maps.Keys(seen))[0]
	}
}

// number reports whether a place takes a number.
func (r *reader) number(p place) bool {
	f, _ := r.manifest.Field(p.field)
	return f.Type == abi.FieldNumber || f.Type == abi.FieldNumbers
}

// answersNumbers reports whether the right answers are numbers.
func (r *reader) answersNumbers() bool {
	return len(r.manifest.Answer.Labels) == 0 && len(r.manifest.Answer.Numbers) > 0
}

// row makes a request of a row.
func (r *reader) row(cells []ingest.Cell) Row {
	out := Row{Line: int(cells[0].Line)}
	for _, c := range cells[:len(r.table.Columns)] {
		out.Cells = append(out.Cells, c.Text)
	}
	if len(cells) > len(r.table.Columns) {
		out.Err = cells[len(r.table.Columns)].Errorf("the row has %d cells, but there are %d columns: "+
			"quote any cell that contains the separator", len(cells), len(r.table.Columns))
		return out
	}
	var errLabel, errOriginal error
	out.Label, errLabel = r.answer(cells, r.label, "the true label")
	out.Original, errOriginal = r.answer(cells, r.original, "the other model's prediction")
	if out.Err = errors.Join(errLabel, errOriginal); out.Err == nil {
		out.Request, out.Err = r.request(cells)
	}
	return out
}

// answer reads the cell of an answer; a column below 0 is none.
func (r *reader) answer(cells []ingest.Cell, column int, what string) (string, error) {
	if column < 0 {
		return "", nil
	}
	c := cells[column]
	if !r.answersNumbers() || c.Exact || column == r.original && strings.TrimSpace(c.Text) == "" {
		return c.Text, nil
	}
	n, err := r.numberOf(c)
	if err != nil {
		return "", c.Errorf("%s: %v", what, err)
	}
	return strconv.FormatFloat(n, 'g', -1, 64), nil
}

func (r *reader) request(cells []ingest.Cell) ([]byte, error) {
	document := make(map[string]any)
	for _, f := range r.manifest.Request {
		if f.Type == abi.FieldNumbers && !f.Optional {
			document[f.Name] = make(map[string]any)
		}
	}
	for i := range cells {
		to, ok := r.places[i]
		switch {
		case !ok:
			continue
		case to == place{}:
			return []byte(cells[i].Text), nil
		}
		f, _ := r.manifest.Field(to.field)
		v, there, err := r.cell(f, to, cells[i])
		if err != nil {
			return nil, err
		}
		if !there {
			continue
		}
		if f.Type != abi.FieldNumbers {
			document[f.Name] = v
			continue
		}
		numbers, ok := document[f.Name].(map[string]any)
		if !ok {
			numbers = make(map[string]any)
			document[f.Name] = numbers
		}
		numbers[to.key] = v
	}
	out, err := json.Marshal(document)
	if err != nil {
		return nil, fmt.Errorf("write request: %w", err)
	}
	return out, nil
}

// cell reads a cell as what its place takes; there is false if nothing is in it.
func (r *reader) cell(f abi.Field, to place, c ingest.Cell) (v any, there bool, err error) {
	switch f.Type {
	case abi.FieldText:
		known := r.texts.Categories(f.Name)
		if known == nil {
			return c.Text, c.Text != "" || !f.Optional, nil
		}
		if category, ok := match(c.Text, known, func(string) []string { return nil }); ok {
			return category, true, nil
		}
		return c.Text, strings.TrimSpace(c.Text) != "", nil
	case abi.FieldEnum:
		if strings.TrimSpace(c.Text) == "" {
			return nil, false, nil
		}
		v, ok := r.value(f, c.Text)
		if !ok {
			return nil, false, c.Errorf("%s is not one of %s", f.Name, strings.Join(f.Values, ", "))
		}
		return v, true, nil
	case abi.FieldNumber, abi.FieldNumbers:
	}
	if c.Exact {
		return json.Number(c.Text), true, nil
	}
	if ingest.Missing(c.Text) {
		return nil, false, nil
	}
	n, err := r.numberOf(c)
	if err == nil {
		return n, true, nil
	}
	if code, ok := r.code(to.String(), c.Text); ok {
		return json.Number(code), true, nil
	}
	if v, ok := ingest.Truth(c.Text); ok {
		return v, true, nil
	}
	return nil, false, c.Errorf("%s: %v", to, err)
}

// numberOf reads a number as the table writes them.
func (r *reader) numberOf(c ingest.Cell) (float64, error) {
	decimal := r.decimal
	either := r.table.Separator == ';' || r.table.Separator == '\t'
	if decimal == 0 && !either && !strings.Contains(c.Text, ",") {
		decimal = '.' // who writes points between thousands has no commas between cells
	}
	return ingest.Number(c.Text, decimal)
}

// value returns the value of an enum that a text means.
func (r *reader) value(f abi.Field, text string) (string, bool) {
	return match(text, f.Values, func(value string) []string {
		return said(r.texts, func(t about.Text) string { return t.Inputs[f.Name].Values[value] })
	})
}

// code returns the number that people have a name for.
func (r *reader) code(name, text string) (string, bool) {
	var codes []string
	if r.texts != nil {
		for _, t := range r.texts.Languages {
			codes = slices.AppendSeq(codes, maps.Keys(t.Inputs[name].Values))
		}
	}
	slices.Sort(codes)
	return match(text, slices.Compact(codes), func(code string) []string {
		return said(r.texts, func(t about.Text) string { return t.Inputs[name].Values[code] })
	})
}

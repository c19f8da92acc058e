package importer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// table is what the author's rows are to the model.
type table struct {
	client *client
	rows   [][]cell
	// truth has the right answers: for each row, a text for each column of them.
	truth [][]string
	// original has the trained model's answers in the same form, and places each row's index in the
	// file.
	original [][]string
	places   []int
	// labels and originals are the names of those columns. The Brain needs none of the ignored ones.
	labels, originals, ignored []string
	// unread are rows that the Brain would refuse, with why.
	unread []string
}

// readTable finds out which column is which input of the model, and reads the rows as requests.
func readTable(raw []byte, m *onnx.Model, o Options) (*table, error) {
	text, err := ingest.Text(raw)
	if err != nil {
		return nil, err
	}
	header, err := readHeader(text, m, o)
	if err != nil {
		return nil, err
	}
	if err := checkHeader(header); err != nil {
		return nil, err
	}
	t, err := assign(header, m, o)
	if err != nil {
		return nil, err
	}
	if err := t.client.findWords(m); err != nil {
		return nil, err
	}
	if err := t.client.findCategories(m); err != nil {
		return nil, err
	}
	t.client.measureTexts(header)
	if err := t.read(raw, header.Columns); err != nil {
		return nil, err
	}
	if err := t.dropEmpty(m); err != nil {
		return nil, err
	}
	t.keep(func(row int) bool { return row < rowsMax })
	t.measure()
	return t, nil
}

// keep drops the rows for which wanted is false.
func (t *table) keep(wanted func(row int) bool) {
	n := 0
	for i := range t.rows {
		if wanted(i) {
			t.rows[n], t.truth[n], t.original[n], t.places[n] = t.rows[i], t.truth[i], t.original[i],
				t.places[i]
			n++
		}
	}
	t.rows, t.truth, t.original, t.places = t.rows[:n], t.truth[:n], t.original[:n], t.places[:n]
}

// measure sets the ranges of the columns from the rows that are not held out.
func (t *table) measure() {
	p := cut(len(t.rows))
	for i := range t.client.columns {
		if col := &t.client.columns[i]; col.values == nil && !col.text {
			var values []float64
			for _, at := range slices.Concat(p.fit, p.choose) {
				values = append(values, t.rows[at][i].number)
			}
			col.measure(values)
		}
	}
	t.client.shareRange()
}

// headers are the names of a table's columns, and which of them have no meaning yet.
type headers struct{ names, left []string }

// take gives a column its meaning.
func (h *headers) take(name, what string) (string, error) {
	i := findName(name, h.left)
	if i < 0 {
		return "", Problem{
			What: fmt.Sprintf("the table has no column %q, which %s", name, what),
			Try:  "the columns are " + list(h.names),
		}
	}
	name = h.left[i]
	h.left = slices.Delete(h.left, i, i+1)
	return name, nil
}

func (h *headers) takeAll(names []string, what string) (taken []string, err error) {
	for _, name := range names {
		if name, err = h.take(name, what); err != nil {
			return nil, err
		}
		taken = append(taken, name)
	}
	return taken, nil
}

// assign finds out what each column is.
func assign(header *ingest.Table, m *onnx.Model, o Options) (*table, error) {
	t := &table{client: &client{inputs: m.Inputs, outside: o.Outside}}
	h := &headers{}
	for _, c := range header.Columns {
		h.names = append(h.names, strings.TrimSpace(c.Text))
	}
	h.left = slices.Clone(h.names)
	var err error
	if t.labels, err = h.takeAll(o.Label, "--label names"); err != nil {
		return nil, err
	}
	if t.originals, err = h.takeAll(o.Original, "--original names"); err != nil {
		return nil, err
	}
	if t.ignored, err = h.takeAll(o.Ignore, "--ignore names"); err != nil {
		return nil, err
	}
	if len(h.left) > 0 && isIndex(h.left[0]) && findName(h.left[0], o.Columns) < 0 {
		t.ignored, h.left = append(t.ignored, h.left[0]), h.left[1:]
	}
	places := t.client.places()
	chosen := o.Columns
	if len(chosen) == 0 && len(m.Inputs) > 1 && len(places) == len(m.Inputs) {
		for _, in := range m.Inputs {
			chosen = append(chosen, in.Name)
		}
	}
	if len(chosen) == 0 {
		if len(t.labels) == 0 {
			t.labels, h.left = h.guessLabels(header, len(places), m)
		}
		if len(h.left) == len(places) {
			chosen = slices.Clone(h.left)
		}
	}
	if len(chosen) != len(places) {
		return nil, countProblem(len(places), len(chosen), h.left, t.labels)
	}
	if chosen, err = h.takeAll(chosen, "the model expects"); err != nil {
		return nil, err
	}
	for i, name := range chosen {
		if !abi.ValidLabel(name) {
			return nil, Problem{
				What: fmt.Sprintf("the name of column %q cannot be displayed safely", name),
				Try:  "give it a name of at most 256 bytes without invisible characters",
			}
		}
		places[i].name = name
	}
	t.client.columns = places
	if found := h.labelled(header, labelsIn(m)); len(t.labels) == 0 && len(found) == 1 {
		if t.labels, err = h.takeAll(found, "holds the targets"); err != nil {
			return nil, err
		}
	}
	if len(t.labels) == 0 && len(h.left) == 1 {
		t.labels, h.left = h.left, nil
	}
	t.ignored = append(t.ignored, h.left...)
	return t, t.checkNumbers(header, h.names)
}

// labelsIn returns the texts that a model can answer, in no order.
func labelsIn(m *onnx.Model) (out []string) {
	if names := answerOf(m).names; names != nil {
		return names
	}
	for _, c := range m.Constants {
		out = append(out, c.Texts...)
	}
	return out
}

// labelled returns the columns that have nothing but labels of the model.
func (h *headers) labelled(header *ingest.Table, labels []string) (found []string) {
	for _, name := range h.left {
		at := slices.Index(h.names, name)
		other := func(row []ingest.Cell) bool {
			return at >= len(row) || findLabel(strings.TrimSpace(row[at].Text), labels) < 0
		}
		if labels != nil && !slices.ContainsFunc(header.Rows, other) {
			found = append(found, name)
		}
	}
	return found
}

// checkNumbers refuses columns with texts where the model takes numbers.
func (t *table) checkNumbers(header *ingest.Table, names []string) error {
	var texts []string
	for _, col := range t.client.columns {
		at := slices.Index(names, col.name)
		example := textIn(header.Rows, at)
		if _, truth := ingest.Truth(example); col.values == nil && example != "" && !truth {
			texts = append(texts, fmt.Sprintf("%q has %.40q", col.name, example))
		}
	}
	if texts == nil {
		return nil
	}
	return Problem{
		fmt.Sprintf("the model expects numbers, but %s", list(texts)),
		"write numbers without units; name the feature columns with --columns and the target column " +
			"with --label, or check whether a column is missing",
	}
}

// places returns a column without a name for each element of the model's inputs.
func (c *client) places() []column {
	var out []column
	for _, in := range c.inputs {
		for at := range width(in.Shape) {
			col := column{input: in.Name, at: at}
			if in.Type == onnx.Text {
				col.values = []string{}
			}
			out = append(out, col)
		}
	}
	return out
}

// guessLabels finds the columns with the right answers where the model does not name its inputs:
// the one column with texts, or else the last ones.
func (h *headers) guessLabels(
	header *ingest.Table, inputs int, m *onnx.Model,
) (labels, rest []string) {
	left := h.left
	more := len(left) - inputs
	answers := 1
	if a := answerOf(m); a.label == "" && a.numbers != "" {
		for _, o := range m.Outputs {
			if o.Name == a.numbers {
				answers = width(o.Shape)
			}
		}
	}
	if more < 1 || more > 1 && more != answers {
		return nil, left
	}
	isText := func(name string) bool {
		return textIn(header.Rows, slices.Index(h.names, name)) != ""
	}
	text := func(in onnx.Value) bool { return in.Type == onnx.Text }
	if more == 1 && !slices.ContainsFunc(m.Inputs, text) && !isText(left[inputs]) {
		if i := slices.IndexFunc(left, isText); i >= 0 {
			return []string{left[i]}, slices.Delete(slices.Clone(left), i, i+1)
		}
	}
	if more > 1 && slices.ContainsFunc(left[inputs:], isText) {
		return nil, left
	}
	return left[inputs:], left[:inputs]
}

// textIn returns the first cell with something in it, if that is no number.
func textIn(rows [][]ingest.Cell, column int) string {
	for _, row := range rows {
		if column < len(row) && !ingest.Missing(row[column].Text) {
			_, point := ingest.Number(row[column].Text, '.')
			_, comma := ingest.Number(row[column].Text, ',')
			if point == nil || comma == nil {
				return ""
			}
			return row[column].Text
		}
	}
	return ""
}

func countProblem(takes, have int, left, labels []string) Problem {
	if have == 0 {
		have = len(left)
	}
	p := Problem{
		What: fmt.Sprintf("the model expects %d columns, but the table has %d: %s",
			takes, have, list(left)),
		Try: "exclude extra columns with --ignore, or list the feature columns in the model's order " +
			"with --columns",
	}
	if len(labels) > 0 {
		p.What += ", besides " + list(labels)
	}
	return p
}

// list names some things of many.
func list(names []string) string {
	const shown = 8
	names = slices.Clone(names)
	for i, name := range names {
		names[i] = cmp.Or(name, `""`)
	}
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + fmt.Sprintf(" and %d more", len(names)-shown)
	}
	return strings.Join(names, ", ")
}

// read reads the rows as the requests that they will be.
func (t *table) read(raw []byte, header []ingest.Cell) error {
	m := &abi.Manifest{Request: t.client.request()}
	options := rows.Options{Label: "\x00", Ignore: slices.Concat(t.ignored, t.labels, t.originals)}
	found, err := rows.Read(raw, m, nil, options)
	if err != nil {
		return err
	}
	cellsOf := func(r rows.Row, names []string) (out []string) {
		for _, name := range names {
			at := slices.IndexFunc(header, func(c ingest.Cell) bool {
				return strings.TrimSpace(c.Text) == name
			})
			out = append(out, strings.TrimSpace(r.Cells[at]))
		}
		return out
	}
	for place, r := range found.Rows {
		row, err := t.client.take(r)
		if err != nil {
			t.unread = append(t.unread, err.Error())
			continue
		}
		t.rows, t.places = append(t.rows, row), append(t.places, place)
		t.truth = append(t.truth, cellsOf(r, t.labels))
		t.original = append(t.original, cellsOf(r, t.originals))
	}
	if all := len(t.rows) + len(t.unread); len(t.rows) < rowsMin && all >= rowsMin {
		return Problem{
			fmt.Sprintf("only %d of %d rows can be read; the first error is: %s",
				len(t.rows), all, t.unread[0]),
			"use the same format as in the training data",
		}
	}
	if len(t.rows) < rowsMin {
		return Problem{
			fmt.Sprintf("the table has %d rows, but at least %d are needed", len(t.rows), rowsMin),
			"provide rows that the model was not trained on, 900 or more if you have them",
		}
	}
	return nil
}

// take returns what a request has in the columns.
func (c *client) take(r rows.Row) ([]cell, error) {
	if r.Err != nil {
		return nil, r.Err
	}
	var request map[string]any
	if err := json.Unmarshal(r.Request, &request); err != nil {
		return nil, fmt.Errorf("line %d: %w", r.Line, err)
	}
	numbers, _ := request[numbersField].(map[string]any)
	row := make([]cell, len(c.columns))
	for i, col := range c.columns {
		var ok bool
		if col.values != nil || col.text {
			if row[i].text, ok = request[col.name].(string); !ok {
				return nil, fmt.Errorf("line %d: %s is empty", r.Line, col.name)
			}
			if col.values != nil && !slices.Contains(col.values, row[i].text) {
				return nil, fmt.Errorf("line %d: %s is %.80q, which is not one of the model's categories",
					r.Line, col.name,
					row[i].text)
			}
			continue
		}
		if row[i].number, ok = numbers[col.name].(float64); !ok {
			row[i].number = math.NaN()
		}
	}
	return row, nil
}

// measureTexts says how long a text may be: four times as long as the longest of the rows.
func (c *client) measureTexts(header *ingest.Table) {
	for i := range c.columns {
		col := &c.columns[i]
		if !col.text {
			continue
		}
		at := slices.IndexFunc(header.Columns, func(h ingest.Cell) bool {
			return strings.TrimSpace(h.Text) == col.name
		})
		longest := 256
		for _, row := range header.Rows {
			longest = max(longest, len(row[at].Text))
		}
		col.bytes = min(bound(4*float64(longest)), abi.RequestBytesMax)
	}
}

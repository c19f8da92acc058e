package inputs

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// headers are the names of a table's columns.
type headers struct {
	// left are the names that have no meaning yet. spared are inputs that the model ignores and the
	// table lacks.
	names, left, spared []string
}

// take gives a column its meaning.
func (h *headers) take(name, what string) (string, error) {
	i, err := ingest.FindColumn(name, h.left, SamePlain)
	if e, ok := errors.AsType[*ingest.AmbiguousColumnError](err); ok {
		return "", spec.Problem{
			What: fmt.Sprintf("the columns %q and %q both match %q, which %s", h.left[e.First],
				h.left[e.Second], name, what),
			Try: "spell the name as the table does, or rename one of the columns",
		}
	}

	if i < 0 {
		return "", spec.Problem{
			What: fmt.Sprintf("the table has no column %q, which %s", name, what),
			Try:  "the columns are " + show.List(h.names),
		}
	}

	name = h.left[i]
	h.left = slices.Delete(h.left, i, i+1)
	return name, nil
}

func (h *headers) takeAll(names []string, what string) (taken []string, err error) {
	for _, name := range names {
		name, err = h.take(name, what)
		if err != nil {
			return nil, err
		}
		taken = append(taken, name)
	}
	return taken, nil
}

// columnsMax bounds the numbers and texts that a model takes for one row.
const columnsMax = 1 << 16

// CheckShapes refuses a model whose inputs do not have a fixed, moderate number of columns.
func CheckShapes(m *onnx.Model) error {
	total := 0
	for _, in := range m.Inputs {
		count := 1
		for _, size := range in.Shape {
			if size < 1 {
				return spec.Problem{
					What: fmt.Sprintf("the file leaves the size of the input %q open", in.Name),
					Try:  "export the model with fixed sizes for all axes but the first",
				}
			}
			count = min(count*size, columnsMax+1)
		}

		total += count
		if total > columnsMax {
			return spec.Problem{
				What: fmt.Sprintf("the model takes more than %d values for a row", columnsMax),
				Try:  "use fewer features or smaller images",
			}
		}
	}
	return nil
}

// reserve assigns the columns that the options name, and returns the headers with those that are
// left.
func (t *Table) reserve(header *ingest.Table, o spec.Options) (*headers, error) {
	h := &headers{}
	for _, c := range header.Columns {
		h.names = append(h.names, strings.TrimSpace(c.Text))
	}
	h.left = slices.Clone(h.names)
	var err error
	t.Labels, err = h.takeAll(o.Label, "--label names")
	if err != nil {
		return nil, err
	}
	t.Originals, err = h.takeAll(o.Original, "--original names")
	if err != nil {
		return nil, err
	}
	t.Ignored, err = h.takeAll(o.Ignore, "--ignore names")
	if err != nil {
		return nil, err
	}
	checked, err := h.takeAll(o.CheckedColumns(), "--scores names")
	if err != nil {
		return nil, err
	}
	t.Ignored = append(t.Ignored, checked...)

	if len(h.left) > 0 && isIndex(h.left[0]) && !ingest.HasColumn(h.left[0], o.Columns) {
		t.Ignored = append(t.Ignored, h.left[0])
		h.left = h.left[1:]
	}
	return h, nil
}

// assign determines the meaning of each column.
func assign(header *ingest.Table, m *onnx.Model, o spec.Options) (*Table, error) {
	t := &Table{Client: &Client{Inputs: m.Inputs, Outside: o.Outside, Sealed: o.Sealed}}
	h, err := t.reserve(header, o)
	if err != nil {
		return nil, err
	}

	places := t.Client.places()
	chosen := o.Columns
	if len(chosen) == 0 && len(places) == len(m.Inputs) {
		chosen, err = h.inputNames(m)
		if err != nil {
			return nil, err
		}
	}
	if len(chosen) == 0 {
		if len(t.Labels) == 0 {
			t.Labels, h.left = h.guessLabels(header, len(places), m)
		}
		if len(h.left) == len(places) {
			chosen = slices.Clone(h.left)
		}
	}
	if len(chosen) != len(places) {
		return nil, countProblem(len(places), len(chosen), h.left, t.Labels)
	}
	if err := h.name(places, chosen); err != nil {
		return nil, err
	}
	t.Client.Columns = places
	if found := h.labelled(header, labelsIn(m)); len(t.Labels) == 0 && len(found) == 1 {
		t.Labels, err = h.takeAll(found, "holds the targets")
		if err != nil {
			return nil, err
		}
	}
	if len(t.Labels) == 0 && len(h.left) == 1 {
		t.Labels = h.left
		h.left = nil
	}
	t.Ignored = append(t.Ignored, h.left...)
	return t, nil
}

// inputNames returns the column for each input of a model whose inputs are single columns. It
// returns nil for a lone input whose name is not that of a column.
func (h *headers) inputNames(m *onnx.Model) ([]string, error) {
	var outputs, names []string
	for _, o := range m.Outputs {
		outputs = append(outputs, o.Name)
	}

	used := make(map[string]bool)
	for _, n := range graph.Needed(m, outputs...) {
		for _, in := range n.Inputs {
			used[in] = true
		}
	}

	for _, in := range m.Inputs {
		switch found := columnsFor(in.Name, m, h.left); {
		case len(found) == 1:
			names = append(names, found[0])
		case len(found) > 1:
			return nil, spec.Problem{
				What: fmt.Sprintf("the columns %q and %q both match the model's input %q",
					found[0], found[1], in.Name),
				Try: "list the feature columns in the model's order with --columns",
			}

		case len(m.Inputs) == 1:
			return nil, nil
		case !used[in.Name]:
			h.spared, names = append(h.spared, in.Name), append(names, in.Name)
		default:
			names = append(names, in.Name)
		}
	}

	return names, nil
}

// name gives the model's columns the names that they have in the table.
func (h *headers) name(columns []Column, chosen []string) error {
	for i, name := range chosen {
		columns[i].Name = name
		if slices.Contains(h.spared, name) {
			continue
		}

		name, err := h.take(name, "the model expects")
		if err != nil {
			return err
		}

		if !abi.ValidLabel(name) {
			return spec.Problem{
				What: fmt.Sprintf("the name of column %q cannot be displayed safely", name),
				Try:  "give it a name of at most 256 bytes without invisible characters",
			}
		}

		if name == numbersField && columns[i].Values != nil && len(columns) > 1 {
			return spec.Problem{
				What: fmt.Sprintf("a column of texts is called %q, as is the field for a request's numbers",
					name),
				Try: "rename it in the table, and list the feature columns in the model's order with --columns",
			}
		}

		if slices.Contains(h.left, name) {
			return spec.Problem{
				What: fmt.Sprintf("the table has two columns called %q", name),
				Try:  "rename one of them",
			}
		}

		columns[i].Name = name
	}
	return nil
}

// labelsIn returns the texts that a model can answer, in no order.
func labelsIn(m *onnx.Model) (out []string) {
	if names := graph.AnswerOf(m).Names; names != nil {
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
			return at >= len(row) || FindLabel(strings.TrimSpace(row[at].Text), labels) < 0
		}
		if labels != nil && !slices.ContainsFunc(header.Rows, other) {
			found = append(found, name)
		}
	}
	return found
}

// checkNumbers refuses columns with texts where the model takes numbers.
func (t *Table) checkNumbers(header *ingest.Table) error {
	var texts []string
	for _, col := range t.Client.Columns {
		if !col.asked() || !col.Numeric() {
			continue
		}
		if example := textIn(header.Rows, columnIn(header, col.Name)); example != "" {
			texts = append(texts, fmt.Sprintf("%q has %.40q", col.Name, example))
		}
	}

	if texts == nil {
		return nil
	}

	return spec.Problem{
		What: fmt.Sprintf("the model expects numbers, but %s", show.List(texts)),
		Try: "write numbers without units; name the feature columns with --columns and the target column " +
			"with --label, or check whether a column is missing",
	}
}

// places returns a column without a name for each element of the model's inputs.
func (c *Client) places() []Column {
	var out []Column
	for _, in := range c.Inputs {
		for at := range num.Width(in.Shape) {
			col := Column{input: in.Name, at: at}
			if in.Type == onnx.Text {
				col.Values = []string{}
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
	if a := graph.AnswerOf(m); a.Label == "" && a.Numbers != "" {
		for _, o := range m.Outputs {
			if o.Name == a.Numbers {
				answers = num.Width(o.Shape)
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

// textIn returns a cell of a column that is neither a number nor a truth value, if most of the
// first cells are like that. A single such cell makes only its own row unreadable.
func textIn(rows [][]ingest.Cell, column int) string {
	const sample = 15
	var texts []string
	seen := 0
	for _, row := range rows {
		if seen == sample {
			break
		}
		if column >= len(row) || ingest.Missing(row[column].Text) {
			continue
		}

		seen++
		_, err := ParseNumber(row[column].Text)
		if _, truth := ingest.Truth(row[column].Text); err != nil && !truth {
			texts = append(texts, row[column].Text)
		}
	}

	if 2*len(texts) <= seen {
		return ""
	}
	return texts[0]
}

func countProblem(takes, have int, left, labels []string) spec.Problem {
	if have == 0 {
		have = len(left)
	}

	p := spec.Problem{
		What: fmt.Sprintf("the model expects %d columns, but the table has %d: %s",
			takes, have, show.List(left)),
		Try: "exclude extra columns with --ignore, or list the feature columns in the model's order " +
			"with --columns",
	}

	if len(labels) > 0 {
		p.What += ", besides " + show.List(labels)
	} else if have > takes {
		p.What += "; one more column may have the correct answers"
	}
	return p
}

// FindLabel returns the index of the label that a text means, or -1. It ignores case, and takes 1.0
// for 1.
func FindLabel(text string, labels []string) int {
	if i := slices.Index(labels, text); i >= 0 {
		return i
	}
	v, err := strconv.ParseFloat(text, 64)
	return slices.IndexFunc(labels, func(l string) bool {
		w, other := strconv.ParseFloat(l, 64)
		return err == nil && other == nil && v == w || strings.EqualFold(strings.TrimSpace(l), text)
	})
}

package importer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// table holds the author's rows in terms of the model's columns.
type table struct {
	client *client
	rows   [][]cell
	// training has the result of [client.numbers] for each of [spec.Options.TrainingRows].
	training [][]float64
	// truth has the cells with the correct answers for each row.
	truth [][]string
	// original has the trained model's answers in the same form, and places each row's index in the
	// file.
	original [][]string
	places   []int
	// labels and originals are the names of those columns. The Brain needs none of the ignored ones.
	labels, originals, ignored []string
	// engineered names the columns that clients compute.
	engineered []string
	// unread has the reasons why rows were skipped.
	unread []string
	// warnings are those of [ingest.Table.LayoutWarnings].
	warnings []string
	// encoding is the file's legacy encoding and sheet the table's sheet; both can be empty.
	encoding, sheet string
	// otherSheets names the sheets that the author left out.
	otherSheets string
	// decimal is [spec.Options.Decimal].
	decimal ingest.Decimal

	// cells has all cells of the rows if there are any [spec.Options.CheckedColumns].
	cells *parity.Table
	// raw is the file that the table was read from.
	raw []byte
	// file has all rows until [table.account] has counted them in coverage.
	file     *rows.List
	coverage Coverage
	// omissions are the warnings about the rows and sheets that were left out.
	omissions []string
}

// readTable matches the columns with the model's inputs, and reads the rows as requests.
func readTable(raw []byte, m *onnx.Model, o spec.Options) (*table, error) {
	file, err := ingest.Open(raw, o.Encoding, o.Sheet)
	if err != nil {
		return nil, err
	}
	header, err := readHeader(file, m, o)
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
	t.encoding, t.decimal = file.Encoding, o.Decimal
	t.noteSheets(header, o)
	if err := t.client.findWords(m); err != nil {
		return nil, err
	}
	if err := t.client.readVocabularies(o.Categories); err != nil {
		return nil, err
	}
	if err := t.client.findCategories(m, header); err != nil {
		return nil, err
	}
	t.client.findFront(m)
	if err := t.client.padCodes(); err != nil {
		return nil, err
	}
	err = t.parseFormulas(o.Formulas, header)
	if err := cmp.Or(err, t.checkNumbers(header), t.client.checkCategories()); err != nil {
		return nil, err
	}
	t.client.measureTexts(header)
	if err := t.read(raw, header); err != nil {
		return nil, err
	}
	if err := t.readTraining(o); err != nil {
		return nil, err
	}
	t.surveyNames(m)
	t.findOptional()
	if err := t.dropUnanswered(); err != nil {
		return nil, err
	}
	t.keep(func(row int) bool { return row < rowsMax })
	t.account(o.Scores.Columns, t.client.gapIn)
	t.measure(m, o.Ranges)
	if err := t.engineer(); err != nil {
		return nil, err
	}
	return t, t.readCells(o.CheckedColumns())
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

// columnIn returns the index of the column with a name, or -1.
func columnIn(file *ingest.Table, name string) int {
	return slices.IndexFunc(file.Columns, func(c ingest.Cell) bool {
		return strings.TrimSpace(c.Text) == name
	})
}

// cellsOf returns the cells of the column with a name.
func cellsOf(file *ingest.Table, name string) (cells []string) {
	at := columnIn(file, name)
	for _, row := range file.Rows {
		if at >= 0 && at < len(row) {
			cells = append(cells, row[at].Text)
		}
	}
	return cells
}

// readMax is how many rows are read, so that rowsMax remain even if the model has no answer to
// many.
const readMax = 4 * rowsMax

// read parses the rows as a client does.
func (t *table) read(raw []byte, file *ingest.Table) error {
	m := &abi.Manifest{Request: t.client.request()}
	if len(m.Request) == 0 {
		return spec.Problem{
			What: "the model's answer does not depend on any column",
			Try:  "check that the model was trained",
		}
	}
	for _, col := range t.client.columns {
		if col.formula == nil && !col.asked() && columnIn(file, col.name) >= 0 {
			t.ignored = append(t.ignored, col.name)
		}
	}
	options := t.readOptions()
	found, err := rows.Read(raw, m, t.client.about("", ""), options)
	if err != nil {
		return err
	}
	t.warnings = file.LayoutWarnings()
	answers := func(r rows.Row, names []string) (out []string) {
		for _, name := range names {
			out = append(out, strings.TrimSpace(r.Cells[columnIn(file, name)]))
		}
		return out
	}
	t.raw, t.file = raw, found
	for place, r := range found.Rows {
		if len(t.rows) == readMax {
			break
		}
		row, err := t.client.take(r)
		if err != nil {
			t.unread = append(t.unread, err.Error())
			continue
		}
		t.rows, t.places = append(t.rows, row), append(t.places, place)
		t.truth = append(t.truth, answers(r, t.labels))
		t.original = append(t.original, answers(r, t.originals))
	}
	if all := len(t.rows) + len(t.unread); len(t.rows) < rowsMin && all >= rowsMin {
		return spec.Problem{
			What: fmt.Sprintf("only %d of %d rows can be read; the first error is: %s",
				len(t.rows), all, t.unread[0]),
			Try: "use the same format as in the training data",
		}
	}
	if len(t.rows) < rowsMin {
		return spec.Problem{
			What: fmt.Sprintf("the table has %d rows, but at least %d are needed", len(t.rows), rowsMin),
			Try:  "provide rows that the model was not trained on, 900 or more if you have them",
		}
	}
	return nil
}

// take returns the cells of a request.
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
		switch {
		case !col.asked():
			row[i] = col.anyCell()
		case col.numeric():
			if row[i].number, ok = numbers[col.name].(float64); !ok {
				row[i].number = col.missingNumber()
			}
		default:
			var err error
			if row[i].text, err = c.columns[i].textOf(request); err != nil {
				return nil, fmt.Errorf("line %d: %w", r.Line, err)
			}
		}
	}
	c.compute(row, false)
	return row, nil
}

// anyCell returns a cell that the model accepts in a column that has no effect on its answer.
func (c *column) anyCell() (out cell) {
	if c.values != nil {
		out.text = c.values[0]
	}
	if len(c.codes) > 0 {
		out.number = c.codes[0]
	}
	return out
}

// textOf returns the text or the category that the model takes for a request.
func (c *column) textOf(request map[string]any) (string, error) {
	text, ok := request[c.name].(string)
	switch {
	case !ok && c.empty:
		return c.absent, nil
	case !ok:
		return "", fmt.Errorf("%s is empty", c.name)
	case c.text || slices.Contains(c.values, text):
		return text, nil
	case c.open:
		c.unseen = append(c.unseen, text)
		return c.values[0], nil
	}
	return "", fmt.Errorf("%s is %.80q, which is not one of the model's categories", c.name, text)
}

// notes returns the report's notes on accepted cells that may be mistakes, and on the client's
// steps.
func (t *table) notes() []string {
	notes := t.client.wordNotes()
	if t.encoding != "" {
		notes = append(notes, "the table was read as "+t.encoding+"; --encoding overrides that")
	}
	if t.sheet != "" {
		notes = append(notes, cmp.Or(t.otherSheets,
			fmt.Sprintf("the table was read from the sheet %.80q", t.sheet)))
	}
	if n := t.coverage.Unscored; n > 0 {
		notes = append(notes,
			fmt.Sprintf("a production score is missing in %s", show.Count(n, "tested row")))
	}
	if n := t.coverage.Surplus; n > 0 {
		notes = append(notes, fmt.Sprintf("the first %d usable rows were tested, and %d others were not",
			rowsMax, n))
	}
	for i, col := range t.client.columns {
		if col.unseen != nil && !col.unlisted {
			notes = append(notes, fmt.Sprintf("%q has a category that the model was not trained on in %s, "+
				"such as %.40q", col.name, show.Count(len(col.unseen), "row"), col.unseen[0]))
		}
		filled := func(row []cell) bool {
			return col.numeric() && num.Finite(row[i].number) || row[i].text != col.absent
		}
		if col.asked() && col.empty && !slices.ContainsFunc(t.rows, filled) {
			notes = append(notes, fmt.Sprintf("%q has no known value in any row", col.name))
		}
	}
	if texts := t.client.inexactFormulas(); texts != nil {
		notes = append(notes,
			"the rows differ in their last digits from "+show.List(texts)+", which matters "+
				"only for a number on a threshold of trees or bins")
	}
	return append(notes, t.client.frontNotes()...)
}

// measureTexts limits each text to at least four times the length of the longest one in the table.
func (c *client) measureTexts(header *ingest.Table) {
	for i := range c.columns {
		col := &c.columns[i]
		if !col.text {
			continue
		}
		longest := 256
		for _, text := range cellsOf(header, col.name) {
			longest = max(longest, len(text))
		}
		col.bytes = min(num.Bound(4*float64(longest)), abi.RequestBytesMax)
	}
}

// readOptions returns the options that read only the model's columns. No column has the name of the
// label, so none is taken for it.
func (t *table) readOptions() rows.Options {
	return rows.Options{
		Label: "\x00", Ignore: slices.Concat(t.ignored, t.labels, t.originals, t.engineered),
		Encoding: t.encoding, Sheet: t.sheet, Decimal: t.decimal,
	}
}

// parseNumber parses a number with a decimal point or a decimal comma.
func parseNumber(text string) (float64, error) {
	if v, err := ingest.Number(text, '.'); err == nil {
		return v, nil
	}
	return ingest.Number(text, ',')
}

const (
	// rowsMin is the smallest number of rows that is accepted. Rows after rowsMax are skipped.
	rowsMin = 30
	rowsMax = 3000
)

// column returns the correct answers if they are one column.
func (t *table) column() []string {
	if len(t.labels) != 1 {
		return nil
	}
	out := make([]string, len(t.truth))
	for i, row := range t.truth {
		out[i] = row[0]
	}
	return out
}

// numbersIn parses the cells of the named columns, from the column first on.
func (t *table) numbersIn(cells [][]string, names []string, first int) (num.Grid, error) {
	decimal := cmp.Or(t.decimal, ingest.CommonDecimal(slices.Concat(cells...)))
	out := num.NewGrid(len(cells), len(names)-first)
	for i, row := range cells {
		for c, text := range row[first:] {
			v, err := ingest.Number(text, decimal)
			if err != nil || !(math.Abs(v) < num.ErrorMax) {
				return out, spec.Problem{
					What: fmt.Sprintf("column %q contains %.80q, but the model predicts numbers",
						names[first+c], text),
					Try: "correct that cell, or name another column",
				}
			}
			out.Row(i)[c] = v
		}
	}
	return out, nil
}

// reread reads the table's file up to its last row, as the client of a module does.
func (t *table) reread(m *abi.Manifest, texts *about.Section) (*rows.List, error) {
	options := t.readOptions()
	options.Limit = t.places[len(t.places)-1] + 1
	return rows.Read(t.raw, m, texts, options)
}

// readCells keeps all cells of the table's rows if the checks read some columns. It spells those
// as they are given.
func (t *table) readCells(columns []string) error {
	if len(columns) == 0 {
		return nil
	}
	found, err := t.reread(&abi.Manifest{Request: t.client.request()}, t.client.about("", ""))
	if err != nil {
		return err
	}

	trimmed := func(texts []string) []string {
		out := make([]string, len(found.Columns))
		for i := range min(len(texts), len(out)) {
			out[i] = strings.TrimSpace(texts[i])
		}
		return out
	}
	cells := &parity.Table{Columns: trimmed(found.Columns), Decimal: t.decimal}
	for _, place := range t.places {
		row := parity.Row{Number: place + 1, Cells: trimmed(found.Rows[place].Cells)}
		cells.Rows = append(cells.Rows, row)
	}

	for _, name := range columns {
		if at, _ := ingest.FindColumn(name, cells.Columns, samePlain); at >= 0 {
			cells.Columns[at] = name
		}
	}
	t.cells = cells
	return nil
}

// syntheticTable returns arbitrary rows for a model's inputs.
func syntheticTable(m *onnx.Model) *table {
	t := &table{client: &client{inputs: m.Inputs}}
	t.client.columns = t.client.places()
	if t.client.findWords(m) != nil {
		t.client.words = nil
	}
	for i := range rowsMin {
		row := make([]cell, len(t.client.columns))
		for c := range row {
			row[c].number = math.Sin(float64(i*len(row) + c))
		}
		t.rows = append(t.rows, row)
	}
	return t
}

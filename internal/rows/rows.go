package rows

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// labelColumn is the name of the column with the right answers, unless another is given.
const labelColumn = "label"

// Options say how a table is to be read.
type Options struct {
	// Label is the name of the column with the right answers; empty means "label", if there is one.
	Label string
	// Original is the name of a column with another model's answers; empty means none.
	Original string
	// Ignore are names of columns to leave out.
	Ignore []string
	// Decimal is what stands before decimals; 0 means what the table shows.
	Decimal ingest.Decimal
	// Limit is how many rows are wanted; 0 means all.
	Limit int
}

// List is a table as requests.
type List struct {
	// Columns are the names of all columns, Ignored those of which the Brain gets nothing.
	Columns, Ignored []string
	// Labelled tells that there is a column with the right answers.
	Labelled bool
	Rows     []Row
}

// Row is one request.
type Row struct {
	// Line is where the row is in the file.
	Line int
	// Cells are the texts under the columns.
	Cells []string
	// Request is a document for the Brain, nil if Err says why there is none.
	Request []byte
	// Label is the right answer as it is written, Original that of the other model.
	Label, Original string
	Err             error
}

// Read reads a table in any form that package ingest knows, for a Brain with that manifest and
// those texts, which may be nil. An error is about the table as a whole.
func Read(raw []byte, m *abi.Manifest, texts *about.Section, o Options) (*List, error) {
	text, err := ingest.Text(raw)
	if err != nil {
		return nil, err
	}
	r := &reader{manifest: m, texts: texts, names: newNames(m, texts), options: o}
	if r.options.Label == "" {
		r.options.Label = labelColumn
	}
	if r.table, err = r.read(text); err != nil {
		return nil, err
	}
	if len(r.table.Rows) == 0 {
		return nil, r.table.Columns[0].Errorf("no rows follow the header")
	}
	if err := r.sortColumns(); err != nil {
		return nil, err
	}
	r.findDecimal()
	list := &List{Ignored: r.ignored, Labelled: r.label >= 0}
	for _, c := range r.table.Columns {
		list.Columns = append(list.Columns, c.Text)
	}
	rows := r.table.Rows
	if o.Limit > 0 {
		rows = rows[:min(o.Limit, len(rows))]
	}
	for _, cells := range rows {
		list.Rows = append(list.Rows, r.row(cells))
	}
	return list, nil
}

// reader knows what the columns of a table mean.
type reader struct {
	manifest *abi.Manifest
	texts    *about.Section
	names    *names
	options  Options
	table    *ingest.Table
	// places has where a column's cells go, by its index.
	places map[int]place
	label  int // the index of the column with the right answers, -1 if there is none
	// original is that of the column with another model's.
	original int
	ignored  []string
	decimal  ingest.Decimal
}

func (r *reader) read(text string) (*ingest.Table, error) {
	if ingest.IsJSON(text) {
		return ingest.ReadObjects(text)
	}
	return ingest.ReadTable(text, strings.Join(r.open(), ", "), func(name string) bool {
		_, ok := r.names.find(name)
		return ok || Alike(name, r.options.Label)
	})
}

// sortColumns finds out what each column means.
func (r *reader) sortColumns() error {
	r.places, r.label, r.original = make(map[int]place), -1, -1
	var unknown []int
	taken, o := make(map[place]string), r.options
	for i, c := range r.table.Columns {
		to, known := r.names.find(c.Text)
		switch {
		case alike(c.Text) == alike(r.options.Label) && r.label < 0:
			r.label = i
		case o.Original != "" && alike(c.Text) == alike(o.Original) && r.original < 0:
			r.original = i
		case slices.ContainsFunc(r.options.Ignore, func(name string) bool {
			return alike(name) == alike(c.Text)
		}), strings.TrimSpace(c.Text) == "" && r.counts(i):
			r.ignored = append(r.ignored, c.Text)
		case !known:
			unknown = append(unknown, i)
		case taken[to] != "":
			return c.Errorf("%.80q and %.80q both match the Brain's %q: remove one", taken[to], c.Text, to)
		default:
			r.places[i], taken[to] = to, c.Text
		}
	}
	open := r.open()
	for _, i := range unknown {
		c := r.table.Columns[i]
		if len(open) > 0 {
			return c.Errorf("the Brain takes no column %.80q; the closest match is %q. Correct the name, "+
				"or skip the column with --ignore %.80q", c.Text, suggest.Name(c.Text, open), c.Text)
		}
		r.ignored = append(r.ignored, c.Text)
	}
	if o.Original != "" && r.original < 0 {
		return r.table.Columns[0].Errorf("there is no column %.80q with the other model's predictions",
			o.Original)
	}
	return r.missing()
}

// counts reports whether a column numbers the rows, as programs add one without a name.
func (r *reader) counts(column int) bool {
	for i, row := range r.table.Rows {
		n, err := strconv.Atoi(row[column].Text)
		first, _ := strconv.Atoi(r.table.Rows[0][column].Text)
		if err != nil || n != first+i {
			return false
		}
	}
	return true
}

// open returns the names of what the Brain takes and no column has. Of keys that an enum selects it
// names those that the rows can need.
func (r *reader) open() []string {
	have := make(map[place]bool)
	for _, p := range r.places {
		have[p] = true
	}
	if have[place{}] {
		return nil
	}
	var out []string
	for _, f := range r.manifest.Request {
		if len(f.Keys) == 0 && !have[place{field: f.Name}] {
			out = append(out, f.Name)
		}
		for _, value := range slices.Sorted(maps.Keys(f.Keys)) {
			if f.KeysBy != "" && !r.uses(f.KeysBy, value) {
				continue
			}
			for _, key := range f.Keys[value] {
				if !have[place{f.Name, key}] && !slices.Contains(out, key) {
					out = append(out, key)
				}
			}
		}
	}
	return out
}

// uses reports whether a row has that value in an enum's column; without the column each may.
func (r *reader) uses(field, value string) bool {
	f, _ := r.manifest.Field(field)
	for i, p := range r.places {
		if p != (place{field: field}) {
			continue
		}
		return slices.ContainsFunc(r.table.Rows, func(row []ingest.Cell) bool {
			v, _ := r.value(f, row[i].Text)
			return v == value
		})
	}
	return true
}

// missing refuses a table without a column that every request needs.
func (r *reader) missing() error {
	fields := make(map[string]bool)
	for _, p := range r.places {
		if p == (place{}) {
			return nil
		}
		fields[p.field] = true
	}
	for _, f := range r.manifest.Request {
		if f.Optional || fields[f.Name] {
			continue
		}
		what := map[abi.FieldType]string{
			abi.FieldText: "with texts", abi.FieldNumber: "with numbers",
			abi.FieldEnum: "with " + strings.Join(f.Values, " or "),
		}[f.Type]
		name := f.Name
		if f.Type == abi.FieldNumbers {
			name, what = strings.Join(r.open(), ", "), "with numbers, or one of several such columns"
		}
		return r.table.Columns[0].Errorf("there is no column %s, %s: add it", name, what)
	}
	return nil
}

// IsTable reports whether a file without a telling name is a table, and no request: it has several
// objects in JSON, or names two columns that the Brain takes above other lines.
func IsTable(raw []byte, m *abi.Manifest, texts *about.Section) bool {
	text, err := ingest.Text(raw)
	if err != nil {
		return false
	}
	r := &reader{manifest: m, names: newNames(m, texts), options: Options{Label: labelColumn}}
	table, err := r.read(text)
	if err != nil || len(table.Rows) == 0 {
		return false
	}
	known := 0
	for _, c := range table.Columns {
		if _, ok := r.names.find(c.Text); ok || alike(c.Text) == labelColumn {
			known++
		}
	}
	if ingest.IsJSON(text) {
		return known > 0 && (len(table.Rows) > 1 || strings.HasPrefix(strings.TrimSpace(text), "["))
	}
	return known > 1
}

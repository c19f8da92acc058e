package rows

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// The codes that this package adds to those of an [ingest.InputError], with their values.
const (
	CodeNearColumn      = "near_column"      // name, field
	CodeMissingColumn   = "missing_column"   // field, columns; length of an array
	CodeDuplicateColumn = "duplicate_column" // name, other, field
	CodeUnknownColumn   = "unknown_column"   // name, columns
	CodeUnknownField    = "unknown_field"    // field
	CodeChoice          = "choice"           // field, choices
	CodeElements        = "array_columns"    // field, length, found, name, other
	CodeArray           = "array"            // field; length and found, or element
	CodeTotal           = "total"
	CodeExtraCells      = "extra_cells"
)

// nearShown is how many further columns the error about a near miss names.
const nearShown = 7

// mapping finds the places of the columns that [Options.Columns] names.
func (r *reader) mapping() error {
	r.places = make(map[int]place)

	// A stem gets only the numbered columns that no input names, so stems come last.
	var columns, stems []string
	for _, field := range slices.Sorted(maps.Keys(r.options.Columns)) {
		if r.mayBeStem(r.options.Columns[field]) {
			stems = append(stems, field)
		} else {
			columns = append(columns, field)
		}
	}

	for _, field := range slices.Concat(columns, stems) {
		if err := r.mapField(field, r.options.Columns[field]); err != nil {
			return err
		}
	}
	return nil
}

// mayBeStem reports whether a name is that of no column in use. An ignored column may be named like
// the stem of the numbered ones.
func (r *reader) mayBeStem(name string) bool {
	return r.columnNamed(name) < 0 || ingest.HasColumn(name, r.options.Ignore)
}

// columnNamed returns the index of a column, or -1. It prefers the exact spelling.
func (r *reader) columnNamed(name string) int {
	names := r.columnNames()
	if i := slices.Index(names, name); i >= 0 {
		return i
	}
	return slices.IndexFunc(names, func(s string) bool { return ingest.SameColumn(s, name) })
}

// mapField assigns a column to an input, or the numbered columns of a stem to an array.
func (r *reader) mapField(field, name string) error {
	to, ok := r.names.find(field)
	if !ok {
		return r.unknownField(field)
	}
	if r.mayBeStem(name) && r.isArray(to) && r.mapElements(to.field, name) {
		return nil
	}

	i := r.columnNamed(name)
	if i < 0 {
		all := ingest.List(r.columnNames())
		return ingest.Coded(CodeUnknownColumn, r.table.Columns[0].Errorf("there is no column %.80q; "+
			"the columns are %s", name, all), "name", name, "columns", all)
	}
	if other, taken := r.places[i]; taken && other != to {
		return ingest.Coded(CodeDuplicateColumn, r.table.Columns[i].Errorf("the column %.80q is "+
			"assigned to both %q and %q", name, other, to), "name", name, "other", name, "field", field)
	}
	if other, taken := r.columnOf(to); taken && other != i {
		return r.duplicate(other, i, to)
	}

	r.places[i] = to
	return nil
}

func (r *reader) unknownField(name string) error {
	return ingest.Coded(CodeUnknownField, &ingest.InputError{Text: fmt.Sprintf("the Brain has no "+
		"field %.80q; the closest match is %q", name, suggest.Name(name, Fields(r.manifest)))},
		"field", name)
}

func (r *reader) duplicate(first, second int, to place) error {
	advice := "remove one"
	if r.present().alternate(first, second) {
		advice = "merge them into one column"
		if r.keyed {
			advice = "spell and nest the key alike in all rows"
		}
	}

	a, b := r.table.Columns[first], r.table.Columns[second]
	return ingest.Coded(CodeDuplicateColumn, b.Errorf("%.80q and %.80q both match the Brain's %q: "+
		"%s", a.Text, b.Text, to, advice), "name", b.Text, "other", a.Text, "field", to.String())
}

// columnOf returns the index of the column that goes to a place.
func (r *reader) columnOf(to place) (int, bool) {
	for i, p := range r.places {
		if p == to {
			return i, true
		}
	}
	return 0, false
}

func (r *reader) columnNames() []string {
	names := make([]string, len(r.table.Columns))
	for i, c := range r.table.Columns {
		names[i] = c.Text
	}
	return names
}

// sortColumns assigns each column its role. It goes on after a duplicate, which it returns.
func (r *reader) sortColumns() (err error) {
	r.label, r.original = -1, -1
	if err := r.mapping(); err != nil {
		return err
	}
	o := r.options
	for i, c := range r.table.Columns {
		if _, mapped := r.places[i]; mapped {
			continue
		}
		to, known := r.names.find(c.Text)
		other, taken := 0, false
		if known {
			other, taken = r.columnOf(to)
		}
		switch {
		case ingest.SameColumn(c.Text, o.Label) && r.label < 0:
			r.label = i
		case o.Original != "" && ingest.SameColumn(c.Text, o.Original) && r.original < 0:
			r.original = i
		case ingest.HasColumn(c.Text, o.Ignore),
			strings.TrimSpace(c.Text) == "" && r.withoutData(i):
			r.ignored = append(r.ignored, c.Text)
		case !known || (taken || r.names.arrays[to.field]) && r.assigned(to):
			r.ignored, r.kept = append(r.ignored, c.Text), append(r.kept, i)
		case !taken:
			r.places[i] = to
		case err == nil:
			err = r.duplicate(other, i, to)
		}
	}
	return err
}

// assigned reports whether [Options.Columns] names a column for a place.
func (r *reader) assigned(to place) bool {
	for field := range r.options.Columns {
		if p, _ := r.names.find(field); p == to || r.isArray(p) && p.field == to.field {
			return true
		}
	}
	return false
}

// withoutData reports whether a column is blank or numbers the rows, as those do that programs add
// without a name.
func (r *reader) withoutData(column int) bool {
	if !slices.ContainsFunc(r.table.Rows, func(row []ingest.Cell) bool {
		return row[column].Text != ""
	}) {
		return true
	}
	first, _ := strconv.Atoi(r.table.Rows[0][column].Text)
	for i, row := range r.table.Rows {
		if n, err := strconv.Atoi(row[column].Text); err != nil || n != first+i {
			return false
		}
	}
	return true
}

// nearMisses returns, by the index of its column, the input that a kept column may be meant for.
func (r *reader) nearMisses() map[int]string {
	near, inputs := make(map[int]string), newResemblance(r.open(), r.texts)
	for _, i := range r.kept {
		if field := inputs.nearest(r.table.Columns[i].Text); field != "" {
			near[i] = field
		}
	}
	return near
}

// preferNumbers moves the first column of numbers to the front of the near misses, if it resembles
// the same numeric input as the first. A value's unit may precede it.
func (r *reader) preferNumbers(columns []int, near map[int]string) {
	field := near[columns[0]]
	if to, _ := r.names.find(field); !r.number(to) {
		return
	}

	k := slices.IndexFunc(columns, func(i int) bool {
		return near[i] == field && slices.ContainsFunc(r.table.Rows, func(row []ingest.Cell) bool {
			_, err := ingest.Number(row[i].Text, '.')
			return err == nil
		})
	})
	if k > 0 {
		columns[0], columns[k] = columns[k], columns[0]
	}
}

// checkColumns refuses a table with a near miss, or without a column that is needed.
func (r *reader) checkColumns() error {
	near := r.nearMisses()
	if columns := slices.Sorted(maps.Keys(near)); len(columns) > 0 {
		r.preferNumbers(columns, near)
		c, field := r.table.Columns[columns[0]], near[columns[0]]
		var others []string
		for _, i := range columns[1:min(len(columns), 1+nearShown)] {
			others = append(others, fmt.Sprintf("%.80q (%s)", r.table.Columns[i].Text, near[i]))
		}
		also := ""
		if others != nil {
			also = ". The same holds for " + strings.Join(others, ", ")
		}
		if r.missing() != nil && !r.options.Records {
			also += ". The columns are " + ingest.List(r.columnNames())
		}

		advice := r.adviceForNearMiss(c.Text, field)
		return ingest.Coded(CodeNearColumn, c.Errorf("the Brain takes no column %.80q; the closest "+
			"match is %q. %s%s", c.Text, field, advice, also), "name", c.Text, "field", field)
	}
	if o := r.options.Original; o != "" && r.original < 0 {
		return ingest.Coded(CodeUnknownColumn, r.table.Columns[0].Errorf("there is no column %.80q with "+
			"the other model's predictions", o), "name", o, "columns", ingest.List(r.columnNames()))
	}
	return r.missing()
}

// adviceForNearMiss says what to do with a column whose name resembles that of an input.
func (r *reader) adviceForNearMiss(column, input string) string {
	// Without the column, a required input would still be missing.
	f, isField := r.manifest.Field(input)
	required := isField && !f.Optional

	// A server's caller can pass no flags.
	switch {
	case r.options.Records && required:
		return "Rename it"
	case r.options.Records:
		return "Rename or remove it"
	}

	advice := fmt.Sprintf("Use it with --column %.160q", input+"="+column)
	if !required {
		advice += fmt.Sprintf(", or skip it with --ignore %.80q", column)
	}
	return advice
}

// keptNames returns a distinct name for each kept column.
func (r *reader) keptNames() []string {
	names, seen := make([]string, len(r.kept)), make(map[string]bool)
	for k, i := range r.kept {
		name := strings.TrimSpace(r.table.Columns[i].Text)
		for name == "" || seen[name] {
			name = strings.TrimSpace(fmt.Sprintf("%s column %d", name, i+1))
		}
		names[k], seen[name] = name, true
	}
	return names
}

// Fields returns the names of all inputs that a column can feed, in the manifest's order.
func Fields(m *abi.Manifest) []string { return (&reader{manifest: m}).open() }

// open returns the names of the inputs that no column feeds. Of keys that an enum selects it names
// those that the rows can need.
func (r *reader) open() []string {
	have := make(map[place]bool)
	for _, p := range r.places {
		have[p] = true
		if r.isElement(p) {
			have[place{field: p.field}] = true
		}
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
	words := newVocabulary(f.Values, r.namesOfValues(f))
	i, ok := r.columnOf(place{field: field})
	return !ok || slices.ContainsFunc(r.table.Rows, func(row []ingest.Cell) bool {
		v, _, _ := r.value(words, row[i])
		return v == value
	})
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
			abi.FieldEnum:    "with " + strings.Join(f.Values, " or "),
			abi.FieldBoolean: "with true or false",
			abi.FieldArray: fmt.Sprintf("with arrays of %d numbers, or columns %s to %s", f.Length,
				elementPlace(f.Name, 0), elementPlace(f.Name, f.Length-1)),
		}[f.Type]
		name, field := f.Name, f.Name
		if f.Type == abi.FieldNumbers {
			keys := r.open()
			if len(keys) == 0 { // No row selects a set of keys.
				for _, value := range slices.Sorted(maps.Keys(f.Keys)) {
					keys = append(keys, f.Keys[value]...)
				}
			}
			name, field = strings.Join(keys, ", "), "FIELD"
			what = "with numbers, or one of several such columns"
		}

		all := ingest.List(r.columnNames())
		advice := fmt.Sprintf("the columns are %s. Choose one with --column %s=COLUMN, or add the "+
			"name to the header", all, field)
		if r.options.Records {
			advice = r.adviceForRecords(f.Name)
		}

		values := []string{"field", name, "columns", all}
		if f.Type == abi.FieldArray {
			values = append(values, "length", strconv.Itoa(f.Length))
		}
		return ingest.Coded(CodeMissingColumn, r.table.Columns[0].Errorf("there is no column %s, %s; %s",
			name, what, advice), values...)
	}
	return nil
}

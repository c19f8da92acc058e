package party

import (
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/study"
)

// TableOptions say how to read a site's table, in the notation of the command line.
type TableOptions struct {
	Encoding, Sheet string
	Decimal         ingest.Decimal
	// Columns has the table's names for the study's columns.
	Columns map[string]string
	// Values translate the table's codes. Each has the form COLUMN:CODE=VALUE.
	Values []string
	// Absent are the columns of a private study that the table lacks.
	Absent []string
	// Persons name the column that identifies a person. Only the last one applies.
	Persons []string
}

// Parse returns the options in the form that package study takes.
func (o *TableOptions) Parse() (study.ReadOptions, error) {
	parsed := study.ReadOptions{
		Encoding: o.Encoding, Sheet: o.Sheet, Decimal: o.Decimal, Columns: o.Columns, Absent: o.Absent,
	}
	if len(o.Persons) > 0 {
		parsed.Person = o.Persons[len(o.Persons)-1]
	}

	for _, text := range o.Values {
		column, rest, _ := strings.Cut(text, ":")
		from, to, ok := strings.Cut(rest, "=")
		if !ok {
			return parsed, usage.Errorf(
				"--value %.60q: write COLUMN:CODE=VALUE, such as sex:1=male or age:-9=", text)
		}
		parsed.Recodings = append(parsed.Recodings, study.Recoding{Column: column, From: from, To: to})
	}
	return parsed, nil
}

// ForTable returns the options that apply to one of several tables: those that begin with its name
// and a colon, and those that begin with no table's name.
func (o *TableOptions) ForTable(table string, all []string) *TableOptions {
	applies := func(text string) (string, bool) {
		if rest, ok := strings.CutPrefix(text, table+":"); ok {
			return rest, true
		}
		named := func(other string) bool { return strings.HasPrefix(text, other+":") }
		return text, !slices.ContainsFunc(all, named)
	}
	selected := func(texts []string) (list []string) {
		for _, text := range texts {
			if value, ok := applies(text); ok {
				list = append(list, value)
			}
		}
		return list
	}

	own := *o
	own.Values = selected(o.Values)
	own.Absent = selected(o.Absent)
	own.Persons = selected(o.Persons)

	// A column that is given for this table takes precedence over one for all tables.
	own.Columns = make(map[string]string)
	for _, field := range slices.Sorted(maps.Keys(o.Columns)) {
		if name, ok := applies(field); ok && (name != field || own.Columns[name] == "") {
			own.Columns[name] = o.Columns[field]
		}
	}
	return &own
}

// ReadTableFile opens a table and passes it to read, such as [study.Study.ReadTable]. Every error
// is a usage error.
func ReadTableFile[T any](
	path string, o *TableOptions, read func(io.Reader, study.ReadOptions) (*T, error),
) (*T, error) {
	parsed, err := o.Parse()
	if err != nil {
		return nil, err
	}

	file, err := os.Open(path)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	defer func() { _ = file.Close() }() // Nothing was written.

	result, err := read(file, parsed)
	if err != nil {
		return nil, usage.Errorf("%s: %w", path, err)
	}
	return result, nil
}

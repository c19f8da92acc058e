package study

import (
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/study"
)

// addNames adds the flag for the user's names of sites.
func addNames(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "names", "",
		"table with the address and name of each site that you know")
}

// tableFlags are the flags of the study commands that read a table.
type tableFlags struct {
	encoding, sheet string
	decimal         ingest.Decimal
	columns         map[string]string
	values, absent  []string
	// persons has the values of --person, of which the last applies.
	persons []string
}

func (f *tableFlags) add(c *cobra.Command) {
	cli.AddDecimal(c, &f.decimal)
	cli.AddFileFlags(c, &f.encoding, &f.sheet)
}

// addCodes adds the flags that translate a site's own names for columns and values.
func (f *tableFlags) addCodes(c *cobra.Command) {
	c.Flags().Var(cli.ColumnsFlag{Columns: &f.columns}, "column",
		"read a study's column from one of another name")
	c.Flags().StringArrayVar(&f.values, "value", nil,
		"translate a `COLUMN:CODE=VALUE`; no VALUE means missing")
	c.Flags().StringArrayVar(&f.persons, "person", nil,
		"read only the first row for each value of this `column`")
}

// addAbsent adds the flag for the columns that a site lacks.
func (f *tableFlags) addAbsent(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.absent, "absent", nil,
		"count a `column` of a private study as missing in all rows")
}

func (f *tableFlags) options() (study.ReadOptions, error) {
	o := study.ReadOptions{
		Encoding: f.encoding, Sheet: f.sheet, Decimal: f.decimal, Columns: f.columns,
		Absent: f.absent,
	}
	if len(f.persons) > 0 {
		o.Person = f.persons[len(f.persons)-1]
	}

	for _, text := range f.values {
		column, rest, _ := strings.Cut(text, ":")
		from, to, ok := strings.Cut(rest, "=")
		if !ok {
			return o, usage.Errorf("--value %.60q: write COLUMN:CODE=VALUE, such as sex:1=male or age:-9=",
				text)
		}
		o.Recodings = append(o.Recodings, study.Recoding{Column: column, From: from, To: to})
	}

	return o, nil
}

// forTable returns the flags that apply to one of several tables: those that begin with its name
// and a colon, and those that begin with no table's name.
func (f *tableFlags) forTable(table string, all []string) *tableFlags {
	applies := func(text string) (string, bool) {
		if rest, ok := strings.CutPrefix(text, table+":"); ok {
			return rest, true
		}
		named := func(other string) bool { return strings.HasPrefix(text, other+":") }
		return text, !slices.ContainsFunc(all, named)
	}
	own := *f
	own.columns = make(map[string]string)
	for _, field := range slices.Sorted(maps.Keys(f.columns)) {
		if name, ok := applies(field); ok && (name != field || own.columns[name] == "") {
			own.columns[name] = f.columns[field]
		}
	}

	selected := func(texts []string) (list []string) {
		for _, text := range texts {
			if value, ok := applies(text); ok {
				list = append(list, value)
			}
		}
		return list
	}
	own.values, own.absent, own.persons = selected(f.values), selected(f.absent), selected(f.persons)
	return &own
}

// read reads a site's table for a study.
func (f *tableFlags) read(s *study.Study, path string) (*study.Table, error) {
	return readStudyTable(f, path, s.ReadTable)
}

// readStudyTable opens a table and passes it to read, with the flags as its options.
func readStudyTable[T any](
	f *tableFlags, path string, read func(io.Reader, study.ReadOptions) (*T, error),
) (*T, error) {
	o, err := f.options()
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	defer func() { _ = file.Close() }() // nothing was written

	result, err := read(file, o)
	if err != nil {
		return nil, usage.Errorf("%s: %w", path, err)
	}
	return result, nil
}

package build

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// A field locates a key or a value in one file. It has alternatives, each of which has the indices
// of the columns that are joined.
type field [][]int

// columnNames returns the likely column names of a table, or nil if it cannot be read.
func (f File) columnNames(encoding, sheet string) []string {
	anyName := func(name string) bool { return name != "" }
	rows, err := ingest.OpenRows(f.reader(), encoding, sheet, "", anyName)
	if err != nil {
		return nil
	}
	return ingest.Texts(rows.Columns)
}

// plan locates the columns in all files, and completes the names and rules of the keys.
func (s *source) plan() error {
	// A header such as "hash:count" does not make a table of a list of hashes.
	if s.isLines() || s.inputs[0].sampleLines(s.Encoding).counted {
		s.planLines()
		return nil
	}
	var names []string
	for _, c := range s.Keys {
		names = append(names, c.Name)
	}
	names = append(names, s.Values...)
	for _, name := range slices.Sorted(maps.Keys(s.Columns)) {
		if !slices.Contains(names, name) {
			return fmt.Errorf("--column names %.80q, which no --key or --value has", name)
		}
	}
	for _, name := range names {
		s.specs = append(s.specs, cmp.Or(s.Columns[name], name))
	}
	for _, in := range s.inputs {
		if err := s.readSample(in); err != nil {
			return s.inFile(in.Name, err)
		}
	}
	for i, name := range names {
		literal, err := s.locate(s.specs[i], i < len(s.Keys) || s.specs[i] != name)
		named := s.specs[i] != name || literal && !s.NoHeader
		switch {
		case err != nil:
		case i < len(s.Keys):
			err = s.planKey(i, named)
		case s.NoHeader && !named:
			s.Values[i-len(s.Keys)] = "column " + name
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// open returns the rows of a file.
func (s *source) open(f File) (*ingest.Rows, error) {
	if s.isLines() {
		return ingest.OpenLines(f.reader(), s.Encoding, s.Lines == list.Exact)
	}
	if s.NoHeader {
		return ingest.OpenNumbered(f.reader(), s.Encoding, s.Sheet)
	}
	wanted := slices.Clone(s.specs)
	for _, spec := range s.specs {
		wanted = append(wanted, strings.FieldsFunc(spec, func(r rune) bool {
			return r == ',' || r == '+' || r == ':'
		})...)
	}
	rows, err := ingest.OpenRows(f.reader(), s.Encoding, s.Sheet, strings.Join(s.specs, ","),
		func(name string) bool { return ingest.HasColumn(name, wanted, sameName) })
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeNoHeader {
		if names := f.columnNames(s.Encoding, s.Sheet); len(names) > 0 {
			err = fmt.Errorf("%w; if these are not column names, pass --no-header and name columns by "+
				"their numbers", noColumn(wanted[0], names))
		}
	}
	return rows, err
}

func (s *source) readSample(in *input) error {
	rows, err := s.open(in.File)
	if err != nil {
		return err
	}
	in.columns = ingest.Texts(rows.Columns)
	for row, err := range rows.All() {
		if err != nil || len(in.sample) == sampleRows { // An error recurs when the file is read.
			break
		}
		in.sample = append(in.sample, row)
	}
	return nil
}

// locate adds the field of a specification to each file, and reports whether the specification is
// simply a column's name. Each of its alternatives must occur in some file.
func (s *source) locate(spec string, several bool) (literal bool, _ error) {
	var all []string
	for _, in := range s.inputs {
		in.fields, all = append(in.fields, nil), append(all, in.columns...)
	}
	alternatives := []string{spec}
	if literal = ingest.HasColumn(spec, all, sameName); several && !literal {
		alternatives = strings.Split(spec, ",")
	}
	for _, alternative := range alternatives {
		found := false
		for _, in := range s.inputs {
			own := strings.TrimPrefix(alternative, in.Name+":")
			own = strings.TrimPrefix(own, filepath.Base(in.Name)+":")
			indices, err := ingest.FindJoined(own, in.columns, sameName)
			if err != nil {
				return false, fmt.Errorf("the table has several columns %q: rename all but one", own)
			}
			if f := &in.fields[len(in.fields)-1]; indices != nil {
				*f, found = append(*f, indices), true
			}
		}
		if !found {
			return false, noColumn(alternative, all)
		}
	}
	return literal, nil
}

// planKey completes the key column with index i. named reports that it has its public name already.
func (s *source) planKey(i int, named bool) error {
	key := &s.Keys[i]
	rule := key.Rule
	if rule == "" {
		var err error
		if rule, err = s.inferKey(i); err != nil {
			return err
		}
	}
	if !named {
		key.Name = publicName(key.Name, rule, s.NoHeader)
	}
	if key.Rule == "" {
		key.Rule = s.chooseRule(key.Name, rule)
	}
	if i > 0 && strings.Contains(ingest.FoldColumn(key.Name), "alias") {
		s.notef("warning: a question must match all key columns at once; to match either, pass --key %q",
			s.Keys[0].Name+","+key.Name)
	}
	for _, in := range s.inputs {
		f := in.fields[i]
		if len(f) == 0 && i != list.OptionalColumn(s.Keys) {
			return s.inFile(in.Name, fmt.Errorf("%w; name each file's column, as in --key name,alias",
				noColumn(s.specs[i], in.columns)))
		}
		if key.Rule != list.Party || s.Columns[key.Name] != "" {
			continue
		}
		if parts := ingest.WholeName(in.columns, f[0], s.specs[:len(s.Keys)]); len(parts) > len(f[0]) {
			s.notef("read the names from %q", ingest.JoinedName(in.columns, parts))
			f[0] = parts
		}
	}
	return nil
}

// inferKey returns the rule that suits all columns of the key with index i.
func (s *source) inferKey(i int) (list.Rule, error) {
	rule := list.Exact
	for _, in := range s.inputs {
		for _, indices := range in.fields[i] {
			var keys []string
			for _, row := range in.sample {
				keys = append(keys, s.split(s.join(row, indices, list.Party), list.Party)...)
			}
			name := in.columns[indices[len(indices)-1]]
			if s.NoHeader {
				name = s.Keys[i].Name
			}
			if r := inferRule(name, keys); rule == list.Exact {
				rule = r
			} else if r != list.Exact && r != rule {
				return "", fmt.Errorf("the columns of %.80q suit the rules %s and %s: repeat --key for "+
					"columns that must all match, or name one rule", s.specs[i], rule, r)
			}
		}
	}
	return rule, nil
}

// sameName ignores case, and whether spaces or underscores separate the words. It takes precedence
// over [ingest.SameColumn], so "a_b" prefers the column "A B" to the column "ab".
func sameName(a, b string) bool {
	plain := func(name string) string {
		return strings.Join(strings.Fields(strings.ReplaceAll(ingest.Normal(name), "_", " ")), " ")
	}
	return strings.EqualFold(plain(a), plain(b))
}

func noColumn(name string, columns []string) error {
	hint := ""
	if strings.ContainsAny(name, ",=") {
		hint = " (repeat the flag for each column)"
	} else if near, ok := suggest.Near(name, columns); ok {
		hint = fmt.Sprintf(" (did you mean %.80q?)", near)
	}
	return fmt.Errorf("the table has no column %q%s; its columns are %s", name, hint,
		ingest.List(columns))
}

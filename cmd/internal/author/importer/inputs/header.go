package inputs

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// readHeader reads the table for its columns' names.
func readHeader(file *ingest.File, m *onnx.Model, o spec.Options) (*ingest.Table, error) {
	named := slices.Concat(o.Columns, o.Label, o.Original)
	if len(m.Inputs) > 1 {
		for _, in := range m.Inputs {
			named = append(named, in.Name)
		}
	}

	example := "age,pressure,disease"
	if len(named) > 0 {
		example = strings.Join(named, ",")
	}

	t, err := file.Table(example, func(name string) bool {
		return ingest.HasColumn(name, named) || slices.Contains(named, exported(name))
	})
	if e, ok := errors.AsType[*ingest.InputError](err); !ok || e.Code == ingest.CodeSheet {
		return t, err
	}

	return file.Table(example, func(name string) bool {
		return strings.TrimSpace(name) != "" && !hasNumber(name)
	})
}

// hasNumber reports whether a cell is a number, or a row with one that was not cut into cells.
func hasNumber(text string) bool {
	number := func(part string) bool {
		_, err := ingest.Number(part, '.')
		return err == nil
	}
	separator := func(r rune) bool { return strings.ContainsRune(",;|\t", r) }
	return number(text) || slices.ContainsFunc(strings.FieldsFunc(text, separator), number)
}

// checkHeader refuses a first row of numbers. pandas calls columns without a name 0, 1, 2 and so
// on.
func checkHeader(header *ingest.Table) error {
	for i, c := range header.Columns {
		_, err := ingest.Number(c.Text, '.')
		if err != nil || c.Text == strconv.Itoa(i) || c.Text == strconv.Itoa(i-1) {
			continue
		}
		return spec.Problem{
			What: fmt.Sprintf("the table has no header: its first line contains the number %.40q", c.Text),
			Try:  "add a first line with the column names",
		}
	}
	return nil
}

// SamePlain is the importer's rule for [ingest.FindColumn]. Unlike [ingest.SameColumn], it
// distinguishes character widths.
func SamePlain(name, column string) bool { return plain(name) == plain(column) }

// columnsFor returns the columns that an input of the model can stand for. Exporters rename
// columns, and other programs change their case and their marks.
func columnsFor(input string, m *onnx.Model, columns []string) []string {
	others := slices.DeleteFunc(slices.Clone(columns), func(name string) bool {
		return name != input && slices.ContainsFunc(m.Inputs, func(in onnx.Value) bool {
			return in.Name == name
		})
	})
	for _, matches := range []func(name string) bool{
		func(name string) bool { return name == exported(input) },
		func(name string) bool { return plain(name) == plain(exported(input)) },
		func(name string) bool { return numbered(input, name) && hasTensor(m, name) },
	} {
		found := slices.DeleteFunc(slices.Clone(others), func(name string) bool {
			return !matches(exported(name))
		})
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

// numbered reports whether name is base, followed by any number of digits.
func numbered(name, base string) bool {
	suffix, ok := strings.CutPrefix(name, base)
	return ok && strings.Trim(suffix, "0123456789") == ""
}

// hasTensor reports whether a node's output has the given name, with or without a number. skl2onnx
// then appends a number to the input of that name, too.
func hasTensor(m *onnx.Model, name string) bool {
	return slices.ContainsFunc(m.Nodes, func(n *onnx.Node) bool {
		return slices.ContainsFunc(n.Outputs, func(out string) bool { return numbered(out, name) })
	})
}

// exported returns the name that skl2onnx and onnxmltools give the input for a column.
func exported(name string) string {
	name = strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsNumber(r) || r == '+' {
			return r
		}
		return '_'
	}, name)
	if name != "" && name[0] >= '0' && name[0] <= '9' {
		return "_" + name
	}
	return name
}

func plain(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(" _-.\u00a0\t\n", r) {
			return -1
		}
		return r
	}, strings.ToLower(name))
}

// isIndex reports whether a first column is that of the row's numbers, as pandas writes it.
func isIndex(name string) bool { return name == "" || name == "Unnamed: 0" }

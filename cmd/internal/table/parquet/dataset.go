package parquet

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const (
	// entriesMax bounds the files and directories below a table's directory, and depthMax their depth.
	entriesMax, depthMax = 1 << 18, 32
	// hiveNull is the value in a directory's name that stands for null.
	hiveNull = "__HIVE_DEFAULT_PARTITION__"
)

// A dataset lists the files of a table, in the order of their rows.
type dataset struct {
	Parts []part
	// Keys are the columns that directories named NAME=VALUE supply.
	Keys []Column
	// Columns are those of the whole table, or nil if they are not known yet.
	Columns []Column
}

// A part is a file of a dataset. If Path is empty, it is the reader's standard input.
type part struct {
	Path string
	// Name names the file in errors. It is empty unless the table is a directory.
	Name string
	// Size and Modified reveal a file that has changed since it was listed.
	Size, Modified int64
	// Values has the value of each key in the file's path.
	Values map[string]string
}

// list returns the dataset of a file or a directory.
func list(path string) (*dataset, error) {
	root, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	d, entries := new(dataset), 0
	if err := d.walk(root, "", &entries); err != nil {
		return nil, err
	}
	if len(d.Parts) == 0 {
		return nil, errors.New("the directory has no Parquet files")
	}
	slices.SortFunc(d.Parts, func(a, b part) int { return strings.Compare(a.Name, b.Name) })
	for i := range d.Parts {
		d.addKeys(&d.Parts[i])
	}
	return d, nil
}

// walk adds the files at or below the path name in root. It follows links. As pyarrow and Spark do,
// it skips names that begin with a dot or an underscore, such as _SUCCESS.
func (d *dataset) walk(root, name string, entries *int) error {
	path := filepath.Join(root, name)
	info, err := os.Stat(path)
	switch *entries++; {
	case err != nil:
		return err
	case *entries > entriesMax || strings.Count(name, "/") > depthMax:
		return fmt.Errorf("the directory has more than %d entries or %d levels: ask about each of its "+
			"subdirectories", entriesMax, depthMax)
	case info.Mode().IsRegular():
		d.Parts = append(d.Parts, part{
			Path: path, Name: name, Size: info.Size(), Modified: info.ModTime().UnixNano(),
		})
		return nil
	case !info.IsDir():
		return fmt.Errorf("%.200q is not a regular file", name)
	}
	children, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, child := range children {
		n := child.Name()
		if n == "_delta_log" || n == ".hoodie" {
			return fmt.Errorf("the directory has %s, so its files can hold deleted or replaced rows: "+
				"read it with Spark, or write its current rows to plain Parquet", n)
		}
		if n[0] == '.' || n[0] == '_' && !strings.Contains(n, "=") {
			continue
		}
		if err := d.walk(root, strings.TrimPrefix(name+"/"+n, "/"), entries); err != nil {
			return err
		}
	}
	return nil
}

// addKeys sets the values of a part from the names of its directories, and widens the kinds of the
// dataset's keys to hold them.
func (d *dataset) addKeys(p *part) {
	p.Values = make(map[string]string)
	for segment := range strings.SplitSeq(filepath.ToSlash(filepath.Dir(p.Path)), "/") {
		name, value, ok := strings.Cut(segment, "=")
		if name, value = unescape(name), unescape(value); !ok || name == "" {
			continue
		}
		p.Values[name] = value
		d.Keys = merge(d.Keys, Column{Name: name, Kind: kindOfKey(value), InPath: true})
	}
}

// unescape decodes a name or a value. Some writers leave a percent sign as it is.
func unescape(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

// kindOfKey returns the kind of a value in a directory's name. A code such as 007 stays a text.
func kindOfKey(value string) Kind {
	n, err := strconv.ParseInt(value, 10, 64)
	switch _, floatErr := strconv.ParseFloat(value, 64); {
	case value == hiveNull:
		return null
	case value == "true" || value == "false":
		return Boolean
	case err == nil && strconv.FormatInt(n, 10) == value:
		return Integer
	case floatErr == nil && strings.Contains(value, ".") && json.Valid([]byte(value)):
		return Float
	}
	return Text
}

// keyValue returns the JSON of a value in a directory's name, or nil for null.
func keyValue(value string, kind Kind) []byte {
	switch {
	case value == hiveNull:
		return nil
	case kind == Text:
		return appendText(nil, value)
	}
	return []byte(value)
}

// merge adds a column to a list, or gives the one of its name a kind that holds both.
func merge(columns []Column, c Column) []Column {
	i := indexOf(columns, c.Name)
	if i < 0 {
		return append(columns, c)
	}
	columns[i].Range = columns[i].Range && c.Range
	columns[i].List = (columns[i].List || columns[i].Kind == null) && (c.List || c.Kind == null) &&
		(columns[i].List || c.List)
	if columns[i].Kind == null {
		columns[i].Type = c.Type
	} else if c.Kind != null && c.Type != columns[i].Type {
		columns[i].Type = Type{}
	}
	switch have := &columns[i].Kind; {
	case c.Kind == *have || c.Kind == null:
	case *have == null || c.Kind == Unsupported:
		*have = c.Kind
	case *have == Integer && c.Kind == Float || *have == Float && c.Kind == Integer:
		*have = Float
	case *have != Unsupported:
		*have = Text
	}
	return columns
}

func indexOf(columns []Column, name string) int {
	return slices.IndexFunc(columns, func(c Column) bool { return c.Name == name })
}

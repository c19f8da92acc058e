package output

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"iter"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
)

const formatCSV, formatTSV, formatLines, formatParquet = "csv", "tsv", "jsonl", "parquet"

// formatOf returns the format that a file's name implies, or "".
func formatOf(path string) string {
	return map[string]string{
		".csv": formatCSV, ".tsv": formatTSV, ".jsonl": formatLines, ".ndjson": formatLines,
		".parquet": formatParquet,
	}[strings.ToLower(filepath.Ext(path))]
}

// An encoder returns the bytes of a data file. That of Parquet has a JSON array of texts and
// nulls on each line.
type encoder struct {
	format    string
	layout    csvask.Layout
	separator rune
	columns   []parquet.Column
}

func newEncoder(path string, run Run, version string) *encoder {
	run.Layout.Versioned, run.Layout.Verbatim = run.Version != "", version != checkpointFormat1
	e := &encoder{format: formatOf(path), layout: run.Layout, separator: cmp.Or(run.Separator, ',')}
	if e.format == formatTSV {
		e.separator = '\t'
	}
	numeric := e.layout.Numeric()
	for i, name := range e.layout.Names() {
		c := parquet.Column{Name: name, Kind: parquet.Text}
		switch {
		case i == 0:
			c.Kind = parquet.Integer
		case i <= len(run.Copied):
			c.Kind, c.Type = run.Copied[i-1].Kind, run.Copied[i-1].Type
		case numeric[i]:
			c.Kind = parquet.Float
		}
		e.columns = append(e.columns, c)
	}
	return e
}

func (e *encoder) header() []byte {
	switch e.format {
	case formatLines:
		return nil
	case formatParquet:
		return append(marshal(e.columns), '\n')
	}
	return e.layout.Header(e.separator)
}

func (e *encoder) row(a csvask.Answer) []byte {
	switch e.format {
	case formatLines:
		return e.object(a.Row, e.layout.Values(a))
	case formatParquet:
		return append(marshal(e.layout.Values(a)), '\n')
	}
	return e.layout.Rows([]csvask.Answer{a}, e.separator)
}

func (e *encoder) object(row client.Row, cells []*string) []byte {
	members := make([][]byte, len(cells))
	for i, cell := range cells {
		value := marshal(cell)
		text := e.columns[i].Kind == parquet.Text && !e.layout.IsJSONNumber(row, i)
		if cell != nil && !text && json.Valid([]byte(*cell)) {
			value = []byte(*cell)
		}
		members[i] = slices.Concat(marshal(e.columns[i].Name), []byte(":"), value)
	}
	return slices.Concat([]byte("{"), bytes.Join(members, []byte(",")), []byte("}\n"))
}

// marshal encodes a value that consists of strings and integers.
func marshal(v any) []byte {
	text, _ := json.Marshal(v) //nolint:errchkjson // Those cannot fail.
	return text
}

// spooledRows yields the rows of the data file for Parquet.
func (e *encoder) spooledRows(data io.Reader) iter.Seq2[[]*string, error] {
	return func(yield func([]*string, error) bool) {
		lines := json.NewDecoder(data)
		err := lines.Decode(new(json.RawMessage)) // the header
		for err != nil || lines.More() {
			var cells []*string
			if err == nil {
				err = lines.Decode(&cells)
			}
			for i, cell := range cells {
				if !e.layout.Verbatim && cell != nil && *cell == "" {
					cells[i] = nil
				}
			}
			if !yield(cells, err) || err != nil {
				return
			}
		}
	}
}

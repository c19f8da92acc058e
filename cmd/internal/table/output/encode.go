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

// An encoder returns the bytes of a data file. That of Parquet has a JSON array of texts on each
// line.
type encoder struct {
	format    string
	layout    csvask.Layout
	separator rune
	columns   []parquet.Column
}

func newEncoder(path string, run Run) *encoder {
	run.Layout.Versioned = run.Version != ""
	e := &encoder{format: formatOf(path), layout: run.Layout, separator: cmp.Or(run.Separator, ',')}
	if e.format == formatTSV {
		e.separator = '\t'
	}
	numeric := e.layout.Numeric()
	for i, name := range e.layout.Names() {
		kind := parquet.Text
		switch {
		case i == 0:
			kind = parquet.Integer
		case i <= len(run.Kinds):
			kind = run.Kinds[i-1]
		case numeric[i]:
			kind = parquet.Float
		}
		e.columns = append(e.columns, parquet.Column{Name: name, Kind: kind})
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

func (e *encoder) rows(answers []csvask.Answer) (data []byte) {
	if e.format == formatCSV || e.format == formatTSV {
		return e.layout.Rows(answers, e.separator)
	}
	for _, a := range answers {
		if cells := e.layout.Cells(a); e.format == formatParquet {
			data = append(data, marshal(cells)...)
		} else {
			data = e.appendObject(data, a.Row, cells)
		}
		data = append(data, '\n')
	}
	return data
}

func (e *encoder) appendObject(data []byte, row client.Row, cells []string) []byte {
	members := make([][]byte, len(cells))
	for i, cell := range cells {
		value := []byte(cmp.Or(cell, "null"))
		text := e.columns[i].Kind == parquet.Text && !e.layout.IsJSONNumber(row, i)
		if cell != "" && (text || !json.Valid(value)) {
			value = marshal(cell)
		}
		members[i] = slices.Concat(marshal(e.columns[i].Name), []byte(":"), value)
	}
	return append(append(append(data, '{'), bytes.Join(members, []byte(","))...), '}')
}

// marshal encodes a value that consists of strings.
func marshal(v any) []byte {
	text, _ := json.Marshal(v) //nolint:errchkjson // Strings cannot fail.
	return text
}

// spooledRows yields the rows of the data file for Parquet.
func spooledRows(data io.Reader) iter.Seq2[[]string, error] {
	return func(yield func([]string, error) bool) {
		lines := json.NewDecoder(data)
		err := lines.Decode(new(json.RawMessage)) // the header
		for err != nil || lines.More() {
			var cells []string
			if err == nil {
				err = lines.Decode(&cells)
			}
			if !yield(cells, err) || err != nil {
				return
			}
		}
	}
}

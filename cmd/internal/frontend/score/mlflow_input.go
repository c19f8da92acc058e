package score

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// recordsBytesMax bounds a table once each of its rows repeats the names of the columns.
const recordsBytesMax = 8 * bodyBytesMax

var (
	// pythonFloat matches the numbers that Python adds to JSON, and the strings that may contain them.
	pythonFloat = regexp.MustCompile(`"(?:[^"\\]|\\.)*"?|NaN|-?Infinity`)
	// pandasMissing matches the cells that pandas reads as missing values.
	pandasMissing = regexp.MustCompile(
		`^(|#N/A|#N/A N/A|#NA|-?1\.#(IND|QNAN)|-?NaN|-?nan|<NA>|N/A|NA|NULL|None|n/a|null)$`)
	// position matches the names that the exporter gives to the columns of an array.
	position = regexp.MustCompile(`^x\d+$`)
)

// A frame is MLflow's dataframe_split. Its values stay encoded, so that no number loses digits.
type frame struct {
	Columns []json.RawMessage   `json:"columns"`
	Data    [][]json.RawMessage `json:"data"`
}

// records converts a request in any of MLflow's JSON formats to one object for each row. columns
// are those of the model.
func records(body []byte, columns []string) (rows []json.RawMessage, _ error) {
	if !json.Valid(body) {
		body = pythonFloat.ReplaceAllFunc(body, func(token []byte) []byte {
			switch token[0] {
			case '"':
				return token
			case 'N':
				return []byte("null")
			}
			return fmt.Appendf(nil, "%q", token)
		})
	}
	var request, params map[string]json.RawMessage
	if err := json.Unmarshal(body, &request); err != nil {
		return nil, invalidf("the body is not a JSON object: %w", err)
	} else if !utf8.Valid(body) {
		return nil, invalidf("the body is not UTF-8")
	}
	if json.Unmarshal(request["params"], &params) == nil && len(params) > 0 {
		return nil, invalidf("the model takes no params; for probabilities, serve it with --predictions")
	}
	formats := []string{"dataframe_records", "dataframe_split", "inputs", "instances"}
	given := slices.DeleteFunc(slices.Clone(formats), func(f string) bool { return request[f] == nil })
	if len(given) != 1 {
		return nil, invalidf("the body needs exactly one of the fields %q", formats)
	}
	var f frame
	var err error
	switch input := request[given[0]]; {
	case given[0] == "dataframe_split":
		err = json.Unmarshal(input, &f)
	case input[0] == '{':
		err = f.transpose(input)
	case input[0] == '[' && bytes.TrimSpace(input[1:])[0] == '{':
		err = json.Unmarshal(input, &rows)
		return rows, err
	default:
		err = json.Unmarshal(input, &f.Data)
	}
	if err != nil {
		return nil, invalidf("%s is not a table, whose rows are all objects or arrays and whose columns "+
			"have the same length", given[0])
	}
	return f.records(!slices.ContainsFunc(columns, func(c string) bool {
		return !position.MatchString(c)
	}))
}

// csvRecords converts CSV as pandas reads it. The client's own reader is made for spreadsheets, and
// would skip a row of missing values, which would give later rows the wrong predictions.
func csvRecords(body []byte) ([]json.RawMessage, error) {
	if !utf8.Valid(body) {
		return nil, invalidf("the body is not UTF-8")
	}
	var f frame
	for r := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(body, []byte("\ufeff")))); ; {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) || len(f.Data) > gateway.BatchRowsMax {
			return f.records(false)
		} else if err != nil {
			return nil, invalidf("invalid CSV: %w", err)
		}
		if header := strings.Join(cells, ","); f.Columns == nil && (strings.Contains(header, "\r") ||
			strings.Contains(header, ",,") || len(cells) == 1 && strings.ContainsAny(header, ";\t")) {
			return nil, invalidf("CSV must begin with its header, and have commas and LF or CRLF")
		}
		row := make([]json.RawMessage, len(cells))
		for i, cell := range cells {
			if row[i] = quote(cell); pandasMissing.MatchString(cell) && f.Columns != nil {
				row[i] = []byte("null")
			}
		}
		if f.Columns == nil {
			f.Columns = row
		} else {
			f.Data = append(f.Data, row)
		}
	}
}

func quote(text string) json.RawMessage {
	quoted, _ := json.Marshal(text) //nolint:errchkjson // It is a string.
	return quoted
}

// transpose reads an object that has an array or a single value for each column.
func (f *frame) transpose(object []byte) error {
	var columns map[string]json.RawMessage
	err := json.Unmarshal(object, &columns)
	for _, name := range slices.Sorted(maps.Keys(columns)) {
		var values []json.RawMessage
		if json.Unmarshal(columns[name], &values) != nil || values == nil {
			values = []json.RawMessage{columns[name]}
		}
		if f.Columns == nil {
			f.Data = make([][]json.RawMessage, len(values))
		} else if len(values) != len(f.Data) {
			return fmt.Errorf("column %.80q has another length", name)
		}
		f.Columns = append(f.Columns, quote(name))
		for i, v := range values {
			f.Data[i] = append(f.Data[i], v)
		}
	}
	return err
}

// records returns the rows as objects. Only a model that was trained on an array takes columns
// without names, because a Brain does not record the order of named ones.
func (f *frame) records(positional bool) (rows []json.RawMessage, _ error) {
	if err := checkCount(len(f.Data)); err != nil {
		return nil, err
	}
	named := func(name json.RawMessage) bool { return name[0] == '"' }
	unnamed := slices.DeleteFunc(slices.Clone(f.Columns), named)
	if len(f.Columns) == 0 || len(unnamed) > 0 {
		if !positional || len(unnamed) < len(f.Columns) {
			return nil, invalidf("the model reads columns by name; send dataframe_records, or " +
				"dataframe_split with columns")
		}
		f.Columns = nil
		for i := range f.Data[0] {
			f.Columns = append(f.Columns, fmt.Appendf(nil, `"x%d"`, i))
		}
	}
	size := 0
	for i, row := range f.Data {
		if len(row) != len(f.Columns) || len(row) == 0 {
			return nil, invalidf("the row with index %d has %d values for %d columns", i, len(row),
				len(f.Columns))
		}
		out, separator := []byte(nil), '{'
		for k, v := range row {
			out, separator = fmt.Appendf(out, "%c%s:%s", separator, f.Columns[k], v), ','
		}
		if rows, size = append(rows, append(out, '}')), size+len(out); size > recordsBytesMax {
			return nil, invalidf("the rows exceed %d MiB as records; send fewer", recordsBytesMax>>20)
		}
	}
	return rows, nil
}

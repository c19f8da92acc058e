package score

import (
	"bytes"
	"cmp"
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
	"github.com/cerberus-host/cerberus/internal/ingest"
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
// are those of the model. array, if not empty, is the field that takes all values of a row without
// names.
func records(body []byte, columns []string, array string) (in input, _ error) {
	request, err := parseBody(body)
	if err != nil {
		return in, err
	}

	var params map[string]json.RawMessage
	if json.Unmarshal(request["params"], &params) == nil {
		delete(request, "params")
	}
	if len(params) > 0 {
		return in, invalidf("the model takes no params; for probabilities, serve it with --predictions")
	}

	formats := []string{"dataframe_records", "dataframe_split", "inputs", "instances"}
	given := slices.DeleteFunc(slices.Clone(formats), func(f string) bool { return request[f] == nil })
	if len(given) != 1 {
		return in, invalidf("the body needs exactly one of the fields %q", formats)
	}
	format := given[0]
	in.unknown = otherFields(request, format)

	var f frame
	switch table := request[format]; {
	case format == "dataframe_split":
		var unknown []string
		unknown, err = f.split(table)
		in.unknown = append(in.unknown, unknown...)
	case table[0] == '{':
		err = f.transpose(table)
	case table[0] == '[' && bytes.TrimSpace(table[1:])[0] == '{':
		err = json.Unmarshal(table, &in.rows)
		return in, err
	default:
		err = json.Unmarshal(table, &f.Data)
	}
	if errors.As(err, new(*ingest.InputError)) {
		return in, invalidf("%s: %w", format, err)
	}
	if err != nil {
		return in, invalidf("%s is not a table, whose rows are all objects or arrays and whose columns "+
			"have the same length", format)
	}

	if array != "" && f.Columns == nil {
		f.gather(array)
	}
	named := func(column string) bool { return !position.MatchString(column) }
	in.rows, err = f.records(!slices.ContainsFunc(columns, named))
	return in, err
}

// parseBody returns the fields of a body, which may have Python's NaN and Infinity.
func parseBody(body []byte) (map[string]json.RawMessage, error) {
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

	fields, err := ingest.ParseFields(body)
	if err != nil {
		return nil, invalidf("the body is not a JSON object: %w", err)
	}
	if !utf8.Valid(body) {
		return nil, invalidf("the body is not UTF-8")
	}

	request, err := fields.Map()
	if err != nil {
		return nil, invalidf("%w", err)
	}
	return request, nil
}

// otherFields returns the sorted names of the fields that have a value, except for the known ones.
func otherFields(fields map[string]json.RawMessage, known ...string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(fields)), func(name string) bool {
		return slices.Contains(known, name) || isNull(fields[name])
	})
}

// split reads the value of dataframe_split, and returns the names of its unknown fields.
func (f *frame) split(object []byte) (unknown []string, _ error) {
	members, err := ingest.ParseFields(object)
	if err != nil {
		return nil, err
	}
	for i := range members { // The decoder below ignores case.
		members[i].Name = strings.ToLower(members[i].Name)
	}

	fields, err := members.Map()
	if err != nil {
		return nil, err
	}
	return otherFields(fields, "columns", "data", "index"), json.Unmarshal(object, f)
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
	columns, err := ingest.ParseFields(object)
	for _, column := range columns {
		var values []json.RawMessage
		if json.Unmarshal(column.Value, &values) != nil || values == nil {
			values = []json.RawMessage{column.Value}
		}
		if f.Columns == nil {
			f.Data = make([][]json.RawMessage, len(values))
		} else if len(values) != len(f.Data) {
			return fmt.Errorf("column %.80q has another length", column.Name)
		}
		f.Columns = append(f.Columns, quote(column.Name))
		for i, v := range values {
			f.Data[i] = append(f.Data[i], v)
		}
	}
	return err
}

// gather turns the values of each row into one array, in a column with that name.
func (f *frame) gather(name string) {
	f.Columns = []json.RawMessage{quote(name)}
	for i, row := range f.Data {
		array, _ := json.Marshal(row) //nolint:errchkjson // The values were decoded from JSON.
		f.Data[i] = []json.RawMessage{array}
	}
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
		width := cmp.Or(len(f.Columns), len(f.Data[0]))
		f.Columns = nil
		for i := range width {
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

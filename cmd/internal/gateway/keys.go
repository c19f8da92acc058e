package gateway

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/client"
)

// exactMax is the first integer that a floating-point number may hold in place of another.
const exactMax = 1 << 53

// parseKeys reads the keys of [Batch.JSON]. A key of the wrong shape fails the whole call, before
// anything is sent.
func parseKeys(
	keys []json.RawMessage, columns []string, renamed map[string]string,
) ([][]string, error) {
	for _, column := range slices.Sorted(maps.Keys(renamed)) {
		if !slices.Contains(columns, column) {
			return nil, fmt.Errorf("%w: the list has no key column %.80q; it has %q", client.ErrUsage,
				column, columns)
		}
	}
	names := make([]string, len(columns))
	for i, column := range columns {
		names[i] = cmp.Or(renamed[column], column)
	}
	out := make([][]string, len(keys))
	for i, key := range keys {
		var err error
		if out[i], err = parseKey(key, names); err != nil {
			return nil, fmt.Errorf("%w: the key with index %d %w", client.ErrUsage, i, err)
		}
	}
	return out, nil
}

func parseKey(key json.RawMessage, columns []string) ([]string, error) {
	values, err := keyValues(bytes.TrimSpace(key), columns)
	if err != nil {
		return nil, err
	}
	if len(values) != len(columns) {
		return nil, fmt.Errorf("has %d values, but the list's keys have the columns %q; pass one "+
			"value for each", len(values), columns)
	}
	cells := make([]string, len(values))
	for i, value := range values {
		if cells[i], err = keyCell(value); err != nil {
			//nolint:gosec // G602: the lengths are equal.
			return nil, fmt.Errorf("has %w in the column %q; pass a string", err, columns[i])
		}
	}
	return cells, nil
}

// keyValues returns the values of a key. Other members of an object are ignored.
func keyValues(key json.RawMessage, columns []string) (values []json.RawMessage, _ error) {
	var object map[string]json.RawMessage
	switch {
	case bytes.HasPrefix(key, []byte("[")) && json.Unmarshal(key, &values) == nil:
		return values, nil
	case !bytes.HasPrefix(key, []byte("{")) || json.Unmarshal(key, &object) != nil:
		return []json.RawMessage{key}, nil //nolint:nilerr // Any other key is a single value.
	}
	for _, column := range columns {
		value, ok := object[column]
		if !ok {
			return nil, fmt.Errorf("lacks the column %.80q; rename yours, or map it with the option "+
				"columns", column)
		}
		values = append(values, value)
	}
	return values, nil
}

// keyCell returns a value as text. It writes 1970.0 as 1970, because a rule would read the former
// as another key, and answer "not listed". Null is empty, and so is not asked.
func keyCell(value json.RawMessage) (text string, _ error) {
	if json.Unmarshal(value, &text) == nil {
		return text, nil
	}
	var number float64
	switch {
	case json.Unmarshal(value, &number) != nil:
		return "", errors.New("neither a string nor a number")
	case math.Abs(number) >= exactMax:
		return "", errors.New("a number that may have lost digits")
	}
	return strconv.FormatFloat(number, 'f', -1, 64), nil
}

// keySchema describes a key as an object.
func keySchema(info client.ListInfo) *Schema {
	s := objectSchema()
	s.Dialect = schemaDialect
	for _, k := range info.Keys {
		s.Properties[k.Column] = &Schema{
			Type: "string", Description: fmt.Sprintf("Matched by the rule %s.", k.Rule),
		}
		s.Required = append(s.Required, k.Column)
	}
	return s
}

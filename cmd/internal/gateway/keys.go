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
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// exactMax is the first integer that a floating-point number may hold in place of another.
const exactMax = 1 << 53

// timeKey is the only member of an object that holds a local date and time. Only [list.Date] can
// compare that with a day.
const timeKey = "$time"

// parseKeys reads the keys of [Batch.JSON]. A key of the wrong shape fails the whole call, before
// anything is sent.
func parseKeys(
	keys []json.RawMessage, info client.ListInfo, renamed map[string]string,
) ([][]string, error) {
	columns := keyColumns(info)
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
		if out[i], err = parseKey(bytes.TrimSpace(key), &info, names); err != nil {
			return nil, fmt.Errorf("%w: the key with index %d %w", client.ErrUsage, i, err)
		}
	}
	return out, nil
}

func parseKey(key json.RawMessage, info *client.ListInfo, names []string) ([]string, error) {
	values, err := keyValues(key, info, names)
	if err != nil {
		return nil, err
	}
	for i := range names {
		if len(values) == len(names)-1 && info.Optional(i) {
			values = slices.Insert(values, i, nil)
		}
	}
	if len(values) != len(names) {
		return nil, fmt.Errorf("has %d values, but the list's keys have the columns %q; pass one "+
			"value for each", len(values), names)
	}
	cells := make([]string, len(names))
	for i, name := range names {
		parts := make([]string, len(values[i]))
		for j, value := range values[i] {
			if parts[j], err = keyCell(value, list.Rule(info.Keys[i].Rule)); err != nil {
				return nil, fmt.Errorf("has %w in the column %q; pass a string as the list writes it",
					err, name)
			}
		}
		cells[i] = ingest.JoinTexts(parts)
	}
	return cells, nil
}

// keyValues returns the parts of each value of a key. Other members of an object are ignored.
func keyValues(key json.RawMessage, info *client.ListInfo, names []string,
) ([][]json.RawMessage, error) {
	var array []json.RawMessage
	var object map[string]json.RawMessage
	switch {
	case bytes.HasPrefix(key, []byte("[")) && json.Unmarshal(key, &array) == nil:
		return slices.Collect(slices.Chunk(array, 1)), nil
	case !bytes.HasPrefix(key, []byte("{")) || json.Unmarshal(key, &object) != nil:
		return [][]json.RawMessage{{key}}, nil //nolint:nilerr // Any other key is a single value.
	}
	values, members := make([][]json.RawMessage, len(names)), slices.Sorted(maps.Keys(object))
	for i, name := range names {
		at, _ := ingest.FindJoined(name, members) // An ambiguous name is no column.
		own := name == info.Keys[i].Column
		if own && info.Keys[i].Rule == string(list.Party) {
			at = ingest.WholeName(members, at, names)
		}
		if at == nil && (!own || !info.Optional(i)) {
			return nil, fmt.Errorf("lacks the column %.80q; rename yours, or map it with the option "+
				"columns", name)
		}
		for _, j := range at {
			values[i] = append(values[i], object[members[j]])
		}
	}
	return values, nil
}

// keyCell returns a value as text. It writes 1970.0 as 1970, because a rule would read the former
// as another key, and answer "not listed". Null is empty, and so is not asked.
func keyCell(value json.RawMessage, rule list.Rule) (text string, _ error) {
	if json.Unmarshal(value, &text) == nil {
		return text, nil
	}
	var tagged map[string]string
	_ = json.Unmarshal(value, &tagged) // any other value has no tag
	_, notInstant := time.Parse(time.RFC3339, tagged[ingest.OpaqueKey])
	var number float64
	switch {
	case tagged[timeKey] != "" && rule == list.Date:
		return tagged[timeKey], nil
	case tagged[timeKey] != "":
		return "", errors.New("a date with a time of day (which matches no listed day)")
	case notInstant == nil:
		return "", errors.New("an instant (whose calendar day depends on the time zone)")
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
	for i, k := range info.Keys {
		s.Properties[k.Column] = &Schema{
			Type: "string", Description: fmt.Sprintf("Matched by the rule %s.", k.Rule),
		}
		if !info.Optional(i) {
			s.Required = append(s.Required, k.Column)
		}
	}
	return s
}

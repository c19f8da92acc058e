package ingest

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
)

// A Field is a member of a JSON object, with its value still encoded.
type Field struct {
	Name  string
	Value json.RawMessage
}

// Fields are the members of a JSON object in their order. Unlike a map or a struct, they keep every
// value of a repeated key.
type Fields []Field

var errNotObject = errors.New("expected one object")

// ParseFields parses one JSON object.
func ParseFields(object []byte) (Fields, error) {
	d := json.NewDecoder(bytes.NewReader(object))
	if token, err := d.Token(); err != nil || token != json.Delim('{') {
		return nil, errNotObject
	}

	var fields Fields
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return nil, err
		}

		var f Field
		f.Name, _ = key.(string) // The decoder lets nothing else pass.
		if err := d.Decode(&f.Value); err != nil {
			return nil, err
		}
		fields = append(fields, f)
	}

	if _, err := d.Token(); err != nil { // the closing brace
		return nil, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("unexpected data after the end of the object")
	}
	return fields, nil
}

// Map returns the values by their keys. If a key is repeated with another value, it also returns an
// error.
func (fields Fields) Map() (map[string]json.RawMessage, error) {
	var err error
	values := make(map[string]json.RawMessage, len(fields))
	for _, f := range fields {
		if other, ok := values[f.Name]; ok && err == nil && !bytes.Equal(other, f.Value) {
			err = inputError("the field %.80q is given twice; remove one", f.Name)
		}
		values[f.Name] = f.Value
	}
	return values, err
}

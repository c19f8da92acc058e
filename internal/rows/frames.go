package rows

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// frameBytesMax bounds the JSON that is decoded only to advise about its layout.
const frameBytesMax = 8 << 20

// RequestAdvice returns the end of a message about a refused request that was meant as a table: a
// semicolon and the fix, or "".
func RequestAdvice(request []byte, m *abi.Manifest, texts *about.Section) string {
	text := string(request)
	if !ingest.IsJSON(text) {
		return ""
	}
	if advice := ingest.DocumentAdvice(text); advice != "" {
		return advice
	}
	return newReader(m, texts, Options{}).frameAdvice(text)
}

// withFrameAdvice adds the result of frameAdvice to an error about a table.
func (r *reader) withFrameAdvice(err error) error {
	if e, ok := errors.AsType[*ingest.InputError](err); ok && r.keyed && !r.options.Records {
		e.Text += r.frameAdvice(r.file.Text())
	}
	return err
}

// frameAdvice is like [RequestAdvice] for the layouts in which pandas writes a table without an
// object for each row.
func (r *reader) frameAdvice(text string) string {
	if len(text) > frameBytesMax || !r.isFrame([]byte(text)) {
		return ""
	}
	return `; the JSON looks like a whole table, which needs an array with an object for each row: ` +
		`in pandas, use to_json(orient="records")`
}

func (r *reader) isFrame(text []byte) bool {
	isArray := func(v json.RawMessage) bool { return bytes.HasPrefix(v, []byte("[")) }

	var first [1]json.RawMessage
	if json.Unmarshal(text, &first) == nil {
		return isArray(first[0]) // the orient "values"
	}

	var members map[string]json.RawMessage
	if json.Unmarshal(text, &members) != nil {
		return false
	}
	if isArray(members["data"]) && (members["columns"] != nil || members["schema"] != nil) {
		return true // "split" and "table"
	}

	// With "columns" each member is a column, and with "index" it is a row.
	byColumn, byRow := false, len(members) > 1 || members["0"] != nil
	for name, v := range members {
		var inner map[string]json.RawMessage
		if !isArray(v) && (json.Unmarshal(v, &inner) != nil || inner == nil) {
			return false
		}
		to, _ := r.names.find(name)
		byColumn = byColumn || r.takesScalar(name) && !r.isArray(to) && len(members) > 1
		byRow = byRow && slices.ContainsFunc(slices.Collect(maps.Keys(inner)), r.takesScalar)
	}
	return byColumn || byRow
}

package score

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

func checkCount(rows int) error {
	if rows < 1 || rows > gateway.BatchRowsMax {
		return invalidf("a call needs 1 to %d rows", gateway.BatchRowsMax)
	}
	return nil
}

// read returns the request or the error of each of a call's rows.
func (s *Server) read(ctx context.Context, c call) ([]client.Row, error) {
	if err := s.reading.Acquire(ctx, 1); err != nil {
		return nil, errEnded(ctx)
	}
	defer s.reading.Release(1)
	objects, err := c.table()
	if err = cmp.Or(err, checkCount(len(objects))); err == nil && c.why {
		err = gateway.CanExplain(c.model.brain)
	}
	if err != nil {
		return nil, err
	}
	text, err := jsonLines(objects, c.model.brain.Manifest())
	if err != nil {
		return nil, err
	}
	options := s.config.Rows
	options.Decimal = "."
	table, err := c.model.brain.ReadRows(text, options)
	if err != nil {
		return nil, err
	} else if c.strict && len(table.Unassigned) > 0 {
		return nil, invalidf("the input lacks the columns %s; send null for a missing value",
			ingest.List(table.Unassigned))
	}
	rows := make([]client.Row, len(objects))
	for i, row := range table.List[:len(rows)] {
		for k, cell := range row.Cells {
			if strings.Contains(cell, ",") && c.model.takesNumber(table.Columns[k], options.Columns) {
				row.Request, row.Err = nil, withCode("input", errorf(connect.CodeInvalidArgument,
					"%s has a comma, which is ambiguous; write a number such as 1250.5", table.Columns[k]))
			}
		}
		rows[i] = client.Row{Request: row.Request, Err: row.Err}
	}
	return rows, nil
}

// takesNumber reports whether a column feeds a numeric input, under its own name or another.
func (m *model) takesNumber(column string, renamed map[string]string) bool {
	return slices.ContainsFunc(m.Columns, func(input string) bool {
		f, own := m.brain.Manifest().Field(input)
		return (!own || f.Type == abi.FieldNumber) &&
			ingest.SameColumn(cmp.Or(renamed[input], input), column)
	})
}

// jsonLines joins some rows, and adds a blank one that names the columns with a null. The reader
// would otherwise not know a column without values, and might take the last row for a total. Arrays
// and foreign objects become opaque values, which fail only a row whose model reads them.
func jsonLines(objects []json.RawMessage, m *abi.Manifest) (*bytes.Buffer, error) {
	text, blank := new(bytes.Buffer), make(map[string]string)
	lines := json.NewEncoder(text)
	for i, object := range objects {
		var members map[string]json.RawMessage
		if json.Unmarshal(object, &members) != nil || members == nil {
			return nil, invalidf("the row with index %d is not an object", i)
		}
		var row any = object
		for name, value := range members {
			if _, own := m.Field(name); value[0] == '[' || value[0] == '{' && !own {
				row, members[name] = members, []byte(`{"`+ingest.OpaqueKey+`":"an array or an object"}`)
			} else if string(value) == "null" {
				blank[name] = ""
			}
		}
		if err := lines.Encode(row); err != nil {
			return nil, err
		}
	}
	return text, lines.Encode(blank)
}

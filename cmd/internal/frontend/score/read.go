package score

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/ingest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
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
	options := s.config.Rows
	table, err := readTable(c.model.brain, objects, options)
	if err != nil {
		return nil, err
	} else if c.strict && len(table.Unassigned) > 0 {
		return nil, invalidf("the input lacks the columns %s; send null for a missing value",
			ingest.List(table.Unassigned))
	}
	rows := make([]client.Row, len(objects))
	for i, row := range table.List {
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

// A RowReader is a [client.Brain] or a [client.CommittedModel].
type RowReader interface {
	Manifest() *abi.Manifest
	ReadRows(r io.Reader, o client.RowOptions) (*client.Rows, error)
}

// readTable returns a table with one row for each JSON object.
func readTable(
	model RowReader, objects []json.RawMessage, options client.RowOptions,
) (*client.Rows, error) {
	text, err := jsonLines(objects, model.Manifest())
	if err != nil {
		return nil, err
	}

	options.Decimal = "."
	table, err := model.ReadRows(text, options)
	if err != nil {
		return nil, err
	}

	table.List = table.List[:len(objects)]
	return table, nil
}

// objectsOf returns a JSON object for each row of a request.
func objectsOf(req *scorev1.ScoreRequest) ([]json.RawMessage, error) {
	if err := checkCount(len(req.GetRows())); err != nil {
		return nil, err
	}

	objects := make([]json.RawMessage, len(req.GetRows()))
	for i, row := range req.GetRows() {
		object, err := json.Marshal(row.AsMap())
		if err != nil {
			return nil, err
		}
		objects[i] = object
	}
	return objects, nil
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

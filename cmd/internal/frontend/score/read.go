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
	"github.com/cerberus-host/cerberus/internal/rows"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

func checkCount(n int) error {
	if n < 1 || n > gateway.BatchRowsMax {
		return invalidf("a call needs 1 to %d rows", gateway.BatchRowsMax)
	}
	return nil
}

// An input is the content of a call's body.
type input struct {
	// rows has a JSON object for each row.
	rows []json.RawMessage
	// unknown names the fields around the rows that the protocol does not have.
	unknown []string
}

// notices returns the notices for every row. Both protocols let a caller add fields, but a misspelt
// one may hold further rows, or name another model.
func (in input) notices() []string {
	unknown := slices.DeleteFunc(slices.Clone(in.unknown), rows.IsIdentifier)
	if len(unknown) == 0 {
		return nil
	}
	return []string{"not used: " + ingest.List(unknown) + ", beside the rows; check the call's fields"}
}

// read returns the request or the error of each of a call's rows.
func (s *Server) read(ctx context.Context, c call) ([]client.Row, error) {
	if err := s.awaitReading(ctx, c); err != nil {
		return nil, err
	}
	defer s.reading.Release(1)

	if err := s.shed(ctx, c); err != nil {
		return nil, err
	}

	in, err := c.table()
	err = cmp.Or(err, checkCount(len(in.rows)), c.model.checkElements(len(in.rows)))
	if err == nil && c.why {
		err = gateway.CanExplain(c.model.brain)
	}
	if err != nil {
		return nil, err
	}
	options := s.config.Rows
	table, err := readTable(c.model.brain, in.rows, options)
	if err != nil {
		return nil, err
	} else if c.strict && len(table.Unassigned) > 0 {
		return nil, invalidf("the input lacks the columns %s; send null for a missing value",
			ingest.List(table.Unassigned))
	}
	list := make([]client.Row, len(in.rows))
	shared := in.notices()
	for i, row := range table.List {
		for k, cell := range row.Cells {
			if strings.Contains(cell, ",") && c.model.takesNumber(table.Columns[k], options.Columns) {
				row.Request, row.Err = nil, withCode("input", errorf(connect.CodeInvalidArgument,
					"%s has a comma, which is ambiguous; write a number such as 1250.5", table.Columns[k]))
			}
		}

		// The copy keeps the row's parsed request, but nothing that refers to the call's text.
		list[i] = row
		list[i].Line, list[i].Cells, list[i].Verbatim = 0, nil, nil
		list[i].Label, list[i].Original = "", ""
		list[i].Notices = slices.Concat(row.Notices, shared)
		if c.recorded != nil {
			c.noteIdentifiers(i, &list[i], table.Columns, row.Cells)
		}
	}
	return list, nil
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
	text := new(bytes.Buffer)
	for i, object := range objects {
		begin := text.Len()
		if json.Compact(text, object) != nil || text.Bytes()[begin] != '{' {
			return nil, invalidf("the row with index %d is not an object", i)
		}
		text.WriteByte('\n')
	}

	options.Decimal = "."
	options.Records = true
	return model.ReadRows(text, options)
}

// objectsOf returns a JSON object for each row of a request.
func objectsOf(req *scorev1.ScoreRequest) ([]json.RawMessage, error) {
	if len(req.GetRows()) == 0 {
		return nil, invalidf(`a call needs 1 to %d rows, as in {"rows": [{"COLUMN": 1.5}]}`,
			gateway.BatchRowsMax)
	}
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
		if f.Type == abi.FieldArray {
			return rows.IsElementColumn(column, cmp.Or(renamed[input], input))
		}
		return (!own || f.Type == abi.FieldNumber) &&
			ingest.SameColumn(cmp.Or(renamed[input], input), column)
	})
}

// onlyArray returns the name of the model's field if that is its only one and an array, or else "".
func (m *model) onlyArray() string {
	if fields := m.brain.Manifest().Request; len(fields) == 1 && fields[0].Type == abi.FieldArray {
		return fields[0].Name
	}
	return ""
}

package score

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"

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
		return nil, err
	}
	defer s.reading.Release(1)
	objects, err := c.table()
	if err = cmp.Or(err, checkCount(len(objects))); err == nil && c.why {
		err = gateway.CanExplain(c.model.brain)
	}
	if err != nil {
		return nil, err
	}
	text, err := jsonLines(objects)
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
		if rows[i] = (client.Row{Request: row.Request, Err: row.Err}); c.strict && row.Err != nil {
			return nil, invalidf("the row with index %d: %s", i, statusOf(row.Err).Message())
		}
	}
	return rows, nil
}

// jsonLines joins some rows, and adds a blank one that names the columns with a null. The reader
// would otherwise not know a column without values, and might take the last row for a total.
func jsonLines(objects []json.RawMessage) (*bytes.Buffer, error) {
	text, blank := new(bytes.Buffer), make(map[string]string)
	for i, object := range objects {
		var members map[string]json.RawMessage
		if json.Unmarshal(object, &members) != nil || members == nil || json.Compact(text, object) != nil {
			return nil, invalidf("the row with index %d is not an object", i)
		}
		text.WriteByte('\n')
		for name, value := range members {
			if string(value) == "null" {
				blank[name] = ""
			}
		}
	}
	return text, json.NewEncoder(text).Encode(blank)
}

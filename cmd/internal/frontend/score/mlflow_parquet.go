package score

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	tableinput "github.com/cerberus-host/cerberus/cmd/internal/table/input"
)

// parquetRecords returns the rows of a Parquet file as JSON objects, up to one more than a call may
// have. The first has a member for every column. Lists of numbers are read only if lists is set.
func parquetRecords(
	ctx context.Context, file []byte, lists bool,
) (rows []json.RawMessage, _ error) {
	source, done, err := tableinput.Spool(bytes.NewReader(file), "the body")
	defer done()
	if err != nil {
		return nil, err
	}

	source, err = tableinput.LoadParquet(ctx, source, lists)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}

	for line := range bytes.Lines(source.Bytes) {
		rows = append(rows, line)
		if len(rows) > gateway.BatchRowsMax {
			break
		}
	}

	// The rows omit their nulls, so a column that has no value would seem to be missing.
	first := make(map[string]json.RawMessage)
	for _, name := range source.Columns {
		first[name] = nil
	}
	if len(rows) > 0 && json.Unmarshal(rows[0], &first) == nil {
		rows[0], err = json.Marshal(first)
	}
	return rows, err
}

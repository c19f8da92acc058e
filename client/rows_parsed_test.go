package client_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

// editedRows changes a request in place after ReadRows, which has kept the result of parsing it.
func (r *streamRig) editedRows(t *testing.T) {
	u := r.sell(t, 1, "0.001", 100)
	table, err := u.brain.ReadRows(strings.NewReader("x\n0.25\n0.75\n"), client.RowOptions{})
	if err != nil {
		t.Fatal(err)
	}

	request := table.List[1].Request
	copy(request, bytes.Replace(request, []byte("0.75"), []byte("0.50"), 1))

	y := new(tally)
	stream := y.stream(t, 2, func(row int) float64 { return []float64{0.25, 0.5}[row] })
	stream.Rows = func(yield func(client.Row, error) bool) {
		for i, row := range table.List {
			row.Line = i
			if !yield(row, nil) {
				return
			}
		}
	}
	if err := u.brain.AskStream(t.Context(), stream); err != nil || y.rows != 2 {
		t.Errorf("%d rows were answered; %v", y.rows, err)
	}
}

package client_test

import (
	"io"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

// checkOpenRows opens a table with two valid rows and an invalid one for the Brain "lengths".
func checkOpenRows(t *testing.T, brain *client.Brain) {
	t.Helper()
	const text = "request\n{\"text\":\"a\"}\n{\"other\":1}\n{\"text\":\"aaa\"}\n"
	table, err := brain.OpenRows(t.Context(), client.RowSource{
		Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil },
	}, client.RowOptions{Together: true})
	if err != nil {
		t.Fatal(err)
	}
	s := table.Stream()
	tasks, err := brain.StreamTasks(t.Context(), s)
	if n := table.Requests(); n != 2 || s.Count != 3 || tasks != 1 || err != nil {
		t.Errorf("%d requests in %d rows take %d tasks, %v", n, s.Count, tasks, err)
	}
}

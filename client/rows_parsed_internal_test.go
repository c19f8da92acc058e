package client

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// streamedRows returns a Brain whose number x lies between 0 and 1, and the rows of a table.
func streamedRows(t *testing.T, table string) (*Brain, []Row) {
	t.Helper()
	b := &Brain{manifest: hosttest.SquareManifest("rows")}
	b.manifest.Request = []abi.Field{{Name: "x", Type: abi.FieldNumber}}

	var err error
	source := `{"about":1,"languages":{"en":{"inputs":{"x":{"min":0,"max":1}}}}}`
	if b.texts, err = about.ParseSource([]byte(source), b.manifest); err != nil {
		t.Fatal(err)
	}

	open := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(table)), nil }
	opened, err := b.OpenRows(t.Context(), RowSource{Open: open}, RowOptions{})
	if err != nil {
		t.Fatal(err)
	}

	var list []Row
	for row, err := range opened.All(0) {
		if err != nil || row.parsed == nil {
			t.Fatalf("line %d comes without its parsed request: %v", row.Line, err)
		}
		list = append(list, row)
	}
	return b, list
}

func TestEditedRowIsParsedAgain(t *testing.T) {
	b, list := streamedRows(t, "x\n0.25\n0.75\n")
	edited := list[1].Request
	copy(edited, bytes.Replace(edited, []byte("0.75"), []byte("0.50"), 1))

	for i, want := range []float64{0.25, 0.5} {
		req, _, err := b.parseRow(list[i])
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := req.Number("x", ""); got != want {
			t.Errorf("row %d has %v, want %v", i, got, want)
		}
	}
}

func TestInvalidRowNamesItsUnusedValues(t *testing.T) {
	b, _ := streamedRows(t, "x\n0.25\n")

	table, err := b.ReadRows(strings.NewReader(`[{"x":0.25},{"y":0.5}]`), RowOptions{})
	if err != nil {
		t.Fatal(err)
	}

	err = table.List[1].Err
	if !errors.Is(err, ErrUsage) || !strings.Contains(err.Error(), `is missing; not used: "y"`) {
		t.Errorf("got %v, want an error that names both keys", err)
	}
}

func TestParsedRowKeepsToItsRanges(t *testing.T) {
	b, list := streamedRows(t, "x\n7\n")
	if _, _, err := b.parseRow(list[0]); !errors.As(err, new(*about.RangeError)) {
		t.Errorf("got %v, want an error about the range", err)
	}
}

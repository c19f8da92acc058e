package gateway

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

func TestSheetWarnings(t *testing.T) {
	rows := &client.Rows{Sheets: []string{"May", "June"}, Sheet: "June"}
	want := []string{`of the sheets "May", "June", only "June" was read`}
	if got := new(Table).sheetWarnings(rows); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	for _, table := range []Table{{Read: rows}, {Options: client.RowOptions{Sheet: "June"}}} {
		if got := table.sheetWarnings(rows); got != nil {
			t.Errorf("got %q, although the caller knows the sheet", got)
		}
	}
}

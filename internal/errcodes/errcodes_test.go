package errcodes_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/errcodes"
)

// TestReleasedNumbersStay: snapshots keep the numbers, so that each goes on meaning its word.
func TestReleasedNumbersStay(t *testing.T) {
	released, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	have := map[string]bool{}
	rows := errcodes.Rows()
	for _, r := range rows {
		have[fmt.Sprintf("%d\t%s", r.Number, r.Word)] = true
	}
	for line := range strings.Lines(string(released)) {
		if line = strings.TrimSpace(line); !have[line] {
			t.Errorf("no row has this number and word any more: %s", line)
		}
	}
	ascending := func(x, y errcodes.Row) int { return int(x.Number) - int(y.Number) }
	if !slices.IsSortedFunc(rows, ascending) || len(have) != len(rows) {
		t.Error("the rows are not in the order of their numbers, or one is there twice")
	}
}

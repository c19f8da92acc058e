package exact

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
)

func TestSlowRowCause(t *testing.T) {
	for want, tt := range map[string]struct{ columns, lanes int }{
		"many categories of": {2, 64}, "4 leaves on as many as 101 columns": {101, 8}, "4 leaves": {2, 8},
	} {
		o := foresttest.Options{Trees: 2, Leaves: 2, Scores: 1, Height: 1, Bits: []int{8}}
		o.Columns = tt.columns
		random, f := foresttest.New(o, 1), new(keyedForest)
		f.Trees, f.Shape = random.Trees, *random.Shape
		for range tt.columns {
			f.columns = append(f.columns, &keyColumn{col: &inputs.Column{Name: "age"}})
		}
		f.Shape.Columns[1].Lanes, f.columns[1].col.Name = tt.lanes, "airport"
		got := f.slowRowCause()
		if !strings.Contains(got, want) || strings.Contains(got, "airport") != (tt.lanes == 64) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package bench

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

func TestMeasureSites(t *testing.T) {
	t.Setenv(pythonVariable, "")
	f := benchfile.New("study", time.Unix(0, 0))
	if err := new(bench).measureSites(t.Context(), f, siteSizes{3, 100, 300}); err != nil {
		t.Fatal(err)
	}
	compared := 0
	for _, row := range f.Rows {
		if strings.Contains(row.Figure, "error against") {
			if compared++; row.Value > 1e-8 {
				t.Error(row)
			}
		}
	}
	if compared != 2 {
		t.Errorf("got %d comparisons in %v, want 2", compared, f.Rows)
	}
}

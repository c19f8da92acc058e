package bench

import (
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestNetwork plays a short day.
func TestNetwork(t *testing.T) {
	slowtest.Only(t)
	b := &bench{log: t.Output()}
	f := benchfile.New("network", time.Unix(0, 0))
	if err := b.measureTasks(t.Context(), f, 2, 20); err != nil {
		t.Fatal(err)
	}
	if err := b.measureDay(t.Context(), f, 1000); err != nil {
		t.Fatal(err)
	}
	for _, row := range f.Rows {
		t.Log(row)
		if row.Value <= 0 && row.Asked == "" {
			t.Errorf("%v", row)
		}
	}
}

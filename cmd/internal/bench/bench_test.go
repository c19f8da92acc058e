package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// TestFailingArea: what was measured before a failure is shown as it is measured and printed
// with the failure, and takes the place of no record.
func TestFailingArea(t *testing.T) {
	broken := errors.New("broken")
	a := area{name: "area", models: func(_ context.Context, _ *bench, f *benchfile.Imports) error {
		f.Add(benchfile.Import{Model: "first"})
		return broken
	}}

	var out, log bytes.Buffer
	o := Options{Record: t.TempDir(), JSON: true, Out: &out, Now: time.Now}
	b := &bench{log: &log}
	if err := b.run(t.Context(), a, o); !errors.Is(err, broken) {
		t.Errorf("error %v", err)
	}

	var got benchfile.Imports
	if err := json.Unmarshal(out.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Rows) != 1 || !strings.Contains(got.Failure, "broken") {
		t.Errorf("printed %+v", got)
	}
	if !strings.Contains(log.String(), "bench: first") {
		t.Errorf("the log lacks the row:\n%s", log.String())
	}
	if _, err := os.Stat(filepath.Join(o.Record, "area.json")); err == nil {
		t.Error("figures with a failure were recorded")
	}
}

package bench

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study"
)

func TestPollSaysWhatItSimulated(t *testing.T) {
	slowtest.Only(t)
	b, f := &bench{scratch: t.TempDir()}, benchfile.New("study", time.Time{})
	if err := b.measurePeople(t.Context(), f, study.PeopleMin); err != nil {
		t.Fatal(err)
	}
	var references string
	for _, row := range f.Rows {
		references += row.Reference + "\n"
		if strings.HasSuffix(row.Figure, ": a ballot") && row.Value > 7 {
			t.Errorf("a ballot has %.1f KB, want at most 7", row.Value)
		}
	}
	for _, want := range []string{"19 people were simulated", "all 25 counts equal"} {
		if !strings.Contains(references, want) {
			t.Errorf("the rows lack %q:\n%s", want, references)
		}
	}
}

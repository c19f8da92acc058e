package benchfile_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// TestImports: the table shows what a model costs, and why one was refused.
func TestImports(t *testing.T) {
	f := benchfile.NewImports("import", time.Unix(0, 0))
	f.Add(benchfile.Import{
		Model: "wine", Kind: "linear", ImportS: 1.2345678, Same: 1, Answers: 89, Params: "ckks-13",
		KeyBytes: 1_098_000, SentBytes: 89_000, ReceivedBytes: 94_000, RunMS: 3.87, ProofEstimateMS: 681,
		PublishedLeastMS: 3.3, PublishedMostMS: 20.9,
	})
	f.Add(benchfile.Import{Model: "deep", Kind: "trees", RunMS: 1234})
	f.Add(benchfile.Import{Model: "speech", Refused: "GRU takes 9 levels"})
	if f.Rows[0].ImportS != 1.2346 {
		t.Errorf("%v seconds are not rounded", f.Rows[0].ImportS)
	}
	if err := f.Check(); err != nil {
		t.Error(err)
	}
	var shown strings.Builder
	if err := f.Print(&shown); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(shown.String()), "\n")
	for i, want := range [][]string{
		{
			"wine", "100.0 % of 89", "keys 1098 KB", "sends 89 KB", "one core 3.87 ms", "proof about 681 ms",
			"Concrete ML, 128 cores: 3.3 ms to 20.9 ms",
		},
		{"deep", "1.23 s", "no proof"},
		{"speech", "refused", "GRU takes 9 levels"},
	} {
		for _, text := range want {
			if !strings.Contains(lines[i+1], text) {
				t.Errorf("%q lacks %q", lines[i+1], text)
			}
		}
	}
	if strings.Contains(lines[2], "Concrete") {
		t.Errorf("%q compares with what nobody published", lines[2])
	}
}

package scoring

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/table/job"
)

func TestReleasedFileKeepsItsName(t *testing.T) {
	plain := job.Spec{Author: abi.Address{1}}
	limited := plain
	limited.Open.LimitKeyUse = true

	for safeguards, found := range map[string]bool{``: true, `, "safeguards": {}`: false} {
		o := Options{Out: "scores.csv", OutDir: t.TempDir()}
		earlier, own := o.findJob(job.Keys{}, plain), o.findJob(job.Keys{}, limited)

		checkpoint := `{"format": "cerberus table checkpoint 2", "id": "a", "rows": 1` + safeguards + "}"
		hidden := filepath.Join(o.OutDir, "."+filepath.Base(earlier)+".resume")
		if err := os.WriteFile(hidden, []byte(checkpoint), 0o600); err != nil {
			t.Fatal(err)
		}

		if got := o.findJob(job.Keys{}, limited); earlier == own || found != (got == earlier) {
			t.Errorf("%s: got %s, of %s and %s", checkpoint, got, earlier, own)
		}
	}
}

package bench

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

func TestMeasureSealedBrains(t *testing.T) {
	const trained = "../author/importer/testdata/trained"
	models := t.TempDir()
	t.Setenv(ModelsFolder, models)
	for name, rows := range map[string]string{"a": "iris", "b": "letters"} {
		dir := filepath.Join(models, name)
		if err := os.CopyFS(dir, os.DirFS(filepath.Join(trained, "iris"))); err != nil {
			t.Fatal(err)
		}
		data, err := os.ReadFile(filepath.Join(trained, rows, "rows.csv"))
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, "rows.csv"), data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	f := benchfile.New("sealed", time.Unix(0, 0))
	if err := (&bench{scratch: t.TempDir()}).measureSealedBrains(t.Context(), f); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range f.Rows {
		got = append(got, r.String())
	}
	want := "a: answers that stay: 100 %; a: levels: 6 levels; b: refused: 1 model; " +
		"models that are sealed: 1 models"
	if strings.Join(got, "; ") != want || f.Rows[0].Asked == "" || f.Rows[2].Reference == "" {
		t.Errorf("%+v", f.Rows)
	}
}

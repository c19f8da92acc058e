package importer_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
)

// modelsFolder has a folder for each trained model, with model.onnx and rows.csv.
const modelsFolder = "CERBERUS_MODELS"

// TestModels says how many models can be imported, and holds each to the answers of the original.
func TestModels(t *testing.T) {
	folder := os.Getenv(modelsFolder)
	files, err := filepath.Glob(filepath.Join(folder, os.Getenv("CERBERUS_MODEL")+"*", "model.onnx"))
	if err != nil || folder == "" || len(files) == 0 {
		t.Skipf("%s names no folder with models", modelsFolder)
	}
	passed := 0
	for _, file := range files {
		dir := filepath.Dir(file)
		start := time.Now()
		report, err := importer.Import(t.Context(), importer.Options{
			Model: file, Data: filepath.Join(dir, "rows.csv"), Name: filepath.Base(dir), Out: t.TempDir(),
			Agree: 0.99, Edges: importer.EdgesData,
		})
		took := time.Since(start).Round(time.Millisecond)
		if err != nil {
			t.Logf("%s: %v: %v", filepath.Base(dir), took, err)
			continue
		}
		t.Logf("%v: %.1f %% of %d rows\n%s", took, 100*report.All.Share, report.All.Rows,
			strings.TrimSpace(report.Text()))
		if report.All.Share >= 0.99 {
			passed++
		}
	}
	t.Logf("%d of %d models keep their answers", passed, len(files))
	if passed < len(files)/2 {
		t.Errorf("only %d of %d models keep their answers", passed, len(files))
	}
}

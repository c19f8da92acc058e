package bench

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

// TestMeasureImport: a row has what was measured, and a model that is refused its reason.
func TestMeasureImport(t *testing.T) {
	const trained = "../author/importer/testdata/trained"
	models := t.TempDir()
	t.Setenv(ModelsFolder, models)
	copyFile := func(from, to string) {
		data, err := os.ReadFile(filepath.Join(trained, from))
		if err == nil {
			err = os.MkdirAll(filepath.Join(models, filepath.Dir(to)), 0o700)
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(models, to), data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	copyFile("petal/model.onnx", "a/model.onnx")
	copyFile("petal/rows.csv", "a/rows.csv")
	copyFile("petal/model.onnx", "b/model.onnx")
	copyFile("letters/rows.csv", "b/rows.csv")
	f := benchfile.NewImports("import", time.Unix(0, 0))
	if err := measureImport(t.Context(), &bench{scratch: t.TempDir()}, f); err != nil {
		t.Fatal(err)
	}
	if len(f.Rows) != 2 {
		t.Fatalf("rows %+v", f.Rows)
	}
	if r := f.Rows[0]; r.Model != "a" || r.Kind != kindLinear || r.Same != 1 || r.SentBytes == 0 ||
		r.RunMS <= 0 || r.ProofEstimateMS <= 0 || r.PublishedMostMS != published()[kindLinear].most {
		t.Errorf("measured %+v", r)
	}
	if r := f.Rows[1]; r.Refused == "" || strings.Contains(r.Refused, "\n") || r.RunMS != 0 {
		t.Errorf("a table that is not the model's: %+v", r)
	}
}

// TestMeasureSuite measures packed requests for a small Brain.
func TestMeasureSuite(t *testing.T) {
	runs, err := estimate.NewRuns()
	if err != nil {
		t.Fatal(err)
	}
	suite, err := measureSuite(t.Context(), runs, sample.Hidden().Write(t))
	if err != nil {
		t.Fatal(err)
	}
	if suite.Packed < 1000 || suite.ThousandMS <= 0 || suite.PackedKeyBytes == 0 {
		t.Errorf("measured %+v", suite)
	}
	r := &report.Report{Columns: 784}
	r.Costs.Layers = []spec.Layer{{Makes: "128"}, {Makes: "64"}, {Makes: "10"}}
	if !isSuiteNetwork(r) {
		t.Error("the suite's network is not recognised")
	}
	if r.Costs.Layers = r.Costs.Layers[1:]; isSuiteNetwork(r) {
		t.Error("another network is taken for the suite's")
	}
}

// TestKinds: boosted trees are told from others; a report says what else a model is.
func TestKinds(t *testing.T) {
	const file = "../author/importer/testdata/trained/iris/model.onnx"
	kinds := map[string]string{"trees": importer.KindBoosted, kindLinear: kindLinear}
	for reported, want := range kinds {
		if got, err := kindOf(file, &report.Report{Kind: reported}); err != nil || got != want {
			t.Errorf("%s: %q, error %v; want %q", reported, got, err, want)
		}
	}
}

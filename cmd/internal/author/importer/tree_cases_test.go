package importer_test

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestTrainedTrees imports models that their libraries trained, with default options, and compares
// the answers to later rows with those of the libraries.
func TestTrainedTrees(t *testing.T) {
	slowtest.Only(t)
	shared := cmp.Or(os.Getenv(sharedVariable), "../../../../../shared")
	for _, name := range []string{
		"cancer-forest-gaps", "cancer-histgb", "cancer-histgb-gaps", "cancer-xgboost", "house-xgboost",
		"house-xgboost-small", "payments-xgboost", "spam-lightgbm",
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(shared, "cases", "models2", name)
			if _, err := os.Stat(dir); err != nil {
				t.Skipf("the trained model is absent: %v", err)
			}
			o := options(t, filepath.Join(dir, "model.onnx"), filepath.Join(dir, "rows.csv"))
			// LightGBM's thresholds are float64, and the file rounds them. onnxruntime has the same
			// three rows off.
			allowed := map[string]int{"spam-lightgbm": 3}[name]
			if off := importTrees(t, o).rowsOff(t, dir); len(off) > allowed {
				t.Errorf("the numbers of rows %v differ from the library's", off)
			}
		})
	}
}

// rowsOff asks the rows of later.csv. It checks the labels against later-expected.csv, and returns
// the rows that have other numbers.
func (m importedTrees) rowsOff(t *testing.T, dir string) (off []int) {
	t.Helper()
	later, err := m.Read(read(t, filepath.Join(dir, "later.csv")))
	if err != nil {
		t.Fatal(err)
	}
	raw := read(t, filepath.Join(dir, "later-expected.csv"))
	expected, err := csv.NewReader(bytes.NewReader(raw)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for i, row := range later.Rows {
		a, want := m.ask(row.Request), expected[i+1]
		if a.Label != "" {
			if a.Label != want[0] {
				t.Errorf("row %d: the label is %s, want %s", i+1, a.Label, want[0])
			}
			want = want[1:]
		}
		for k, text := range want {
			v, err := strconv.ParseFloat(text, 64)
			if got := a.Numbers[k].Value; err != nil || math.Abs(got-v) > 1e-4*max(1, math.Abs(v)) {
				off = append(off, i+1)
				break
			}
		}
	}
	return off
}

package onnx_test

import (
	"encoding/csv"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// TestModels compares the answers for models as people export them with those of the libraries
// that trained them. CERBERUS_MODELS names a folder with one folder for each model, which holds
// model.onnx, rows.csv and expected.csv. With -v it prints the largest difference of each.
func TestModels(t *testing.T) {
	root := os.Getenv("CERBERUS_MODELS")
	if root == "" {
		t.Skip("CERBERUS_MODELS names no folder of models, so their answers are not compared")
	}
	files, err := filepath.Glob(filepath.Join(root, "*", "model.onnx"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no models in %s: %v", root, err)
	}
	for _, file := range files {
		folder := filepath.Dir(file)
		t.Run(filepath.Base(folder), func(t *testing.T) { compareModel(t, folder) })
	}
}

func compareModel(t *testing.T, folder string) {
	t.Helper()
	m, err := onnx.ReadFile(t.Context(), filepath.Join(folder, "model.onnx"))
	if err != nil {
		t.Fatal(err)
	}
	rows, expected := readTable(t, folder, "rows.csv"), readTable(t, folder, "expected.csv")
	want := make([]string, len(m.Outputs))
	for i, v := range m.Outputs {
		want[i] = v.Name
	}
	answer, err := m.Run(inputsOf(t, m, rows), want...)
	if err != nil {
		t.Fatal(err)
	}
	var worst float64
	labels, columns := 0, 0
	for _, v := range m.Outputs {
		got := answer[v.Name]
		if v.Type != onnx.Number {
			labels = wrongLabels(t, got, expected)
			continue
		}
		worst = max(worst, difference(t, got, expected))
		columns++
	}
	t.Logf("largest difference %.1e, %d other labels in %d rows", worst, labels, len(expected)-1)
	if worst > 5e-6 || labels > 0 || columns == 0 {
		t.Errorf("the answers differ: by %.2e, and in %d labels", worst, labels)
	}
}

func readTable(t *testing.T, folder, name string) [][]string {
	t.Helper()
	file, err := os.Open(filepath.Join(folder, name))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	table, err := csv.NewReader(file).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// inputsOf takes the columns for a model's inputs: by name, or the first ones for a single input.
func inputsOf(t *testing.T, m *onnx.Model, table [][]string) map[string]*onnx.Tensor {
	t.Helper()
	given := map[string]*onnx.Tensor{}
	next := 0
	for _, v := range m.Inputs {
		width := 1
		for _, n := range v.Shape {
			width *= n
		}
		if width < 1 { // left open: all columns but the truth
			width = len(table[0]) - 1
			v.Shape = []int{width}
		}
		first := next
		if at := slices.Index(table[0], v.Name); at >= 0 && len(m.Inputs) > 1 {
			first = at
		}
		next = first + width
		x := &onnx.Tensor{Shape: append([]int{len(table) - 1}, v.Shape...)}
		for _, row := range table[1:] {
			for _, cell := range row[first : first+width] {
				if v.Type == onnx.Text {
					x.Texts = append(x.Texts, cell)
				} else {
					x.Values = append(x.Values, float(t, cell))
				}
			}
		}
		given[v.Name] = x
	}
	return given
}

func float(t *testing.T, cell string) float64 {
	t.Helper()
	if cell == "" {
		return math.NaN()
	}
	x, err := strconv.ParseFloat(cell, 64)
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func wrongLabels(t *testing.T, got *onnx.Tensor, expected [][]string) int {
	t.Helper()
	at, wrong := slices.Index(expected[0], "label"), 0
	for i, row := range expected[1:] {
		var label string
		if got.Texts != nil {
			label = got.Texts[i]
		} else {
			label = strconv.FormatFloat(got.Values[i], 'f', -1, 64)
		}
		if label != row[at] {
			wrong++
		}
	}
	return wrong
}

// difference returns the largest one between numbers, as a share of those above 1.
func difference(t *testing.T, got *onnx.Tensor, expected [][]string) float64 {
	t.Helper()
	first := 0
	if expected[0][0] == "label" {
		first = 1
	}
	width := len(expected[0]) - first
	if len(got.Values) != width*(len(expected)-1) {
		t.Fatalf("the answer has the shape %v, want %d columns", got.Shape, width)
	}
	worst := 0.0
	for i, row := range expected[1:] {
		for k, cell := range row[first:] {
			want := float(t, cell)
			d := math.Abs(got.Values[i*width+k]-want) / math.Max(1, math.Abs(want))
			if math.IsNaN(d) {
				t.Fatalf("row %d has %v, want %v", i+1, got.Values[i*width+k], want)
			}
			worst = math.Max(worst, d)
		}
	}
	return worst
}

package unroll_test

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/cmd/internal/author/packing"
	"github.com/cerberus-host/cerberus/cmd/internal/author/unroll"
)

const slots = 512

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// graphOf returns the graph of a model with one small input and one output.
func graphOf(m *onnx.Model) (g unroll.Graph, ok bool) {
	if len(m.Inputs) != 1 || len(m.Outputs) != 1 {
		return g, false
	}
	x, n := unroll.Tensor{Shape: append([]int{1}, m.Inputs[0].Shape...)}, 1
	for _, size := range x.Shape {
		if n *= size; n < 1 || n > slots {
			return g, false
		}
	}
	for i := range n {
		x.Forms = append(x.Forms, unroll.Form{Terms: []unroll.Term{{Index: uint16(i), Weight: 1}}})
	}
	return unroll.Graph{
		Model: m, Nodes: m.Nodes, Given: map[string]unroll.Tensor{m.Inputs[0].Name: x}, Inputs: n,
		Result: m.Outputs[0].Name,
	}, true
}

// affine evaluates forms through their diagonals. Vectors have a whole period.
func affine(
	forms []unroll.Form, to packing.Layout, from []packing.Layout, x [][]float64,
) []float64 {
	out := vector(to, func(i int) float64 { return forms[i].Constant })
	for _, id := range unroll.Sources(forms) {
		var entries []packing.Entry
		for row, f := range forms {
			for _, t := range f.Terms {
				if int(t.Layer) == id {
					entries = append(entries, packing.Entry{Row: row, Column: int(t.Index), Weight: t.Weight})
				}
			}
		}
		for _, t := range must(packing.Tables(slices.Values(entries), from[id], to)) {
			for k, offset := range t.Offsets {
				row := t.Values[k*(t.Blocks+t.Repeat):]
				for i := range t.Blocks * t.Repeat {
					out[i%len(out)] += row[i/t.Repeat] * row[t.Blocks+i%t.Repeat] * x[id][(i+offset)%len(x[id])]
				}
			}
		}
	}
	return out
}

func vector(l packing.Layout, element func(i int) float64) []float64 {
	out := make([]float64, 1<<int(math.Ceil(math.Log2(float64(l.Length)))))
	for i, slot := range l.Slots {
		out[slot] = element(i)
	}
	return out
}

// TestAgainstRuntime evaluates the packed layers with their exact activations.
func TestAgainstRuntime(t *testing.T) {
	for _, path := range must(filepath.Glob("testdata/*.onnx")) {
		g, _ := graphOf(must(onnx.ReadFile(t.Context(), path)))
		layers := must(g.Layers(t.Context(), slots))
		rows := strings.Fields(string(must(os.ReadFile(strings.TrimSuffix(path, "onnx") + "csv"))))
		for i, row := range rows[1:5] {
			cell := func(i int) float64 { return must(strconv.ParseFloat(strings.Split(row, ",")[i], 64)) }
			layouts := must(packing.Arrange(t.Context(), layers, slots, i > 0))
			x := make([][]float64, len(layouts))
			x[0] = vector(layouts[0], cell)
			for _, l := range layers[1:] {
				if x[l.ID] = affine(l.Arguments[0], layouts[l.ID], layouts, x); l.Activation != nil {
					x[l.ID] = must(l.Activation(x[l.ID]))
				}
				for _, forms := range l.Arguments[1:] {
					for k, v := range affine(forms, layouts[l.ID], layouts, x) {
						x[l.ID][k] *= v
					}
				}
			}
			if got, want := x[len(x)-1][0], cell(g.Inputs); !(math.Abs(got-want) < 1e-4) {
				t.Errorf("%s, row %d: got %v, want %v", path, i, got, want)
			}
		}
	}
}

func TestTooWide(t *testing.T) {
	g, _ := graphOf(must(onnx.ReadFile(t.Context(), "testdata/residual.onnx")))
	if _, err := g.Layers(t.Context(), 64); !errors.Is(err, unroll.ErrLimit) {
		t.Errorf("84 values in 64 slots: %v", err)
	}
}

// FuzzLayers checks that no two elements of a layer share a slot.
func FuzzLayers(f *testing.F) {
	for _, path := range must(filepath.Glob("testdata/*.onnx")) {
		f.Add(must(os.ReadFile(path)))
	}
	f.Fuzz(checkSlots)
}

func checkSlots(t *testing.T, file []byte) {
	m, err := onnx.Read(file)
	if err != nil {
		return
	}
	g, ok := graphOf(m)
	if !ok {
		return
	}
	layers, err := g.Layers(t.Context(), slots)
	if err != nil {
		return
	}
	layouts := must(packing.Arrange(t.Context(), layers, slots, true))
	for _, l := range layers {
		used := slices.Compact(slices.Sorted(slices.Values(layouts[l.ID].Slots)))
		if len(used) != l.Len() || slices.Max(used) >= min(slots, layouts[l.ID].Length) {
			t.Fatalf("layer %s has %d elements in the slots %v", l.Name, l.Len(), used)
		}
	}
}

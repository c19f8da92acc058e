package importer_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// fuzzSeeds returns small models of each kind.
func fuzzSeeds() [][]byte {
	var seeds [][]byte
	add := func(build func(p *plane) []string) {
		p := &plane{}
		seeds = append(seeds, p.bytes(build(p)...))
	}
	add(func(p *plane) []string {
		label, probabilities := p.classifier(p.dense("X", []float32{2, 1}, 0))
		return []string{label, probabilities}
	})
	add(func(p *plane) []string { return []string{p.diamond()} })
	add(func(p *plane) []string { return []string{p.stumps("X", -1, 0, 1)} })
	add(func(p *plane) []string { return []string{p.calibrator(p.dense("X", []float32{2, 1}, 0))} })
	for _, last := range []func(p *plane, scores string) string{
		func(p *plane, s string) string { return p.op("Reshape", s, []int64{-1, 1}) },
		func(p *plane, s string) string { return p.op("Reshape", s, []int64{-1}) },
		func(p *plane, s string) string { return p.op("Transpose", s) },
		func(p *plane, s string) string { return p.op("ReduceSum", s) },
		func(p *plane, s string) string { return p.op("ReduceSum", s, []int64{0}) },
		func(p *plane, s string) string { return p.op("Slice", s, []int64{0}, []int64{0}, []int64{1}) },
		func(p *plane, s string) string { return p.op("ArgMax", s, integer("axis", 1)) },
		func(p *plane, s string) string { return p.op("Greater", s, 0.0) },
		func(p *plane, s string) string { return p.op("Log", s) },
		func(p *plane, s string) string { return p.op("Mul", s, 0.0) },
		func(p *plane, s string) string { return p.op("Mul", s, 1e38) },
		func(p *plane, s string) string { return p.op("Shape", s) },
		func(p *plane, s string) string { return p.op("CumSum", s, []int64{0}) },
		func(p *plane, s string) string { return p.stumps(p.op("Squeeze", s), 0) },
		func(p *plane, s string) string { return p.op("Mul", s, p.dense(s, []float32{1, 1}, 1)) },
		func(p *plane, _ string) string { return p.op("Identity", 1.0) },
		func(*plane, string) string { return "X" },
	} {
		add(func(p *plane) []string {
			return []string{last(p, p.dense("X", []float32{1, 1, 1, -1}, 0, 0))}
		})
	}
	add(func(p *plane) []string {
		p.dense("X", []float32{1, 1}, 0)
		return nil
	})
	return seeds
}

// FuzzImport converts changed models and tables. The result must be an error or a valid report.
func FuzzImport(f *testing.F) {
	points := scatter(30)
	plain := tableOf(points, "", nil)
	labelled := tableOf(points, "side", func(u, v float64) string {
		return fmt.Sprint(btoi(2*u+v > 0))
	})
	for i, seed := range fuzzSeeds() {
		f.Add(seed, plain, false)
		if i < 4 {
			f.Add(seed, labelled, i%2 == 0)
		}
	}
	f.Fuzz(func(t *testing.T, model []byte, table string, original bool) {
		// A small file can describe a long computation, which is cancelled.
		ctx, stop := context.WithTimeout(t.Context(), 5*time.Second)
		defer stop()
		o := writeInputs(t, model, table)
		o.Agree, o.MaxError, o.Explain = 0, 1e30, func([]spec.Operator) {}
		if original {
			o.Original = []string{"side"}
		}
		d, err := importer.Convert(ctx, o)
		if err != nil {
			return
		}
		if _, err := json.Marshal(d.Report); err != nil || d.Text() == "" {
			t.Errorf("the report is invalid: %v", err)
		}
	})
}

// TestCancellation cancels an import at each of its reports of progress.
func TestCancellation(t *testing.T) {
	t.Parallel()
	p := &plane{}
	o := p.options(t, tableOf(scatter(300), "", nil), p.dense("X", []float32{2, 1}, 0))
	for steps, last := 1, ""; last != "building"; steps++ {
		ctx, cancel := context.WithCancel(t.Context())
		seen := 0
		o.Progress = func(text string) {
			if seen++; seen == steps {
				last = text
				cancel()
			}
		}
		_, err := importer.Import(ctx, o)
		cancel()
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("cancelled at %q: got %v", last, err)
		}
	}
}

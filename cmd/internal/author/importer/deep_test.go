package importer_test

import (
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func bootstrapped(o spec.Options) spec.Options {
	o.Bootstrap, o.Params = true, "insecure-10b"
	return o
}

// deepOptions imports a small network with onnxruntime's outputs as the reference.
func deepOptions(t *testing.T, name string) spec.Options {
	t.Helper()
	o := options(t, "../unroll/testdata/"+name+".onnx", "../unroll/testdata/"+name+".csv")
	o.Original = []string{"y"}
	return o
}

func TestDeepNetworks(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	for name, bootstraps := range map[string]int{
		"residual": 2, "uneven": 1, "maxpool": 6, "series": 2, "gru": 2, "gru-both": 4, "lstm": 2,
		"rnn": 2, "dense": 4,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := bootstrapped(deepOptions(t, name))
			d := converted(t, o)
			if n := d.All.Numbers[0]; n.Typical > n.Limit/5 || d.Outside > 3 ||
				d.Costs.Bootstraps != bootstraps || !d.Manifest().NeedsRerun() {
				t.Errorf("error %+v, %d refused, want %d bootstraps:\n%s", n, d.Outside, bootstraps, d.Text())
			}
			if name != "residual" && name != "gru" && !slowtest.Asked() {
				return
			}
			request := importer.Must(d.Read(importer.Must(os.ReadFile(o.Data)))).Rows[0].Request
			if off := d.EncryptedError(t, request); !(off <= math.Ldexp(1, -d.Costs.HonestBits)) {
				t.Errorf("encryption adds %g, but the report has %d bits", off, d.Costs.HonestBits)
			}
			if converted(t, o).Source() != d.Source() {
				t.Error("two imports differ")
			}
		})
	}
}

// TestDeepTypedInputs imports models with categories, missing values and text.
func TestDeepTypedInputs(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"steps/categories", "steps/numbers", "trained/complaint"} {
		dir := "testdata/" + name
		d := converted(t, bootstrapped(options(t, dir+"/model.onnx", dir+"/rows.csv")))
		if d.All.Differ > 0 || d.All.Excess() > 1 {
			t.Errorf("%s:\n%s", name, d.Text())
		}
	}
}

func TestBootstrapOffer(t *testing.T) {
	t.Parallel()
	slowtest.Heavy(t)
	for name, cause := range map[string]string{"gru": "GRU", "residual": "needs 36 levels"} {
		o := deepOptions(t, name)
		o.Degree = map[string]int{"residual": 63}[name]
		_, err := importer.Convert(t.Context(), o)
		for _, want := range []string{
			cause, "pass --bootstrap, which takes 2 bootstraps", "MB of keys", "memory", "no proof",
			"accuracy has not been tested",
		} {
			wantRefusal(t, err, want)
		}
	}
}

// TestDeepRanges asks for a point whose coordinates are usual, but not their difference.
func TestDeepRanges(t *testing.T) {
	t.Parallel()
	p, points := &plane{}, scatter(60)
	for i := range points {
		points[i][1] = points[i][0] + points[i][1]/10
	}
	y := p.dense(p.relu(p.dense("X", []float32{1, -1, -1, 1}, 0, 0)), []float32{1, 2}, 0)
	d := converted(t, bootstrapped(p.options(t, tableOf(points, "", nil), y)))
	for u := 0.0; u < 1.5; u += 0.01 {
		a, err := d.Ask(fmt.Sprintf(`{"features":{"u":%v,"v":0}}`, u))
		if err == nil && (u > 1 || math.Abs(a.Numbers[0].Value-u) > 0.03) ||
			err != nil && (u < 0.25 || !errors.Is(err, fhe.ErrRange)) {
			t.Fatalf("at %v: %v, %v", u, a, err)
		}
	}
}

func TestDeepRefusals(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*spec.Options){
		"cannot be sealed": func(o *spec.Options) { o.Sealed, o.AnswerBits = true, 12 },
		"omit --params":    func(o *spec.Options) { o.Params = "ckks-13" },
		"omit --pool":      func(o *spec.Options) { o.Pool = spec.PoolAverage },
		"at most 63":       func(o *spec.Options) { o.Degree = 64 },
		"omit --bootstrap": func(o *spec.Options) {
			const dir = "testdata/trained/shop/"
			o.Model, o.Data, o.Original = dir+"model.onnx", dir+"rows.csv", nil
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			o := bootstrapped(deepOptions(t, "gru"))
			change(&o)
			_, err := importer.Convert(t.Context(), o)
			wantRefusal(t, err, want)
		})
	}
	for want, hidden := range map[string]func(p *plane, x string) string{
		"Softmax":       func(p *plane, x string) string { return p.op("Softmax", x) },
		"no polynomial": func(p *plane, x string) string { return p.op("Sign", x) },
		"times as large": func(p *plane, x string) string {
			never := p.relu(p.op("Sub", x, []float32{9, 9}))
			return p.relu(p.dense(never, []float32{1e4, 1, 1, 1}, 1, 1))
		},
		"amplifies small errors": func(p *plane, x string) string {
			for range 12 {
				x = p.op("Sin", p.dense(x, []float32{3, 2, -2, 3}, 0, 1))
			}
			return x
		},
	} {
		t.Run(strings.Fields(want)[0], func(t *testing.T) {
			t.Parallel()
			p := &plane{}
			x := p.dense("X", []float32{1, 1, -1, 2}, 0, 0)
			y := p.dense(p.op("Add", hidden(p, x), "X"), []float32{1, 2}, 0)
			o := bootstrapped(p.options(t, tableOf(scatter(60), "", nil), y))
			_, err := importer.Convert(t.Context(), o)
			wantRefusal(t, err, want)
		})
	}
}

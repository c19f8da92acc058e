package importer_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// oneLayer returns the options for a network with one hidden layer, whose inputs are within ±3.
func oneLayer(t *testing.T, activation func(p *plane, x string) string) spec.Options {
	t.Helper()
	p := &plane{}
	y := p.dense(activation(p, p.dense("X", []float32{1, 0.5, -0.5, 1}, 0, 0)), []float32{1, 2}, 0)
	return bootstrapped(p.options(t, tableOf(scatter(60), "", nil), y))
}

func TestDeepSeriesWarning(t *testing.T) {
	t.Parallel()
	for degree, want := range map[int]int{0: 0, 11: 1} {
		o := oneLayer(t, func(p *plane, x string) string { return p.op("Tanh", x) })
		o.Degree = degree
		if text := converted(t, o).Text(); strings.Count(text, "the least accurate polynomial") != want {
			t.Errorf("degree %d, want %d warnings:\n%s", degree, want, text)
		}
	}
}

func TestDeepDomain(t *testing.T) {
	t.Parallel()
	for _, op := range []string{"Sqrt", "Log"} {
		_, err := importer.Convert(t.Context(), oneLayer(t, func(p *plane, x string) string {
			return p.op(op, p.op("Add", x, 3.25))
		}))
		wantRefusal(t, err, "with Clip")
		converted(t, oneLayer(t, func(p *plane, x string) string {
			return p.op(op, p.op("Clip", p.op("Add", x, 3.25), 0.25))
		}))
	}
}

func TestDeepAdvice(t *testing.T) {
	t.Parallel()
	o, imports := oneLayer(t, (*plane).relu), 0
	o.MaxError = 1e-6
	o.Progress = func(text string) { imports += strings.Count(text, "reading the model") }
	_, err := importer.Import(t.Context(), o)
	_, flags, _ := strings.Cut(fmt.Sprint(err), "accept that with ")
	if n, _ := fmt.Sscanf(flags, "--max-error %g", &o.MaxError); n != 1 || imports != 1 {
		t.Fatalf("after %d imports: %v", imports, err)
	}
	if d := converted(t, o); max(d.Same.Excess(), d.All.Excess()) > 1 {
		t.Errorf("with %s:\n%s", flags, d.Text())
	}
}

func TestDeepHint(t *testing.T) {
	t.Parallel()
	o := deepOptions(t, "gru")
	o.Params, o.Pool = "ckks-13", spec.PoolAverage
	_, err := importer.Convert(t.Context(), o)
	wantRefusal(t, err, "pass --bootstrap without --pool and --params")

	o = oneLayer(t, func(p *plane, x string) string { return p.op("Add", p.op("Softmax", x), x) })
	o.Bootstrap, o.Params = false, "ckks-13"
	if _, err := importer.Convert(t.Context(), o); err == nil ||
		strings.Contains(err.Error(), "--bootstrap") {
		t.Errorf("an inner Softmax: %v", err)
	}
}

// TestDeepFeatureRanges has three steps of two features, of which the first reaches 255.
func TestDeepFeatureRanges(t *testing.T) {
	t.Parallel()
	model := importer.Must(os.ReadFile("../unroll/testdata/gru.onnx"))
	for name, c := range map[string]struct {
		second func(i int) int
		want   float64
	}{
		"small":        {func(i int) int { return i % 3 }, 2},
		"similar":      {func(i int) int { return i % 100 }, 350},
		"blank border": {func(int) int { return 0 }, 350},
		"faint border": {func(i int) int { return btoi(i%50 == 0) }, 350},
	} {
		table := []byte("a,b,c,d,e,f\n")
		for i := range 180 {
			table = fmt.Appendf(table, "%d,%d%c", i%16*17, c.second(i), ",,\n"[i%3])
		}
		got := importer.UpperEnds(model, table)
		if want := slices.Repeat([]float64{350, c.want}, 3); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

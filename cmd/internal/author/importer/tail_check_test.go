package importer_test

import (
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// points adds trees whose sum is 600 or 700 for the rows of [tenths]. It is -240 if u is below -5,
// and 900 if u is above 5.
func (p *plane) points() string {
	branch := func(threshold float32, yes, no *split) *split {
		return &split{mode: "LEQ", threshold: threshold, yes: yes, no: no}
	}
	tree := branch(0.05, branch(-5, leafOf(-240), leafOf(600)), branch(5, leafOf(700), leafOf(900)))
	p.nodes = append(p.nodes, regressor([]*split{tree}, "X", "points"))
	return "points"
}

// TestStepsThatNoRowReaches checks that the client applies the steps that change only scores which
// the rows lack, and that a sealed Brain lists their limits.
func TestStepsThatNoRowReaches(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		build     func(p *plane, x string) string
		low, high float64
		public    string
	}{
		"clip": {func(p *plane, x string) string { return p.op("Clip", x, 300.0, 850.0) }, 300, 850, "(300, 850)"},
		"max":  {func(p *plane, x string) string { return p.op("Max", 300.0, x) }, 300, 900, "(300)"},
		"min":  {func(p *plane, x string) string { return p.op("Min", x, 850.0) }, -240, 850, "(850)"},
		"relu": {func(p *plane, x string) string { return p.op("Relu", x) }, 0, 900, ""},
		"abs":  {func(p *plane, x string) string { return p.op("Abs", x) }, 240, 900, ""},
		"soft": {func(p *plane, x string) string { return p.op("Softplus", x) }, 0, 900, ""},
		"idle": {func(p *plane, x string) string { return p.op("Clip", x, -300.0, 950.0) }, -240, 900, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &plane{}
			o := p.options(t, tenths(), c.build(p, p.points()))
			o.Edges = spec.EdgesWalk
			secret := sealed(o)
			secret.Edges, secret.ChooseBits = "", true
			for _, o := range []spec.Options{o, secret} {
				d := converted(t, o)
				for u, want := range map[float64]float64{-9: c.low, -1: 600, 9: c.high} {
					if got := askAt(t, d, u, 0).Numbers[0].Value; math.Abs(got-want) > 0.01 {
						t.Errorf("sealed %t, u = %v: got %v, want %v", o.Sealed, u, got, want)
					}
				}
				if o.Sealed && (!d.Sealed.Exact ||
					!strings.Contains(strings.Join(d.Sealed.Public, ";"), c.public)) {
					t.Error(d.Text())
				}
			}
		})
	}
}

// TestOperatorsThatCannotBeApplied checks that a step is refused by its name, although it changes
// the score of no row.
func TestOperatorsThatCannotBeApplied(t *testing.T) {
	t.Parallel()
	for name, build := range map[string]func(p *plane, x string) string{
		"LeakyRelu": func(p *plane, x string) string { return p.op("LeakyRelu", x) },
		"Round":     func(p *plane, x string) string { return p.op("Round", x) },
		"Less":      func(p *plane, x string) string { return p.op("Where", p.op("Less", x, 0.0), 1.0, x) },
		"Greater": func(p *plane, x string) string { // It changes only scores from 800 to 800.01.
			inside := p.op("And", p.op("Greater", x, 800.0), p.op("Less", x, 800.01))
			return p.op("Where", inside, 0.0, x)
		},
		"Imputer": func(p *plane, x string) string { return p.replaced(x, 900, 850) },
	} {
		p := &plane{}
		_, err := importer.Convert(t.Context(), sealed(p.options(t, tenths(), build(p, p.points()))))
		if err == nil || !strings.Contains(err.Error(), name+" (") {
			t.Errorf("%s: got the error %v", name, err)
		}
	}
}

// TestFloorOfProbabilities has a linear model whose rows all stay above the floor.
func TestFloorOfProbabilities(t *testing.T) {
	t.Parallel()
	p := &plane{}
	second := p.op("Clip", p.op("Sigmoid", p.dense("X", []float32{1, 0}, 0)), 0.05, 0.95)
	shares := p.op("Concat", p.op("Sub", 1.0, second), second, integer("axis", 1))
	o := p.options(t, tenths(), p.op("ArgMax", shares, integer("axis", 1)), shares)
	o.Ranges = map[string][2]float64{"u": {-9, 9}}
	if got, _ := askAt(t, converted(t, o), -8, 0).Get("1"); math.Abs(got-0.05) > 1e-6 {
		t.Errorf("got the probability %v, want 0.05", got)
	}
}

// TestThresholdBetweenRows has a label that changes at 650, where the rows have no score, and so
// fit a threshold of 0 after a shift as well. The Brain must not answer with another threshold.
func TestThresholdBetweenRows(t *testing.T) {
	t.Parallel()
	p := &plane{}
	logit := p.op("Mul", p.op("Sub", p.points(), 610.0), 0.01)
	_, shares := p.classifier(logit)
	label := p.op("Cast", p.op("Greater", logit, 0.4), integer("to", int64(format.TensorProto_INT64)))
	o := sealed(p.options(t, tenths(), label, shares))
	if d, err := importer.Convert(t.Context(), o); err == nil {
		t.Errorf("the threshold was ignored: %s", d.Source())
	}
}

// TestComputedColumnsAreApproximate has a threshold behind a scaler, on which no row lies.
func TestComputedColumnsAreApproximate(t *testing.T) {
	t.Parallel()
	for name, front := range map[string]func(p *plane) string{
		"scaler": func(p *plane) string { return p.op("Mul", p.op("Sub", "X", 0.3), 1.7) },
		"log":    func(p *plane) string { return p.op("Log", p.op("Exp", "X")) },
	} {
		p := &plane{}
		tree := &split{mode: "LEQ", threshold: 0.123, yes: leafOf(1), no: leafOf(3)}
		features := front(p)
		p.nodes = append(p.nodes, regressor([]*split{tree}, features, "tree"))
		d := converted(t, sealed(p.options(t, tenths(), "tree")))
		if d.Sealed.Exact || !strings.Contains(d.Text(), "computed from u,") {
			t.Errorf("%s: %s", name, d.Text())
		}
	}
}

// TestCodeBeyondTheRows has a test for equality behind an imputer, with a code that no row has.
func TestCodeBeyondTheRows(t *testing.T) {
	t.Parallel()
	p := &plane{}
	rare := &split{mode: "EQ", threshold: 900, yes: leafOf(7), no: leafOf(3)}
	tree := &split{mode: "LEQ", threshold: 0.05, yes: leafOf(1), no: rare}
	features := p.imputed(1.25, 0)
	p.nodes = append(p.nodes, regressor([]*split{tree}, features, "tree"))
	d := converted(t, sealed(p.options(t, tenths(), "tree")))
	for u, want := range map[float64]float64{899: 3, 900: 7, 901: 3} {
		if got := askAt(t, d, u, 0).Numbers[0].Value; math.Abs(got-want) > 1e-5 || !d.Sealed.Exact {
			t.Errorf("u = %v: got %v, want %v; exact: %t", u, got, want, d.Sealed.Exact)
		}
	}
}

// TestTieOfLargeScores has a softmax of scores that grow together. Far from the rows, the file's
// label changes a rounding error away from the tie, which must not cost the probabilities.
func TestTieOfLargeScores(t *testing.T) {
	t.Parallel()
	p := &plane{}
	u, v := p.dense("X", []float32{1, 0.5}, 900), p.dense("X", []float32{-0.5, 1}, 900.25)
	scores := p.op("Concat", u, v, p.dense("X", []float32{0.25, -1}, 900.5), integer("axis", 1))
	label := p.op("ArgMax", scores, integer("axis", 1))
	d := converted(t, p.options(t, tenths(), label, p.op("Softmax", scores)))
	if got := askAt(t, d, 0, 0).Numbers; len(got) != 4 {
		t.Errorf("got the numbers %v, want 3 probabilities and the confidence", got)
	}
}

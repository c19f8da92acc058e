package importer_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

func wantRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if !errors.Is(err, spec.ErrModel) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want a refusal with %q", err, text)
	}
}

// slope returns the options for a logistic regression with the logit 2u + v + bias.
func slope(t *testing.T, bias float32, table string) spec.Options {
	p := &plane{}
	label, probabilities := p.classifier(p.dense("X", []float32{2, 1}, bias))
	return p.options(t, table, label, probabilities)
}

// TestFaultsShow damages each section of a recipe, as a fault in the importer would.
func TestFaultsShow(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		damage func(recipe.Line)
		want   string
	}{
		"columns exchanged": {func(line recipe.Line) {
			if l, ok := line.(*recipe.Number); ok {
				l.Of.Key = map[string]string{"u": "v", "v": "u"}[l.Of.Key]
			}
		}, "keep their label"},
		"a range too narrow": {func(line recipe.Line) {
			if l, ok := line.(*recipe.Number); ok {
				l.Shift -= 20
			}
		}, "clients would refuse"},
		"a weight for a bias": {func(line recipe.Line) {
			if l, ok := line.(*recipe.Weighted); ok && l.Do == recipe.Plus {
				l.Weights.Tensor = "w"
			}
		}, "is off by"},
		"the right labels with other probabilities": {func(line recipe.Line) {
			if l, ok := line.(*recipe.Scores); ok {
				l.Gain *= 2
			}
		}, "is off by"},
		"labels exchanged": {func(line recipe.Line) {
			if l, ok := line.(*recipe.Labels); ok {
				l.Labels = []string{l.Labels[1], l.Labels[0]}
			}
		}, "only 0.0 % of 30 rows keep their label"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := converted(t, slope(t, 0, tableOf(scatter(90), "", nil)))
			wantRefusal(t, d.Reexamine(t.Context(), func(r *recipe.Recipe) {
				for _, line := range slices.Concat(r.Encode, r.Infer, r.Decode) {
					c.damage(line)
				}
			}), c.want)
		})
	}
}

// TestEncryptionErrorCounts checks that the report includes the usual error of encryption, and that
// a weak proof settles few labels.
func TestEncryptionErrorCounts(t *testing.T) {
	t.Parallel()
	d := converted(t, slope(t, 0, tableOf(scatter(90), "", nil)))
	if *d.Settled != 1 {
		t.Error(d.Text())
	}
	d.Costs.ProvenBits = 6
	err := d.Reexamine(t.Context(), func(*recipe.Recipe) {})
	if err != nil || *d.Settled > 0.9 || *d.Settled == 0 {
		t.Errorf("%v\n%s", err, d.Text())
	}
	d.Costs.HonestBits = 3
	wantRefusal(t, d.Reexamine(t.Context(), func(*recipe.Recipe) {}), "is off by")
}

// A Brain that clients would otherwise rerun keeps its proofs only if their grid changes no label.
func TestRoundingCanChooseARerun(t *testing.T) {
	t.Parallel()
	d := converted(t, reluClassifier(t))
	reexamine := func(marginal bool, step float64) bool {
		d.Proof().Marginal = marginal
		for name := range d.Proof().Grids.Proven {
			d.Proof().Grids.Proven[name] = step
		}
		if err := d.Reexamine(t.Context(), func(*recipe.Recipe) {}); err != nil {
			t.Fatal(err)
		}

		return d.Manifest().NeedsRerun()
	}

	if reexamine(true, 0x1p-16) || reexamine(false, 4) {
		t.Fatalf("the proofs were taken away:\n%s", d.Text())
	}
	if !reexamine(true, 4) || d.Manifest().ToleranceBits != 0 ||
		!strings.Contains(d.Text(), "no bound is proven") || !strings.Contains(d.Text(), "rounding to") {
		t.Errorf("the proofs were kept:\n%s", d.Text())
	}
}

func reluClassifier(t *testing.T) spec.Options {
	p := &plane{}
	logit, _ := p.perceptron(p.relu, relu, 12)
	label, probabilities := p.classifier(logit)

	return p.options(t, tableOf(scatter(150), "", nil), label, probabilities)
}

// TestErrorsInTheirUnit compares the report of a network with errors that the test computes.
func TestErrorsInTheirUnit(t *testing.T) {
	t.Parallel()
	p, points := &plane{}, scatter(120)
	table := tableOf(points, "price", func(u, v float64) string {
		return fmt.Sprint(math.Round(1000 * diamondAt(u, v)))
	})
	o := p.options(t, table, p.op("Mul", p.diamond(), 1000.0))
	o.MaxError = 5000
	d := converted(t, o)
	var errs []float64
	for i := 2; i < len(points); i += 3 {
		u, v := points[i][0], points[i][1]
		errs = append(errs, math.Abs(askAt(t, d, u, v).Numbers[0].Value-1000*diamondAt(u, v)))
	}
	slices.Sort(errs)
	n := d.Same.Numbers[0]
	if n.Name != "price" || n.Largest < 10 || math.Abs(n.Largest-errs[39]) > 1 ||
		math.Abs(n.P95-errs[37]) > 1 || math.Abs(n.Typical-errs[20]) > 1 ||
		d.Bounds.Errors["price"] < errs[39] {
		t.Errorf("got %+v and %+v for the errors %v", n, d.Bounds, errs)
	}
	if text := d.Text(); strings.Contains(text, "same") || !strings.Contains(text, "of price: typ") {
		t.Error(text)
	}
}

// TestRefusedRows checks that held-out rows do not widen the ranges, and count as wrong if refused.
func TestRefusedRows(t *testing.T) {
	t.Parallel()
	points := scatter(90)
	points[2][0], points[5][0], points[8][0] = 1e6, 1e6, -1e6
	o := slope(t, 0, tableOf(points, "side", func(u, v float64) string {
		return fmt.Sprint(btoi(2*u+v > 0))
	}))
	o.Outside = spec.OutsideRefuse
	d := converted(t, o)
	if d.Refused != 3 || d.HeldOut != 30 || d.Same.Rows != 27 || *d.Original != 1 ||
		*d.Imported != 0.9 || len(d.Warnings) != 1 ||
		!strings.Contains(d.Text(), "3 (10.0 %) of 30 held-out rows: so fewer than 23.9 %") {
		t.Error(d.Text())
	}
}

// trainedAnswers returns a table with the answers of the model of [slope] in further columns. The
// label of every row that is in wrong differs from the file's.
func trainedAnswers(n int, wrong ...int) string {
	row := -1
	return tableOf(scatter(n), "class,p0,p1,scaled", func(u, v float64) string {
		row++
		p := logistic(2*u + v)
		return fmt.Sprintf("%d,%v,%v,%v", btoi(p > 0.5 != slices.Contains(wrong, row)), 1-p, p, 0.8*p)
	})
}

func withOriginal(t *testing.T, table string, columns ...string) spec.Options {
	o := slope(t, 0, table)
	o.Original = columns
	for _, name := range []string{"class", "p0", "p1", "scaled"} {
		if !slices.Contains(columns, name) {
			o.Ignore = append(o.Ignore, name)
		}
	}
	return o
}

func TestOriginalColumns(t *testing.T) {
	t.Parallel()
	for columns, want := range map[string]string{
		"class": "", "class,p0,p1": "", "class,p1": "", "p0,p1": "", "p1": "",
		"class,scaled":       "the file does not answer as the trained model does: the number",
		"p1,p0":              "only 0.0 % of 60 rows keep their label",
		"class,p0,p1,scaled": "--original names 4 columns, but the model answers 2 numbers",
	} {
		d, err := importer.Convert(t.Context(),
			withOriginal(t, trainedAnswers(60), strings.Split(columns, ",")...))
		switch {
		case want != "":
			wantRefusal(t, err, want)
		case err != nil || d.Reference != report.ReferenceOriginal || d.All.Share != 1:
			t.Errorf("%s: %+v, %v", columns, d, err)
		case strings.Contains(d.Text(), "against the file") != (columns == "class"):
			t.Errorf("%s: the errors have the wrong reference:\n%s", columns, d.Text())
		}
	}
}

// TestMissedLimits checks that a miss is a refusal, or a warning if chance explains it.
func TestMissedLimits(t *testing.T) {
	t.Parallel()
	d := converted(t, withOriginal(t, trainedAnswers(90, 2), "class"))
	if !strings.Contains(d.Text(), "warning     only 96.6 % of 30 rows keep their label") {
		t.Error(d.Text())
	}
	_, err := importer.Convert(t.Context(), withOriginal(t, trainedAnswers(90, 2, 5), "class"))
	wantRefusal(t, err, "only 93.3 % of 30 rows keep their label")
}

// TestLostDirections checks the note for trees that send all missing values the same way.
func TestLostDirections(t *testing.T) {
	t.Parallel()
	p, points := &plane{}, scatter(60)
	for i := 0; i < len(points); i += 4 {
		points[i][0] = math.NaN()
	}
	count := p.stumps("X", 0)
	d := converted(t, p.options(t, tableOf(points, "", nil), count))
	if !strings.Contains(d.Text(), "all send the same way") {
		t.Error(d.Text())
	}
	o := p.options(t, tableOf(points, "trained", func(u, _ float64) string {
		return fmt.Sprint(btoi(u >= 0))
	}), count)
	o.Original = []string{"trained"}
	_, err := importer.Convert(t.Context(), o)
	wantRefusal(t, err, "skl2onnx does not export the direction")
}

// TestRowsOnThresholds imports trees behind a scaler whose thresholds are values of the data, as
// XGBoost's are. The file's rounded scaler puts those values on either side.
func TestRowsOnThresholds(t *testing.T) {
	t.Parallel()
	const mean, deviation = 0.1234567891, 1.0987654321
	p, points := &plane{}, scatter(120)
	var thresholds []float32
	for tenths := -15.0; tenths <= 15; tenths++ {
		thresholds = append(thresholds, float32((tenths/10-mean)/deviation))
	}
	for i := range points {
		points[i][0] = math.Round(10*points[i][0]) / 10
	}
	count := p.stumps(p.op("Scaler", "X", floats("offset", mean, 0), floats("scale", 1/deviation, 1)),
		thresholds...)
	o := p.options(t, tableOf(points, "trained", func(u, _ float64) string {
		return fmt.Sprint(min(max(math.Round(10*u)+16, 0), 31))
	}), count)
	o.Original, o.MaxError, o.Edges = []string{"trained"}, 0.01, spec.EdgesWalk
	if d := converted(t, o); d.All.Numbers[0].Largest > 0.01 {
		t.Error(d.Text())
	}
}

// TestUpperShare compares with scipy.stats.beta.ppf(confidence, k+1, n-k), rounded up.
func TestUpperShare(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		k, n             int
		confidence, want float64
	}{{0, 300, 0.95, 0.01}, {3, 30, 0.95, 0.239}, {5, 1000, 0.999, 0.017}, {7, 7, 0.95, 1}} {
		if got := num.UpperShare(c.k, c.n, c.confidence); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

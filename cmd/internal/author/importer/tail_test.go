package importer_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
)

// calibrator adds skl2onnx's form of an isotonic calibrator with the points (-1, 0), (0, 0.2) and
// (2, 1).
func (p *plane) calibrator(score string) string {
	x := p.constant("calibrator_x", reals(-1, 0, 2), 3)
	distances := p.op("Abs", p.op("Sub", p.op("Clip", score, -1.0, 2.0), x))
	nearest := p.op("ArgMin", distances, integer("axis", 1))
	return p.op("Reshape", p.op("ArrayFeatureExtractor", []float32{0, 0.2, 1}, nearest),
		[]int64{-1, 1})
}

func calibratedAt(score float64) float64 {
	return 0.2*min(max(score+1, 0), 1) + 0.4*min(max(score, 0), 2)
}

// lastSteps are models of the scores u + v, u - v and 0.5 - u, with their numbers.
var lastSteps = map[string]struct {
	build func(p *plane, score func(int64) string, scores string) string
	want  func(s []float64) []float64
}{
	"log softmax": {
		func(p *plane, _ func(int64) string, scores string) string { return p.op("LogSoftmax", scores) },
		func(s []float64) []float64 {
			total := math.Log(math.Exp(s[0]) + math.Exp(s[1]) + math.Exp(s[2]))
			return []float64{s[0] - total, s[1] - total, s[2] - total}
		},
	},
	"transformed targets": {
		func(p *plane, score func(int64) string, _ string) string {
			return p.op("Concat", p.op("Sub", p.op("Exp", score(0)), 1.0), score(1),
				p.op("Mul", p.op("Pow", p.op("Clip", score(2), 0.25, 9.0), 1.5), 10.0),
				p.op("Sqrt", p.op("Softplus", score(0))), p.op("Log", p.op("Add", p.op("Tanh", score(1)), 2.0)),
				integer("axis", 1))
		},
		func(s []float64) []float64 {
			return []float64{
				math.Expm1(s[0]), s[1], 10 * math.Pow(max(s[2], 0.25), 1.5),
				math.Sqrt(math.Log1p(math.Exp(s[0]))), math.Log(math.Tanh(s[1]) + 2),
			}
		},
	},
	"one probability": {
		func(p *plane, score func(int64) string, _ string) string { return p.op("Sigmoid", score(0)) },
		func(s []float64) []float64 { return []float64{logistic(s[0])} },
	},
	"sigmoid calibration of two classifiers": {
		func(p *plane, score func(int64) string, _ string) string {
			member := func(at int64) string {
				odds := p.op("Exp", p.op("Add", p.op("Mul", -2.0, score(at)), 0.5))
				second := p.op("Div", 1.0, p.op("Add", 1.0, odds))
				return p.op("Concat", p.op("Sub", 1.0, second), second, integer("axis", 1))
			}
			return p.op("Div", p.op("Sum", member(0), member(1)), 2.0)
		},
		func(s []float64) []float64 {
			second := (logistic(2*s[0]-0.5) + logistic(2*s[1]-0.5)) / 2
			return []float64{1 - second, second}
		},
	},
	"weighted vote of two classifiers": {
		func(p *plane, score func(int64) string, _ string) string {
			voter := func(at int64, weight float64) string {
				second := p.op("Sigmoid", score(at))
				both := p.op("Concat", p.op("Sub", 1.0, second), second, integer("axis", 1))
				return p.op("Mul", both, weight)
			}
			return p.op("Sum", voter(0, 0.25), voter(1, 0.75))
		},
		func(s []float64) []float64 {
			second := 0.25*logistic(s[0]) + 0.75*logistic(s[1])
			return []float64{1 - second, second}
		},
	},
	"isotonic calibration of three classes": {
		func(p *plane, score func(int64) string, _ string) string {
			all := p.op("Concat", p.calibrator(score(0)), p.calibrator(score(1)), p.calibrator(score(2)),
				integer("axis", 1))
			return p.op("Div", all, p.op("ReduceSum", all, []int64{1}))
		},
		func(s []float64) []float64 {
			a, b, c := calibratedAt(s[0]), calibratedAt(s[1]), calibratedAt(s[2])
			return []float64{a / (a + b + c), b / (a + b + c), c / (a + b + c)}
		},
	},
}

// TestLastSteps checks that the client computes the steps after a model's last weights exactly.
func TestLastSteps(t *testing.T) {
	t.Parallel()
	for name, c := range lastSteps {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &plane{}
			scores := p.dense("X", []float32{1, 1, -1, 1, -1, 0}, 0, 0, 0.5)
			score := func(at int64) string { return p.op("ArrayFeatureExtractor", scores, []int64{at}) }
			points := scatter(70)
			d := converted(t, p.options(t, tableOf(points[:60], "", nil), c.build(p, score, scores)))
			if d.Kind != "linear" || strings.Contains(d.Text(), "interpolates") != (name[0] == 'i') {
				t.Error(d.Text())
			}
			for _, at := range points[60:] {
				u, v := at[0]/2, at[1]/2
				var got []float64
				for _, n := range askAt(t, d, u, v).Numbers {
					got = append(got, n.Value)
				}
				want := c.want([]float64{u + v, u - v, 0.5 - u})
				if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) < 1e-5 }) {
					t.Errorf("at %v, %v: got %v, want %v", u, v, got, want)
				}
			}
		})
	}
}

// TestSmallestNumberWins checks the labels of k-means, which are those of the smallest distance.
func TestSmallestNumberWins(t *testing.T) {
	t.Parallel()
	for _, labels := range [][]string{nil, {"west", "east"}} {
		p := &plane{}
		distances := p.dense("X", []float32{1, -1, 0, 0}, 3, 3)
		o := p.options(t, tableOf(scatter(60), "", nil), p.op("ArgMin", distances, integer("axis", 1)),
			distances)
		o.Labels = labels
		want := append(slices.Clone(labels), "0")[0]
		a := askAt(t, converted(t, o), -1, 0)
		if distance, _ := a.Get(want); a.Label != want || math.Abs(distance-2) > 1e-5 {
			t.Errorf("got %+v, want %s at the distance 2", a, want)
		}
	}
}

// TestClusteringIgnoresOtherLabels has a column that the model never saw, with one name for each
// cluster.
func TestClusteringIgnoresOtherLabels(t *testing.T) {
	t.Parallel()
	p := &plane{}
	distances := p.dense("X", []float32{1, -1, 0, 0}, 3, 3)
	table := tableOf(scatter(60), "cultivar", func(_, v float64) string {
		return map[bool]string{true: "red", false: "white"}[v > 0]
	})
	d := converted(t, p.options(t, table, p.op("ArgMin", distances, integer("axis", 1)), distances))
	if a := askAt(t, d, -1, 0); a.Label != "0" || !strings.Contains(d.Text(), "is a clustering") {
		t.Errorf("got %+v from %s", a, d.Text())
	}
}

// TestChosenThreshold has the second label from a probability of 0.2.
func TestChosenThreshold(t *testing.T) {
	t.Parallel()
	p := &plane{}
	second := p.op("Sigmoid", p.dense("X", []float32{4, 0}, 0))
	shares := p.op("Concat", p.op("Sub", 1.0, second), second, integer("axis", 1))
	label := p.op("ArgMax", p.op("Add", shares, []float32{0.2, 0.8}), integer("axis", 1))
	d := converted(t, p.options(t, tableOf(scatter(60), "", nil), label, shares))
	for u, want := range map[float64]string{-0.36: "0", -0.33: "1", 0.5: "1"} {
		a := askAt(t, d, u, 0)
		if got, _ := a.Get("1"); a.Label != want || math.Abs(got-logistic(4*u)) > 1e-5 {
			t.Errorf("at %v: got %+v, want the label %s", u, a, want)
		}
	}
}

// TestSeveralNumbers imports two targets that the file flattens into one column, or outputs apart.
func TestSeveralNumbers(t *testing.T) {
	t.Parallel()
	table := tableOf(scatter(60), "sum,difference", func(u, v float64) string {
		return fmt.Sprintf("%.3f,%.3f", u+v, u-v)
	})
	p := &plane{}
	flat := p.op("Reshape", p.dense("X", []float32{1, 1, 1, -1}, 0, 0), []int64{-1, 1})
	apart := []string{p.dense("X", []float32{1, 1}, 0), p.dense("X", []float32{1, -1}, 0)}
	for _, outputs := range [][]string{{flat}, apart} {
		a := askAt(t, converted(t, p.options(t, table, outputs...)), 1, 0.25)
		sum, _ := a.Get("sum")
		difference, _ := a.Get("difference")
		if math.Abs(sum-1.25) > 1e-5 || math.Abs(difference-0.75) > 1e-5 {
			t.Errorf("outputs %q: got %+v", outputs, a)
		}
	}
}

// machine returns a linear support vector machine with one support vector for each class.
func machine(t *testing.T, classes []string, attributes ...any) *importer.Draft {
	p := &plane{}
	label := p.op("SVMClassifier", append(attributes, "X", texts("classlabels_strings", classes...),
		wholes("vectors_per_class", slices.Repeat([]int64{1}, len(classes))...))...)
	last := p.nodes[len(p.nodes)-1]
	last.Output = append(last.Output, "numbers")
	return converted(t, p.options(t, tableOf(scatter(90), "", nil), label, "numbers"))
}

// TestVotes imports a machine whose three classes are the nearest of three points.
func TestVotes(t *testing.T) {
	t.Parallel()
	d := machine(t, []string{"east", "north", "west"}, floats("support_vectors", 1, 0, 0, 1, -1, 0),
		floats("coefficients", 1, -1, -1, 1, 1, -1), floats("rho", 0, 0, 0))
	for want, at := range map[string][2]float64{
		"east": {1, 0.5}, "north": {-0.5, 1}, "west": {-1, -1},
	} {
		if a := askAt(t, d, at[0], at[1]); a.Label != want || len(a.Numbers) > 0 {
			t.Errorf("at %v: got %+v, want only the label %s", at, a, want)
		}
	}
}

// TestLabelAgainstProbability imports a machine whose probabilities favour the other class near its
// boundary.
func TestLabelAgainstProbability(t *testing.T) {
	t.Parallel()
	d := machine(t, []string{"east", "west"}, floats("support_vectors", 1, 0, -1, 0),
		floats("coefficients", 1, -1), floats("rho", 0), floats("prob_a", -1), floats("prob_b", 1))
	a := askAt(t, d, 0.25, 0)
	if east, _ := a.Get("east"); a.Label != "east" || math.Abs(east-logistic(-0.5)) > 0.005 {
		t.Errorf("got %+v", a)
	}
}

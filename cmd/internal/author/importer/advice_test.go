package importer_test

import (
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

var (
	// alternatives separates the ways to go on in a piece of advice.
	alternatives = regexp.MustCompile(`, or |; `)
	// advisedFlag finds a flag with its value, or a flag to omit.
	advisedFlag = regexp.MustCompile(`(omit |and )?--([a-z-]+)(?: ("(?:[^"\\]|\\.)*"|[0-9.]+))?`)
)

// followAdvice applies the flags of one alternative. If it names a flag without a value, the value
// is the one in known.
func followAdvice(
	t *testing.T, o spec.Options, advice string, known map[string]string,
) spec.Options {
	for _, m := range advisedFlag.FindAllStringSubmatch(advice, -1) {
		text := m[3]
		if m[1] == "" && text == "" {
			text = known[m[2]]
		}
		if unquoted, err := strconv.Unquote(text); err == nil {
			text = unquoted
		}
		names, _ := csv.NewReader(strings.NewReader(text)).Read()
		number, _ := strconv.ParseFloat(text, 64)
		switch m[2] {
		case "agree":
			o.Agree = number
		case "max-error":
			o.MaxError = number
		case "degree":
			o.Degree = int(number)
		case "edges":
			o.Edges = text
		case "params":
			o.Params = text
		case "pool":
			o.Pool = text
		case "label":
			o.Label = names
		case "labels":
			o.Labels = names
		case "ignore":
			o.Ignore = names
		case "columns":
			o.Columns = names
		default:
			t.Fatalf("the test does not know the flag in %q", advice)
		}
	}
	return o
}

// adviceCase is an import that is refused.
type adviceCase struct {
	options func(t *testing.T) spec.Options
	// cause is part of the refusal, and flags is the number of its alternatives that name a flag.
	cause string
	flags int
	// known has the values of flags that only the author knows.
	known map[string]string
	// regression reports that the Brain must answer numbers without a label.
	regression bool
}

// twoScores returns a model without a label whose second class is where 2u + v is positive.
func twoScores(t *testing.T, columns string, cells func(u, v float64) string) spec.Options {
	p := &plane{}
	return p.options(t, tableOf(scatter(60), columns, cells),
		p.dense("X", []float32{0, 2, 0, 1}, 0, 0))
}

func sideOf(first, second string) func(u, v float64) string {
	return func(u, v float64) string { return []string{first, second}[btoi(2*u+v > 0)] }
}

// bent returns a network with one hidden layer, and limits that any polynomial meets.
func bent(t *testing.T) spec.Options {
	p := &plane{}
	o := p.options(t, tableOf(scatter(60), "", nil), p.diamond())
	o.MaxError = 10
	return o
}

func manyLabels() string {
	labels := "0"
	for i := range 64 {
		labels += fmt.Sprint(",", i+1)
	}
	return labels
}

var adviceCases = map[string]adviceCase{
	"a degree too low": {cause: "is off by", flags: 2, options: func(t *testing.T) spec.Options {
		p := &plane{}
		hidden := p.op("Tanh", p.dense("X", []float32{1, 0.5}, 0))
		label, probabilities := p.classifier(p.dense(hidden, []float32{3}, 0))
		o := p.options(t, tableOf(scatter(90), "", nil), label, probabilities)
		o.Degree, o.Agree = 2, 0.9
		return o
	}},
	"an error too small": {
		cause: "is off by", flags: 1, regression: true,
		options: func(t *testing.T) spec.Options {
			p := &plane{}
			o := p.options(t, tableOf(scatter(60), "", nil), p.diamond())
			o.MaxError = 0.001
			return o
		},
	},
	"a rare label is lost": {
		cause: `only 0 of the 3 rows with the label "1"`, flags: 1,
		options: func(t *testing.T) spec.Options {
			row := 0
			o := slope(t, -9, tableOf(scatter(400), "class", func(_, _ float64) string {
				row++
				return fmt.Sprint(btoi(row%130 == 0))
			}))
			o.Original = []string{"class"}
			return o
		},
	},
	"labels in another order": {
		cause: "no better than always", flags: 2,
		options: func(t *testing.T) spec.Options {
			o := twoScores(t, "side", sideOf("west", `"east, far"`))
			o.Label = []string{"side"}
			return o
		},
	},
	"unrelated targets": {
		cause: "less accurate than the mean", flags: 1, regression: true,
		options: func(t *testing.T) spec.Options {
			p := &plane{}
			o := p.options(t, tableOf(scatter(60), "height", func(_, v float64) string {
				return fmt.Sprint(-v)
			}), p.dense("X", []float32{2, 1}, 0))
			o.Label = []string{"height"}
			return o
		},
	},
	"targets in the first column": {
		cause: "mean of the targets in w", flags: 1, regression: true,
		known: map[string]string{"label": "u"},
		options: func(t *testing.T) spec.Options {
			p := &plane{}
			return p.options(t, tableOf(scatter(60), "w", func(u, v float64) string {
				return fmt.Sprint(v - u)
			}), p.dense("X", []float32{1, -1}, 0))
		},
	},
	"answers of another model": {
		cause: "the file does not answer as the trained model does",
		options: func(t *testing.T) spec.Options {
			return withOriginal(t, trainedAnswers(60), "p1", "p0")
		},
	},
	"labels that the file names": {
		cause: "--labels differs", flags: 1,
		options: func(t *testing.T) spec.Options {
			o := options(t, file(t, 2, risk()), people(t, 60, header))
			o.Labels = []string{"well", "ill"}
			return o
		},
	},
	"a class without rows": {
		cause: "2 classes, but the labels are west", flags: 1, known: map[string]string{"labels": "west,east"},
		options: func(t *testing.T) spec.Options {
			p := &plane{}
			return p.options(t, tableOf(scatter(60), "side", sideOf("west", "west")),
				p.dense("X", []float32{0, 2, 0, 1}, 9, 0))
		},
	},
	"names for numbered classes": {
		cause: "but the model predicts 0, 1", flags: 1, known: map[string]string{"labels": "west,east"},
		options: func(t *testing.T) spec.Options {
			return slope(t, -9, tableOf(scatter(60), "side", sideOf("west", "west")))
		},
	},
	"an extra column": {
		cause: "expects 2 columns", flags: 2, known: map[string]string{"ignore": "id", "columns": "u,v"},
		options: func(t *testing.T) spec.Options {
			return slope(t, 0, tableOf(scatter(60), "id,side", sideOf("7,0", "7,1")))
		},
	},
	"a degree too high": {
		cause: "--degree is at most", flags: 1, regression: true,
		options: func(t *testing.T) spec.Options {
			o := bent(t)
			o.Degree = 1 << 20
			return o
		},
	},
	"a parameter set too small": {
		cause: "do not fit ckks-13", flags: 1, regression: true,
		options: func(t *testing.T) spec.Options {
			o := bent(t)
			o.Degree, o.Params = 4, "ckks-13"
			return o
		},
	},
	"max pooling": {
		cause: "MaxPool", flags: 1, regression: true, known: map[string]string{"pool": "average"},
		options: func(t *testing.T) spec.Options {
			p := &plane{}
			series := p.op("Reshape", p.dense("X", []float32{1, 1, 1, 0.9}, 0, 0), []int64{-1, 1, 2})
			pooled := p.op("Flatten", p.op("MaxPool", series, wholes("kernel_shape", 2)))
			return p.options(t, tableOf(scatter(60), "", nil), p.dense(pooled, []float32{2}, 1))
		},
	},
	"scores of many classes": {
		cause: "outputs 65 numbers", flags: 1, known: map[string]string{"labels": manyLabels()},
		options: func(t *testing.T) spec.Options {
			p, weights := &plane{}, make([]float32, 2*65)
			for i := range weights {
				weights[i] = float32(math.Sin(float64(i)))
			}
			return p.options(t, tableOf(scatter(60), "", nil), p.dense("X", weights, weights[:65]...))
		},
	},
	"another target column": {
		cause: `column "town" contains`, flags: 1, known: map[string]string{"label": "side"},
		options: func(t *testing.T) spec.Options {
			o := slope(t, 0, tableOf(scatter(60), "side,town", func(u, v float64) string {
				return fmt.Sprintf("%s,town %.0f", sideOf("0", "1")(u, v), math.Abs(u))
			}))
			o.Columns, o.Label = []string{"u", "v"}, []string{"town"}
			return o
		},
	},
}

// TestAdvice follows every piece of advice that names a flag, and expects the import to succeed.
func TestAdvice(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	for name, c := range adviceCases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := c.options(t)
			_, err := importer.Convert(t.Context(), o)
			p, ok := errors.AsType[spec.Problem](err)
			if several, is := errors.AsType[spec.Problems](err); is {
				p, ok = several[0], len(several) == 1
			}
			if !ok || !strings.Contains(p.What, c.cause) {
				t.Fatalf("got %v, want a refusal with %q", err, c.cause)
			}
			t.Log(p)
			followed := 0
			for _, advice := range alternatives.Split(p.Try, -1) {
				if !advisedFlag.MatchString(advice) {
					continue
				}
				followed++
				d, err := importer.Convert(t.Context(), followAdvice(t, o, advice, c.known))
				if err != nil {
					t.Errorf("%q leads to: %v", advice, err)
				} else if d.Regression != c.regression {
					t.Errorf("%q leads to another kind of answer:\n%s", advice, d.Text())
				}
			}
			if followed != c.flags {
				t.Errorf("%q has %d alternatives with flags, want %d", p.Try, followed, c.flags)
			}
		})
	}
}

// TestRareClass imports a model that never answers its rare class if its scores rank the rows.
func TestRareClass(t *testing.T) {
	t.Parallel()
	for sign, plausible := range map[float64]bool{1: true, -1: false} {
		table := tableOf(scatter(120), "fraud", func(u, v float64) string {
			return fmt.Sprint(btoi(sign*(2*u+v) > 4))
		})
		_, err := importer.Convert(t.Context(), slope(t, -7, table))
		if !plausible {
			wantRefusal(t, err, "no better than always predicting 0")
		} else if err != nil {
			t.Error(err)
		}
	}
}

// TestPoorRegression imports, with a warning, a regression that follows its targets at an offset.
func TestPoorRegression(t *testing.T) {
	t.Parallel()
	p := &plane{}
	table := tableOf(scatter(60), "height", func(u, _ float64) string { return fmt.Sprint(u) })
	d := converted(t, p.options(t, table, p.dense("X", []float32{1, 0}, 2)))
	if *d.Original >= 0 || !strings.Contains(d.Text(), "warning     the model is less accurate") {
		t.Error(d.Text())
	}
}

// TestUncheckedColumns checks the warning for a table in which the targets could be standing in for
// a missing column.
func TestUncheckedColumns(t *testing.T) {
	t.Parallel()
	for columns, want := range map[string]bool{"": true, "side": false} {
		o := slope(t, 0, tableOf(scatter(60), columns, sideOf("0", "1")))
		if text := converted(t, o).Text(); strings.Contains(text, "goes unnoticed") != want {
			t.Errorf("with the targets %q:\n%s", columns, text)
		}
	}
}

// TestNumberedTargets imports a table whose targets are the indices of the named classes.
func TestNumberedTargets(t *testing.T) {
	t.Parallel()
	o := twoScores(t, "side", sideOf("0", "1"))
	o.Labels = []string{"west", "east"}
	if d := converted(t, o); *d.Original != 1 || askAt(t, d, 1, 1).Label != "east" {
		t.Error(d.Text())
	}
}

// TestSquaresOutsideRanges checks that a model of squares, such as k-means, answers a number that
// is a little outside its column's range.
func TestSquaresOutsideRanges(t *testing.T) {
	t.Parallel()
	p := &plane{}
	sum := p.dense(p.op("Mul", "X", "X"), []float32{1, 2}, 0)
	a := askAt(t, converted(t, p.options(t, tableOf(scatter(60), "", nil), sum)), 5, 1)
	if math.Abs(a.Numbers[0].Value-27) > 1e-4 {
		t.Errorf("got %+v, want 27", a)
	}
}

package importer_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

func TestProductionScores(t *testing.T) {
	t.Parallel()
	table := tableOf(scatter(60), "Risk score,side", func(u, v float64) string {
		return fmt.Sprintf("%.4f,%d", logistic(2*u+v), btoi(2*u+v > 0))
	})

	o := slope(t, 0, table)
	o.Scores.Columns = []string{"risk_score"}
	d := converted(t, o)
	if !strings.Contains(d.Text(), `match your production scores for "1" in all 60 rows`) ||
		len(d.Ignored)+len(d.Warnings) > 0 || *d.Original != 1 {
		t.Error(d.Text())
	}

	// This difference is far below the limits on a Brain's errors.
	o = slope(t, 0.01, table)
	o.Scores.Columns = []string{"Risk score"}
	_, err := importer.Convert(t.Context(), o)
	wantRefusal(t, err, "to the log-odds")

	o.Ignore, o.Scores.Columns = o.Scores.Columns, nil
	d = converted(t, o)
	if d.Scores != nil || !strings.Contains(d.Text(), "only with the ONNX file") {
		t.Error(d.Text())
	}
}

// TestReversed checks that agreeing with the trained model does not excuse a reversed one.
func TestReversed(t *testing.T) {
	t.Parallel()
	classifier := func(first, second string) spec.Options {
		return slope(t, 0, tableOf(scatter(60), "own,target", func(u, v float64) string {
			return fmt.Sprint(logistic(2*u+v), ",", sideOf(first, second)(u, v))
		}))
	}
	regression := func() spec.Options {
		p := &plane{}
		return p.options(t, tableOf(scatter(60), "own,target", func(u, v float64) string {
			return fmt.Sprintf("%.4f,%.4f", 2*u+v, math.Exp(-3*u))
		}), p.dense("X", []float32{2, 1}, 0))
	}
	points := regression()
	points.Export.Rising = "target"

	p := &plane{}
	threeClasses := p.options(t, tableOf(scatter(90), "own,target", func(u, _ float64) string {
		class := btoi(u > 0.5) + btoi(u > 1.25)
		return fmt.Sprint(class, ",", []string{"a", "c", "b"}[class])
	}), p.dense("X", []float32{0, 1, 2, 0, 0, 0}, 0, -0.5, -1.75))

	for name, o := range map[string]spec.Options{
		"numbers":       classifier("1", "0"),
		"other numbers": classifier("1", "2"),
		"names":         classifier("good", "bad"),
		"two of three":  threeClasses,
		"regression":    regression(),
		"points":        points,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o.Original = []string{"own"}
			_, err := importer.Convert(t.Context(), o)
			wantRefusal(t, err, "ranks its targets backwards")

			o.AllowReversed = true
			if text := converted(t, o).Text(); !strings.Contains(text, "warning     the model ranks") {
				t.Error(text)
			}
		})
	}
}

// TestRareGradeIsNotReversed imports a model of ordered grades that never predicts the rare last
// one. In the rows of that grade, both its odds and the middle grade's probability are highest.
func TestRareGradeIsNotReversed(t *testing.T) {
	t.Parallel()
	table := tableOf(scatter(200), "target", func(u, _ float64) string {
		return []string{"a", "b", "c"}[btoi(u > 0)+btoi(u > 1.6)]
	})
	p := &plane{}
	logits := p.dense("X", []float32{0, 2, 3, 0, 0, 0}, 0, 0, -7)

	text := converted(t, p.options(t, table, p.op("Softmax", logits))).Text()
	if strings.Contains(text, "backwards") {
		t.Error(text)
	}
}

// TestGuessedClasses checks that only labels or scores with a name settle the order of classes.
func TestGuessedClasses(t *testing.T) {
	t.Parallel()
	guessed := twoScores(t, "pd,side", func(u, v float64) string {
		return fmt.Sprint(logistic(2*u+v), ",", sideOf("east", "west")(u, v))
	})
	guessed.Scores.Columns = []string{"pd"}
	labelled, named := guessed, guessed
	labelled.Labels = []string{"east", "west"}
	named.Scores.Outputs = []string{"west"}

	for i, o := range []spec.Options{guessed, labelled, named} {
		if text := converted(t, o).Text(); strings.Contains(text, "sorted order") != (i == 0) {
			t.Errorf("import %d:\n%s", i, text)
		}
	}
}

// TestRenumberedClasses imports a model whose rare class 0 has the number 2 in the table.
func TestRenumberedClasses(t *testing.T) {
	t.Parallel()
	const bias, warning = 1.5, "1, 2, but the Brain answers 0, 1"
	rows := 0
	o := slope(t, bias, tableOf(scatter(200), "side", func(u, v float64) string {
		rows++
		if rows == 1 { // An empty cell is no third class.
			return ""
		}
		return sideOf("2", "1")(u, v+bias)
	}))
	text := converted(t, o).Text()
	if !strings.Contains(text, warning) || strings.Contains(text, "offset") {
		t.Errorf("without labels:\n%s", text)
	}

	o.Labels = []string{"2", "1"}
	text = converted(t, o).Text()
	if strings.Contains(text, "--labels") {
		t.Errorf("with labels:\n%s", text)
	}
}

func TestBiasedClassifier(t *testing.T) {
	t.Parallel()
	for bias, want := range map[float32]bool{0: false, 1.5: true} {
		o := slope(t, bias, tableOf(scatter(200), "side", sideOf("0", "1")))
		if text := converted(t, o).Text(); strings.Contains(text, "mean probability") != want {
			t.Errorf("with an offset of %v:\n%s", bias, text)
		}
	}
}

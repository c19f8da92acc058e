package parity_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
)

// An applicant is a row with the model's log-odds of the class "bad".
type applicant struct {
	index       int
	odds, years float64
	job         string
}

func (a applicant) risk() float64   { return sigmoid(a.odds) }
func (a applicant) points() float64 { return 600 + 20*math.Log2(math.Exp(-a.odds)/50) }
func (a applicant) amount() float64 { return 900 * math.Exp(a.odds) }

func sigmoid(x float64) float64 { return 1 / (1 + math.Exp(-x)) }

var applicants = func() (all []applicant) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 200 {
		job := []string{"clerk", "baker", "nurse", ""}[random.IntN(4)]
		all = append(all, applicant{i, 2*random.NormFloat64() - 3, 0.1 + random.Float64(), job})
	}
	return all
}()

type function = func(applicant) float64

func output(name string, f function) parity.Output {
	out := parity.Output{Name: name}
	for _, a := range applicants {
		out.Values = append(out.Values, float64(float32(f(a))))
	}
	return out
}

var (
	classifier = parity.Model{Classifier: true, Outputs: []parity.Output{
		output("good", func(a applicant) float64 { return 1 - a.risk() }), output("bad", applicant.risk),
	}}
	network = parity.Model{Classifier: true, Outputs: []parity.Output{
		output("good", func(applicant) float64 { return 2 }),
		output("bad", func(a applicant) float64 { return 2 + a.odds }),
	}}
	card   = parity.Model{Outputs: []parity.Output{output("points", applicant.points)}}
	tariff = parity.Model{Outputs: []parity.Output{output("premium", applicant.amount)}}
)

func table(format string, f function) *parity.Table {
	t := &parity.Table{Columns: []string{"years", "job", "score"}}
	for i, a := range applicants {
		cells := []string{fmt.Sprint(a.years), a.job, fmt.Sprintf(format, f(a))}
		t.Rows = append(t.Rows, parity.Row{Number: i + 1, Cells: cells})
	}
	return t
}

func compare(t *parity.Table, m parity.Model, o parity.Options) (*parity.Result, error) {
	o.Columns = []string{"score"}
	return parity.Compare(t, m, o)
}

// except returns the risks, with another value for some rows.
func except(rows func(applicant) bool, f function) function {
	return func(a applicant) float64 {
		if rows(a) {
			return f(a)
		}
		return a.risk()
	}
}

func halved(a applicant) float64 { return a.risk() / 2 }

func TestMatch(t *testing.T) {
	scale, err := parity.ParseScale("600, 50, 20, 500, 650")
	if err != nil {
		t.Fatal(err)
	}
	commas := table("%.3f", applicant.amount)
	for _, row := range commas.Rows {
		row.Cells[2] = strings.ReplaceAll(row.Cells[2], ".", ",")
	}
	percent := func(a applicant) float64 { return 100 * a.risk() }
	good := func(a applicant) float64 { return 1 - a.risk() }
	limited := func(a applicant) float64 { return min(max(a.points(), 500), 650) }
	truncated := func(a applicant) float64 { return math.Floor(a.points()) }

	for name, c := range map[string]struct {
		table   *parity.Table
		model   parity.Model
		options parity.Options
	}{
		"all digits":     {table: table("%v", applicant.risk), model: classifier},
		"two decimals":   {table: table("%.2f", applicant.risk), model: classifier},
		"three digits":   {table: table("%.3g", applicant.risk), model: classifier},
		"percentages":    {table: table("%.1f %%", percent), model: classifier},
		"logits":         {table: table("%v", applicant.risk), model: network},
		"whole points":   {table: table("%.0f", applicant.points), model: card},
		"cents":          {table: table("%.2f", applicant.amount), model: tariff},
		"decimal commas": {table: commas, model: tariff},
		"a named class":  {table("%v", good), classifier, parity.Options{Outputs: []string{"good"}}},
		"a scale":        {table("%.0f", limited), classifier, parity.Options{Scale: scale}},
		"a tolerance":    {table("%v", truncated), card, parity.Options{Tolerance: 1}},
	} {
		c.table.Rows[3].Cells[2] = ""
		r, err := compare(c.table, c.model, c.options)
		if err != nil || r.Rows != len(applicants)-1 || r.Named != (c.options.Outputs != nil) {
			t.Errorf("%s: got %+v, %v", name, r, err)
		}
	}
}

func TestCauses(t *testing.T) {
	for _, c := range []struct {
		model  parity.Model
		scores function
		want   string
	}{
		{classifier, func(a applicant) float64 { return 1 - a.risk() }, `--scores-of "good"`},
		{classifier, func(a applicant) float64 { return applicants[199-a.index].risk() }, "another order"},
		{classifier, func(a applicant) float64 { return max(a.risk(), 0.01) }, "range from 0.01 to"},
		{classifier, func(a applicant) float64 { return max(a.risk(), 0.01) }, "have buyers apply it"},
		{classifier, func(a applicant) float64 { return 100 * a.risk() }, "100 times"},
		{classifier, func(a applicant) float64 { return sigmoid(a.odds - 1) }, "adds -1 to the log-odds"},
		{classifier, func(a applicant) float64 { return a.odds }, "raw margins"},
		{classifier, func(a applicant) float64 { return math.Round(a.points()) }, "600 at odds of 50 to 1 and 20"},
		{classifier, func(a applicant) float64 { return sigmoid(a.odds + a.years) }, `"years" as an offset`},
		{classifier, func(a applicant) float64 { return math.Sqrt(a.risk()) }, "calibrates"},
		{classifier, except(func(a applicant) bool { return a.job == "baker" }, halved), `"baker" in the column "job"`},
		{classifier, except(func(a applicant) bool { return a.job == "" }, halved), `missing value in the column "job"`},
		{classifier, except(func(a applicant) bool { return a.index == 7 }, halved), "overridden"},
		{classifier, func(a applicant) float64 { return sigmoid(a.odds * a.years) }, "another version"},
		{card, func(a applicant) float64 { return math.Floor(a.points()) }, "--scores-tolerance 1"},
		{card, func(a applicant) float64 { return 974 - a.points() }, "opposite direction"},
		{tariff, func(a applicant) float64 { return a.amount() * a.years }, `"years" as an offset`},
	} {
		for _, format := range []string{"%v", "%.5f"} {
			_, err := compare(table(format, c.scores), c.model, parity.Options{})
			_, ok := errors.AsType[*parity.MismatchError](err)
			if !ok || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v\nwant a mismatch with %q", err, c.want)
			}
		}
	}
}

// TestSmallProbability checks that the tolerance is relative, as models of fraud need.
func TestSmallProbability(t *testing.T) {
	rare := func(a applicant) bool { return a.risk() < 0.002 }
	scores := table("%v", except(rare, func(a applicant) float64 { return 1.01 * a.risk() }))

	_, err := compare(scores, classifier, parity.Options{})
	e, ok := errors.AsType[*parity.MismatchError](err)
	if !ok {
		t.Fatalf("got %v, want a mismatch", err)
	}
	for i, d := range e.Worst {
		if !rare(applicants[d.Row-1]) || i > 0 && d.Supplied > e.Worst[i-1].Supplied {
			t.Errorf("these are not the worst rows: %v", e)
		}
	}
}

func TestInvalidScores(t *testing.T) {
	for want, scores := range map[string]*parity.Table{
		"too coarsely":   table("%.0f", applicant.risk),
		"only 0 of":      table("%v", func(applicant) float64 { return math.NaN() }),
		"write a number": table("%.2f EUR", applicant.risk),
	} {
		_, err := compare(scores, classifier, parity.Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func FuzzCompare(f *testing.F) {
	f.Add("0.5", "600,50,20")
	f.Add("1e38", "1e38,1e-300,-1e38")
	f.Add("1e-320 %", "")
	f.Add("5e-324", "1,2,3,4")
	f.Fuzz(func(t *testing.T, cell, scale string) {
		scores := table("%v", applicant.risk)
		scores.Rows[0].Cells[2] = cell
		var o parity.Options
		o.Scale, _ = parity.ParseScale(scale)

		result, mismatch := compare(scores, classifier, o)
		if _, err := json.Marshal([]any{result, mismatch}); err != nil {
			t.Error(err)
		}
	})
}

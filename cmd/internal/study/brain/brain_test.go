package brain_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/study/brain"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study"
)

const file = `{
  "study": 1, "name": "heart", "purpose": "A test", "ends": "2099-01-01",
  "sites": ["0x%040[1]d", "0x%040[2]d", "0x%040[3]d"],
  "columns": [
    {"name": "age (years)", "range": [18, 100]},
    {"name": "year", "range": [1990, 2030]},
    {"name": "chol", "cuts": [5.2, 6.2]},
    {"name": "smoker", "values": ["never", "former", "1-2 a day"]},
    {"name": "grade", "values": ["2", "1"]},
    {"name": "cost", "range": [0, 100000]},
    {"name": "ill", "values": ["well", "ill"]}
  ],
  "analyses": [{"count": ["ill"]}]
}`

func parse(t *testing.T) *study.Study {
	t.Helper()
	s, err := study.Parse(fmt.Appendf(nil, file, 1, 2, 3))
	must(t, err)
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fitted returns a regression whose coefficients are those of [score], times a factor.
func fitted(kind study.Kind, outcome string, factor float64) study.Result {
	fit := &study.Fit{}
	add := func(column, level string, value float64) {
		fit.Terms = append(fit.Terms, study.Term{
			Column: column, Level: level, Estimate: study.Estimate{Value: factor * value},
		})
	}
	add("", "", 36.5)
	add("age (years)", "", 0.05)
	add("year", "", -0.02)
	add("chol", "5.2 to <6.2", 0.4)
	add("chol", ">=6.2", 1.1)
	add("smoker", "former", 0.3)
	add("smoker", "1-2 a day", 0.9)
	add("grade", "1", -0.7)
	return study.Result{
		Kind: kind, Outcome: outcome, Fit: fit,
		Columns: []string{"age (years)", "year", "chol", "smoker", "grade"},
	}
}

type patient struct {
	age, year, chol float64
	smoker, grade   string
}

func (p patient) request() []byte {
	return fmt.Appendf(nil,
		`{"features": {"age (years)": %v, "year": %v, "chol": %v}, "smoker": %q, "grade": %q}`,
		p.age, p.year, p.chol, p.smoker, p.grade)
}

func score(p patient) float64 {
	s := 36.5 + 0.05*p.age - 0.02*p.year
	if p.chol >= 6.2 {
		s += 1.1
	} else if p.chol >= 5.2 {
		s += 0.4
	}
	return s + map[string]float64{"former": 0.3, "1-2 a day": 0.9}[p.smoker] +
		map[string]float64{"1": -0.7}[p.grade]
}

// patients have every value of each choice, the ends of each range, and both sides of each cut.
func patients() []patient {
	return []patient{
		{18, 2030, -40, "never", "1"},
		{100, 1990, 9000, "1-2 a day", "2"},
		{61.5, 2011, 5.2, "former", "2"},
		{61.5, 2011, 5.19999, "former", "2"},
		{74, 2020, 6.2, "never", "1"},
		{70, 2020, 6.19999, "1-2 a day", "1"},
	}
}

func build(t *testing.T, result study.Result) *report.Report {
	t.Helper()
	model, err := brain.Choose(parse(t), &study.Results{Analyses: []study.Result{result}}, 0, false)
	must(t, err)
	r, err := model.Import(t.Context(), "heart@00", spec.Options{Name: "risk", Out: t.TempDir()})
	must(t, err)
	return r
}

// serve registers a Brain on a new node, and returns a function that asks it under encryption.
func serve(t *testing.T, r *report.Report) func([]byte) client.Answer {
	t.Helper()
	engine, err := native.New(native.Options{})
	must(t, err)
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Engine, o.AllowInsecureParams = engine, false
	})
	store := client.NewMemStore()
	must(t, client.UseIdentity(store, node.Admin.Key))
	c, err := client.New(client.Config{Node: node.URL, Store: store})
	must(t, err)
	t.Cleanup(c.Close)
	module, err := os.ReadFile(r.ModulePath)
	must(t, err)
	weights, err := os.ReadFile(strings.TrimSuffix(r.ModulePath, ".wasm") + ".model")
	must(t, err)
	_, err = admin.New(c).Register(t.Context(), 1, module, weights)
	must(t, err)
	must(t, admin.New(c).Activate(t.Context(), 1, r.Module))
	opened, err := c.Open(t.Context(), r.Name, client.OpenOptions{Attest: client.AttestNone})
	must(t, err)
	return func(request []byte) client.Answer {
		result, err := opened.Ask(t.Context(), request)
		must(t, err)
		return result.Answer
	}
}

func numberOf(a client.Answer, name string) float64 {
	for _, n := range a.Numbers {
		if n.Name == name {
			return n.Value
		}
	}
	return math.NaN()
}

func TestLogisticAnswersFollowTheCoefficients(t *testing.T) {
	t.Parallel()
	slowtest.Heavy(t)
	r := build(t, fitted(study.Logistic, "ill", 1))
	ask := serve(t, r)
	for _, p := range patients() {
		want, label := 1/(1+math.Exp(-score(p))), "well"
		if want > 0.5 {
			label = "ill"
		}
		if a := ask(p.request()); a.Label != label || !(math.Abs(numberOf(a, "ill")-want) < 1e-3) {
			t.Errorf("%+v: got %+v, want %s and %.5f", p, a, label, want)
		}
	}

	data, err := os.ReadFile(filepath.Join(strings.TrimSuffix(r.ModulePath, ".wasm"), "about.json"))
	must(t, err)
	var texts about.Section
	must(t, json.Unmarshal(data, &texts))
	inputs := texts.Languages["en"].Inputs
	if age := inputs["age (years)"]; *age.Min != 18 || *age.Max != 100 || inputs["chol"].Max != nil {
		t.Errorf("the ranges are not the study's: %s", data)
	}
}

func TestCalibratedBrainHasTheSitesIntercept(t *testing.T) {
	t.Parallel()
	slowtest.Heavy(t)
	result := fitted(study.Linear, "cost", 1)
	result.Fit.BySite, result.Fit.Terms = true, result.Fit.Terms[1:]
	model, err := brain.Choose(parse(t), &study.Results{Analyses: []study.Result{result}}, 0, true)
	must(t, err)

	const surcharge = 20
	table := "age (years),year,chol,smoker,grade,cost\n"
	for _, p := range patients() {
		table += fmt.Sprintf("%v,%v,%v,%s,%s,%v\n", p.age, p.year, p.chol, p.smoker, p.grade,
			score(p)+surcharge)
	}
	_, err = model.Calibrate(strings.NewReader(table), study.ReadOptions{})
	must(t, err)

	r, err := model.Import(t.Context(), "heart@00", spec.Options{Name: "risk", Out: t.TempDir()})
	must(t, err)
	p := patients()[2]
	if got := numberOf(serve(t, r)(p.request()), "cost"); !(math.Abs(got-score(p)-surcharge) < 0.01) {
		t.Errorf("got %v, want %v", got, score(p)+surcharge)
	}
}

func TestLinearAnswersFollowTheCoefficients(t *testing.T) {
	t.Parallel()
	slowtest.Only(t)
	const factor = 1000
	ask := serve(t, build(t, fitted(study.Linear, "cost", factor)))
	for _, p := range patients() {
		want := factor * score(p)
		if a := ask(p.request()); a.Label != "" || !(math.Abs(numberOf(a, "cost")-want) < 5) {
			t.Errorf("%+v: got %+v, want %.1f", p, a, want)
		}
	}
}

// TestUnusualModels imports models with one kind of predictor, and with an outcome so rare that the
// label never changes.
func TestUnusualModels(t *testing.T) {
	t.Parallel()
	slowtest.Only(t)
	for _, kind := range []study.Kind{study.Linear, study.Logistic} {
		for _, column := range []string{"age (years)", "chol", "smoker", "grade"} {
			t.Run(string(kind)+" "+column, func(t *testing.T) {
				t.Parallel()
				outcome := map[study.Kind]string{study.Linear: "cost", study.Logistic: "ill"}[kind]
				r := fitted(kind, outcome, 1)
				terms := []study.Term{{Estimate: study.Estimate{Value: -9}}}
				for _, term := range r.Fit.Terms {
					if term.Column == column {
						terms = append(terms, term)
					}
				}
				r.Columns, r.Fit.Terms = []string{column}, terms
				if got := build(t, r); got.Regression != (kind == study.Linear) || got.All.Differ > 0 {
					t.Error(got.Text())
				}
			})
		}
	}
}

func TestChoose(t *testing.T) {
	t.Parallel()
	count, good := study.Result{Kind: study.Count}, fitted(study.Linear, "cost", 1)
	for want, c := range map[string]struct {
		analyses []study.Result
		number   int
	}{
		"the study has none":    {[]study.Result{count}, 0},
		"one of [2 3]":          {[]study.Result{count, good, good}, 0},
		"one of [2]":            {[]study.Result{count, good}, 1},
		"has no intercept":      {[]study.Result{{Fit: &study.Fit{BySite: true}}}, 0},
		"for a Brain: singular": {[]study.Result{good, {Fit: &study.Fit{Problem: "singular"}}}, 2},
	} {
		_, err := brain.Choose(parse(t), &study.Results{Analyses: c.analyses}, c.number, false)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

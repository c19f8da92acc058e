package importer_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

const cardFile = "../pmml/testdata/card.pmml"

const motorTariff = `variable,bin,variable 2,bin 2,factor
base,,,,300
age,"(17, 23.75]",,,2
age,> 23.75,,,1
area,A,,,1
area,B,,,1.5
area,A,power,9,1.2
area,A,power,4,1
area,B,power,else,1
area,A,power,else,1
years,exposure,,,
`

// additiveOptions returns the options that seal a model with some content.
func additiveOptions(t *testing.T, name, content string) spec.Options {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return sealed(spec.Options{Model: path, Agree: spec.DefaultAgree, ChooseBits: true})
}

// checkAnswers compares the only number of some answers. NaN stands for a refusal.
func checkAnswers(t *testing.T, d *importer.Draft, want map[string]float64) {
	t.Helper()
	for request, v := range want {
		answer, err := d.Ask(request)
		if (err != nil) != math.IsNaN(v) || err == nil && math.Abs(answer.Numbers[0].Value-v) > 1e-4*v {
			t.Errorf("%s: got %v, %v; want %v", request, answer.Numbers, err, v)
		}
	}
}

func TestTableOfFactors(t *testing.T) {
	t.Parallel()
	quote := func(age float64, area string, power, years float64) string {
		return fmt.Sprintf(`{"area": %q, "features": {"age": %v, "power": %v, "years": %v}}`, area, age,
			power, years)
	}
	want := map[string]float64{
		quote(23.75, "A", 4, 1): 600, quote(23.750000000000004, "B", 9, 0.5): 225,
		quote(1e9, "A", 9, 0.003): 1.08, quote(30, "A", 8.999, 1): 300,
		quote(17, "A", 4, 1): math.NaN(), quote(30, "C", 4, 1): math.NaN(),
		quote(30, "A", 4, 11): math.NaN(), quote(30, "A", 4, 0): math.NaN(),
	}

	o := additiveOptions(t, "motor.csv", motorTariff)
	d := converted(t, o)
	checkAnswers(t, d, want)
	if !d.Sealed.Exact || len(d.Plans) != 3 || !d.Sealed.Linear || d.Sealed.CopyAnswers != 8 {
		t.Error(d.Text())
	}
	if public := d.Recipe().Text() + d.Text(); strings.Contains(public, "23.7") {
		t.Errorf("the edge of a band is public:\n%s", public)
	}

	o.Sealed = false
	checkAnswers(t, converted(t, o), want)
}

// The Python package describes a spline that begins at 0 by the largest negative number.
func TestRangeHasNoNegativeZero(t *testing.T) {
	t.Parallel()
	const tariff = "variable,bin,factor\nbase,,300\nage,\"(-5e-324, 8)\",1\nage,\"[8, 15]\",2\n"
	d := converted(t, additiveOptions(t, "pets.csv", tariff))

	if got, want := d.Additive.Accepted, []string{"0 <= age <= 15"}; !slices.Equal(got, want) {
		t.Errorf("the report accepts %q, want %q", got, want)
	}
}

// A hand-written tariff has reasons, and a recipe, which controls need.
func TestRulesWithReasons(t *testing.T) {
	t.Parallel()
	o := additiveOptions(t, "card.json", `{"rules": 1,
"columns": [{"name": "age", "min": 18, "max": 99}, {"name": "home", "values": ["rent", "own"]},
  {"name": "claims", "min": 0, "max": 9, "optional": true}],
"sum": [500, {"column": "age", "from": {"18": 10, "25": 40}},
  {"column": "home", "table": {"own":
    {"column": "claims", "from": {"0": 60, "1": 35}, "missing": 20}}, "else": 0}]}`)
	o.Reasons = []spec.Reason{{Name: "Record", Columns: []string{"home", "claims"}}}
	if refusal := treeRefusal(t, o); !strings.Contains(refusal, "--adverse low") {
		t.Error(refusal)
	}
	o.Adverse = "low"
	if refusal := treeRefusal(t, o); !strings.Contains(refusal, "--training-rows") {
		t.Error(refusal)
	}

	o.TrainingRows = additiveOptions(t, "rows.csv", "age,home,claims\n20,own,0\n30,rent,\n40,own,2\n").Model
	d := converted(t, o)
	checkAnswers(t, d, map[string]float64{
		`{"home": "own", "features": {"age": 24, "claims": 0}}`:  570,
		`{"home": "own", "features": {"age": 25}}`:               560,
		`{"home": "rent", "features": {"age": 25, "claims": 1}}`: 540,
		`{"home": "rent", "features": {"age": 25.5}}`:            math.NaN(),
	})
	if r := d.Sealed.Reasons; !slices.Equal(r.Groups, []string{"Record", "age"}) || r.FitError != 0 {
		t.Errorf("got the reasons %+v", r)
	}
}

func TestScorecardInPMML(t *testing.T) {
	t.Parallel()
	o := additiveOptions(t, "card.xml", string(read(t, cardFile)))
	d := converted(t, o)

	answer, err := d.Ask(`{"features": {"age": 25, "income": -1}}`)
	if err != nil || answer.Numbers[0].Value != 562 {
		t.Errorf("got %v, %v; want exactly 562", answer, err)
	}
	codes := []string{"Age", "No income given", "Low income", "Housing"}
	if r := d.Sealed.Reasons; !slices.Equal(r.Groups, codes) || !r.Low || d.Additive.Verified != 2 {
		t.Error(d.Text())
	}

	o = additiveOptions(t, "card.xml", strings.Replace(string(read(t, cardFile)), ">590<", ">591<", 1))
	if refusal := treeRefusal(t, o); !strings.Contains(refusal, "row 1 of ModelVerification") {
		t.Error(refusal)
	}
}

// regressionOf returns a PMML file with some predictors of x and y, which lie between 0 and 1.
func regressionOf(predictors string) string {
	const field = `<DataField name=%q dataType="double">
<Interval closure="closedClosed" leftMargin="0" rightMargin="1"/></DataField>`
	return "<PMML><DataDictionary>" + fmt.Sprintf(field, "x") + fmt.Sprintf(field, "y") +
		`</DataDictionary><RegressionModel functionName="regression"><MiningSchema>
<MiningField name="x"/><MiningField name="y"/></MiningSchema><RegressionTable intercept="1">` +
		predictors + "</RegressionTable></RegressionModel></PMML>"
}

// The steps of this curve are much coarser than the noise of encryption.
func TestEveryPlanStatesTheApproximation(t *testing.T) {
	t.Parallel()
	o := additiveOptions(t, "steep.pmml",
		regressionOf(`<NumericPredictor name="x" exponent="0.3" coefficient="1"/>`))
	o.MaxError = 1
	d := converted(t, o)

	stated := d.StatedErrors()
	if len(stated) != 3 || d.Additive.Error < 0.01 || slices.Min(stated) < d.Additive.Error {
		t.Errorf("the Plans state %v, but the curve is off by up to %v", stated, d.Additive.Error)
	}
}

func TestProductNeedsConsent(t *testing.T) {
	t.Parallel()
	o := additiveOptions(t, "product.pmml", regressionOf(
		`<PredictorTerm coefficient="3"><FieldRef field="x"/><FieldRef field="y"/></PredictorTerm>`))
	o.Ranges = map[string][2]float64{"x*y": {0, 1}}
	if refusal := treeRefusal(t, o); !strings.Contains(refusal, "the public formula x * y") {
		t.Error(refusal)
	}

	o.PublicProducts = true
	checkAnswers(t, converted(t, o), map[string]float64{
		`{"features": {"x": 0.5, "y": 0.3}}`: 1.45, `{"features": {"x": 2, "y": 0.3}}`: math.NaN(),
	})
}

package study

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
)

const (
	exposureColumns = `{"name": "exposed", "values": ["no", "yes"]},
{"name": "ill", "values": ["no", "yes"]}`
	exposureFit = `{"logistic": "ill", "on": "exposed"}`
)

// exposures returns a table for each site with the rows no/no, no/yes, yes/no and yes/yes.
func exposures(t *testing.T, file string, sites ...[4]int) (tables []*Table) {
	t.Helper()
	for _, counts := range sites {
		var rows []string
		for i, row := range []string{"no,no", "no,yes", "yes,no", "yes,yes"} {
			rows = append(rows, slices.Repeat([]string{row}, counts[i])...)
		}
		tables = append(tables, mustRead(t, mustParse(t, file), "exposed,ill", rows...))
	}
	return tables
}

func TestChoicesGiveTheExactFit(t *testing.T) {
	t.Parallel()
	for _, file := range []string{
		currentFile(exposureColumns, exposureFit),
		sitesFile(exposureColumns, exposureFit+`, {"count": ["ill", "exposed"]}`),
	} {
		// The sites' rates of the outcome are 8, 50 and 95 %.
		joint, _ := rehearse(t, exposures(t, file, [4]int{170, 12, 14, 4}, [4]int{60, 40, 40, 60},
			[4]int{3, 17, 7, 173})...)
		f := joint.Analyses[0].Fit
		near(t, "log odds ratio", []float64{f.Terms[1].Value, f.Terms[1].SE}, []float64{
			math.Log(233.0 * 237 / (69 * 61)), math.Sqrt(1/233.0 + 1/237.0 + 1/69.0 + 1/61.0),
		}, 1e-9)
		if f.Approximate {
			t.Errorf("got %+v", f)
		}
	}
	s := mustParse(t, currentFile(heartColumns, `{"logistic": "ill", "on": ["chol", "sex"]}`))
	joint, pooled := rehearse(t, threeSites(t, s, heartRows(t))...)
	for i, want := range pooled.Analyses[0].Fit.Terms {
		got := joint.Analyses[0].Fit.Terms[i]
		near(t, got.Name, []float64{got.Value, got.SE}, []float64{want.Value, want.SE}, 1e-8)
	}
}

func TestSeparationIsNamed(t *testing.T) {
	t.Parallel()
	const named = `"exposed: yes" separates the outcomes: all 39 rows with it have "ill: yes"`
	for file, want := range map[string]string{
		currentFile(exposureColumns, exposureFit):                                             named,
		currentFile(exposureColumns, `{"logistic": "ill", "on": "exposed", "by_site": true}`): named,
		sitesFile(exposureColumns, exposureFit+`, {"count": ["exposed", "ill"]}`):             named,

		sitesFile(exposureColumns, exposureFit): `"exposed: yes" seems to separate`,
	} {
		site := [4]int{120, 80, 0, 13}
		joint, _ := rehearse(t, exposures(t, file, site, site, site)...)
		if f := joint.Analyses[0].Fit; f.Terms != nil || !strings.HasPrefix(f.Problem, want) {
			t.Errorf("got %+v, want %q", f, want)
		}
	}
}

func TestSeparationByACombination(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(exposureColumns+`, {"name": "stage", "values": ["I", "II", "III"]}`,
		`{"logistic": "ill", "on": ["exposed", "stage"]}`))
	// Each value that occurs has both outcomes, but the first and the last combination have only one.
	rows := strings.Fields("no,III,no no,II,no no,II,yes yes,III,no yes,III,yes yes,II,yes")
	joint, _ := rehearse(t, mustRead(t, s, "exposed,stage,ill", slices.Repeat(rows, 30)...))
	if f := joint.Analyses[0].Fit; f.Terms != nil || !strings.HasPrefix(f.Problem, "a combination") {
		t.Errorf("got %+v", f)
	}
}

func TestSeparatedValueLeavesTheOtherEstimates(t *testing.T) {
	t.Parallel()
	const analysis = `{"logistic": "ill", "on": ["chol", "sex"]}`
	_, want := rehearse(t, mustRead(t, mustParse(t, currentFile(heartColumns, analysis)), heartHeader,
		heartRows(t)...))
	s := mustParse(t, currentFile(strings.Replace(heartColumns, "240]", "240, 400]", 1), analysis))
	rows := append(heartRows(t), "50,500,male,70,yes", "50,500,female,70,yes", "50,500,male,70,yes")
	joint, _ := rehearse(t, mustRead(t, s, heartHeader, rows...))
	f := joint.Analyses[0].Fit
	if len(f.Terms) != 4 || len(f.Separated) != 1 || len(f.Omitted) != 0 || f.Rows != 120 ||
		f.Events != 59 {
		t.Fatalf("got %+v", f)
	}
	for i, term := range want.Analyses[0].Fit.Terms {
		near(t, term.Name, []float64{f.Terms[i].Value}, []float64{term.Value}, 1e-8)
	}
}

// simulated returns sites whose log odds are an intercept of their own plus effect times each of
// two numbers.
func simulated(
	t *testing.T, seed uint64, rows int, effect float64, intercepts ...float64,
) []*Table {
	t.Helper()
	s := mustParse(t, currentFile(`{"name": "a", "range": [-9, 9]}, {"name": "b", "range": [-9, 9]},
{"name": "ill", "values": ["false", "true"]}`, `{"logistic": "ill", "on": ["a", "b"]},
{"logistic": "ill", "on": ["a", "b"], "by_site": true}`))
	random := learn.NewRandom(seed)
	uniform := func() float64 { return float64(random.Uint64()>>11) / (1 << 53) }
	var tables []*Table
	for _, intercept := range intercepts {
		lines := make([]string, rows)
		for i := range lines {
			a, b := 4*uniform()-2+intercept/4, 4*uniform()-2
			lines[i] = fmt.Sprintf("%.4f,%.4f,%t", a, b, uniform() < sigmoid(intercept+effect*(a+b)))
		}
		tables = append(tables, mustRead(t, s, "a,b,ill", lines...))
	}
	return tables
}

func TestApproximationIsRightOrWithheld(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		rows       int
		effect     float64
		intercepts []float64
		// problems has a part of the problem across sites and of that within them, or "".
		problems [2]string
	}{
		"equal sites":    {200, 0.7, []float64{0, 0, 0}, [2]string{}},
		"eight sites":    {300, 0.7, make([]float64, 8), [2]string{}},
		"unequal rates":  {300, 0.5, []float64{-2, 0, 2}, [2]string{`"by_site": true`, ""}},
		"strong effects": {200, 12, []float64{0, 0, 0}, [2]string{"nearly separate", "nearly separate"}},
		"small sites":    {12, 0.3, make([]float64, 20), [2]string{"one round", "one round"}},
	} {
		for seed := range uint64(3) {
			joint, pooled := rehearse(t, simulated(t, seed, c.rows, c.effect, c.intercepts...)...)
			for i, want := range c.problems {
				f := joint.Analyses[i].Fit
				if !strings.Contains(f.Problem, want) || (want == "") != (f.Terms != nil) {
					t.Errorf("%s, seed %d, analysis %d: got %+v", name, seed, i, f)
					continue
				}
				for k, term := range f.Terms {
					exact := pooled.Analyses[i].Fit.Terms[k]
					near(t, name, []float64{term.Value, term.SE}, []float64{exact.Value, exact.SE}, exact.SE/2)
				}
			}
		}
	}
}

func TestSiteWithOneOutcomeWithholdsACommonIntercept(t *testing.T) {
	t.Parallel()
	site := simulated(t, 1, 300, 0.5, -12)[0]
	_, across, err := site.surrogateSums(site.study.Analyses[0])
	_, within, errWithin := site.surrogateSums(site.study.Analyses[1])
	if err = errors.Join(err, errWithin); err != nil || across[2]-within[2] < curvatureLimit*SitesMax {
		t.Errorf("got %v and %v: %v", across, within, err)
	}
}

func TestImpossibleSumsOfVersion2(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(heartColumns,
		heartAnalyses+`, {"logistic": "ill", "on": ["chol", "sex"]}`))
	honest := total(t, threeSites(t, s, heartRows(t))...)
	if _, err := s.Solve(honest, 3); err != nil || len(s.Labels()) != len(honest) {
		t.Fatalf("%d labels for %d sums: %v", len(s.Labels()), len(honest), err)
	}
	for i, label := range s.Labels() {
		sum := slices.Clone(honest)
		sum[i] = encode(fromFloat(1e9))
		if _, err := s.Solve(sum, 3); !errors.Is(err, ErrImpossible) {
			t.Errorf("%s: got the error %v", label, err)
		}
	}
}

func TestExactFitChecksItsCombinations(t *testing.T) {
	t.Parallel()
	rows := []string{"1,1,1,0"}
	for i := range 56 {
		rows = append(rows, fmt.Sprintf("%d,%d,%d,%d", i%7&1, i%7>>1&1, i%7>>2, i/7%2))
	}
	var columns []string
	for _, name := range []string{"a", "b", "c", "y"} {
		columns = append(columns, `{"name": `+strconv.Quote(name)+`, "values": [0, 1]}`)
	}
	s := mustParse(t, currentFile(strings.Join(columns, ","),
		`{"logistic": "y", "on": ["a", "b", "c"]}`))
	got := strings.Join(mustRead(t, s, "a,b,c,y", rows...).Disclosures(), " ")
	if !strings.Contains(got, "Only 1 row has a = 1, b = 1, c = 1") {
		t.Errorf("got %q", got)
	}
}

// Stored results depend on the layout of version 2, and verify solves them on any machine.
func TestVersion2IsFrozen(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(heartColumns, `{"mean": "age"},
{"logistic": "ill", "on": ["chol", "sex"]}, {"logistic": "ill", "on": "age"}`))
	site := mustRead(t, s, heartHeader, slices.Repeat(heartRows(t), 2)...)
	sum := total(t, site, site, site)
	// The last bits of a site's approximation may depend on its machine.
	for i := len(sum) - 12; i < len(sum); i++ {
		sum[i] = encode(fromFloat(math.Round(toFloat(decode(sum[i]))*256) / 256))
	}
	r, err := s.Solve(sum, 3)
	if err != nil || !r.Analyses[2].Fit.Checked {
		t.Fatalf("got %+v, %v", r, err)
	}
	data, err := json.Marshal([]any{s.Labels(), s.Format(sum), r})
	const want = "sha256:88183a961f62e14748d831799622e4095cec831475489a1c470d23f56e2ff980"
	if got := abi.SumDigest(data).String(); err != nil || got != want {
		t.Errorf("got %s, %v for %s", got, err, data)
	}
}

package study

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// reference returns an entry of testdata/reference.json. Its values are those of statsmodels 0.15
// (OLS, Logit, DescrStatsW) on rows.csv, of SciPy for the distributions, and of an independent
// NumPy implementation for the logistic regression in one round.
func reference[T any](t *testing.T, name string) (v T) {
	t.Helper()
	data, err := os.ReadFile("testdata/reference.json")
	var entries map[string]json.RawMessage
	err = errors.Join(err, json.Unmarshal(data, &entries), json.Unmarshal(entries[name], &v))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// checkTerms compares the last terms with rows of value, SE, interval and p, or their beginnings.
func checkTerms(t *testing.T, f *Fit, name string, tolerance float64) {
	t.Helper()
	want := reference[[][]float64](t, name)
	if len(f.Terms) < len(want) {
		t.Fatalf("%s: got %+v", name, f)
	}
	for i, term := range f.Terms[len(f.Terms)-len(want):] {
		got := []float64{term.Value, term.SE, term.Interval.Low, term.Interval.High, *term.P}
		near(t, name+", "+term.Name, got, want[i], tolerance)
	}
}

func TestResultsMatchStatsmodels(t *testing.T) {
	t.Parallel()
	joint, pooled := rehearse(t, threeSites(t, heart(t), heartRows(t))...)
	for _, r := range []*Results{joint, pooled} {
		for i, want := range reference[[]int64](t, "counts") {
			if c := r.Analyses[0].Cells[i]; c.Count != want {
				t.Errorf("got %+v, want %d rows", c, want)
			}
		}
		for i, want := range reference[[][]float64](t, "means") {
			m := r.Analyses[1].Cells[i].Mean
			near(t, "mean", []float64{m.Value, m.SE, m.Interval.Low, m.Interval.High}, want, 1e-10)
		}
		f := r.Analyses[2].Fit
		checkTerms(t, f, "linear", 1e-10)
		near(t, "fit", []float64{float64(f.DF), f.Sigma, f.R2}, reference[[]float64](t, "fit"), 1e-10)
		checkTerms(t, r.Analyses[3].Fit, "linear_by_site", 1e-10)
	}
	checkTerms(t, pooled.Analyses[4].Fit, "pooled_logistic", 1e-8)
	checkTerms(t, joint.Analyses[4].Fit, "logistic", 1e-8)
	checkTerms(t, joint.Analyses[5].Fit, "logistic_by_site", 1e-8)
	for _, term := range joint.Analyses[4].Fit.Terms {
		near(t, "odds ratio", []float64{term.OddsRatio.Value, term.OddsRatio.Interval.High},
			[]float64{math.Exp(term.Value), math.Exp(term.Interval.High)}, 1e-13)
	}
}

func TestDistributionsMatchSciPy(t *testing.T) {
	t.Parallel()
	for _, r := range reference[[][]float64](t, "student") {
		df := int64(r[0])
		near(t, fmt.Sprint(r), []float64{studentTail(r[1], df) / r[2], studentQuantile(df)},
			[]float64{1, r[3]}, 1e-8)
	}
	for _, r := range reference[[][]float64](t, "normal") {
		near(t, fmt.Sprint(r), []float64{normalTail(r[0]) / r[1]}, []float64{1}, 1e-11)
	}
}

func TestLogisticWithUnusualSite(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(cells []string){
		"separated":   func(c []string) { c[4] = strconv.FormatBool(c[0] >= "55") },
		"only_male":   func(c []string) { c[2] = "male" },
		"only_female": func(c []string) { c[2] = "female" },
	} {
		rows := heartRows(t)
		for i, row := range rows[:40] {
			cells := strings.Split(row, ",")
			change(cells)
			rows[i] = strings.Join(cells, ",")
		}
		joint, _ := rehearse(t, threeSites(t, heart(t), rows)...)
		checkTerms(t, joint.Analyses[4].Fit, name, 1e-6)
	}
}

func TestLogisticHasNoIntervalsAboveFiveSites(t *testing.T) {
	t.Parallel()
	site := mustRead(t, heart(t), heartHeader, heartRows(t)...)
	for sites, want := range map[int]bool{5: true, 6: false} {
		r, err := site.study.Solve(total(t, slices.Repeat([]*Table{site}, sites)...), sites)
		if err != nil {
			t.Fatal(err)
		}
		f := r.Analyses[4].Fit
		if term := f.Terms[1]; !f.Approximate || (term.Interval != nil) != want ||
			(term.P != nil) != want || (term.OddsRatio.Interval != nil) != want {
			t.Errorf("%d sites: %+v", sites, term)
		}
	}
}

func TestUndeterminedRegression(t *testing.T) {
	t.Parallel()
	rows := heartRows(t)
	for i, row := range rows {
		cells := strings.Split(row, ",")
		cells[0] = map[string]string{"female": "40", "male": "50"}[cells[2]]
		rows[i] = strings.Join(cells, ",")
	}
	joint, pooled := rehearse(t, threeSites(t, heart(t), rows)...)
	for _, a := range slices.Concat(joint.Analyses[2:], pooled.Analyses[2:]) {
		if a.Fit.Terms != nil || !strings.HasPrefix(a.Fit.Problem, `"age" `) {
			t.Errorf("%s: %+v", a.Title, a.Fit)
		}
	}
}

// A declared value that no row has changes no estimate.
func TestUnusedValueIsOmitted(t *testing.T) {
	t.Parallel()
	analyses := heartAnalyses + `, {"logistic": "ill", "on": ["chol", "sex"]}`
	for _, file := range []func(string, string) string{sitesFile, currentFile} {
		run := func(columns string) (joint, pooled *Results) {
			return rehearse(t, threeSites(t, mustParse(t, file(columns, analyses)), heartRows(t))...)
		}
		joint, pooled := run(heartColumns)
		for unused, columns := range map[string]string{
			"chol: >=400": strings.Replace(heartColumns, "240]", "240, 400]", 1),
			"sex: other":  strings.Replace(heartColumns, `["fe`, `["other", "fe`, 1),
		} {
			ours, theirs := run(columns)
			want := slices.Concat(joint.Analyses[2:], pooled.Analyses[2:])
			for i, a := range slices.Concat(ours.Analyses[2:], theirs.Analyses[2:]) {
				if want[i].Fit.Problem != "" && a.Fit.Problem != "" {
					continue
				}
				if !slices.Equal(a.Fit.Omitted, []string{unused}) ||
					len(a.Fit.Terms) != len(want[i].Fit.Terms) {
					t.Fatalf("%s: %+v", a.Title, a.Fit)
				}
				// The prior of a site's own fit depends on the number of terms.
				tolerance := map[bool]float64{false: 1e-8, true: 0.1}[a.Fit.Approximate]
				for k, term := range want[i].Fit.Terms {
					near(t, a.Title, []float64{a.Fit.Terms[k].Value}, []float64{term.Value}, tolerance)
					if a.Fit.Terms[k].Reference != term.Reference {
						t.Errorf("%s: %+v", a.Title, a.Fit.Terms[k])
					}
				}
			}
		}
	}
}

// The owner chooses the ranges. If they changed how rows are rounded, the low bits of the sums
// would tell him more than the sums: see [Table.integers].
func TestRangesDoNotChangeExactResults(t *testing.T) {
	t.Parallel()
	want, _ := rehearse(t, threeSites(t, heart(t), heartRows(t))...)
	wide := mustParse(t, sitesFile(strings.NewReplacer("[18, 100]", "[-7, 123456789]",
		"[30, 200]", "[0.1, 987654321]").Replace(heartColumns), heartAnalyses))
	got, _ := rehearse(t, threeSites(t, wide, heartRows(t))...)
	if equal, worst := distance(got, want); !equal || worst > 1e-15 {
		t.Errorf("counts equal: %t; distance %g", equal, worst)
	}
}

func TestManySites(t *testing.T) { t.Parallel(); checkManySites(t, 1200) }

func TestManySitesAndRows(t *testing.T) {
	t.Parallel()
	slowtest.Only(t)
	checkManySites(t, 250_000)
}

func checkManySites(t *testing.T, largest int) {
	t.Helper()
	s, rows := heart(t), heartRows(t)
	many := slices.Repeat(rows, largest/len(rows)+1)[:largest]
	tables := []*Table{mustRead(t, s, heartHeader, many...)}
	for i := range SitesMax - 1 {
		tables = append(tables, mustRead(t, s, heartHeader, rows[i:i+50]...))
	}
	if equal, worst := distance(rehearse(t, tables...)); !equal || worst > 1e-10 {
		t.Errorf("counts equal: %t; distance %g", equal, worst)
	}
}

func TestImpossibleSums(t *testing.T) {
	t.Parallel()
	s := heart(t)
	honest := total(t, threeSites(t, s, heartRows(t))...)
	check := func(name string, changes map[int]fr.Element) {
		t.Helper()
		sum := slices.Clone(honest)
		for i, e := range changes {
			sum[i].Add(&sum[i], &e)
		}
		if r, err := s.Solve(sum, 3); !errors.Is(err, ErrImpossible) || r != nil {
			t.Errorf("%s: got the error %v", name, err)
		}
	}
	var half fr.Element
	half.SetBigInt(new(big.Int).Rsh(fr.Modulus(), 1))
	for i, label := range s.Labels() {
		check("half the modulus in "+label, map[int]fr.Element{i: half})
	}
	at := func(label string) int { return slices.Index(s.Labels(), label) }
	integer := func(n int64) fr.Element { return *new(fr.Element).SetInt64(n) }
	fixed := func(v float64) fr.Element { return encode(fromFloat(v)) }
	for name, changes := range map[string]map[int]fr.Element{
		"a negative count":    {1: integer(-99), 2: integer(99), 3: integer(99), 4: integer(-99)},
		"other margins":       {1: integer(-1), 2: integer(1)},
		"a negative variance": {at("sum of scaled age: ill = no"): fixed(-30)},
		"a wide variance":     {at("sum of squares of scaled age: ill = no"): fixed(100)},
		"other rows":          {at("linear weight: (1) x (1)"): fixed(1)},
		"half an indicator":   {at("linear weight: (sex: male) x (sex: male)"): fixed(0.5)},
		"a wide outcome":      {at("linear weight: (weight) x (weight)"): fixed(120)},
		"a correlation of 2":  {at("linear weight: (age) x (weight)"): fixed(60)},
		"no information":      {at("logistic ill: (age) x (age)"): fixed(-10)},
	} {
		check(name, changes)
	}
	counts := mustParse(t, sitesFile(heartColumns, `{"count": "sex"}`))
	for _, sum := range [][]int64{{9, 4, 4}, {2, 1, 1}, {1 << 40, 1 << 40, 0}, {9, 9}} {
		if _, err := counts.Solve(appendCounts(nil, sum...), 3); !errors.Is(err, ErrImpossible) {
			t.Errorf("%v: got the error %v", sum, err)
		}
	}
}

// Verify computes the results again, perhaps on another architecture, so all their bits are fixed.
func TestResultsAreReproducible(t *testing.T) {
	t.Parallel()
	s := mustParse(t, sitesFile(heartColumns,
		`{"mean": "age"}, {"linear": "weight", "on": ["age", "sex"]},
{"logistic": "ill", "on": "age"}`))
	sum := total(t, threeSites(t, s, heartRows(t))...)
	// A site's own logistic sums may depend on its machine.
	for i, v := range []float64{25.5, -2.25, 1.75, 3.125, 5.5} {
		sum[len(sum)-5+i] = encode(fromFloat(v))
	}
	r, err := s.Solve(sum, 3)
	if err != nil {
		t.Fatal(err)
	}
	data, err := json.Marshal(r)
	const want = "sha256:1a600ba825fad1a1f53dab0e6b2bf586307e87792fc26a1398815ddd40e33d57"
	if got := abi.SumDigest(data).String(); err != nil || got != want {
		t.Errorf("got %s, %v for %s", got, err, data)
	}
}

func FuzzSolve(f *testing.F) {
	s := heart(f)
	honest := total(f, threeSites(f, s, heartRows(f))...)
	f.Add(uint8(40), 1e-3)
	f.Add(uint8(60), -2.5)
	f.Fuzz(func(t *testing.T, at uint8, change float64) {
		if !finite(change) {
			return
		}
		sum, e := slices.Clone(honest), encode(fromFloat(change))
		i := int(at) % len(sum)
		sum[i].Add(&sum[i], &e)
		r, err := s.Solve(sum, 3)
		if err == nil {
			_, err = json.Marshal(r) // fails for numbers that are not finite
		}
		if err != nil && !errors.Is(err, ErrImpossible) {
			t.Error(err)
		}
	})
}

// distance compares the exact parts of two results of one study. It reports whether all counts are
// equal, and returns the largest difference of a mean, a linear coefficient or their standard
// errors, relative to the value where that exceeds 1.
func distance(a, b *Results) (countsEqual bool, worst float64) {
	compare := func(x, y Estimate) {
		worst = max(worst, math.Abs(x.Value-y.Value)/max(1, math.Abs(y.Value)),
			math.Abs(x.SE-y.SE)/max(1, y.SE))
	}
	countsEqual = a.Rows == b.Rows
	for i, r := range a.Analyses {
		other := b.Analyses[i]
		for j, c := range r.Cells {
			countsEqual = countsEqual && c.Count == other.Cells[j].Count
			if c.Mean != nil && other.Cells[j].Mean != nil {
				compare(*c.Mean, *other.Cells[j].Mean)
			}
		}
		if r.Kind != Linear {
			continue
		}
		if len(r.Fit.Terms) != len(other.Fit.Terms) {
			worst = math.MaxFloat64
			continue
		}
		for j, t := range r.Fit.Terms {
			compare(t.Estimate, other.Fit.Terms[j].Estimate)
		}
	}
	return countsEqual, worst
}

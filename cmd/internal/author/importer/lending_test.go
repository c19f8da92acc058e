package importer_test

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// loans returns a scorecard with one step in each column, and rows in which c2 is c0 / c1.
func loans(t *testing.T) (spec.Options, []*split, [][]float64) {
	t.Helper()
	var trees []*split
	for c, threshold := range []float32{5, 3, 1.5} {
		trees = append(trees, &split{
			mode: "LT", column: c, threshold: threshold, yes: leafOf(0), no: leafOf(float32(c + 1)),
		})
	}
	rows := [][]float64{{math.NaN(), 2, math.NaN()}}
	for i := range 70 {
		a, b := float64(i%10), float64(1+i%7)
		rows = append(rows, []float64{a, b, a / b})
	}
	return sealed(treeOptions(t, rows, regressor(trees, "X", "p"))), trees, rows
}

func TestFormulas(t *testing.T) {
	t.Parallel()
	o, trees, _ := loans(t)
	o.Formulas = []string{
		"c2 = where(c1 > 9 || !(c0 != 77), nan, " +
			"where(c1 == 8, c0*0 + 1, where(c1 == 9, c0 || 0, -(-`c0`) / c1)))",
	}
	m := importTrees(t, o)
	for request, row := range map[string][]float64{
		`"c0":3,"c1":2`: {3, 2, 1.5}, `"c0":2.999,"c1":2`: {2.999, 2, 1.4995},
		`"c0":1,"c1":10`: {1, 10, math.NaN()}, `"c1":2`: {math.NaN(), 2, math.NaN()},
		`"c1":8`: {math.NaN(), 8, math.NaN()}, `"c0":3,"c1":9`: {3, 9, 1},
		`"c0":1,"c1":0`: nil, `"c0":1,"c1":1,"c2":1`: nil,
	} {
		got, err := m.Ask(`{"features":{` + request + `}}`)
		if (err != nil) != (row == nil) ||
			err == nil && math.Abs(got.Numbers[0].Value-predict(trees, row)[0]) > 1e-4 {
			t.Errorf("%s: got %v, %v", request, got, err)
		}
	}
	if !m.Sealed.Exact || !slices.Contains(m.Sealed.Public, "the formula "+o.Formulas[0]) {
		t.Error(m.Text())
	}
	o.Formulas = []string{"c2=c0 * (1 / c1)"}
	if m := importTrees(t, o); m.Sealed.Exact || !strings.Contains(m.Text(), "their last digits") {
		t.Error(m.Text())
	}
}

func FuzzFormula(f *testing.F) {
	for _, text := range []string{
		"c2=c1/c1", "c2", "=", "c9=1", "c2=c2", "c2=c7", `c2=c1=="a"`, `c2=1=="a"`, "c2=log()", "c2=c0%2",
		"c2=c0.x[1]", "c2=``", "c2=1", "c2=c1", "c2=" + strings.Repeat("(", 2000),
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		o, _, _ := loans(t)
		o.Formulas = []string{text, "c0=c1+0.5"} // The second is wrong for all rows.
		if _, err := importer.Convert(t.Context(), o); !errors.Is(err, spec.ErrModel) {
			t.Errorf("got %v, want a refusal", err)
		}
	})
}

func TestReasons(t *testing.T) {
	t.Parallel()
	o, _, _ := loans(t)
	o.Reasons, o.Adverse = []spec.Reason{{Name: "Loan", Columns: []string{"c0", "c2"}}}, "low"
	m := importTrees(t, o)
	low, errLow := m.Effects(requestFor([]float64{0, 1, 0}))
	high, errHigh := m.Effects(requestFor([]float64{9, 4, 2}))
	if err := errors.Join(errLow, errHigh); err != nil {
		t.Fatal(err)
	}
	if math.Abs(low[0]-high[0]-4) > 1e-4 || math.Abs(low[1]-high[1]-2) > 1e-4 ||
		low[0] <= 0 || high[0] >= 0 {
		t.Errorf("got the effects %v and %v", low, high)
	}
	r := m.Sealed.Reasons
	if !slices.Equal(r.Groups, []string{"Loan", "c1"}) || r.First != 1 || r.Scale != "number" {
		t.Errorf("got %+v", r)
	}
	o.Reasons, o.Adverse = nil, ""
	if plain := importTrees(t, o); m.Sealed.CopyAnswers >= plain.Sealed.CopyAnswers {
		t.Errorf("a copy takes %d answers, and %d without reasons", m.Sealed.CopyAnswers,
			plain.Sealed.CopyAnswers)
	}
}

func TestRefusedOptions(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*spec.Options){
		"add --sealed":           func(o *spec.Options) { o.Sealed = false },
		"omit --grid":            func(o *spec.Options) { o.Grid = 64 },
		"high or low":            func(o *spec.Options) { o.Adverse = "bad" },
		"no column of the model": func(o *spec.Options) { o.Reasons[0].Columns[0] = "c9" },
		"is repeated":            func(o *spec.Options) { o.Reasons = slices.Repeat(o.Reasons, 2) },
		"gives 0 in row 1":       func(o *spec.Options) { o.Formulas = []string{"c2=c0 > 1"} },
		"gives 2 in row 3":       func(o *spec.Options) { o.Formulas = []string{"c2=c0 * c1"} },
	} {
		o, _, _ := loans(t)
		o.Reasons = []spec.Reason{{Name: "Loan", Columns: []string{"c0"}}}
		change(&o)
		_, err := importer.Convert(t.Context(), o)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// TestMeansOfRates needs the form sum. Only equal weights may be public without the option.
func TestMeansOfRates(t *testing.T) {
	t.Parallel()
	for _, weight := range []float32{0.5, 0.25} {
		p := &plane{}
		rate := func(a, b, share float32) string {
			return p.op("Mul", p.op("Exp", p.dense("X", []float32{a, b}, 0)), []float32{share})
		}
		o := sealed(p.options(t, diagonal(), p.op("Sum", rate(0.02, 0, weight), rate(0, 0.01, 1-weight))))
		m, err := importer.Convert(t.Context(), o)
		if weight != 0.5 {
			if err == nil || !strings.Contains(err.Error(), "--public-last-steps") {
				t.Fatalf("got %v, want a refusal", err)
			}
			o.PublicLastSteps = true
			m, err = importer.Convert(t.Context(), o)
		}
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(m.Text(), "last steps (0.25, 0.75)") != o.PublicLastSteps ||
			!strings.Contains(m.Source(), "form sum") || m.Sealed.LargestError > 0.01 {
			t.Error(m.Text())
		}
	}
}

func TestOtherFormat(t *testing.T) {
	t.Parallel()
	for head, want := range map[string]string{
		"\ufefftree\r\nversion=v4": "LightGBM", `{ "learner":`: "in JSON", "CBM1": "CatBoost",
		"{L\x00\x00\x00\x00\x00\x00\x00\x07learner": "UBJSON", "<?xml?>\n<PMML": "",
		"binf\x00\x00\x00?": "old binary",
		"PK\x03\x04" + strings.Repeat("\x00", 26) + "model.ini": "MOJO",
		"\x80\x04\x95": "pickle", "\x08\x08\x12tree\n": "", "": "",
	} {
		path := filepath.Join(t.TempDir(), "model")
		if err := os.WriteFile(path, []byte(head), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := importer.FormatOf(path)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", head, err, want)
		}
	}
}

package importer_test

import (
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// stumpsAt returns trees that add 1 for each threshold that column 0 exceeds.
func stumpsAt(mode string, thresholds ...float32) (trees []*split) {
	for _, t := range thresholds {
		trees = append(trees, &split{mode: mode, threshold: t, yes: leafOf(0), no: leafOf(1)})
	}
	return trees
}

// steppedRows returns rows whose column 0 has the multiples of a step from -5 to 19.
func steppedRows(step float64) (rows [][]float64) {
	for i := range 75 {
		rows = append(rows, []float64{float64(i%25-5) * step, -float64(i), 0})
	}
	return append(rows, []float64{math.NaN(), 0, 0})
}

// keyOf returns the first line of the recipe that makes a key.
func keyOf(t *testing.T, m importedTrees) *recipe.Key {
	t.Helper()
	for _, line := range m.Recipe().Encode {
		if key, ok := line.(*recipe.Key); ok {
			return key
		}
	}
	t.Fatal("the recipe has no key")
	return nil
}

func TestListsKeepTheBranches(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		trees       []*split
		step, width float64
		bits        int
	}{
		"public":    {stumpsAt("LEQ", -0.3217891, 0, 1e-9, 2.7182817, 1e20), math.Pi, 0, 3},
		"values":    {stumpsAt("LT", -128, 0, 640), 64, 0, 5},
		"midpoints": {stumpsAt("LEQ", -0.375, 0.125, 4.125), 0.25, 0, 5},
		"catboost":  {stumpsAt("LEQ", -math.MaxFloat32, 2.5), 5, 0, 5},
		"sparse":    {stumpsAt("LEQ", 2.5, 90), 5, 0, 6},
		"edges":     {stumpsAt("LT", -2.5, 7.5, 50), math.E, 2.5, 5},
	} {
		o := sealed(treeOptions(t, steppedRows(c.step), regressor(c.trees, "X", "p")))
		o.PublicCuts, o.BinWidths = name == "public", map[string]float64{"c0": c.width}
		m := importTrees(t, o)
		later := append(beside(newGrower(1), c.trees), []float64{math.NaN(), 0, 0},
			[]float64{1e30, 0, 0}, []float64{-1e30, 0, 0})
		m.checkNumbers(t, later, func(row []float64) []float64 { return predict(c.trees, row) }, 1)
		if key := keyOf(t, m); len(key.List) != 1<<c.bits-2 || !m.Sealed.Exact ||
			strings.Contains(m.Text(), "identify training rows") != o.PublicCuts {
			t.Errorf("%s: got %+v, want %d bits\n%s", name, key, c.bits, m.Text())
		}
	}
}

// TestListsHideThresholds has two models that differ only in their thresholds.
func TestListsHideThresholds(t *testing.T) {
	t.Parallel()
	for step, cuts := range map[float64]int{5: 0, math.Pi: 64} {
		var modules [2]string
		for i, thresholds := range [][]float32{{2.5, 7.5, 12.5}, {-7.5, 22.5, 52.5}} {
			trees := stumpsAt("LEQ", thresholds...)
			o := sealed(treeOptions(t, steppedRows(step), regressor(trees, "X", "p")))
			o.RoundCuts = cuts
			m := importTrees(t, o)
			public, _ := m.Parts(t)
			modules[i] = public + m.Faces()
			if key := keyOf(t, m); key.List == nil || key.Bits > 6 || m.Sealed.Exact != (cuts == 0) ||
				m.noted("--round-cuts has moved") != (cuts != 0) {
				t.Errorf("%d cuts: got %+v\n%s", cuts, key, m.Text())
			}
		}
		if modules[0] != modules[1] {
			t.Errorf("the modules differ:\n%s\n%s", modules[0], modules[1])
		}
	}
}

func TestSmallLatticeNeedsNoList(t *testing.T) {
	t.Parallel()
	o := sealed(treeOptions(t, steppedRows(1), regressor(stumpsAt("LT", 3, 7), "X", "p")))
	o.RoundCuts = 64
	m := importTrees(t, o)
	if key := keyOf(t, m); !m.Sealed.Exact || key.List != nil {
		t.Errorf("got %+v", key)
	}
}

func TestCutsRefusals(t *testing.T) {
	t.Parallel()
	p := &plane{}
	linear := p.options(t, tenths(), p.dense("X", []float32{2, 3}, 1))
	for want, change := range map[string]func(*spec.Options){
		"omit one":         func(o *spec.Options) { o.PublicCuts = true },
		"add --sealed":     func(o *spec.Options) { o.Sealed = false },
		"omit --grid":      func(o *spec.Options) { o.Grid = 64 },
		"outside 4 to":     func(o *spec.Options) { o.RoundCuts = -1 },
		"has no trees":     func(o *spec.Options) { o.Model, o.Data = linear.Model, linear.Data },
		"has no column":    func(o *spec.Options) { o.BinWidths = map[string]float64{"age": 5} },
		"with --max-error": func(o *spec.Options) { o.RoundCuts = 4 },
	} {
		o := sealed(treeOptions(t, steppedRows(math.Pi), regressor(stumpsAt("LT", 1, 20, 50), "X", "p")))
		o.RoundCuts = 256
		change(&o)
		_, err := importer.Convert(t.Context(), o)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// TestReportOfSealedTrees has unrounded columns, and a rare leaf that dwarfs the predictions.
func TestReportOfSealedTrees(t *testing.T) {
	t.Parallel()
	trees, rows := stumpsAt("LT", -0.87654321, 0.12345678), steppedRows(math.Pi)
	trees = append(trees, &split{
		mode: "LT", column: 1, threshold: 0.12345678, yes: leafOf(0), no: leafOf(3000),
	})
	o := sealed(treeOptions(t, rows, regressor(trees, "X", "p")))
	o.ChooseBits = true
	m := importTrees(t, o)
	lines := strings.Split(m.Text(), "\n")
	for i, want := range []string{
		"compared", "answers     exact; the largest", "rows", "1 ", "1,000 ", "1,000,000 ",
	} {
		if !strings.HasPrefix(lines[i+1], "  "+want) {
			t.Errorf("line %d is %q, want %q", i+2, lines[i+1], want)
		}
	}
	one, many, options := m.Sealed.Estimates[0], m.Sealed.Estimates[2], m.Sealed.Options
	if one.UploadBytes != m.Costs.UploadBytes || many.UploadBytes/m.Long.UploadBytes < 61 ||
		len(options) != 3 || 2*options[2].UploadBytes > many.UploadBytes ||
		m.Sealed.LargestError > m.Sealed.StatedError ||
		!strings.Contains(m.Text(), "but its median is only") {
		t.Error(m.Text())
	}
}

// TestCheckExactTrees runs the guest for lists in the sandbox.
func TestCheckExactTrees(t *testing.T) {
	slowtest.Only(t)
	o := sealed(treeOptions(t, steppedRows(5), regressor(stumpsAt("LEQ", 2.5, 7.5, 52.5), "X", "p")))
	r, err := importer.Import(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	options := toolchain.CheckOptions{Module: r.ModulePath, Request: requestFor([]float64{7.51})}
	c, err := toolchain.Check(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	if c.Refused || len(c.Plans) != 3 || c.Plans[2].NodeMemoryBytes != r.Long.MemberBytes ||
		c.Plans[0].Sample.Answer == nil || math.Abs(c.Plans[0].Sample.Answer.Numbers[0].Value-2) > 1e-6 {
		t.Fatal(c.Text())
	}
	faces, err := face.Read(read(t, r.ModulePath))
	if err != nil {
		t.Fatal(err)
	}
	faces.Row.Keys.Galois = faces.Row.Keys.Galois[1:]
	if _, err := toolchain.Build(t.Context(), toolchain.BuildOptions{
		Dir: filepath.Join(o.Out, o.Name), Out: o.Out, Faces: []*face.Face{faces.Row},
	}); err != nil {
		t.Fatal(err)
	}
	if c, err = toolchain.Check(t.Context(), options); err != nil || !c.Refused {
		t.Errorf("a face without one of its keys is not refused: %v", err)
	}
}

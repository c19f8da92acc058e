package importer_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// beside returns, for each threshold of the trees, rows whose number in that column is on it and
// one float32 beside it.
func beside(g grower, trees []*split) (rows [][]float64) {
	for _, s := range trees {
		if s.values != nil {
			continue
		}
		for _, to := range []float32{s.threshold - 1, s.threshold, s.threshold + 1} {
			row := g.rows(1)[0]
			row[s.column] = float64(math.Nextafter32(s.threshold, to))
			rows = append(rows, row)
		}
		rows = append(rows, beside(g, []*split{s.yes, s.no})...)
	}
	return rows
}

// TestExactTrees covers every mode of a branch, a set of codes, a split on whether a value is
// missing, and two targets in different units. Later rows lie on and beside thresholds, between and
// far beyond the known numbers, and have gaps.
func TestExactTrees(t *testing.T) {
	t.Parallel()
	g := newGrower(1e5, 1e-3)
	member, set, nan := g.tree(1), g.tree(0), math.NaN()
	for _, code := range []float32{7, 1, 4} {
		set = &split{mode: "EQ", column: 2, threshold: code, yes: member, no: set}
	}
	trees := append(g.forest(3, 3), set)
	later := append(beside(g, trees), []float64{nan, nan, nan}, []float64{nan, 3.3, 4},
		[]float64{2.7, nan, 7}, []float64{1e30, -1e300, 1e9},
		[]float64{math.Copysign(0, -1), 1e-45, -1e-45})
	trees = append(trees, &split{
		mode: "LEQ", threshold: float32(math.Inf(1)), yes: g.tree(1), no: g.tree(0),
	})
	m := importTrees(t, sealed(treeOptions(t, g.rows(60), regressor(trees, "X", "p"))))
	m.checkNumbers(t, later, func(row []float64) []float64 { return predict(trees, row) }, 1e4, 1e-4)
	if !m.Sealed.Exact || !m.noted("exact: ") || len(m.Plans) != 3 || m.Sealed.BlockRowsMin < 2 {
		t.Error(m.Text())
	}
}

func TestExactThresholdsOf64Bits(t *testing.T) {
	t.Parallel()
	const later = day + 2 // It rounds up to a float32, so 32 bits cannot tell it from the next day.
	trees, rows := dayTrees()
	o := sealed(treeOptions(t, rows, regressor(trees, "X", "p")))
	widenFile(t, o.Model, later, 0, 0, 0.1, 0, 0)
	m := importTrees(t, o)
	m.checkNumbers(t, [][]float64{
		{later, 0.1, 0},
		{math.Nextafter(later, 1e9), math.Nextafter(0.1, 1), 0},
		{math.NaN(), math.NaN(), 0},
		{math.MaxFloat64, -math.MaxFloat64, 0},
	}, func(row []float64) []float64 {
		return []float64{float64(btoi(row[0] > later) + 10*btoi(!(row[1] <= 0.1)))}
	}, 1)
	if public, _ := m.Parts(t); !strings.Contains(public, `"c0" 64 28 2 4`) || !m.Sealed.Exact {
		t.Errorf("%s\n%s", public, m.Text())
	}
}

// tenths returns a table whose numbers have one decimal.
func tenths() string {
	points := scatter(60)
	for i, p := range points {
		points[i] = [2]float64{math.Round(10*p[0]) / 10, math.Round(10*p[1]) / 10}
	}
	return tableOf(points, "", nil)
}

func TestThresholdOffItsLatticeWidensTheKey(t *testing.T) {
	t.Parallel()
	for threshold, key := range map[float32]string{
		math.Nextafter32(0.3, 0): " 10 1 signed", 0.35: " 20 4 signed",
		0.3217: " 20000 4 signed", 0.32178912: " 32 32",
	} {
		p := &plane{}
		// The distant rows give the column too many steps for a list.
		table := tenths() + "24.1,0\n24.2,0\n"
		d := converted(t, sealed(p.options(t, table, p.stump(threshold, 3, false))))
		if public, _ := d.Parts(t); !strings.Contains(public, key+"\n") {
			t.Errorf("the threshold %v does not get the key %q:\n%s", threshold, key, public)
		}
		for u, want := range map[float32]float64{threshold: 3, math.Nextafter32(threshold, 1): 0} {
			if got := askAt(t, d, float64(u), 0).Numbers[0].Value; math.Abs(got-want) > 1e-6 {
				t.Errorf("threshold %v, number %v: got %v, want %v", threshold, u, got, want)
			}
		}
	}
}

// TestExactTreesBehindSecretSteps has trees that test (u + 0.4321)^2, with 7.25 for a missing u.
func TestExactTreesBehindSecretSteps(t *testing.T) {
	t.Parallel()
	const shift, threshold = 0.4321, 0.5
	p := &plane{}
	squares := p.op("Pow", p.op("Add", p.imputed(7.25, 0), []float32{shift, 0}), 2.0)
	tree := &split{mode: "LEQ", threshold: threshold, yes: leafOf(1), no: leafOf(3)}
	p.nodes = append(p.nodes, regressor([]*split{tree}, squares, "tree"))
	d := converted(t, sealed(p.options(t, tenths(), "tree")))
	ask, root := d.Asker(t), math.Sqrt(threshold)
	for request, want := range map[string]float64{
		`"v":0`: 3,
		fmt.Sprint(`"v":0,"u":`, -root-shift-1e-6): 3,
		fmt.Sprint(`"v":0,"u":`, -root-shift+1e-6): 1,
		fmt.Sprint(`"v":0,"u":`, root-shift-1e-6):  1,
		fmt.Sprint(`"v":0,"u":`, root-shift+1e-6):  3,
	} {
		got, err := ask(`{"features":{` + request + `}}`)
		if err != nil || math.Abs(got.Numbers[0].Value-want) > 1e-6 {
			t.Errorf("%s: got %v, %v; want %v", request, got, err, want)
		}
	}
	if public, _ := d.Parts(t); strings.Contains(public, "7.25") || strings.Contains(public, "0.432") {
		t.Errorf("the module has a trained parameter:\n%s", public)
	}
}

// TestExactModuleHidesCounts has two models in which the columns swap their numbers of thresholds,
// within one power of four.
func TestExactModuleHidesCounts(t *testing.T) {
	t.Parallel()
	var modules [2]string
	for i, counts := range [][2]int{{5, 9}, {9, 5}} {
		var trees []*split
		for column, count := range counts {
			for k := range count {
				inner := &split{mode: "LT", column: 1 - column, threshold: 0.1, yes: leafOf(0), no: leafOf(1)}
				trees = append(trees, &split{
					mode: "LT", column: column, threshold: float32(k) / 10, yes: inner, no: leafOf(-1),
				})
			}
		}
		p := &plane{}
		p.nodes = append(p.nodes, regressor(trees, "X", "tree"))
		d := converted(t, sealed(p.options(t, tenths(), "tree")))
		public, _ := d.Parts(t)
		modules[i] = public + d.Faces()
	}
	if modules[0] != modules[1] {
		t.Errorf("the modules differ:\n%s\n%s", modules[0], modules[1])
	}
}

func TestExactFallsBackToGrid(t *testing.T) {
	t.Parallel()
	g := newGrower(1)
	deep := g.tree(0)
	for i := range 64 {
		deep = &split{mode: "LT", threshold: float32(64-i) / 2, yes: g.tree(0), no: deep}
	}
	m := importTrees(t, sealed(treeOptions(t, g.rows(60), regressor([]*split{deep}, "X", "p"))))
	if m.Sealed.Exact || !strings.Contains(m.Text(), "approximate, because the trees have depth 64") ||
		!strings.Contains(m.Text(), "max_depth=30") {
		t.Error(m.Text())
	}
}

func TestClampedTreesAreApproximate(t *testing.T) {
	t.Parallel()
	p := &plane{}
	o := sealed(p.options(t, tenths(), p.stump(0.35, 3, true)))
	o.Outside = spec.OutsideClamp
	if d := converted(t, o); d.Sealed.Exact {
		t.Errorf("the Brain claims to be exact: %s", d.Faces())
	}
}

func TestExactAnswerBits(t *testing.T) {
	t.Parallel()
	for choose, want := range map[bool]int{false: spec.DefaultAnswerBits, true: 16} {
		p := &plane{}
		o := sealed(p.options(t, tenths(), p.stump(0.35, 3, true)))
		o.ChooseBits = choose
		if got := converted(t, o).Sealed.AnswerBits; got != want {
			t.Errorf("ChooseBits %t: got %d bits, want %d", choose, got, want)
		}
	}
}

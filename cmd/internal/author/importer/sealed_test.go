package importer_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

func sealed(o spec.Options) spec.Options {
	o.Sealed, o.AnswerBits = true, spec.DefaultAnswerBits
	return o
}

// onGrid seals trees on a grid that the importer chooses.
func onGrid(o spec.Options) spec.Options {
	o.Edges = spec.EdgesData
	return sealed(o)
}

// diagonal returns a table whose two columns are nearly equal, so that two corners of their ranges
// are far from all rows.
func diagonal() string {
	points := scatter(60)
	for i, p := range points {
		points[i][1] = math.Round(1000*p[0]+100*p[1]) / 1000
	}
	return tableOf(points, "", nil)
}

// corners returns all requests whose numbers are at the ends of their ranges or, with missing,
// absent. An absent number is NaN.
func corners(d *importer.Draft, missing bool) (requests []string, rows [][]float64) {
	requests, rows = []string{""}, [][]float64{nil}
	for _, name := range d.Manifest().Request[0].Keys[""] {
		low, high := d.Range(name)
		var longer []string
		var longerRows [][]float64
		for i, request := range requests {
			for _, v := range []float64{low, high, math.NaN()}[:2+btoi(missing)] {
				member := fmt.Sprintf(",%q:%v", name, v)
				if math.IsNaN(v) {
					member = ""
				}
				longer = append(longer, request+member)
				longerRows = append(longerRows, append(append([]float64(nil), rows[i]...), v))
			}
		}
		requests, rows = longer, longerRows
	}
	for i, request := range requests {
		requests[i] = `{"features":{` + strings.TrimPrefix(request, ",") + `}}`
	}
	return requests, rows
}

func (p *plane) imputed(values ...float32) string {
	return p.replaced("X", float32(math.NaN()), values...)
}

func (p *plane) replaced(in string, old float32, values ...float32) string {
	out := p.op("Imputer", in, floats("imputed_value_floats", values...), &format.AttributeProto{
		Name: new("replaced_value_float"), Type: format.AttributeProto_FLOAT.Enum(),
		F: new(old),
	})
	p.nodes[len(p.nodes)-1].Domain = new("ai.onnx.ml")
	return out
}

func orElse(v, missing float64) float64 {
	if math.IsNaN(v) {
		return missing
	}
	return v
}

// hidden adds two units that are small on the diagonal, and large at two corners.
func (p *plane) hidden(in string) string { return p.dense(in, []float32{3, -2, -3, 2.5}, 0.5, 0) }

func hiddenAt(u, v float64) (a, b float64) { return 3*u - 3*v + 0.5, 2.5*v - 2*u }

// cornerModels have a model of each kind but trees. tolerance is a share of the largest answer.
var cornerModels = map[string]struct {
	build     func(p *plane) string
	want      func(u, v float64) float64
	missing   bool
	tolerance float64
}{
	"linear": {
		func(p *plane) string { return p.dense("X", []float32{40, -39}, 1) },
		func(u, v float64) float64 { return 40*u - 39*v + 1 }, false, 1e-4,
	},
	"linear with an imputer": {
		func(p *plane) string { return p.dense(p.imputed(30, -0.25), []float32{4, -3}, 1) },
		func(u, v float64) float64 { return 4*orElse(u, 30) - 3*orElse(v, -0.25) + 1 }, true, 1e-4,
	},
	"squares": {
		func(p *plane) string { return p.dense(p.op("Pow", "X", 2.0), []float32{9, -8}, 0) },
		func(u, v float64) float64 { return 9*u*u - 8*v*v }, false, 1e-4,
	},
	"scorecard": {
		func(p *plane) string {
			above := p.op("Cast", p.op("Greater", "X", []float32{0.3217, -1.1}), integer("to", 1))
			return p.dense(above, []float32{20, -19}, 0)
		},
		func(u, v float64) float64 { return float64(20*btoi(u > 0.3217) - 19*btoi(v > -1.1)) },
		false, 1e-4,
	},
	"ReLU with an imputer": {
		func(p *plane) string {
			return p.dense(p.relu(p.hidden(p.imputed(0.5, -3))), []float32{1, 2}, 0)
		},
		func(u, v float64) float64 {
			a, b := hiddenAt(orElse(u, 0.5), orElse(v, -3))
			return relu(a) + 2*relu(b)
		}, true, 0.1,
	},
	"two layers": {
		func(p *plane) string {
			return p.dense(p.relu(p.hidden(p.relu(p.hidden("X")))), []float32{1, 2}, 0)
		},
		func(u, v float64) float64 {
			a, b := hiddenAt(u, v)
			a, b = hiddenAt(relu(a), relu(b))
			return relu(a) + 2*relu(b)
		}, false, 0.5, // Errors multiply, and the report says so.
	},
	"product": {
		func(p *plane) string {
			left, right := p.dense("X", []float32{3, -3}, 0.5), p.dense("X", []float32{-2, 2.5}, 0)
			return p.dense(p.op("Mul", left, right), []float32{2}, 0)
		},
		func(u, v float64) float64 {
			a, b := hiddenAt(u, v)
			return 2 * a * b
		}, false, 1e-3,
	},
}

// TestSealedCorners is T9 for networks. Ask evaluates the Program as a public client would, and so
// fails if a value leaves its interval or a score its bound.
func TestSealedCorners(t *testing.T) {
	t.Parallel()
	for name, c := range cornerModels {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &plane{}
			o := sealed(p.options(t, diagonal(), c.build(p)))
			o.MaxError, o.Degree, o.Outside = 1000, 8, spec.OutsideRefuse
			d := converted(t, o)
			requests, rows := corners(d, c.missing)
			largest := 0.0
			for _, row := range rows {
				largest = max(largest, math.Abs(c.want(row[0], row[1])))
			}
			ask, worst := d.Asker(t), 0.0
			for i, request := range requests {
				answer, err := ask(request)
				if err != nil {
					t.Fatalf("%s: %v", request, err)
				}
				got, want := answer.Numbers[0].Value, c.want(rows[i][0], rows[i][1])
				if worst = max(worst, math.Abs(got-want)/largest); worst > c.tolerance {
					t.Fatalf("%s: got %v, want %v", request, got, want)
				}
			}
			if said := d.Sealed.Corners; worst > 1e-3 && (said < worst/4 || said > 4*worst) {
				t.Errorf("the corners are off by %v, and the report says %v", worst, said)
			}
			_, high := d.Range("u")
			_, err := ask(fmt.Sprintf(`{"features":{"u":%v,"v":0}}`, high+0.01))
			if !errors.Is(err, abi.ErrRequest) {
				t.Errorf("a number beyond its range: %v", err)
			}
		})
	}
}

// TestSealedCornersOfTrainedNetwork asks a network whose public Brain refuses many of its corners.
func TestSealedCornersOfTrainedNetwork(t *testing.T) {
	t.Parallel()
	dir := filepath.Join("testdata", "trained", "tumour")
	o := sealed(options(t, filepath.Join(dir, "model.onnx"), filepath.Join(dir, "rows.csv")))
	o.Degree = 8
	d := converted(t, o)
	ask := d.Asker(t)
	requests, _ := corners(d, false)
	for _, request := range requests {
		if _, err := ask(request); err != nil {
			t.Fatalf("%s: %v", request, err)
		}
	}
}

// TestSealedTrees is T9 for trees, with all kinds of comparisons and with missing values. The rows
// are halves, so the grid can separate them, and the answers are exact.
func TestSealedTrees(t *testing.T) {
	t.Parallel()
	for _, depth := range []int{1, 2, 4} {
		g := newGrower(1, 100)
		trees, rows := g.forest(4, depth), g.rows(90)
		rows[0][0], rows[1][1], rows[3][2] = math.NaN(), math.NaN(), math.NaN()
		m := importTrees(t, onGrid(treeOptions(t, rows, regressor(trees, "X", "p"))))
		if m.Sealed.Linear != (depth == 1) || m.Sealed.Exact || !m.noted("approximate: ") {
			t.Errorf("depth %d: %+v", depth, m.Sealed)
		}
		_, later := corners(m.Draft, true)
		ask := m.Asker(t)
		for _, row := range append(later, g.rows(50)...) {
			answer, err := ask(string(requestFor(row)))
			if err != nil {
				t.Fatal(err)
			}
			for k, want := range predict(trees, row) {
				if got := answer.Numbers[k].Value; math.Abs(got-want) > 1e-4*float64(g.units[k]) {
					t.Errorf("depth %d, row %v: got %v, want %v", depth, row, got, want)
				}
			}
		}
	}
}

// TestSealedSentinel has trees that take zero for a missing value, in both columns or in the first.
// No row has a zero, and the grid is much coarser than the rows.
func TestSealedSentinel(t *testing.T) {
	t.Parallel()
	nan := float32(math.NaN())
	points := scatter(60)
	for i := range points {
		points[i][0] = points[i][0]*1000 + 0.1234567
	}
	for i, fills := range [][]float32{{nan, nan}, {nan, 0}, {nan, nan}, {nan, 0}} {
		p, in := &plane{}, "X"
		if i >= 2 { // The node computes a step with trained parameters on the grid.
			in = p.imputed(7.5, 0.25)
		}
		tree := &split{mode: "LEQ", threshold: -500, missingYes: true, yes: leafOf(1), no: leafOf(3)}
		forest := regressor([]*split{tree}, p.replaced(in, 0, fills...), "tree")
		p.nodes = append(p.nodes, forest)
		o := p.options(t, tableOf(points, "", nil), "tree")
		for _, d := range []*importer.Draft{converted(t, onGrid(o)), converted(t, sealed(o))} {
			for u, want := range map[float64]float64{-0.01: 3, 0: 1, 0.01: 3} {
				if got := askAt(t, d, u, 0.5).Numbers[0].Value; math.Abs(got-want) > 0.01 {
					t.Errorf("case %d, exact %t, at %v: got %v, want %v", i, d.Sealed.Exact, u, got, want)
				}
			}
		}
	}
}

// stump adds a tree with one question about the column u, or with a second one about v.
func (p *plane) stump(threshold, leaf float32, deeper bool) string {
	yes := leafOf(leaf)
	if deeper {
		yes = &split{mode: "LEQ", column: 1, threshold: 0.77, yes: yes, no: leafOf(-1)}
	}
	tree := &split{mode: "LEQ", threshold: threshold, yes: yes, no: leafOf(0)}
	p.nodes = append(p.nodes, regressor([]*split{tree}, "X", "tree"))
	return "tree"
}

// twoTrees adds two trees on the same columns. One alone would be a table, which is easy to copy.
func (p *plane) twoTrees(threshold float32) string {
	tree := func(first, second float32) *split {
		yes := &split{mode: "LEQ", column: 1, threshold: second, yes: leafOf(3), no: leafOf(-1)}
		return &split{mode: "LEQ", threshold: first, yes: yes, no: leafOf(0)}
	}

	trees := []*split{tree(threshold, 0.77), tree(threshold, -0.77)}
	p.nodes = append(p.nodes, regressor(trees, "X", "tree"))
	return "tree"
}

// plantedModels have the parameter x in the place that their name says. If public is set, a
// public module shows it.
var plantedModels = map[string]struct {
	build          func(p *plane, x float32) string
	linear, public bool
}{
	"threshold": {func(p *plane, x float32) string { return p.stump(x, 3, true) }, false, true},
	"stump":     {func(p *plane, x float32) string { return p.stump(x, 3, false) }, true, true},
	"leaf":      {func(p *plane, x float32) string { return p.stump(0.5, x, true) }, false, false},
	"weight": {
		func(p *plane, x float32) string { return p.dense("X", []float32{x, 3}, 1) }, true, false,
	},
	"imputed value": {
		func(p *plane, x float32) string { return p.dense(p.imputed(x, 0.5), []float32{2, 3}, 1) },
		true, true,
	},
	"scaler before a function": {
		func(p *plane, x float32) string {
			return p.dense(p.op("Log", p.op("Add", p.op("Abs", "X"), float64(x))), []float32{2, 3}, 1)
		}, true, true,
	},
	"scaler before a ReLU network": {
		func(p *plane, x float32) string {
			return p.dense(p.relu(p.hidden(p.op("Mul", "X", []float32{x, 1}))), []float32{1, 2}, 0)
		}, false, true,
	},
	"calibration": {
		func(p *plane, x float32) string {
			scores := p.dense("X", []float32{1, 1, -1, 1}, 0, 0.5)
			member := func(at int64) string {
				score := p.op("ArrayFeatureExtractor", scores, []int64{at})
				odds := p.op("Exp", p.op("Add", p.op("Mul", -2.0, score), float64(x)))
				second := p.op("Div", 1.0, p.op("Add", 1.0, odds))
				return p.op("Concat", p.op("Sub", 1.0, second), second, integer("axis", 1))
			}
			return p.op("Div", p.op("Sum", member(0), member(1)), 2.0)
		}, true, false,
	},
}

// TestSealedSecrets imports each model with two nearby values of a parameter. The public parts of
// the sealed Brains must be equal, and their models must differ.
func TestSealedSecrets(t *testing.T) {
	t.Parallel()
	points := scatter(60)
	for i, p := range points {
		points[i] = [2]float64{math.Round(10*p[0]) / 10, math.Round(10*p[1]) / 10}
	}
	for name, c := range plantedModels {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			parts := func(x float32, seal bool) (d *importer.Draft, public, secret string) {
				p := &plane{}
				o := p.options(t, tableOf(points, "", nil), c.build(p, x))
				o.MaxError, o.Degree, o.Sealed, o.AnswerBits = 1000, 2, seal, spec.DefaultAnswerBits
				if seal { // Exact trees have tests of their own.
					o = onGrid(o)
				}
				d = converted(t, o)
				public, secret = d.Parts(t)
				return d, public, secret
			}
			d, public, secret := parts(1.2345, true)
			other := float32(1.3012)
			if name == "stump" { // Its grid is coarser.
				other = 1.4567
			}
			_, otherPublic, otherSecret := parts(other, true)
			if name == "leaf" { // The mean of the leaves is an offset, which is public.
				public, otherPublic = withoutLine(public, "plus "), withoutLine(otherPublic, "plus ")
			}
			if public != otherPublic || secret == otherSecret || strings.Contains(public, "1.234") {
				t.Errorf("the module depends on the parameter, or the model does not:\n%s\n%s", public,
					otherPublic)
			}
			if d.Sealed.Linear != c.linear || d.All.Share < 0.9 {
				t.Error(d.Text())
			}
			if c.public {
				_, public, _ = parts(1.2345, false)
				if _, otherPublic, _ = parts(other, false); public == otherPublic {
					t.Error("a public module hides the parameter too")
				}
			}
		})
	}
}

func withoutLine(text, prefix string) string {
	before, rest, _ := strings.Cut(text, "\n"+prefix)
	_, after, _ := strings.Cut(rest, "\n")
	return before + after
}

// TestSealedModule checks the files of a sealed import, and which faces admit to being linear.
func TestSealedModule(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	for _, name := range []string{"weight", "stump", "threshold"} {
		p, build := &plane{}, plantedModels[name].build
		if name == "threshold" {
			build = (*plane).twoTrees
		}
		o := sealed(p.options(t, tableOf(scatter(60), "", nil), build(p, 1.2345)))
		r, err := importer.Import(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		module, model := read(t, r.ModulePath), read(t, filepath.Join(o.Out, "model.model"))
		f, err := face.Read(module)
		if err != nil {
			t.Fatal(err)
		}
		// A new build compiles the Plans that the import has only described.
		built, err := toolchain.Build(t.Context(), toolchain.BuildOptions{
			Dir: filepath.Join(o.Out, "model"), Out: t.TempDir(),
		})
		if err != nil {
			t.Fatal(err)
		}
		again, err := face.Read(read(t, built.ModulePath))
		if err != nil || !reflect.DeepEqual(again.Row, f.Row) ||
			!reflect.DeepEqual(again.Block, f.Block) || !reflect.DeepEqual(again.Long, f.Long) ||
			f.Block.Block.Rows != r.Block.Rows || pack.Take(module).Guest.IsZero() {
			t.Errorf("%s: a new build has other faces, or the guest is unknown; %v", name, err)
		}
		inputs, linear := f.CopiedBy()
		if linear != plantedModels[name].linear || linear && r.Sealed.CopyAnswers != inputs+1 {
			t.Errorf("%s: %d inputs, linear %t; the report has %+v", name, inputs, linear, r.Sealed)
		}
		weights := read(t, filepath.Join(o.Out, "model", "model.bin"))
		random, ok := bytes.CutPrefix(model, weights)
		if !ok || len(random) != abi.SealedRandomBytes ||
			f.Manifest.Model.Digest != abi.SumDigest(model) ||
			bytes.Count(random, []byte{0}) > abi.SealedRandomBytes/2 {
			t.Errorf("%s: the model ends with %x", name, random)
		}
		if bytes.Contains(module, []byte("1.2345")) || bytes.Contains(module, random) {
			t.Errorf("%s: the module has a secret", name)
		}
		for _, file := range []string{"model.model", "model/model.bin"} {
			if info, err := os.Stat(filepath.Join(o.Out, file)); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%s: %v, %v", file, info, err)
			}
		}
		worth := map[bool]string{true: "\n  a copy ", false: "\n  imitation "}[r.Sealed.Linear]
		for _, line := range []string{"\n  public ", "\n  an answer ", worth} {
			if !strings.Contains(r.Text(), line) {
				t.Errorf("the report lacks %q:\n%s", line, r.Text())
			}
		}
	}
}

func TestSealedRefusals(t *testing.T) {
	t.Parallel()
	linear := func(p *plane) string { return p.dense("X", []float32{40, -39}, 1) }
	for want, c := range map[string]struct {
		build  func(p *plane) string
		change func(o *spec.Options)
	}{
		"--edges walk puts":  {linear, func(o *spec.Options) { o.Edges = spec.EdgesWalk }},
		"--edges model puts": {linear, func(o *spec.Options) { o.Edges = spec.EdgesModel }},
		"--answer-bits is 7": {linear, func(o *spec.Options) { o.AnswerBits = 7 }},
		"cannot answer outside": {
			cornerModels["product"].build, func(o *spec.Options) { o.Outside = spec.OutsideWarn },
		},
		"use --answer-bits 16": {linear, func(o *spec.Options) { o.MaxError = 0.02 }},
		"use --answer-bits 8": {build: func(p *plane) string {
			weights := make([]float32, 2*17)
			weights[0] = 1
			return p.dense("X", weights, make([]float32, 17)...)
		}},
		"isotonic calibration": {build: func(p *plane) string { return p.calibrator(linear(p)) }},
		"would combine the columns": {build: func(p *plane) string {
			scaled := p.op("Add", "X", []float32{0.3, 4.7})
			return p.dense(p.op("LpNormalization", scaled, integer("axis", 1)), []float32{1, 2}, 0)
		}},
	} {
		p := &plane{}
		o := sealed(p.options(t, diagonal(), c.build(p)))
		if c.change != nil {
			c.change(&o)
		}
		_, err := importer.Convert(t.Context(), o)
		if !errors.Is(err, spec.ErrModel) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

package squeeze_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/arrange"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// forestParams returns the primes for forests in a ring of degree 2^logN.
func forestParams(logN int) *fhe.Params {
	set := sure(rns.NamedPrimes(abi.ParamsForest))
	set.Name, set.LogN = "insecure-forest", logN
	return sure(fhe.NewParams(set))
}

// forestRun is a loaded Plan of a forest, with keys.
type forestRun struct {
	compiled *fhe.Compiled
	layout   forest.Layout
	secret   *lattigo.SecretKey
	// runs has a function for each engine that executes the Plan.
	runs []func([]fhe.Ciphertext) []fhe.Ciphertext
	// tapes has the records of the runs for the latest rows.
	tapes []*fhetest.Tape
}

func newForestRun(
	t *testing.T, f *foresttest.Forest, p *fhe.Params, version squeeze.Version, engines ...fhe.Engine,
) *forestRun {
	t.Helper()
	prog, model, err := f.Program(p)
	if err != nil {
		t.Fatal(err)
	}
	r := &forestRun{secret: sure(lattigo.GenerateSecret(p, rand.Reader))}
	r.compiled, err = squeeze.CompileWith(prog, model, encode.New(), squeeze.Options{Version: version})
	if err != nil {
		t.Fatal(err)
	}
	if r.layout = sure(f.Shape.RowLayout(p.Slots())); version == squeeze.VersionBlock {
		r.layout = sure(f.Shape.BlockLayout(p.Slots()))
	}
	need := r.compiled.Plan.KeyNeed()
	set := sure(lattigo.GenerateKeysFor(t.Context(), r.secret, need, rand.Reader, nil))
	for _, engine := range append(engines, sure(native.New(native.Options{}))) {
		plan := sure(engine.LoadPlan(t.Context(), r.compiled))
		keys := sure(engine.LoadKeys(t.Context(), set))
		r.runs = append(r.runs, func(inputs []fhe.Ciphertext) []fhe.Ciphertext {
			return sure(fhe.Execute(t.Context(), plan, keys, inputs, fhe.RunOptions{}))
		})
		if len(engines) > 0 { // A recorded run has another layout.
			r.runs = append(r.runs, func(inputs []fhe.Ciphertext) []fhe.Ciphertext {
				tape := new(fhetest.Tape)
				r.tapes = append(r.tapes, tape)
				return sure(fhe.Execute(t.Context(), plan, keys, inputs, fhe.RunOptions{Recorder: tape}))
			})
		}
	}
	return r
}

// check compares the coefficients that a member would release with the twin's scores.
func (r *forestRun) check(t *testing.T, f *foresttest.Forest, rows [][]uint64) {
	t.Helper()
	plan, slots := r.compiled.Plan, r.layout.Spread(rows)
	var inputs []fhe.Ciphertext
	for _, in := range plan.Inputs {
		vector := sure(lattigo.EncryptVector(r.secret, in, slots[:in.Length], rand.Reader))
		inputs = append(inputs, vector...)
		slots = slots[in.Length:]
	}
	r.tapes = nil
	outputs := r.runs[0](inputs)
	for _, run := range r.runs[1:] {
		if !reflect.DeepEqual(run(inputs), outputs) {
			t.Error("the engines return different ciphertexts")
		}
	}
	if r.tapes != nil && !reflect.DeepEqual(r.tapes[0], r.tapes[1]) {
		t.Error("the engines record different integers")
	}
	prog, model, _ := f.Program(plan.Params)
	twin := sure(fhe.NewTwin(prog, model))
	for k, ct := range outputs {
		stride := plan.Params.Slots() / ct.Period
		ct.Packing, ct.Length, ct.Period = abi.PackCoeffs, plan.Params.N(), 0
		shape := fhe.PlanOutput{Packing: ct.Packing, Length: ct.Length, Scale: ct.Scale}
		coeffs := sure(lattigo.DecryptVector(r.secret, shape, ct))
		for i, keys := range rows {
			plain := map[string][]float64{"x": f.Vector(keys)}
			want := sure(twin.EvalWithin(plain, nil, 0))[strconv.Itoa(k)][0]
			if got := coeffs[i*stride]; !(math.Abs(got-want) < 2e-4) {
				t.Fatalf("score %d of row %d is %.6f, want %.6f; keys %v", k, i, got, want, keys)
			}
		}
	}
}

func randomRows(f *foresttest.Forest, n int) [][]uint64 {
	rows := make([][]uint64, n)
	for i := range rows {
		rows[i] = f.Row()
	}
	return rows
}

// checkForest runs both Plans of a forest on rows that lie on and beside its thresholds.
func checkForest(t *testing.T, f *foresttest.Forest, p *fhe.Params, engines ...fhe.Engine) {
	t.Helper()
	row := newForestRun(t, f, p, squeeze.VersionForest, engines...)
	for _, keys := range randomRows(f, 6) {
		row.check(t, f, [][]uint64{keys})
	}
	newForestRun(t, f, p, squeeze.VersionBlock, engines...).check(t, f, randomRows(f, f.Shape.Rows))
}

func TestForest(t *testing.T) {
	slowtest.Heavy(t)
	base := foresttest.Options{
		Trees: 6, Leaves: 9, Scores: 1, Height: 5, Columns: 5, Bits: []int{9}, Lanes: 64, Rows: 64,
	}
	for name, change := range map[string]func(*foresttest.Options){
		"stumps":         func(o *foresttest.Options) { o.Height = 1 },
		"single leaves":  func(o *foresttest.Options) { o.Leaves = 1 },
		"one column":     func(o *foresttest.Options) { o.Columns, o.Lanes = 1, 16 },
		"three scores":   func(o *foresttest.Options) { o.Scores, o.Rows = 3, 32 },
		"mixed widths":   func(o *foresttest.Options) { o.Bits, o.Lanes, o.Rows = []int{1, 13, 64, 4, 32}, 32, 256 },
		"several rounds": func(o *foresttest.Options) { o.Trees, o.Leaves = 60, 24 },
	} {
		t.Run(name, func(t *testing.T) {
			o := base
			change(&o)
			checkForest(t, foresttest.New(o, 1), forestParams(10))
		})
	}
	t.Run("merged probes", func(t *testing.T) {
		o := base
		o.Columns, o.Bits, o.Members = 2, []int{6}, 60
		f := foresttest.New(o, 1)
		if !arrange.Merges(f.Shape, f.Trees, sure(f.Shape.RowLayout(512))) {
			t.Error("no probes are merged")
		}
		checkForest(t, f, forestParams(10))
		plan := sure(previewForest(f, forestParams(10), squeeze.VersionForest))
		if got, want := plan.Digest().Short(), "af421886fc37"; got != want {
			t.Errorf("the frozen Plan is %s, want %s", got, want)
		}
	})
	t.Run("reference engine", func(t *testing.T) {
		checkForest(t, foresttest.New(base, 2), forestParams(10), lattigo.New())
	})
}

func TestForestOfEveryHeight(t *testing.T) {
	slowtest.Heavy(t)
	heights := []int{3, 8, 63}
	if slowtest.Asked() {
		heights = []int{2, 3, 4, 6, 7, 8, 14, 15, 16, 30, 31, 32, 63}
	}
	for _, height := range heights {
		t.Run(fmt.Sprint(height), func(t *testing.T) {
			o := foresttest.Options{
				Trees: 3, Leaves: 20, Scores: 1, Height: height, Columns: 24, Bits: []int{8},
				Lanes: 128, Rows: 64,
			}
			checkForest(t, foresttest.New(o, uint64(height)), forestParams(10))
		})
	}
	t.Run("200 columns", func(t *testing.T) {
		slowtest.Only(t)
		o := foresttest.Options{
			Trees: 20, Leaves: 30, Scores: 1, Height: 50, Columns: 200, Bits: []int{4},
			Lanes: 1024, Rows: 64,
		}
		checkForest(t, foresttest.New(o, 1), forestParams(12))
	})
}

func previewForest(
	f *foresttest.Forest, p *fhe.Params, version squeeze.Version,
) (*fhe.Plan, error) {
	prog, model, err := f.Program(p)
	if err != nil {
		return nil, err
	}
	return squeeze.Preview(prog, model, squeeze.Options{Version: version})
}

func TestForestKeysHideTheTrees(t *testing.T) {
	o := foresttest.Options{
		Trees: 30, Leaves: 9, Scores: 1, Height: 2, Columns: 12, Bits: []int{9}, Lanes: 64, Rows: 32,
	}
	large := foresttest.New(o, 1)
	o.Trees = 1
	small := foresttest.New(o, 2)
	for _, version := range []squeeze.Version{squeeze.VersionForest, squeeze.VersionBlock} {
		a := sure(previewForest(large, forestParams(10), version))
		b := sure(previewForest(small, forestParams(10), version))
		if !reflect.DeepEqual(a.KeyNeed(), b.KeyNeed()) || !slices.Equal(a.Inputs, b.Inputs) {
			t.Errorf("%s: forests of one shape need the keys %v and %v", version, a.KeyNeed(), b.KeyNeed())
		}
	}
}

// Thresholds that differ only in their low digits must share the work on the high ones.
func TestForestSharesHighDigits(t *testing.T) {
	relins := func(step uint64) int {
		f := foresttest.New(foresttest.Options{
			Trees: 64, Leaves: 2, Scores: 1, Height: 1, Columns: 1, Bits: []int{16}, Lanes: 16, Rows: 256,
		}, 1)
		for i, tree := range f.Trees[:64] {
			tree.Set = forest.Set{1 + uint64(i)*step}
		}
		return sure(previewForest(f, forestParams(10), squeeze.VersionBlock)).Cost().Relins
	}
	if near, far := relins(1), relins(1000); 3*near > 2*far {
		t.Errorf("%d relinearisations for adjacent thresholds, and %d for distant ones", near, far)
	}
}

func TestForestRefused(t *testing.T) {
	base := foresttest.Options{
		Trees: 2, Leaves: 9, Scores: 1, Height: 5, Columns: 5, Bits: []int{9}, Lanes: 32, Rows: 64,
	}
	for name, c := range map[string]struct {
		change  func(*foresttest.Options)
		version squeeze.Version
		want    error
	}{
		"released compiler": {func(*foresttest.Options) {}, squeeze.Version6, squeeze.ErrTooOld},
		"too few lanes":     {func(o *foresttest.Options) { o.Columns = 40 }, "", fhe.ErrLimit},
		"too large a set":   {func(o *foresttest.Options) { o.Members = 100 }, "", fhe.ErrLimit},
		"too many rounds":   {func(o *foresttest.Options) { o.Trees = 9000 }, "", fhe.ErrLimit},
		"too many rows":     {func(o *foresttest.Options) { o.Rows = 512 }, squeeze.VersionBlock, fhe.ErrLimit},
		"too high":          {func(o *foresttest.Options) { o.Height = 64 }, squeeze.VersionBlock, fhe.ErrRange},
		"too deep": {
			func(o *foresttest.Options) { o.Height, o.Bits = 32, []int{64} },
			squeeze.VersionBlock, fhe.ErrDepth,
		},
	} {
		o := base
		c.change(&o)
		_, err := previewForest(foresttest.New(o, 1), forestParams(10), c.version)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

// Members of different releases must make the same Plans, or their signatures would differ.
func TestFrozenForestPlans(t *testing.T) {
	f := foresttest.New(foresttest.Options{
		Trees: 40, Leaves: 20, Scores: 2, Height: 9, Columns: 11, Bits: []int{9, 20}, Lanes: 64, Rows: 64,
	}, 1)
	for version, want := range map[squeeze.Version]string{
		squeeze.VersionForest: "023b38e90290",
		squeeze.VersionBlock:  "57f09ec9ee0d",
		squeeze.VersionLong:   "a5da624e70cb",
		squeeze.VersionLong2:  "85be6fb2f4b0",
		squeeze.VersionLong4:  "70895d3e48f7",
	} {
		if got := sure(previewForest(f, forestParams(10), version)).Digest().Short(); got != want {
			t.Errorf("%s makes the Plan %s, want %s", version, got, want)
		}
	}
}

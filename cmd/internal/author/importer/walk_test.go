package importer_test

import (
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestLargeForest asks 100 trees with 204,800 leaves through the guest and with encryption.
func TestLargeForest(t *testing.T) {
	slowtest.Only(t)
	g := newGrower(0.01)
	trees := g.forest(100, 11)
	r, err := importer.Import(t.Context(), treeOptions(t, g.rows(30), regressor(trees, "X", "p")))
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.Text())
	if r.Costs.KeyBytes != 0 || r.Costs.UploadBytes > 1_250_000 {
		t.Errorf("the costs are %+v", r.Costs)
	}
	ask := serve(t, r)
	for _, row := range append(g.rows(3), []float64{math.NaN(), -1e9, 1e9}) {
		a, err := ask(requestFor(row))
		if want := predict(trees, row)[0]; err != nil || math.Abs(a.Numbers[0].Value-want) > 2e-5 {
			t.Errorf("%v: got %+v, %v; want %v", row, a, err, want)
		}
	}
}

// TestWalkGas checks that the gas of encode hardly depends on the leaves that a request reaches.
// The client pads encode to twice its calibrated time, so the difference cannot show.
func TestWalkGas(t *testing.T) {
	slowtest.Only(t)
	g := newGrower(1)
	var trees []*split
	for range 20 { // A small value reaches the first leaf at once, and a large one the last.
		trees = append(trees, &split{mode: "LT", threshold: 5, yes: g.tree(0), no: g.tree(10)})
	}
	r, err := importer.Import(t.Context(), treeOptions(t, g.rows(30), regressor(trees, "X", "p")))
	if err != nil {
		t.Fatal(err)
	}
	sandbox, err := runtime.New(t.Context(), runtime.Config{Compiler: compileonce.Command()})
	if err != nil {
		t.Fatal(err)
	}
	defer sandbox.Close(t.Context())
	module, err := sandbox.Load(t.Context(), read(t, r.ModulePath))
	if err != nil {
		t.Fatal(err)
	}
	var gas []uint64
	observed := module.Observed(func(r runtime.Report) { gas = append(gas, r.Gas) })
	nan := math.NaN()
	extremes := [][]float64{{0, 0, 0}, {99, 99, 99}, {nan, nan, nan}}
	for _, row := range append(extremes, g.rows(8)...) {
		request, err := hostcall.ParseRequest(module.Manifest(), requestFor(row))
		if err == nil {
			_, err = observed.RunEncode(t.Context(), nil, request)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if least, most := slices.Min(gas), slices.Max(gas); most-least > least/100 {
		t.Errorf("the gas ranges from %d to %d", least, most)
	}
	t.Logf("gas: %v", gas)
}

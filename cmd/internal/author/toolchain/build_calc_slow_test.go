//go:build slow

package toolchain_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/host/runtime"
)

func TestCalcBuildIsReproducible(t *testing.T) {
	dir := newCalc(t, "")
	searched := build(t, dir)
	followed := build(t, dir)

	elsewhere := newCalc(t, "")
	if err := os.RemoveAll(filepath.Join(elsewhere, "sdk")); err != nil {
		t.Fatal(err)
	}
	embedded := build(t, elsewhere)

	if followed.Module != searched.Module {
		t.Errorf("the stored choices give %s, and the search %s", followed.Module, searched.Module)
	}
	if embedded.Model != searched.Model {
		t.Errorf("the embedded SDK gives %s, and its copy %s", embedded.Model, searched.Model)
	}
}

func TestCalcPlanningStaysInTheSandbox(t *testing.T) {
	const anchor = "\tweights := "
	for statement, want := range map[string]string{
		`_ = b.Table("rows.csv").Column("smoker").Rows()`: "main.go:15: rows.csv line 2",
		"_ = make([]int, 1)[b.Constant(1).Len()]":         "main.go:15: panic: runtime error: index out",
		"for b != nil {\n\t}":                             "exceeds the limits of the sandbox",
		"for s := \"x\"; b != nil; s += s {\n\t}":         "exceeds the limits of the sandbox",
	} {
		dir := newCalc(t, "")
		rewrite(t, dir, "main.go", anchor, "\t"+statement+"\n"+anchor)
		wantText(t, buildError(t, dir), want)

		if _, err := os.Stat(filepath.Join(dir, planning.ChoicesFile)); err == nil {
			t.Errorf("the failed build with %q has stored choices", statement)
		}
	}
}

func TestCalcFunctionMustFitAClient(t *testing.T) {
	const anchor = "\tweights := "
	dir := newCalc(t, "")
	rewrite(t, dir, "main.go", anchor, "\tfor i := 0; i < spins; i++ {\n\t}\n"+anchor)

	// Only a client has no environment.
	write(t, filepath.Join(dir, "spins.go"), `package main

import "syscall"

var spins = 1 << 40 >> (40 * len(syscall.Environ()))
`)
	wantText(t, buildError(t, dir), "too large for a client")
}

func TestCalcGalleryOfAThousandFaces(t *testing.T) {
	main := strings.NewReplacer(
		`"x", 32`, `"x", 512`,
		"x.Sub(prototype)", "x.Mul(prototype)",
		"difference.Square()", "difference",
		"decrypted.Sqrt()", "decrypted",
	)
	dir := newCalc(t, main.Replace(exampleFile("matcher/main.go")))

	random := rand.New(rand.NewPCG(1, 2))
	text := []byte("name" + strings.Repeat(",e", 512))
	for face := range 1000 {
		text = fmt.Append(text, "\np", face)
		for range 512 {
			text = fmt.Appendf(text, ",%.5f", random.NormFloat64()/math.Sqrt(512))
		}
	}
	write(t, filepath.Join(dir, "prototypes.csv"), string(text))

	if built := build(t, dir); built.ModuleBytes > len(text) {
		t.Errorf("the module has %d bytes, so it has the table's numbers", built.ModuleBytes)
	}
}

func TestCalcBrainHasNoManifest(t *testing.T) {
	byHand := author(t)
	manifest := filepath.Join(byHand, toolchain.ManifestFile)

	dir := newCalc(t, "")
	write(t, filepath.Join(dir, toolchain.ManifestFile), string(must(os.ReadFile(manifest))))
	wantText(t, buildError(t, dir), "has no manifest.json")

	if err := os.Remove(manifest); err != nil {
		t.Fatal(err)
	}
	wantText(t, buildError(t, byHand), "manifest.json is missing")
}

// decodeGas returns the gas of one decode, without _initialize.
func decodeGas(t *testing.T, built *toolchain.Built) (decode uint64) {
	t.Helper()
	sandbox := must(runtime.New(t.Context(), runtime.Config{Interpreter: true}))
	module := must(sandbox.Load(t.Context(), must(os.ReadFile(built.ModulePath))))

	var initialize uint64
	module = module.Supervised(func(used uint64) (uint64, error) {
		initialize = cmp.Or(initialize, used)
		return math.MaxUint64, nil
	}).Observed(func(r runtime.Report) { decode = r.Gas - initialize })
	must(module.RunDecode(t.Context(), nil, map[string][]float64{"y0": {0}}))
	return decode
}

// TestCalcFunctionRunsEarlyWhereItCan has a function that spins, and data that may be set too late.
func TestCalcFunctionRunsEarlyWhereItCan(t *testing.T) {
	const spins = 1_000_000
	const main = `package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

var weight, factor = 1.0, 1.0

func f(b *calc.Brain) {
	b.Describe(calc.About{Name: "early", Version: "1", IntendedUse: "A test."})
	for range 1_000_000 {
	}

	captured := factor
	y := calc.Encrypt(b.Number("x", 0, 1, "")).Mul(weight).Decrypt(0.01)
	b.Answer("y", y.Map(func(v float64) float64 { return v * captured }), "")
}

func main() {}

func init() { `

	for name, c := range map[string]struct {
		source string
		early  bool
	}{
		"Serve is last":      {main + "factor = 2; calc.Serve(f) }", true},
		"Map captures later": {main + "calc.Serve(f); factor = 2 }", false},
		"a later constant": {
			strings.Replace(main, "y.Map(func(v float64) float64 { return v * captured })",
				"y.Mul(captured)", 1) + "calc.Serve(f); weight = 2 }", false,
		},
	} {
		decode := decodeGas(t, build(t, newCalc(t, c.source)))
		if (decode < spins) != c.early {
			t.Errorf("%s: decode takes %d units of gas", name, decode)
		}
	}
}

package toolchain_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// buildError returns the error of a build that must fail, and must write nothing.
func buildError(t *testing.T, dir string) error {
	t.Helper()
	slowtest.Heavy(t)
	out := t.TempDir()
	_, err := toolchain.Build(t.Context(), toolchain.BuildOptions{Dir: dir, Out: out})
	if written := must(os.ReadDir(out)); err == nil || len(written) > 0 {
		t.Fatalf("the build returned %v, and wrote %v", err, written)
	}
	return err
}

// squarings returns a Brain without params that squares its input some times.
func squarings(t *testing.T, times string) string {
	t.Helper()
	dir := inC(t, 1, 1, 1, `brain_vector squared(brain_vector x, int n) {
		return n == 0 ? x : squared(brain_mul(x, x), n - 1);
	}`, "squared(x, "+times+")")
	rewrite(t, dir, toolchain.ManifestFile, `"params": "ckks-13", `, "")
	return dir
}

func TestBuildChoosesSmallestParams(t *testing.T) {
	// ckks-13 has three levels.
	for times, params := range map[string]string{"3": "ckks-13", "4": "ckks-14"} {
		dir := squarings(t, times)
		chosen := build(t, dir)
		wantText(t, chosen.Notes, "chose "+params)

		rewrite(t, dir, toolchain.ManifestFile, `"task"`, `"params": "`+params+`", "task"`)
		if named := build(t, dir); named.Module != chosen.Module || named.Model != chosen.Model {
			t.Errorf("naming %s changes the digest from %s to %s", params, chosen.Module, named.Module)
		}
	}
}

func TestNoParamsPass(t *testing.T) {
	wantText(t, buildError(t, squarings(t, "24")), "with ckks-16: ", "needs 24 levels")

	dir := squarings(t, "4")
	rewrite(t, dir, toolchain.ManifestFile, `"tolerance_bits": 8`, `"tolerance_bits": 40`)
	err := buildError(t, dir)
	wantText(t, err, "with ckks-14: ")
	if !errors.Is(err, fhe.ErrNoise) {
		t.Errorf("the cause is not the precision: %v", err)
	}

	rewrite(t, dir, "main.c", `brain_input("x")`, `brain_input("z")`)
	if err := buildError(t, dir); strings.Contains(err.Error(), "parameter set") {
		t.Errorf("a wrong name is blamed on the parameters: %v", err)
	}
}

// The newest compiler is chosen only after every set has failed without it.
func TestBackwardBoundIsChosenLast(t *testing.T) {
	slowtest.Only(t)
	dir := squarings(t, "3")
	rewrite(t, dir, toolchain.ManifestFile, `"tolerance_bits": 8`, `"tolerance_bits": 17`)

	var tried []string
	built := must(toolchain.Build(t.Context(), toolchain.BuildOptions{
		Dir: dir, Out: t.TempDir(), Progress: func(step string) { tried = append(tried, step) },
	}))
	wantText(t, tried, "trying ckks-16")
	wantText(t, built.Notes, "chose ckks-13", "needs cluster level 9")
}

// A small, sparse constant can vanish in its encoding. Only the guarantee of a proof counts that.
func TestChosenParamsKeepTheGuarantee(t *testing.T) {
	slowtest.Only(t)
	dir := inC(t, 4096, 1000000, 16, "", "brain_dot(x, brain_constant((int64_t[4096]){1}, 4096, 30))")
	rewrite(t, dir, toolchain.ManifestFile, `"tolerance_bits": 8`, `"tolerance_bits": 6`)
	build(t, dir)

	rewrite(t, dir, toolchain.ManifestFile, `"params": "ckks-13", `, "")
	wantText(t, buildError(t, dir), "with ckks-13: ", "has 0 bits of its bound 16 proven")
}

// The guide turns the template into a Brain with slots.
func TestLargestBoundIsNamed(t *testing.T) {
	needCompiler(t, toolchain.C)
	dir := create(t, toolchain.C)
	rewrite(t, dir, toolchain.ManifestFile, `"coeffs"`, `"slots"`)
	rewrite(t, dir, toolchain.ManifestFile, `, "scale_bits": 20`, "")
	wantText(t, buildError(t, dir), `output "score" has the bound 64, but the largest that fits ckks-13 is 16;`)

	rewrite(t, dir, toolchain.ManifestFile, `"bound": 64`, `"bound": 17`)
	wantText(t, buildError(t, dir), "is 16;")

	rewrite(t, dir, toolchain.ManifestFile, `"bound": 17`, `"bound": 16`)
	checkTemplate(t, build(t, dir), dir)
}

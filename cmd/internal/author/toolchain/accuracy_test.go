package toolchain_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// createFrom makes a template without descriptions, and copies files of testdata over it.
func createFrom(t *testing.T, language toolchain.Language, files map[string]string) string {
	t.Helper()
	needCompiler(t, language)
	dir := create(t, language)
	must(0, os.Remove(filepath.Join(dir, toolchain.AboutFile)))

	for name, source := range files {
		write(t, filepath.Join(dir, name), string(must(os.ReadFile(filepath.Join("testdata", source)))))
	}
	return dir
}

// rewrite replaces a text that a file must have.
func rewrite(t *testing.T, dir, name, old, with string) {
	t.Helper()
	path := filepath.Join(dir, name)
	text := string(must(os.ReadFile(path)))
	if !strings.Contains(text, old) {
		t.Fatalf("%s lacks %q", name, old)
	}
	write(t, path, strings.ReplaceAll(text, old, with))
}

// numberAfter returns the number that follows some words.
func numberAfter(t *testing.T, text any, words string) float64 {
	t.Helper()
	pattern := regexp.MustCompile(regexp.QuoteMeta(words) + ` (\d+(\.\d+)?(e[-+]\d+)?)`)
	m := pattern.FindStringSubmatch(fmt.Sprint(text))
	if m == nil {
		t.Fatalf("no number follows %q in %v", words, text)
	}
	return must(strconv.ParseFloat(m[1], 64))
}

// inC returns a public Brain in C whose output y is an expression of the input x.
func inC(t *testing.T, length, in, out int, functions, expression string) string {
	t.Helper()
	dir := small{
		weights: []float64{1}, in: in, out: out, slots: true, plain: true, infer: expression,
	}.dir(t)
	rewrite(t, dir, toolchain.ManifestFile, `"length": 2`, fmt.Sprint(`"length": `, length))
	rewrite(t, dir, toolchain.ManifestFile, `"ckks-14", "check": "rerun"`, `"ckks-13", "tolerance_bits": 8`)
	rewrite(t, dir, "main.c", "void brain_infer", functions+"\nvoid brain_infer")
	return dir
}

func TestBuildWarnsOfConstantsAndSeries(t *testing.T) {
	for _, language := range toolchain.Languages() {
		t.Run(string(language), func(t *testing.T) {
			b := build(t, createFrom(t, language, map[string]string{
				toolchain.ManifestFile: "rounding/manifest.json",
				language.MainFile():    "rounding/" + string(language) + "/" + language.MainFile(),
			}))
			if len(b.Warnings) != 3 || len(b.Notes) > 0 {
				t.Fatalf("warnings %q, notes %q", b.Warnings, b.Notes)
			}

			// Both series are worst at 0, where they omit terms that add up to 20/15π and 100/15π.
			wantText(t, b.Warnings[0], `"mean"`, "tolerance of 0.0625", "2 fractional bits rounds 0.2 to 0.25",
				"at least 10 bits")
			wantText(t, b.Warnings[1], `"root" can be off by 0.424`, "degree 7 from 0 to 100")
			wantText(t, b.Warnings[2], `"max" can be off by 2.12`, "degree 15 from -100 to 100")

			// A mean of 16 in the Program should be 12.8.
			if off := numberAfter(t, b.Warnings[0], "off by"); off > 3.2 || off < 0.8*3.2 {
				t.Errorf("the mean is off by %v, want almost 3.2", off)
			}
		})
	}
}

// The largest error of a weighted sum is the inputs' bound times the sum of the weights' errors.
func TestWarningsOfRandomConstants(t *testing.T) {
	slowtest.Only(t)
	random := rand.New(rand.NewPCG(5, 8))
	warned, silent := 0, 0
	for range 30 {
		weights, frac, in := make([]float64, 2+random.IntN(40)), 1+random.IntN(12), 1+random.IntN(3)
		var calls []string
		for i := range weights {
			weights[i] = (2*random.Float64() - 1) * math.Pow(10, -2*random.Float64()) / 8
			calls = append(calls, fmt.Sprintf("brain_fixed(%v, FRAC)", weights[i]))
		}
		errorWith := func(frac int) (sum float64) {
			for _, w := range weights {
				sum += float64(in) * math.Abs(w-math.Ldexp(math.Round(math.Ldexp(w, frac)), -frac))
			}
			return sum
		}

		define := fmt.Sprintf("enum { FRAC = %d };", frac)
		dir := inC(t, len(weights), in, 8, define, fmt.Sprintf(
			"brain_dot(x, brain_constant((int64_t[]){%s}, %d, FRAC))", strings.Join(calls, ","), len(weights)))
		b, want := build(t, dir), errorWith(frac)
		if want <= 8.0/256 {
			if silent++; len(b.Warnings) > 0 {
				t.Errorf("the error is %v, but the build warns: %v", want, b.Warnings)
			}
			continue
		}

		warned++
		if got := numberAfter(t, b.Warnings, "off by"); math.Abs(got-want) > 0.006*want {
			t.Errorf("the error is %v: %v", want, b.Warnings)
		}

		advised := int(numberAfter(t, b.Warnings, "at least"))
		rewrite(t, dir, "main.c", define, fmt.Sprintf("enum { FRAC = %d };", advised))
		if b = build(t, dir); len(b.Warnings) > 0 || errorWith(advised) > 8.0/256 {
			t.Errorf("with %d bits, the error is %v: %v", advised, errorWith(advised), b.Warnings)
		}
	}

	if warned == 0 || silent == 0 {
		t.Errorf("%d cases warned, and %d did not", warned, silent)
	}
}

func TestErrorOfSeriesIsCarriedToTheOutput(t *testing.T) {
	// The best line through v² + v on [-1, 1] misses it by 1/2, and the Brain adds up two values.
	const functions = `double f(double v) { return v * v + v; }
		brain_vector fitted(brain_vector x) {
			brain_series s = brain_approximate(f, -1, 1, 1);
			return brain_sum(brain_evaluate(x, &s));
		}`
	dir := inC(t, 2, 1, 8, functions, "fitted(x)")
	wantText(t, build(t, dir).Warnings, "can be off by 1,", "misses its function by 0.5 ")

	rewrite(t, dir, "main.c", "-1, 1, 1)", "-1, 1, 2)")
	if b := build(t, dir); len(b.Warnings) > 0 {
		t.Errorf("the fit is exact: %v", b.Warnings)
	}
}

func TestUncheckedConstantsAreNoted(t *testing.T) {
	b := build(t, inC(t, 2, 1, 8, "",
		"brain_dot(x, brain_constant((int64_t[]){brain_fixed(0.2, 2) + 1, 1}, 2, 2))"))
	wantText(t, b.Notes, "constants and series was not checked")
	if len(b.Warnings) > 0 {
		t.Error(b.Warnings)
	}
}

func TestBuildWarnsOfAnUnderstatedError(t *testing.T) {
	// The root is off by 0.424, which a tolerance of one bit allows.
	for ppm, warns := range map[string]bool{"10": true, "30000": false} {
		dir := createFrom(t, toolchain.C, map[string]string{
			toolchain.ManifestFile: "rounding/manifest.json", "main.c": "rounding/c/main.c",
		})
		rewrite(t, dir, toolchain.ManifestFile, `"tolerance_bits": 8`, `"tolerance_bits": 1`)
		const output = `"name": "root",`
		rewrite(t, dir, toolchain.ManifestFile, output, output+`"error_ppm": `+ppm+`,`)

		warnings := fmt.Sprint(build(t, dir).Warnings)
		if strings.Contains(warnings, `"root" can be off by 0.424, so its answers would`) != warns {
			t.Errorf("with error_ppm %s: %s", ppm, warnings)
		}
	}
}

package toolchain_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
)

func checkRows(t *testing.T, b *toolchain.Built, table string) *toolchain.CheckReport {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rows.csv")
	write(t, path, table)
	return check(t, toolchain.CheckOptions{Module: b.ModulePath, Data: path})
}

// checkTemplate runs the rows that come with a template.
func checkTemplate(t *testing.T, b *toolchain.Built, dir string) *toolchain.CheckReport {
	t.Helper()
	r := check(t, toolchain.CheckOptions{Module: b.ModulePath, Data: filepath.Join(dir, "rows.csv")})
	if r.Refused || r.Table.Failed > 0 || r.Table.Column == "" || len(b.Warnings) > 0 {
		t.Error(r.Text(), b.Warnings)
	}
	return r
}

func TestCheckTable(t *testing.T) {
	b := small{
		weights: []float64{1, 1}, in: 10, out: 20,
		encode: `brain_log("encoding"); if (v[0] < 0) __builtin_trap(); if (v[1] < 0) brain_fail("low")`,
	}.build(t)
	wantText(t, checkRows(t, b, "a;b;Value\n1;2,004;3\n1;2;3,01\n-1;0;\n0;-1;\n0;-1;7\n1;1;\n1;1;x\n").Text(),
		"2 of 7 rows pass, 1 of them refused", "difference from value is 0.01\n",
		"line 3     value is 3, expected 3.01 ± 0.005", "line 4     encode", "log      encoding",
		"line 6 ", "line 7     the row was answered", "line 8 ", "MEMBER")
	wantText(t, checkRows(t, b, "a,b,value\n1,0.4,1.000\n").Text(), "0 of 1 rows pass")
	data := filepath.Join(t.TempDir(), "rows.csv")
	write(t, data, "a,b,sum\n1,2,4\n")
	_, err := toolchain.Check(t.Context(), toolchain.CheckOptions{Module: b.ModulePath, Data: data})
	wantText(t, err, "--label must name")
	edited := filepath.Join(filepath.Dir(data), "rules.json")
	write(t, edited, "{}")
	must(0, os.Chtimes(b.ModulePath, time.Time{}, time.Unix(1, 0)))
	o := toolchain.CheckOptions{Module: b.ModulePath, Data: data, Label: "none"}
	wantText(t, check(t, o).Text(),
		"1 of 1 rows pass; no answer was compared", edited+" is newer")
	wantText(t, check(t, toolchain.CheckOptions{Module: b.ModulePath, Request: row(1, 2)}).Text(),
		"input      x = 1 2\n", "output     y = 3\n", "log        encoding\n")
}

func TestSealedTemplates(t *testing.T) {
	for _, language := range toolchain.Languages() {
		t.Run(string(language), func(t *testing.T) {
			needCompiler(t, language)
			dir := filepath.Join(t.TempDir(), "motor")
			b := build(t, must(dir, toolchain.CreateSealed(dir, language)))
			module := must(os.ReadFile(b.ModulePath))
			r := checkTemplate(t, b, dir)
			if len(r.Plans) != 3 || r.Table.Refused != 2 || b.Name != "motor" ||
				must(about.Read(module)).Commitment == "" || bytes.Contains(module, []byte("Fast cars")) {
				t.Errorf("built %+v\n%s", b, r.Text())
			}
		})
	}
}

// TestMathOfC compares exp, log and pow with Go's, through the quotient of the two results.
func TestMathOfC(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for call, f := range map[string]func() (a, want float64){
		"exp(v[0])": func() (a, want float64) { a = 1400*r.Float64() - 700; return a, math.Exp(a) },
		"log(v[0])": func() (a, want float64) {
			a = math.Exp(700 * math.Pow(2*r.Float64()-1, 5))
			return a, math.Log(a)
		},
		"pow(7.5, v[0])": func() (a, want float64) { a = 600*r.Float64() - 300; return a, math.Pow(7.5, a) },
		"pow(-3, v[0])":  func() (a, want float64) { a = float64(r.IntN(200) - 100); return a, math.Pow(-3, a) },
	} {
		table := []byte("a,b,value\n")
		for range 300 {
			if a, want := f(); want != 0 {
				table = fmt.Appendf(table, "%.17e,%.17e,1\n", a, want)
			}
		}
		const special = ` + exp(-800) + (log(0) != -INFINITY) + !isnan(log(-1)) + !isnan(pow(-2, .5)) +
			(pow(10, 2) != 100) + pow(0, .5) + (round(-2.5) != -3) + (exp(800) != INFINITY)`
		s := small{weights: []float64{1, 1}, plain: true, encode: "v[0] = v[1] = 0"}
		s.value = call + " / v[1]" + special
		limit := map[bool]float64{true: 1e-12, false: 1e-15}[strings.HasPrefix(call, "pow")]
		got := checkRows(t, s.build(t), string(table))
		if got.Table.Failed > 0 || *got.Table.LargestError > limit {
			t.Errorf("%s: %s", call, got.Text())
		}
	}
}

func TestApproximate(t *testing.T) {
	b := small{
		weights: []float64{1, 1}, out: 6, slots: true,
		infer: `({ brain_series s = brain_approximate(exp, -1.1, 1, 7);
			if (!(s.error > 1e-7 && s.error < 4e-7)) brain_fail("wrong error");
			brain_sum(brain_evaluate(x, &s)); })`,
	}.build(t)
	wantText(t, b.Notes, "error_ppm")
	wantBlock(t, publisher(t)(b), 1, func(a, b float64) float64 { return math.Exp(a) + math.Exp(b) })
}

func TestAdvice(t *testing.T) {
	for want, s := range map[string]small{
		"column of ones": {slots: true, infer: "brain_sum(brain_sub(x, brain_sum(x)))"},
		"default-features = false": {encode: `__attribute__((import_module("__wbindgen_placeholder__"),
			import_name("describe"))) void describe(void); describe()`},
	} {
		s.weights = []float64{1, 1}
		dir := s.dir(t)
		_, err := toolchain.Build(t.Context(), toolchain.BuildOptions{Dir: dir, Out: dir})
		wantText(t, err, want)
	}
}

package squeeze_test

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// counted is a Program whose steps are goldens, and the ratio of steps that all passes leave.
type counted struct {
	name   string
	record func(r recorder)
	most   float64
}

// countedPrograms are recorded with ckks-14 and up to 128 slots.
func countedPrograms() []counted {
	dense := func(r recorder, x fhe.NodeID, rows, cols int) fhe.NodeID {
		return r.id(r.b.MatVec(r.constant(12, pattern(rows*cols, rows)...), x, rows, cols))
	}
	list := []counted{
		{"matrix 128 x 128", func(r recorder) {
			r.output("y", dense(r, r.slots("x", 128), 128, 128))
		}, 0.4},
		{"matrix 128 x 128 and three squares", func(r recorder) {
			y := dense(r, r.slots("x", 128), 128, 128)
			for range 3 {
				y = r.id(r.b.Mul(y, y))
			}
			r.output("y", y)
		}, 0.4},
		{"three matrices of one vector", func(r recorder) {
			x := r.slots("x", 64)
			for i := range 3 {
				m := r.constant(12, pattern(64*64, i)...)
				r.output(string(rune('a'+i)), r.id(r.b.MatVec(m, x, 64, 64)))
			}
		}, 0.4},
		{"inner product of ciphertexts", func(r recorder) {
			product := func(i int) fhe.NodeID {
				x := r.slots(fmt.Sprintf("x%d", i), 8)
				return r.id(r.b.Mul(x, r.slots(fmt.Sprintf("y%d", i), 8)))
			}
			sum := product(0)
			for i := range 7 {
				sum = r.id(r.b.Add(sum, product(i+1)))
			}
			r.output("y", sum)
		}, 0.2},
		{"network 64-64-10, activation of degree 7", func(r recorder) {
			h := dense(r, r.slots("x", 64), 64, 64)
			h = r.id(r.b.Add(h, r.constant(12, pattern(64, 1)...)))
			h = r.id(r.b.Chebyshev(h, r.constant(9, pattern(8, 1)...), -4, 4, 0))
			r.output("y", dense(r, h, 10, 64))
		}, 0.5},
		{"network 64-64-64-10, activations of degree 2", func(r recorder) {
			h := r.slots("x", 64)
			for i := range 2 {
				h = r.id(r.b.Add(dense(r, h, 64, 64), r.constant(12, pattern(64, i)...)))
				h = r.id(r.b.Poly(h, r.constant(9, 40, 300, 700)))
			}
			r.output("y", dense(r, h, 10, 64))
		}, 0.5},
	}
	for _, degree := range []int{3, 7, 15, 27, 63} {
		list = append(list, counted{fmt.Sprintf("polynomial of degree %d", degree), func(r recorder) {
			c := pattern(degree+1, 3)
			c[degree] = 3
			r.output("y", r.id(r.b.Chebyshev(r.slots("x", 8), r.constant(9, c...), -4, 4, 0)))
		}, 1})
	}
	return list
}

func programOf(t testing.TB, params string, c counted) *fhe.Program {
	t.Helper()
	r := record(t, params)
	c.record(r)
	return r.finish()
}

func vector(c squeeze.Counters) string {
	return fmt.Sprintf("%.1f steps: %d relinearisations, %d rotations, %d hoisted on %d "+
		"decompositions, %d + %d products, %d rescales, depth %d, %d keys, %d bytes in, %d out",
		c.Steps(), c.Relinearisations, c.Rotations, c.HoistedRotations, c.Decompositions,
		c.CiphertextProducts, c.PlaintextProducts, c.Rescales, c.Depth, c.Keys, c.InputBytes,
		c.OutputBytes)
}

// TestAblation holds the baseline, which no change of a pass may change, and what the passes
// save to goldens.
func TestAblation(t *testing.T) {
	var baseline, passes, table strings.Builder
	table.WriteString("| Program | baseline | squeezed | ratio | key switches | keys |\n" +
		"| --- | --- | --- | --- | --- | --- |\n")
	for _, c := range countedPrograms() {
		a, err := squeeze.Ablate(programOf(t, "ckks-14", c), fhe.Model{}, squeeze.Options{})
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&baseline, "%s\n\t%s\n", c.name, vector(a.Baseline.Counters))
		fmt.Fprintf(&passes, "%s\n\t%s\n\tratio %.3f\n", c.name, vector(a.All.Counters), a.Ratio(a.All))
		for i, p := range a.All.Passes {
			fmt.Fprintf(&passes, "\t%s: alone %.3f, all others %.3f\n", p, a.Ratio(a.Only[i]),
				a.Ratio(a.Without[i]))
		}
		base, all := a.Baseline.Counters, a.All.Counters
		fmt.Fprintf(&table, "| %s | %.0f | %.0f | %.2f | %d, were %d | %d, were %d |\n", c.name,
			base.Steps(), all.Steps(), a.Ratio(a.All), all.KeySwitches(), base.KeySwitches(), all.Keys,
			base.Keys)
		if have := a.Ratio(a.All); have > c.most {
			t.Errorf("%s: %.3f of the baseline's steps, more than %.3f", c.name, have, c.most)
		}
	}
	golden(t, "baseline.steps", baseline.String())
	golden(t, "passes.steps", passes.String())
	documented(t, table.String())
}

// documented holds the table of docs/internals/compiler.md to what was counted, or writes it.
func documented(t *testing.T, table string) {
	t.Helper()
	const path = "../../docs/internals/compiler.md"
	const begin, end = "<!-- savings -->\n", "<!-- end of savings -->"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(page), begin)
	have, after, found := strings.Cut(rest, end)
	switch {
	case !ok || !found:
		t.Errorf("%s has no place for the savings", path)
	case have == table:
	case !goldentest.Update():
		t.Errorf("%s has another table; run the test with -update", path)
	default:
		page = []byte(before + begin + table + end + after)
		if err := os.WriteFile(path, page, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// TestAblateCountsPlans: the counters are those of the Plans that a compilation makes.
func TestAblateCountsPlans(t *testing.T) {
	prog := randomProgram(t, 11)
	without := []squeeze.Pass{squeeze.PassHoist}
	a, err := squeeze.Ablate(prog, fhe.Model{}, squeeze.Options{Without: without})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		have    squeeze.Variant
		without []squeeze.Pass
	}{{a.Baseline, squeeze.Passes()}, {a.All, without}} {
		compiled, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(),
			squeeze.Options{Without: c.without})
		if err != nil {
			t.Fatal(err)
		}
		if want := squeeze.Count(compiled.Plan); c.have.Counters != want {
			t.Errorf("without %v: %+v instead of %+v", c.without, c.have.Counters, want)
		}
	}
}

// subset returns the passes that the bits of n leave out.
func subset(n int) []squeeze.Pass {
	var out []squeeze.Pass
	for i, p := range squeeze.Passes() {
		if n>>i&1 != 0 {
			out = append(out, p)
		}
	}
	return out
}

// TestEverySubsetOfPasses runs a random Program under encryption for every subset, which must
// not cost more than the baseline.
func TestEverySubsetOfPasses(t *testing.T) {
	p, err := fhe.ParamsByName("insecure-10-8")
	if err != nil {
		t.Fatal(err)
	}
	s := newSession(t, p)
	for n := 0; n < 1<<len(squeeze.Passes()); n += subsetDistance() {
		prog := randomProgram(t, uint64(1000+n))
		c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(),
			squeeze.Options{Without: subset(n)})
		if err != nil {
			t.Logf("without %v: %v", subset(n), err)
			continue
		}
		a, err := squeeze.Ablate(prog, fhe.Model{}, squeeze.Options{Without: subset(n)})
		if err == nil && a.Ratio(a.All) > 1 {
			t.Errorf("without %v: %.3f of the baseline\n%s", subset(n), a.Ratio(a.All), prog.Text())
		}
		inputs := randomInputs(c.Plan, uint64(n))
		want, err := fhe.EvalClear(prog, fhe.Model{}, inputs)
		if err != nil {
			t.Fatal(err)
		}
		if d := compare(t, s.run(t, c, inputs), want); d > encryptedTolerance {
			t.Errorf("without %v: off by %g\n%s", subset(n), d, prog.Text())
		}
	}
}

// TestPassesKeepPrecision compares the mean error of all slots with that of the baseline: it
// may be twice as large, a bit, and a quarter more for the sample.
func TestPassesKeepPrecision(t *testing.T) {
	const rounds, most = 2, 2.5
	for i, c := range countedPrograms() {
		if i%slowtest.Or(2, 1) != 0 {
			continue
		}
		prog := programOf(t, "insecure-10-8", c)
		s := newSession(t, prog.Params)
		var errs [2]float64
		for i, without := range [][]squeeze.Pass{squeeze.Passes(), nil} {
			compiled, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(),
				squeeze.Options{Without: without})
			if err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
			for seed := range uint64(rounds) {
				inputs := randomInputs(compiled.Plan, seed)
				want, err := fhe.EvalClear(prog, fhe.Model{}, inputs)
				if err != nil {
					t.Fatal(err)
				}
				errs[i] += squares(s.run(t, compiled, inputs), want)
			}
		}
		ratio := math.Sqrt(errs[1] / errs[0])
		if ratio > most {
			t.Errorf("%s: the error is %.2f times that of the baseline", c.name, ratio)
		}
		t.Logf("%s: error %.2f", c.name, ratio)
	}
}

func squares(got, want map[string][]float64) float64 {
	sum := 0.0
	for name, w := range want {
		for i, x := range w {
			sum += (got[name][i] - x) * (got[name][i] - x)
		}
	}
	return sum
}

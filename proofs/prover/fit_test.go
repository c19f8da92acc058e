//go:build unix

package prover

import (
	"flag"
	"fmt"
	"math"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

var fitSetup = flag.String("fit", "",
	"run TestFitRates with the development setup in this directory, which is created if missing")

// sample is the work and the measured CPU time of each phase of one proof.
type sample struct {
	name string
	work [5]work
	took [5]time.Duration
}

// TestFitRates proves several Plans on one core and prints, for each phase, the measured CPU time
// and the predictions of the current and of newly fitted rates. It ends with the line of [ratesOf]
// for the kernel path in use. proofs/DESIGN.md has the commands.
func TestFitRates(t *testing.T) {
	if *fitSetup == "" {
		t.Skip("a measurement: run it with -fit DIRECTORY")
	}
	const openingSize = 8192
	setup, err := opening.LoadDevelopment(t.Context(), *fitSetup, openingSize, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	p, err := New(Config{Setup: setup, Now: cpuClock})
	if err != nil {
		t.Fatal(err)
	}
	options := prooftest.Options{Options: identity.Options{Version: Versions()[0]}, Seed: 1}
	var samples []sample
	for i, plan := range fitPlans(t) {
		r := executeWith(t, plan.compiled, setup, options)
		runtime.GC()
		_, s, err := p.Prove(t.Context(), r)
		for warm := 0; i == 0 && warm < 2 && err == nil; warm++ { // the first proofs build tables
			_, s, err = p.Prove(t.Context(), r)
		}
		if err != nil {
			t.Fatalf("%s: %v", plan.name, err)
		}
		counted, err := countWork(r.System, openingSize)
		if err != nil {
			t.Fatal(err)
		}
		samples = append(samples, sample{
			plan.name, counted, [...]time.Duration{s.Commit, s.Divide, s.Project, s.Combine, s.Reduce},
		})
	}
	fitted := fit(samples)
	t.Logf("\n%s\nrates for %s:\n\treturn rates{%s}", comparison(samples, ratesOf(p.path), fitted),
		p.path, literal(fitted))
}

// cpuClock returns the CPU time of the process as a point in time.
func cpuClock() time.Time {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for invalid arguments
	return time.Unix(0, u.Utime.Nano()+u.Stime.Nano())
}

type fitPlan struct {
	name     string
	compiled *fhe.Compiled
}

// fitPlans returns Plans that differ in their shares of the units, the smallest first.
func fitPlans(t *testing.T) []fitPlan {
	t.Helper()
	compile := func(prog *fhe.Program, model fhe.Model, o squeeze.Options) *fhe.Compiled {
		c, err := squeeze.CompileWith(prog, model, encode.New(), o)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	params := func(name string) *fhe.Params {
		p, err := fhe.ParamsByName(name)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	var out []fitPlan
	for _, name := range []string{"sentiment", "medical", "digits"} {
		b := prooftest.Brains(t, filepath.Join("../../plugins", name), "")[0]
		out = append(out, fitPlan{name, compile(b.Program, b.Model, squeeze.Options{Outputs: b.Outputs})})
	}
	return append(out,
		fitPlan{"rotations", chain(params("ckks-13"), 3, 9)},
		fitPlan{"products", productPlan(t, params("ckks-14"))},
		fitPlan{"network", compile(network(t, params("ckks-14m32")), fhe.Model{},
			squeeze.Options{RotationKeysMax: 8})},
	)
}

// network returns dense layers of 784, 128, 64 and 10 units with curves between them.
func network(t *testing.T, p *fhe.Params) *fhe.Program {
	t.Helper()
	b := fhe.NewBuilder(p)
	must := func(id fhe.NodeID, err error) fhe.NodeID {
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	numbers := func(n, frac int) fhe.NodeID {
		values := make([]int64, n)
		for i := range values {
			values[i] = int64((i*i+37*i)%251 - 125)
		}
		return must(b.Constant(values, frac))
	}
	cols := 784
	x := must(b.Input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: cols, Bound: 1}))
	for _, layer := range []struct{ rows, degree int }{{128, 8}, {64, 4}, {10, 0}} {
		x, cols = must(b.MatVec(numbers(layer.rows*cols, 14), x, layer.rows, cols)), layer.rows
		if layer.degree > 0 {
			x = must(b.Curves(x, numbers((layer.degree-1)*cols, 7), layer.degree))
		}
	}
	must(x, b.Output("y", x))
	prog, err := b.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return prog
}

// fit returns the non-negative rates with the least squared relative error over all phases, by
// coordinate descent. The error of a short phase is taken relative to a twentieth of its proof.
func fit(samples []sample) (r rates) {
	const sweeps = 2000
	for i := range sweeps * unitCount {
		unit := i % unitCount
		var slope, curvature float64
		for _, s := range samples {
			for phase, w := range s.work {
				scale := float64(max(s.took[phase], sum(s.took)/20))
				count := float64(w[unit]) / scale
				slope += count * float64(s.took[phase]-w.duration(r)) / scale
				curvature += count * count
			}
		}
		r[unit] = math.Max(0, r[unit]+slope/curvature)
	}
	return r
}

func sum(phases [5]time.Duration) (total time.Duration) {
	for _, d := range phases {
		total += d
	}
	return total
}

// comparison returns a table of measured and predicted milliseconds.
func comparison(samples []sample, current, fitted rates) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%-19s  commit  divide project combine  reduce   total  ratio\n", "CPU ms")
	for _, s := range samples {
		row := func(label string, phases [5]time.Duration) {
			fmt.Fprintf(&b, "%-10s%-9s", s.name, label)
			for _, d := range append(phases[:], sum(phases)) {
				fmt.Fprintf(&b, "%8d", d.Milliseconds())
			}
			fmt.Fprintf(&b, "%7.2f\n", float64(sum(phases))/float64(sum(s.took)))
		}
		predict := func(r rates) (phases [5]time.Duration) {
			for i, w := range s.work {
				phases[i] = w.duration(r)
			}
			return phases
		}
		row("measured", s.took)
		row("current", predict(current))
		row("fitted", predict(fitted))
	}
	return b.String()
}

// literal returns the rates as the elements of a Go literal.
func literal(r rates) string {
	words := make([]string, len(r))
	for i, rate := range r {
		format := "%.3g"
		if rate >= 100 {
			format = "%.0f"
		}
		words[i] = fmt.Sprintf(format, rate)
	}
	return strings.Join(words, ", ")
}

// TestFitRecoversRates fits times that were computed from known rates.
func TestFitRecoversRates(t *testing.T) {
	want := rates{20, 0.5, 1, 30, 10, 5000, 3, 300, 80000}
	samples := make([]sample, unitCount)
	for i := range samples {
		for phase := range samples[i].work {
			w := &samples[i].work[phase]
			for _, unit := range []int{i, (i + phase + 1) % unitCount} {
				w[unit] += int64(float64(phase+1) * 1e8 / want[unit])
			}
			samples[i].took[phase] = w.duration(want)
		}
	}
	for unit, got := range fit(samples) {
		if math.Abs(got/want[unit]-1) > 0.01 {
			t.Errorf("unit %d: fitted %v, want %v", unit, got, want[unit])
		}
	}
}

//go:build linux

package driver_test

import (
	"context"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/cuda/stubtest"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// smallLogN is log2 of the smallest ring degree that the engine supports.
const smallLogN = 10

// fullSize reports whether the tests can afford large rings: in the slow tests, and on a GPU
// unless -short is given.
func fullSize() bool {
	return wholeSuite() || os.Getenv(stubtest.LibraryVariable) != "" && !testing.Short()
}

// arithmetics returns the kernels to test. The integer kernels are slow on the stub.
func arithmetics() []kernels.Arithmetic {
	if wholeSuite() || os.Getenv(stubtest.LibraryVariable) != "" {
		return []kernels.Arithmetic{kernels.Floats, kernels.Words}
	}
	return []kernels.Arithmetic{kernels.Floats}
}

func namedParams(t *testing.T, name string) *fhe.Params {
	t.Helper()
	p, err := fhe.ParamsByName(name)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// onSmallRing returns the primes of a named set on the smallest ring, whose NTT they also support.
func onSmallRing(t *testing.T, name string) *fhe.Params {
	t.Helper()
	set, err := rns.NamedPrimes(name)
	if err != nil {
		t.Fatal(err)
	}
	set.Name, set.LogN, set.Bootstrap = "insecure-small-"+name, smallLogN, false
	p, err := fhe.NewParams(set)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// compare runs a case on the reference engine and on the GPU engine, and compares the results.
func compare(t *testing.T, c known.Case) {
	t.Helper()
	run := func(e fhe.Engine) string {
		t.Helper()
		results, err := c.Execute(t.Context(), e, fhe.RunOptions{})
		if err != nil {
			t.Fatalf("%s on %s: %v", c.Name, e.Name(), err)
		}
		digest, err := known.ResultsDigest(c.Compiled.Plan.Params, results)
		if err != nil {
			t.Fatal(err)
		}
		return digest.String()
	}
	want := run(lattigo.New())
	for _, a := range arithmetics() {
		if run(forgetful{open(t, a)}) != want {
			t.Errorf("%s, %s: the results differ from the reference's", c.Name, a)
		}
	}
}

// TestEveryStep checks that the cases with known answers have every kind of step. The other tests
// and a node's self-test of its GPU rely on these cases.
func TestEveryStep(t *testing.T) {
	var steps []fhe.Step
	for _, name := range []string{"insecure-10-4", "insecure-10b"} {
		for c, err := range known.Cases(namedParams(t, name)) {
			if err != nil {
				t.Fatal(err)
			}
			steps = append(steps, c.Compiled.Plan.Steps...)
		}
	}
	for i := range math.MaxUint8 + 1 {
		op := fhe.StepOp(i)
		defined := !strings.HasPrefix(op.String(), "step(")
		used := slices.ContainsFunc(steps, func(s fhe.Step) bool { return s.Op == op })
		if used != defined {
			t.Errorf("step %s: has a name: %t, has a known answer: %t", op, defined, used)
		}
	}
}

// scoped closes its Plans and keys when a test ends. Finalizers are too late for the large sets,
// which fill the device.
type scoped struct {
	*driver.Engine

	t *testing.T
}

func (e scoped) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	plan, err := e.Engine.LoadPlan(ctx, c)
	e.closeLater(plan)
	return plan, err
}

func (e scoped) LoadKeys(ctx context.Context, k *fhe.KeySet) (fhe.LoadedKeys, error) {
	keys, err := e.Engine.LoadKeys(ctx, k)
	e.closeLater(keys)
	return keys, err
}

func (e scoped) closeLater(loaded any) {
	if c, ok := loaded.(io.Closer); ok {
		e.t.Cleanup(func() { _ = c.Close() })
	}
}

// TestEverySet runs every kind of step under every named parameter set that the engine supports.
// The quick tests take only the secure sets, and use their lower primes on a small ring.
func TestEverySet(t *testing.T) {
	slowtest.Heavy(t)
	const quickLevelMax = 8
	for _, name := range fhe.ParamsNames() {
		t.Run(name, func(t *testing.T) {
			p := namedParams(t, name)
			if err := open(t, kernels.Floats).Supports(p); errors.Is(err, fhe.ErrUnsupported) {
				t.Skipf("a node runs this set on the CPU: %v", err)
			}
			level := p.MaxLevel()
			switch {
			case !fullSize() && !p.Secure():
				t.Skip("a set for tests: run it with -tags slow")
			case !fullSize():
				p, level = onSmallRing(t, name), min(level, quickLevelMax)
			case p.Secure(), p.Bootstraps():
				for _, a := range arithmetics() {
					t.Run(string(a), func(t *testing.T) {
						if err := known.Check(t.Context(), scoped{open(t, a), t}, p); err != nil {
							t.Error(err)
						}
					})
				}
				return
			}
			for _, build := range []func(*fhe.Params, int) (known.Case, error){
				known.StepsCase, known.ExtendedCase,
			} {
				c, err := build(p, level)
				if err != nil {
					t.Fatal(err)
				}
				compare(t, c)
			}
		})
	}
}

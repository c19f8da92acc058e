//go:build linux

package driver_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/cuda/stubtest"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func open(t testing.TB, a kernels.Arithmetic) *driver.Engine { return driver.OpenTest(t, a) }

// forgetful closes what it loaded when nobody has it any more.
type forgetful struct{ *driver.Engine }

func (e forgetful) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	return closing(e.Engine.LoadPlan(ctx, c))
}

func (e forgetful) LoadKeys(ctx context.Context, k *fhe.KeySet) (fhe.LoadedKeys, error) {
	return closing(e.Engine.LoadKeys(ctx, k))
}

func closing[T any](loaded T, err error) (T, error) {
	if err == nil {
		runtime.SetFinalizer(loaded, func(c io.Closer) { _ = c.Close() })
	}
	return loaded, err
}

// TestConformance holds the engine to the reference, with kernels that were compiled for the host.
// Those that count with words are for GPUs whose floats are slow. On the stub, the quick version
// checks only known answers.
func TestConformance(t *testing.T) {
	slowtest.Heavy(t)
	candidate := func(a kernels.Arithmetic) fhetest.Candidate {
		return fhetest.Candidate{
			Name: string(a), New: func() fhe.Engine { return forgetful{open(t, a)} },
			Emulated:   os.Getenv(stubtest.LibraryVariable) == "" || testing.Short(),
			Unrecorded: true,
		}
	}
	if fullSize() {
		fhetest.Run(t, candidate(kernels.Floats), candidate(kernels.Words))
		return
	}
	if os.Getenv(stubtest.LibraryVariable) != "" {
		fhetest.Run(t, candidate(kernels.Floats))
	}
	for _, a := range []kernels.Arithmetic{kernels.Floats, kernels.Words} {
		if err := fhetest.KnownAnswers(t.Context(), open(t, a)); err != nil {
			t.Errorf("%s: %v", a, err)
		}
	}
}

// TestManyPrimes holds the engine to the native one for key switches of as many digits as a block
// transforms and more, and for digits of so many primes that their sums have to be settled on
// the way.
func TestManyPrimes(t *testing.T) {
	reference, err := native.New(native.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, shape := range [][2]int{{7, 1}, {8, 1}, {10, 1}, {10, 10}} {
		primes, special := shape[0], shape[1]
		set, err := rns.GeneratePrimes(rns.PrimeShape{
			LogN: 10, FirstBits: 46, ScaleBits: 40, SpecialBits: 50, QCount: primes, PCount: special,
		})
		if err != nil {
			t.Fatal(err)
		}
		set.Name = fmt.Sprintf("insecure-many-%d", special)
		p, err := fhe.NewParams(set)
		if err != nil {
			t.Fatal(err)
		}
		c, err := known.StepsCase(p, p.MaxLevel())
		if err != nil {
			t.Fatal(err)
		}
		want, err := c.Execute(t.Context(), reference, fhe.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range []kernels.Arithmetic{kernels.Floats, kernels.Words} {
			got, err := c.Execute(t.Context(), open(t, a), fhe.RunOptions{})
			if err != nil {
				t.Fatal(err)
			}
			for i := range want {
				for part := range want[i].C {
					if !slices.EqualFunc(got[i].C[part].Limbs, want[i].C[part].Limbs, slices.Equal) {
						t.Errorf("%d special primes, %s: component %d of result %d differs", special, a, part, i)
					}
				}
			}
		}
	}
}

//go:build linux

package driver

import (
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/known"
)

// benchSets returns the parameter sets to time.
func benchSets() []string {
	if testing.Short() {
		return []string{"insecure-10-4"}
	}
	return []string{"ckks-14", "ckks-15", "ckks-16"}
}

// saturated is the time from which the overhead of launches no longer matters, so that repeating
// the work or batching it would only prolong the benchmark.
const saturated = 10 * time.Millisecond

// BenchmarkTransform times forward transforms of many limbs at once, without any copy. With
// CERBERUS_CUDA_LIBRARY=libcuda.so.1 it runs on a GPU.
func BenchmarkTransform(b *testing.B) {
	const limbs = 240
	for _, a := range []kernels.Arithmetic{kernels.Floats, kernels.Words} {
		e := OpenTest(b, a)
		for _, name := range benchSets() {
			b.Run(fmt.Sprintf("%s/%s", a, name), func(b *testing.B) {
				p, err := fhe.ParamsByName(name)
				if err != nil {
					b.Fatal(err)
				}
				if err := e.device.do(func() error { return benchTransform(b, e, p, limbs) }); err != nil {
					b.Fatal(err)
				}
			})
		}
	}
}

// benchTransform reports butterflies and bytes moved per nanosecond.
func benchTransform(b *testing.B, e *Engine, p *fhe.Params, count int) error {
	t, err := e.set(p)
	if err != nil {
		return err
	}
	d := e.device
	// Zeros are as much work as any other residues.
	vectors, err := d.place(make([]uint64, count*p.N()))
	if err != nil {
		return err
	}
	defer d.free(vectors)
	list := make([]limb, count)
	for i := range list {
		list[i] = limb{at: i, prime: i % len(t.moduli)}
	}
	w, err := d.newTransforms(t, vectors, list)
	if err != nil {
		return err
	}
	defer w.close()
	// The first run also loads the kernels.
	var took time.Duration
	for range 2 {
		start := time.Now()
		if err := w.run(); err != nil {
			return err
		}
		took = time.Since(start)
	}
	burst := int(min(64, 1+10*saturated/took))
	b.ResetTimer()
	for b.Loop() {
		for range burst {
			if err := w.put(); err != nil {
				return err
			}
		}
		if err := d.wait(w.stream); err != nil {
			return err
		}
	}
	ns := float64(b.Elapsed().Nanoseconds()) / float64(b.N*burst)
	b.ReportMetric(ns/float64(count), "ns/limb")
	b.ReportMetric(float64(count*p.N()/2*p.LogN())/ns, "butterflies/ns")
	b.ReportMetric(float64(count*p.N()*wordBytes*4)/ns, "GB/s")
	return nil
}

// BenchmarkOperations times operations with a key switch, within a Plan that does many of them, for
// one run and for each of several that are done together.
func BenchmarkOperations(b *testing.B) {
	e := OpenTest(b, "")
	for _, name := range benchSets() {
		p, err := fhe.ParamsByName(name)
		if err != nil {
			b.Fatal(err)
		}
		for _, o := range known.Operations() {
			for _, runs := range []int{1, 8, 32} {
				var each time.Duration
				b.Run(fmt.Sprintf("%s/%s/%d", name, o.Name, runs), func(b *testing.B) {
					each = benchOperation(b, e, o, p, runs)
				})
				if each > saturated {
					break
				}
			}
		}
	}
}

// benchOperation reports and returns the time of one operation.
func benchOperation(
	b *testing.B, e *Engine, o known.Operation, p *fhe.Params, runs int,
) time.Duration {
	const times = 33
	short, long := runner(b, e, o, p, 1, runs), runner(b, e, o, p, times, runs)
	// The first run allocates memory and captures graphs.
	if err := errors.Join(short(), long()); err != nil {
		b.Fatal(err)
	}
	var least [2]time.Duration
	for b.Loop() {
		for i, run := range []func() error{short, long} {
			start := time.Now()
			if err := run(); err != nil {
				b.Fatal(err)
			}
			if d := time.Since(start); least[i] == 0 || d < least[i] {
				least[i] = d
			}
		}
	}
	each := float64((least[1] - least[0]).Nanoseconds()) / float64((times-1)*runs)
	b.ReportMetric(each/1000, "µs/operation")
	return time.Duration(each)
}

// runner returns a function that runs a Plan with the operation a number of times, for some clients
// with the same keys.
func runner(b *testing.B, e *Engine, o known.Operation, p *fhe.Params, times, runs int,
) func() error {
	b.Helper()
	c, err := o.Repeated(p, times)
	if err != nil {
		b.Fatal(err)
	}
	plan, err := e.LoadPlan(b.Context(), c.Compiled)
	if err != nil {
		b.Fatal(err)
	}
	keys, err := e.LoadKeys(b.Context(), c.Keys)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := errors.Join(plan.(io.Closer).Close(), keys.(io.Closer).Close()); err != nil {
			b.Error(err)
		}
	})
	return together(b.Context(), plan, keys, c.Inputs, runs)
}

// BenchmarkCommit times a commitment of a proof.
func BenchmarkCommit(b *testing.B) {
	e := OpenTest(b, "")
	const size = 8192
	// What the numbers are does not matter for the time.
	table := make([]uint64, size*basisMultiples*affineWords)
	for i := range table {
		table[i] = uint64(i + 1)
	}
	basis, err := e.LoadBasis(b.Context(), table)
	if err != nil {
		b.Fatal(err)
	}
	w := make([]int64, size)
	for i := range w {
		w[i] = int64(i) * 0x123456789AB
	}
	for b.Loop() {
		if _, err := basis.Commit(b.Context(), w); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N), "µs/commitment")
}

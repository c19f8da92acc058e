package native_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// newEngine returns an engine with a pool that the test closes.
func newEngine(t testing.TB, path kernel.Path, pool *cores.Pool) *native.Engine {
	t.Helper()
	e, err := native.New(native.Options{Path: path, Cores: pool})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// TestConformance holds every path to the reference engine, each with another number of cores.
func TestConformance(t *testing.T) {
	slowtest.Heavy(t)
	paths := kernel.Paths()
	if testing.Short() {
		paths = paths[:1] // they differ in no more than arithmetic
	}
	var candidates []fhetest.Candidate
	for i, path := range paths {
		pool := cores.New([]int{8, 2, 1}[i%3])
		defer pool.Close()
		candidates = append(candidates, fhetest.Candidate{
			Name: fmt.Sprintf("%s on %d", path, pool.Cores()),
			New:  func() fhe.Engine { return newEngine(t, path, pool) },
		})
	}
	fhetest.Run(t, candidates...)
}

// TestKnownAnswers runs a secure set whose digits have several primes.
func TestKnownAnswers(t *testing.T) {
	if testing.Short() {
		t.Skip("needs hundreds of megabytes")
	}
	pool := cores.New(0)
	defer pool.Close()
	e := newEngine(t, "", pool)
	if err := known.Check(context.Background(), e, named(t, "ckks-14")); err != nil {
		t.Error(err)
	}
}

// TestGuard asserts that a panic becomes an error, whoever on the pool met it.
func TestGuard(t *testing.T) {
	pool := cores.New(2)
	defer pool.Close()
	p, err := kernel.NewPrime(kernel.Portable, named(t, "insecure-10-4").Q(0), 10)
	if err != nil {
		t.Fatal(err)
	}
	err = native.Guarded(func() {
		pool.Each(4, func(int) { p.Add(make([]uint64, 64), make([]uint64, 64), nil) })
	})
	if !errors.Is(err, native.ErrInternal) {
		t.Errorf("a call with vectors of unequal length: %v", err)
	}
	if err := native.Guarded(func() {}); err != nil {
		t.Errorf("nothing happened: %v", err)
	}
}

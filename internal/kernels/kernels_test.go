package kernels_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/kernels"
)

func newFirstPrime(t *testing.T, name string) error {
	t.Helper()
	p, err := fhe.ParamsByName(name)
	if err != nil {
		t.Fatal(err)
	}

	_, err = kernels.NewPrime(p, p.Q(0))
	return err
}

// Answers are blinded and opened only with these kernels, so a set without them cannot be sealed.
func TestEveryNamedSetHasKernels(t *testing.T) {
	for _, name := range append(fhe.ParamsNames(), "ckks-14r31", "ckks-14r31d") {
		if err := newFirstPrime(t, name); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestInvalidPath(t *testing.T) {
	t.Setenv(kernel.PathVariable, "abacus")
	if err := newFirstPrime(t, "insecure-10-4"); err != nil {
		t.Errorf("the standard ring: %v", err)
	}
	if err := newFirstPrime(t, "insecure-10r31"); !errors.Is(err, kernel.ErrPath) {
		t.Errorf("the conjugate-invariant ring: %v", err)
	}
}

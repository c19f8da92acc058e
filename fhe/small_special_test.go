package fhe_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// With a small P, only a rescale makes the noise of a key switch harmless.
func TestSmallPRelinearisesBeforeRescale(t *testing.T) {
	for _, tt := range []struct {
		set          string
		rescaleFirst bool
		want         error
	}{
		{"insecure-10r31d", false, nil},
		{"insecure-10r31d", true, fhe.ErrPlan},
		{"insecure-10r31", true, nil},
	} {
		steps := []fhe.StepOp{fhe.StepRelin, fhe.StepRescale}
		if tt.rescaleFirst {
			steps = []fhe.StepOp{fhe.StepRescale, fhe.StepRelin}
		}

		b := known.NewPlanBuilder(params(t, tt.set), abi.PackSlots)
		x := b.Input(3, 31)
		b.Output(b.Unary(steps[1], b.Unary(steps[0], b.Binary(fhe.StepTensor, x, x))))
		if err := b.Plan.Check(); !errors.Is(err, tt.want) {
			t.Errorf("%+v: got %v", tt, err)
		}
	}
}

func TestOtherSetsRefuseSmallP(t *testing.T) {
	set, err := rns.NamedPrimes("insecure-10r31d")
	if err != nil {
		t.Fatal(err)
	}
	set.Name, set.Invariant, set.TransformedInputs = "insecure-small-p", false, false

	for _, set.SmallP = range []bool{false, true} {
		if _, err := fhe.NewParams(set); !errors.Is(err, fhe.ErrParams) {
			t.Errorf("SmallP %t: got %v", set.SmallP, err)
		}
	}
}

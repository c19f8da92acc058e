package identity_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// rotations is a Plan of count rotations of one input, each by itself, over so many keys.
func rotations(t *testing.T, p *fhe.Params, count, keys int) *fhe.Plan {
	t.Helper()
	b := fhetest.NewPlanBuilder(p, abi.PackSlots)
	r := b.Input(p.MaxLevel(), fhetest.HalfBits(p))
	for i := range count {
		r = b.Rotate(r, fhe.NoReg, p.GaloisElement(1+i%keys))
	}
	b.Output(r)
	return b.Compiled().Plan
}

// TestAdvice: what decides is how often keys are used; a Plan that does little is executed
// again faster than any proof is checked, and what is charged grows with what is done.
func TestAdvice(t *testing.T) {
	p, err := fhe.ParamsByName("ckks-14")
	if err != nil {
		t.Fatal(err)
	}
	advise := func(plan *fhe.Plan) identity.Advice {
		t.Helper()
		a, err := identity.Advise(plan, 8192)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	add := fhetest.NewPlanBuilder(p, abi.PackSlots)
	in := add.Input(1, 30)
	add.Output(add.Binary(fhe.StepAdd, in, in))
	if a := advise(add.Compiled().Plan); a.Word() != identity.AdviceRerun || a.Rerun <= 0 {
		t.Errorf("one addition: %+v", a)
	}
	few, many := advise(rotations(t, p, 16, 16)), advise(rotations(t, p, 64, 16))
	if many.Word() != identity.AdviceVerify {
		t.Errorf("64 rotations over 16 keys: %+v", many)
	}
	if few.Verify >= many.Verify || few.Rerun*3 >= many.Rerun || few.Rerun*5 <= many.Rerun ||
		many.VerifyCommitted >= many.Verify {
		t.Errorf("16 rotations %+v, 64 rotations %+v", few, many)
	}
	if one := advise(rotations(t, p, 2, 2)); one.Word() == identity.AdviceVerify {
		t.Errorf("two rotations: %+v", one)
	}
}

// TestAdviceKeepsVersion checks that both ways to have keys are priced for the System's version.
func TestAdviceKeepsVersion(t *testing.T) {
	p, err := fhe.ParamsByName("ckks-13")
	if err != nil {
		t.Fatal(err)
	}
	plan := rotations(t, p, 8, 2)
	want, err := identity.Advise(plan, 8192)
	if err != nil {
		t.Fatal(err)
	}
	for _, committed := range []bool{false, true} {
		s, err := identity.Build(plan, identity.Options{
			CommittedKeys: committed, Version: identity.Versions()[0],
		})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := s.Advise(8192); err != nil || got != want {
			t.Errorf("committed keys %t: %+v, error %v; want %+v", committed, got, err, want)
		}
	}
}

// TestProveMicrosIsFrozen pins the nominal cost of proofs. If it changed, importing the same model
// again could yield another Plan.
func TestProveMicrosIsFrozen(t *testing.T) {
	for name, want := range map[string]int64{"ckks-13": 1_049_662, "ckks-14": 3_961_669} {
		p, err := fhe.ParamsByName(name)
		if err != nil {
			t.Fatal(err)
		}
		s, err := identity.Build(rotations(t, p, 8, 2), identity.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.ProveMicros(); got != want {
			t.Errorf("%s: %d, want %d", name, got, want)
		}
	}
}

package fhetest

import (
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/internal/bootstrap/chain"
)

// bootstrapCases holds engines to the known answers for lifts and narrow constants, and compares
// them with the reference on a whole bootstrap in the small ring.
func bootstrapCases(t *testing.T, engines []engine, reference fhe.Engine) {
	t.Helper()
	p, err := fhe.ParamsByName("insecure-10b")
	if err != nil {
		t.Fatal(err)
	}
	compiled, err := chain.Compile(p, 1, 1)
	if err != nil {
		t.Fatal(err)
	}
	plan := &PlanBuilder{Plan: compiled.Plan, Encoded: compiled.Encoded}
	c, err := known.NewCase("bootstrap", plan, 0)
	if err != nil {
		t.Fatal(err)
	}
	want, err := (&bench{engine: reference}).answer(t.Context(), c, false)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range engines {
		t.Run(e.candidate.Name, func(t *testing.T) {
			e.skipUnsupported(t, p)
			if err := known.Check(t.Context(), e, p); err != nil {
				t.Error(err)
			}
			if err := (&bench{engine: e.Engine}).compare(t.Context(), c, want); err != nil {
				t.Error(err)
			}
		})
	}
}

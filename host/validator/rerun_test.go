package validator_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/validator"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

func TestRerun(t *testing.T) {
	b := newBench(t)
	rerun := func(ctx context.Context, s validator.Subject) ([]attest.NamedDigest, error) {
		return b.worker.Rerun(ctx, worker.Task{
			Module: s.Module, Args: s.Args, Program: s.Program, Plan: s.Plan, Inputs: s.Inputs,
			KeySet: s.KeySet,
		})
	}
	v, err := validator.New(validator.Config{
		Blobs: b.store, Variants: oneVariant{b.variant}, Runner: rerun, Self: b.subject.Node,
		Now: time.Now, KeyBytesMax: 1 << 30,
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := v.Judge(t.Context(), b.subject); !errors.Is(err, validator.ErrNoVerdict) {
		t.Errorf("a proof without a setup: %v", err)
	}
	s, right := b.subject, b.subject.Outputs[0]
	s.ByRerun = true
	for name, outputs := range map[string][]attest.NamedDigest{
		"right":        {right},
		"other bytes":  {{Name: right.Name, Digest: s.Inputs[0].Digest}},
		"another name": {{Name: "b", Digest: right.Digest}},
		"one too many": {right, {Name: "b", Digest: right.Digest}},
	} {
		s.Outputs = outputs
		verdict, err := v.Judge(t.Context(), s)
		if err != nil || verdict.Accepted != (name == "right") || verdict.Check() != nil {
			t.Errorf("%s: %+v, %v", name, verdict, err)
		}
	}
	s.KeySet = abi.SumDigest([]byte("lost"))
	if _, err := v.Judge(t.Context(), s); !errors.Is(err, validator.ErrNoVerdict) {
		t.Errorf("without the keys: %v", err)
	}

	// A proof that holds says nothing about a Brain without a proven precision.
	b.variant.NeedsRerun = true
	if _, err := b.worker.Prove(t.Context(), b.job, b.proving); err == nil {
		t.Error("the worker made a proof")
	}
	verdict, err := b.validator.Judge(t.Context(), b.subject)
	if err != nil || verdict.Reason != "unprovable" {
		t.Errorf("the verdict on a proof is %+v, %v", verdict, err)
	}
}

package order

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Ask returns the typed data that the client signs for a task.
func Ask(m *raftlogv1.SubmitTask) *typed.Ask {
	o := typed.Order{
		Client: address(m.GetClient()),
		Module: digest(m.GetModuleDigest()), KeySet: digest(m.GetKeysetDigest()),
		Plan: digest(m.GetPlanDigest()), Setup: digest(m.GetSetupDigest()),
		IdempotencyKey: m.GetIdempotencyKey(), Attestation: uint32(m.GetAttestation()),
		ProofVersion: m.GetProofVersion(), Regions: m.GetRegions(),
	}
	for _, a := range m.GetArgs() {
		o.Args = append(o.Args, abi.Arg{Name: a.GetName(), Value: a.GetValue()})
	}
	for _, in := range m.GetInputs() {
		o.Inputs = append(o.Inputs, typed.Input{
			Name: in.GetName(), Digest: digest(in.GetDigest()),
		})
	}
	payer := o.Client
	if len(m.GetPayer()) > 0 {
		payer = address(m.GetPayer())
	}
	return &typed.Ask{
		Payer: payer, Brain: uint64(m.GetBrain()), MaxPrice: typed.Amount(m.GetMaxPrice()),
		Task: abi.TaskID(digest(m.GetTaskId())), Content: o.Content(),
	}
}

// digest returns a digest of the log; one that is absent is zero. Those of another length
// were refused before.
func digest(b []byte) (d abi.Digest) {
	copy(d[:], b)
	return d
}

func address(b []byte) (a abi.Address) {
	copy(a[:], b)
	return a
}

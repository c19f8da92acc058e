package tasks

import (
	"encoding/hex"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// taskRow is one task in the listing. Digests and sizes are all that a node knows of it.
type taskRow struct {
	ID        string            `json:"id"`
	Brain     string            `json:"brain"`
	Module    string            `json:"module"`
	State     string            `json:"state"`
	Public    map[string]string `json:"public_arguments"`
	Inputs    []blobRow         `json:"inputs"`
	Outputs   []blobRow         `json:"outputs"`
	Engine    string            `json:"engine"`
	Gas       uint64            `json:"gas"`
	Submitted string            `json:"submitted"`
	ExecuteMS float64           `json:"execute_ms"`
	Failure   string            `json:"failure,omitempty"`
	// Attestation is what the cluster has, which a client verifies itself.
	Attestation proofRow `json:"attestation"`
}

// proofRow is the attestation of a task in the listing.
type proofRow struct {
	// State is none, pending, proved, settled, rejected, failed or cancelled.
	State string `json:"state"`
	// ByRerun is set if there is no proof, and validators run the Plan again.
	ByRerun  bool         `json:"by_rerun,omitempty"`
	Setup    string       `json:"setup,omitempty"`
	Bundle   string       `json:"bundle,omitempty"`
	Bytes    int64        `json:"bytes,omitempty"`
	ProveMS  float64      `json:"prove_ms,omitempty"`
	Failure  string       `json:"failure,omitempty"`
	Verdicts []verdictRow `json:"verdicts,omitempty"`
}

// text is the attestation's cell in a table.
func (r proofRow) text() string {
	if r.ByRerun {
		return "rerun " + r.State
	}
	return r.State
}

// verdictRow is what one validator thinks of a proof.
type verdictRow struct {
	Validator string `json:"validator"`
	Accepted  bool   `json:"accepted"`
	Reason    string `json:"reason,omitempty"`
}

type blobRow struct {
	Name   string `json:"name"`
	Digest string `json:"digest"`
	Bytes  int64  `json:"bytes"`
}

func newTaskRow(t *cerberusv1.Task) taskRow {
	r := taskRow{
		ID:          hex.EncodeToString(t.GetId()),
		Brain:       t.GetBrainName(),
		Module:      display.Digest(t.GetModuleDigest()),
		State:       display.TaskState(t),
		Public:      map[string]string{},
		Inputs:      blobRows(t.GetInputs()),
		Outputs:     blobRows(t.GetOutputs()),
		Engine:      t.GetEngine(),
		Gas:         t.GetGas(),
		Submitted:   time.UnixMilli(t.GetSubmittedMs()).UTC().Format(time.RFC3339),
		ExecuteMS:   float64(t.GetTimings().GetExecuteUs()) / 1000,
		Failure:     t.GetFailureMessage(),
		Attestation: newProofRow(t.GetAttestation()),
	}
	for _, a := range t.GetArguments() {
		r.Public[a.GetName()] = a.GetValue()
	}
	return r
}

func newProofRow(a *cerberusv1.Attestation) proofRow {
	r := proofRow{
		State: client.AttestationWord(a.GetState()), Bytes: a.GetBundleBytes(),
		ProveMS: float64(a.GetProveUs()) / 1000, Failure: a.GetFailureMessage(),
		ByRerun: a.GetByRerun(),
	}

	if client.ProofCancelled(a) {
		r.State, r.Failure = "cancelled", ""
	}

	if d := a.GetSetup().GetDigest(); len(d) > 0 {
		r.Setup = display.Digest(d)
	}
	if d := a.GetBundleDigest(); len(d) > 0 {
		r.Bundle = display.Digest(d)
	}

	for _, v := range a.GetVerdicts() {
		r.Verdicts = append(r.Verdicts, verdictRow{
			"0x" + hex.EncodeToString(v.GetValidator()), v.GetAccepted(), v.GetReason(),
		})
	}

	return r
}

func blobRows(blobs []*cerberusv1.NamedBlob) []blobRow {
	rows := make([]blobRow, 0, len(blobs))
	for _, b := range blobs {
		rows = append(rows, blobRow{b.GetName(), display.Digest(b.GetDigest()), b.GetBytes()})
	}
	return rows
}

package logbook

import (
	"bytes"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// NodeRecord is a node's record as the log has it.
func NodeRecord(r state.NodeRecord) *raftlogv1.NodeRecord {
	out := &raftlogv1.NodeRecord{
		Address: r.Address[:], Endpoint: r.Endpoint, Voter: r.Voter, Miner: r.Miner,
		Validator: r.Validator, Region: r.Region,
	}
	if r.Region != "" {
		out.RegionSignature = r.RegionSignature[:]
	}
	return out
}

// SortNodes puts records into the order that the log wants: by address.
func SortNodes(list []*raftlogv1.NodeRecord) {
	slices.SortFunc(list, func(x, y *raftlogv1.NodeRecord) int {
		return bytes.Compare(x.GetAddress(), y.GetAddress())
	})
}

// SortNamed puts digests into the order that the log wants: by name.
func SortNamed(list []*raftlogv1.NamedDigest) {
	slices.SortFunc(list, func(x, y *raftlogv1.NamedDigest) int {
		return strings.Compare(x.GetName(), y.GetName())
	})
}

// Addresses are addresses as the log has them.
func Addresses(list []abi.Address) [][]byte {
	out := make([][]byte, len(list))
	for i := range list {
		out[i] = list[i][:]
	}
	return out
}

// NamedDigests are inputs or outputs of a task as statements about it name them.
func NamedDigests(list []state.NamedBlob) []attest.NamedDigest {
	out := make([]attest.NamedDigest, len(list))
	for i, b := range list {
		out[i] = attest.NamedDigest{Name: b.Name, Digest: b.Digest}
	}
	return out
}

// The names of the phases in the log, sorted as it wants them.
const (
	PhaseExecute = "execute"
	PhaseFetch   = "fetch"
	PhaseInfer   = "infer"
	PhaseLoad    = "load"
	PhaseProve   = "prove"
	PhaseRecord  = "record"
	PhaseStore   = "store"
)

// The names of the counters in the log, sorted as it wants them.
const (
	CounterGas   = "gas"
	CounterSteps = "steps"
)

// PhaseMicros returns how long a phase of a run took, 0 if the run did not say.
func PhaseMicros(r *state.Result, phase string) int64 {
	for _, x := range r.Timings {
		if x.Name == phase {
			return int64(x.Micros)
		}
	}
	return 0
}

package logcmd

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SubmitTask queues a task of a client of the cluster with that id. The signature over the order is
// not in the call; the error wraps [typed.ErrAmount].
func SubmitTask(
	cluster []byte, client abi.Address, req *cerberusv1.SubmitTaskRequest,
) (*raftlogv1.SubmitTask, error) {
	id := TaskID(cluster, client, req.GetIdempotencyKey())
	cmd := &raftlogv1.SubmitTask{
		TaskId: id[:], Brain: req.GetBrain(), ModuleDigest: req.GetModuleDigest(),
		KeysetDigest: req.GetKeySet(), Client: client[:],
		IdempotencyKey: req.GetIdempotencyKey(), PlanDigest: req.GetPlanDigest(),
		// The numbers of the public policies are those of the log.
		Attestation: raftlogv1.AttestationPolicy(req.GetAttestation()),
		SetupDigest: req.GetSetupDigest(), Regions: slices.Sorted(slices.Values(req.GetRegions())),
		ProofLater: req.GetProofLater(), Detached: req.GetDetached(), Outsource: req.GetOutsource(),
	}
	if req.GetProofVersion() > 1 { // absent means 1
		cmd.ProofVersion = req.GetProofVersion()
	}
	for _, a := range req.GetArguments() {
		cmd.Args = append(cmd.Args, &raftlogv1.Arg{Name: a.GetName(), Value: a.GetValue()})
	}
	slices.SortFunc(cmd.GetArgs(), func(x, y *raftlogv1.Arg) int {
		return strings.Compare(x.GetName(), y.GetName())
	})
	for _, in := range req.GetInputs() {
		cmd.Inputs = append(cmd.Inputs, &raftlogv1.NamedDigest{
			Name: in.GetName(), Digest: in.GetDigest(),
		})
	}
	slices.SortFunc(cmd.GetInputs(), func(x, y *raftlogv1.NamedDigest) int {
		return strings.Compare(x.GetName(), y.GetName())
	})
	if req.GetMaxPrice() == "" {
		return cmd, nil
	}
	price, err := typed.ParseAmount(req.GetMaxPrice())
	cmd.MaxPrice, cmd.Payer = uint64(price), req.GetPayer()
	return cmd, err
}

// taskLabel separates task ids from every other digest.
const taskLabel = "cerberus task v1"

// TaskID returns the id of a task that a client submits to the given cluster. It is derived from
// the idempotency key, so that a retried submission is the same task.
func TaskID(cluster []byte, client abi.Address, idempotencyKey []byte) abi.TaskID {
	return abi.TaskID(abi.LabelledDigest(taskLabel, cluster, client[:], idempotencyKey))
}

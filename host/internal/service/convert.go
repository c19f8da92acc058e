package service

import (
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/errcodes"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// protoBrain shows a slot; versions that were removed are left out, Plans on demand.
func protoBrain(v *state.View, brain *state.Brain, plans bool) *cerberusv1.Brain {
	out := &cerberusv1.Brain{
		Number: uint32(brain.ID), Name: brain.Name, VerdictQuorum: v.Quorum(brain.ID),
		Licence: protoLicence(v, brain.ID),
	}
	if price := v.Price(brain.ID); price > 0 {
		out.Price = typed.Amount(price).String()
	}
	miners, validators := v.Seats(brain.ID)
	out.Miners, out.Validators = uint32(miners), uint32(validators)
	for i := range brain.Versions {
		version := &brain.Versions[i]
		if version.State == state.ModuleRemoved {
			continue
		}
		out.Versions = append(out.Versions, protoVersion(v, brain.ID, version, plans))
		if version.State == state.ModuleActive {
			out.ActiveModule = version.Module[:]
		}
	}
	return out
}

// protoLicence shows who owns a slot; nil where a slot takes no licence.
func protoLicence(v *state.View, id abi.BrainID) *cerberusv1.Licence {
	l, ok := v.Licence(id)
	if !ok {
		return nil
	}
	return &cerberusv1.Licence{
		Owner: l.Owner[:], Route: l.Route.String(), Paid: typed.Amount(l.Paid).String(),
		SinceMs: l.SinceMS, LockedUntilMs: l.LockedUntilMS, NoticeEndsMs: v.NoticeEndsMS(id),
	}
}

func protoVersion(
	v *state.View, id abi.BrainID, version *state.Version, plans bool,
) *cerberusv1.ModuleVersion {
	out := &cerberusv1.ModuleVersion{
		ModuleDigest: version.Module[:], ModuleBytes: blobBytes(v, version.Module),
		Version: version.Name, Params: version.Params,
		// The numbers of the public states are those of the log.
		State: cerberusv1.ModuleState(version.State), Author: version.Author[:],
		RegisteredMs: version.RegisteredMS, OpenTasks: uint64(v.OpenTasks(id, version.Module)),
	}
	if version.State == state.ModuleKept {
		out.LastTaskMs = v.LastTaskMS(id, version.Module)
	}
	if !version.Model.IsZero() {
		out.ModelDigest, out.ModelBytes = version.Model[:], blobBytes(v, version.Model)
	}
	if !plans {
		return out
	}
	for i := range version.Variants {
		x := &version.Variants[i]
		out.Plans = append(out.Plans, &cerberusv1.PlanRef{
			Arguments: protoArgs(x.Args), ProgramDigest: x.Program[:], PlanDigest: x.Plan[:],
			NeedsKeys: x.NeedsKeys,
		})
	}
	return out
}

// blobBytes returns a blob's size, 0 if it is gone.
func blobBytes(v *state.View, d abi.Digest) int64 {
	b, _ := v.Blob(d)
	return int64(b.SizeBytes)
}

func protoArgs(args abi.Args) []*cerberusv1.Argument {
	out := make([]*cerberusv1.Argument, len(args))
	for i, a := range args {
		out[i] = &cerberusv1.Argument{Name: a.Name, Value: a.Value}
	}
	return out
}

func logArgs(args abi.Args) []*raftlogv1.Arg {
	out := make([]*raftlogv1.Arg, len(args))
	for i, a := range args {
		out[i] = &raftlogv1.Arg{Name: a.Name, Value: a.Value}
	}
	return out
}

// compareLogArgs orders arguments as the log does: by name, then by value.
func compareLogArgs(x, y *raftlogv1.Arg) int {
	if c := strings.Compare(x.GetName(), y.GetName()); c != 0 {
		return c
	}
	return strings.Compare(x.GetValue(), y.GetValue())
}

// microsPerMilli converts log time to the unit of timings.
const microsPerMilli = 1000

func protoTask(v *state.View, t *state.Task) *cerberusv1.Task {
	out := &cerberusv1.Task{
		Id: t.ID[:], Brain: uint32(t.Brain), ModuleDigest: t.Module[:], PlanDigest: t.Plan[:],
		Arguments: protoArgs(t.Args), Inputs: protoBlobs(v, t.Inputs), Client: t.Client[:],
		// The numbers of the public states are those of the log.
		State: cerberusv1.TaskState(t.State), Outputs: protoBlobs(v, t.Outputs),
		Engine: t.Engine, SubmittedMs: t.SubmittedMS, EndedMs: t.EndedMS, Attempts: t.Attempts,
		Regions: t.Regions,
	}
	out.Attestation = protoAttestation(v, t)
	if t.Charge.Price > 0 {
		out.Price, out.Payer = units(t.Charge.Price), t.Charge.Payer[:]
	}
	if brain, ok := v.Brain(t.Brain); ok {
		out.BrainName = brain.Name
	}
	if !t.KeySet.IsZero() {
		out.KeySet = t.KeySet[:]
	}
	if !t.Lease.Node.IsZero() {
		pool, _ := v.Pool(t.Lease.Node)
		out.Node, out.Bonded = t.Lease.Node[:], pool.Bonded()
	}
	if t.State == state.TaskDone {
		out.Timings = protoTimings(t)
		for _, c := range t.Counters {
			if c.Name == logbook.CounterGas {
				out.Gas = c.Value
			}
		}
	}
	if t.Failure.Code != 0 && t.State != state.TaskDone {
		out.Failure, out.FailureMessage = protoFailure(t.Failure)
	}
	return out
}

func protoBlobs(v *state.View, list []state.NamedBlob) []*cerberusv1.NamedBlob {
	out := make([]*cerberusv1.NamedBlob, len(list))
	for i, b := range list {
		out[i] = &cerberusv1.NamedBlob{
			Name: b.Name, Digest: b.Digest[:], Bytes: blobBytes(v, b.Digest),
		}
	}
	return out
}

func protoTimings(t *state.Task) *cerberusv1.Timings {
	return &cerberusv1.Timings{
		QueueUs:   (t.LeasedMS - t.SubmittedMS) * microsPerMilli,
		FetchUs:   logbook.PhaseMicros(&t.Result, logbook.PhaseFetch),
		InferUs:   logbook.PhaseMicros(&t.Result, logbook.PhaseInfer),
		LoadUs:    logbook.PhaseMicros(&t.Result, logbook.PhaseLoad),
		ExecuteUs: logbook.PhaseMicros(&t.Result, logbook.PhaseExecute),
		StoreUs:   logbook.PhaseMicros(&t.Result, logbook.PhaseStore),
	}
}

// protoFailure shows a failure; a message of the worker begins with the field at fault.
func protoFailure(f state.Failure) (*cerberusv1.ErrorDetail, string) {
	reason := api.Reason(f.Code.String())
	detail := &cerberusv1.ErrorDetail{Reason: string(reason), Fix: reason.Fix()}
	field, rest, ok := strings.Cut(f.Message, ": ")
	if ok && (field == "key_set" || strings.HasPrefix(field, "inputs.")) {
		detail.Field = field
		return detail, rest
	}
	return detail, errcodes.FailureText(f.Message)
}

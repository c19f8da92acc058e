package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// tasksListedDefault is how many tasks a list has when the caller does not say.
	tasksListedDefault = 100
	// preparesMax bounds the submissions whose inputs are looked at, at once.
	preparesMax = 2
)

// Tasks answers TaskService.
type Tasks struct {
	*base

	blobs    *Blobs
	worker   *worker.Worker
	registry *registry.Registry
	// prepares has a seat for each submission whose inputs are being looked at.
	prepares chan struct{}
	// serving ends when the node stops; streams end with it.
	serving context.Context //nolint:containedctx // it is the node's life, not a request's
}

var _ cerberusv1connect.TaskServiceHandler = (*Tasks)(nil)

// SubmitTask implements TaskService. It refuses invalid inputs and keys before the task is queued;
// the state machine validates the rest.
func (b *Tasks) SubmitTask(
	ctx context.Context, req *cerberusv1.SubmitTaskRequest,
) (*cerberusv1.SubmitTaskResponse, error) {
	caller := api.CallerFrom(ctx)
	cmd, err := b.submission(caller, req)
	if err == nil {
		err = b.knownFields(ctx, cmd)
	}
	if err != nil {
		return nil, err
	}
	task, known, err := b.resolve(ctx, caller, req)
	if err != nil {
		return nil, err
	}
	if !known {
		task.Enclosed = nil // nothing is stored for a task that is there, or will be refused
	} else {
		if err := b.prepare(ctx, task); err != nil {
			return nil, err
		}
		if err := b.checkPolicy(ctx, task, req.GetAttestation()); err != nil {
			return nil, err
		}
		// The proof of a task with a price is its node's.
		proof := cmd.GetMaxPrice() == 0 &&
			req.GetAttestation() == cerberusv1.AttestationPolicy_ATTESTATION_POLICY_PROOF
		if err := b.haveRoom(ctx, caller, task, proof); err != nil {
			return nil, err
		}
		b.Tracer.Submitted(ctx, abi.TaskID(cmd.GetTaskId()))
	}
	resp, err := b.submit(ctx, caller, cmd, task.Enclosed)
	if err != nil {
		return nil, err
	}
	out := &cerberusv1.SubmitTaskResponse{}
	err = b.read(ctx, func(v *state.View) error {
		t, ok := v.Task(resp.Task)
		if !ok {
			return api.Refuse(api.UnknownTask, "", "task %s was pruned concurrently", resp.Task)
		}
		out.Task = b.waitingTask(v, &t)
		return nil
	})
	return out, err
}

// waitingTask shows a task to a client that may wait for its proof.
func (b *Tasks) waitingTask(v *state.View, t *state.Task) *cerberusv1.Task {
	out := protoTask(v, t)
	out.ProofWaitMs, out.Waiting = v.ProofWait(t), v.WhyWaiting(t, b.LogTime().UnixMilli())
	return out
}

// submission builds the command. The task's id follows from who submits and the idempotency key, so
// that a repeated submission is the same task.
func (b *Tasks) submission(
	caller api.Caller, req *cerberusv1.SubmitTaskRequest,
) (*raftlogv1.SubmitTask, error) {
	if _, err := publicArgs(req.GetArguments()); err != nil {
		return nil, err
	}
	if n := len(req.GetKeySet()); n != 0 && n != abi.DigestBytes {
		return nil, api.Refuse(api.InvalidArgument, "key_set", "%d bytes are not a digest", n)
	}
	cmd, err := logcmd.SubmitTask(b.Cluster(), caller.Address, req)
	if err != nil {
		return nil, api.Refuse(api.InvalidArgument, "max_price", "%s", err)
	}
	if cmd.GetMaxPrice() > 0 {
		cmd.OrderSignature = typed.Canonical(caller.Typed)
	}
	return cmd, nil
}

// knownFields takes out of the command what not all members may know: the version of proofs,
// without which the proof has version 1, what the client pays, and whether it waits.
func (b *Tasks) knownFields(ctx context.Context, cmd *raftlogv1.SubmitTask) error {
	if cmd.GetProofVersion() == 0 && cmd.GetMaxPrice() == 0 && len(cmd.GetPayer()) == 0 &&
		!cmd.GetProofLater() && !cmd.GetDetached() && !cmd.GetOutsource() {
		return nil
	}
	return b.read(ctx, func(s *state.View) error {
		if s.Level() < level.ProofNegotiation {
			cmd.ProofVersion = 0
		}
		if s.Level() < level.Network {
			cmd.MaxPrice, cmd.Payer, cmd.OrderSignature = 0, nil, nil
		}
		if s.Level() < level.DeferredProofs {
			cmd.ProofLater, cmd.Detached = false, false
		}
		cmd.Outsource = cmd.GetOutsource() && s.PoolStake() > 0
		return nil
	})
}

func publicArgs(list []*cerberusv1.Argument) (abi.Args, error) {
	args := make([]abi.Arg, len(list))
	for i, a := range list {
		args[i] = abi.Arg{Name: a.GetName(), Value: a.GetValue()}
	}
	sorted, err := abi.NewArgs(args)
	if err != nil {
		return nil, api.Refuse(api.InvalidArgument, "arguments", "%s", err)
	}
	return sorted, nil
}

// resolve finds the registered Plan of a submission. known is false for what was submitted
// before and for what the log will refuse anyway: one place decides about those.
func (b *Tasks) resolve(
	ctx context.Context, caller api.Caller, req *cerberusv1.SubmitTaskRequest,
) (t worker.Task, known bool, err error) {
	args, err := publicArgs(req.GetArguments())
	if err != nil {
		return worker.Task{}, false, err
	}
	t = worker.Task{Module: abi.Digest(req.GetModuleDigest()), Args: args}
	if len(req.GetKeySet()) > 0 {
		t.KeySet = abi.Digest(req.GetKeySet())
	}
	if t.Enclosed, err = enclosedInputs(req); err != nil {
		return worker.Task{}, false, err
	}
	err = b.read(ctx, func(v *state.View) error {
		if err := need(v, caller, state.RoleClient); err != nil {
			return err
		}
		if _, repeated := v.TaskByKey(caller.Address, string(req.GetIdempotencyKey())); repeated {
			return nil
		}
		if len(t.Enclosed) > 0 {
			if err := b.mayEnclose(v, req); err != nil {
				return err
			}
		}
		brain, _ := v.Brain(abi.BrainID(req.GetBrain()))
		versions := brain.InService()
		at := slices.IndexFunc(versions, func(x state.Version) bool { return x.Module == t.Module })
		if at < 0 {
			return nil
		}
		variants := versions[at].Variants
		i := slices.IndexFunc(variants, func(x state.Variant) bool {
			return x.Args.Equal(args) && x.Plan == abi.Digest(req.GetPlanDigest())
		})
		if i < 0 {
			return nil
		}
		t.Program, t.Plan = variants[i].Program, variants[i].Plan
		known, err = inputsKnown(v, req, &t)
		return err
	})
	return t, known, err
}

// inputsKnown fills in the inputs and holds their sizes to what the client claims.
func inputsKnown(
	v *state.View, req *cerberusv1.SubmitTaskRequest, t *worker.Task,
) (bool, error) {
	for i, in := range req.GetInputs() {
		d := abi.Digest(in.GetDigest())
		t.Inputs = append(t.Inputs, attest.NamedDigest{Name: in.GetName(), Digest: d})
		if t.Enclosed[d].Data() != nil {
			continue
		}
		found, ok := v.Blob(d)
		if !ok || !found.Kinds.Has(state.BlobCiphertext) {
			return false, nil
		}
		if in.GetBytes() != 0 && in.GetBytes() != int64(found.SizeBytes) {
			return false, api.Refuse(api.InputMismatch, fmt.Sprintf("inputs[%d].bytes", i),
				"input %q has %d bytes, not %d", in.GetName(), found.SizeBytes, in.GetBytes())
		}
	}
	if t.KeySet.IsZero() {
		return true, nil
	}
	found, ok := v.Blob(t.KeySet)
	return ok && found.Kinds.Has(state.BlobKeySet), nil
}

// checkPolicy refuses an attestation that the task's Brain does not offer. If this node cannot
// derive the Plan, the node that runs the task refuses the proof instead.
func (b *Tasks) checkPolicy(
	ctx context.Context, t worker.Task, policy cerberusv1.AttestationPolicy,
) error {
	proof := policy == cerberusv1.AttestationPolicy_ATTESTATION_POLICY_PROOF
	if !proof && policy != cerberusv1.AttestationPolicy_ATTESTATION_POLICY_RERUN {
		return nil
	}
	v, err := b.registry.Variant(ctx, t.Module, t.Args, t.Plan)
	switch {
	case err != nil || v.NeedsRerun != proof:
		return ctx.Err()
	case proof:
		return api.Refuse(api.InvalidArgument, "attestation", "the Brain has no proven precision, so "+
			"nodes do not prove its results: request a rerun or no attestation")
	default:
		return api.Refuse(api.InvalidArgument, "attestation", "validators do not rerun a Brain whose "+
			"results can be proven: request a proof or no attestation")
	}
}

// prepare looks at inputs and keys, a few submissions at a time. A failure that another
// attempt might not meet does not stand in the way of queueing.
func (b *Tasks) prepare(ctx context.Context, t worker.Task) error {
	select {
	case b.prepares <- struct{}{}:
		defer func() { <-b.prepares }()
	case <-ctx.Done():
		return ctx.Err()
	}
	err := b.worker.Prepare(ctx, t)
	var f *worker.Error
	if errors.As(err, &f) && f.Retryable && ctx.Err() == nil {
		b.Log.WarnContext(ctx, "checking the inputs failed", "error", err)
		return nil
	}
	if errors.As(err, &f) && f.Cause == worker.CauseBadInput && f.Field == "key_set" &&
		t.KeySet.IsZero() {
		return nil // the log refuses it, with its own word
	}
	return b.blobs.readRefusal(err, t.Module)
}

// haveRoom refuses a task whose result, or the proof of it, has no room on this node or in its
// client's quota, even after pruning: it would be run in vain.
func (b *Tasks) haveRoom(
	ctx context.Context, caller api.Caller, t worker.Task, proof bool,
) error {
	room, err := b.worker.Room(ctx, t, proof)
	var f *worker.Error
	if errors.As(err, &f) && f.Retryable && ctx.Err() == nil {
		return nil // another node may have what this one lacks, and says so when it runs the task
	}
	if err != nil {
		return b.blobs.readRefusal(err, t.Module)
	}
	for _, data := range t.Enclosed {
		room += int64(len(data.Data()))
	}

	share, err := b.blobs.owedShare(t.Module, room)
	if err != nil {
		return refusal(err)
	}

	wanted := catalog.Need{Owner: caller.Address, QuotaBytes: room, OwedBytes: room + share}
	return refusal(b.blobs.withRoom(ctx, wanted, func() error {
		if err := b.blobs.catalog.Replicas.CheckOwed(wanted.OwedBytes); err != nil {
			return err
		}
		return b.checkQuota(ctx, caller, room)
	}))
}

// checkQuota refuses a task that stores more bytes than its client has left.
func (b *Tasks) checkQuota(ctx context.Context, caller api.Caller, room int64) error {
	return b.read(ctx, func(v *state.View) error {
		if left := v.BlobBytesLeft(caller.Address); uint64(room) > left {
			return &api.Error{
				Reason: api.BlobQuota, Message: fmt.Sprintf("the task stores about %d bytes, and %s "+
					"has %d left of %d", room, caller.Address, left, v.Policy().BlobBytesPerOwnerMax),
			}
		}
		return nil
	})
}

// find returns a task that the caller may see: its client's and the admins'.
func find(v *state.View, caller api.Caller, id []byte) (state.Task, error) {
	t, ok := v.Task(abi.TaskID(id))
	if !ok {
		return state.Task{}, api.Refuse(api.UnknownTask, "id", "task %x does not exist or was pruned", id)
	}
	if t.Client != caller.Address && !v.May(caller.Address, state.RoleAdmin) {
		return state.Task{}, api.Refuse(api.PermissionDenied, "id",
			"the task belongs to another client")
	}
	return t, nil
}

// GetTask implements TaskService.
func (b *Tasks) GetTask(
	ctx context.Context, req *cerberusv1.GetTaskRequest,
) (*cerberusv1.GetTaskResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	out := &cerberusv1.GetTaskResponse{}
	err := b.read(ctx, func(v *state.View) error {
		t, err := find(v, caller, req.GetId())
		if err == nil {
			out.Task = b.waitingTask(v, &t)
		}
		return err
	})
	return out, err
}

// WatchTask implements TaskService.
func (b *Tasks) WatchTask(
	ctx context.Context, req *cerberusv1.WatchTaskRequest,
	stream *connect.ServerStream[cerberusv1.WatchTaskResponse],
) error {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(b.serving, cancel)()
	err := b.watch(ctx, caller, req, func(t *cerberusv1.Task) error {
		return stream.Send(&cerberusv1.WatchTaskResponse{Task: t})
	})
	if b.serving.Err() != nil {
		return api.Refuse(api.NotReady, "", "the node is stopping")
	}
	return err
}

func (b *Tasks) watch(
	ctx context.Context, caller api.Caller, req *cerberusv1.WatchTaskRequest,
	send func(*cerberusv1.Task) error,
) error {
	var seen state.Index
	var why string
	enclose := req.GetWithOutputs()
	for {
		var now state.Task
		var shown *cerberusv1.Task
		var index state.Index
		err := b.read(ctx, func(v *state.View) error {
			var err error
			now, err = find(v, caller, req.GetId())
			if err == nil {
				shown = b.waitingTask(v, &now)
			}
			if err == nil && seen != 0 && now.ChangeIndex != seen {
				shown.Waiting = v.WhyWaiting(&now, 0) // no machine has had the time to take it again
			}
			index = v.Index()
			return err
		})
		if err != nil {
			return err
		}
		if enclose && now.State == state.TaskDone && now.Client == caller.Address {
			enclose = false
			b.encloseOutputs(ctx, shown)
		}
		if now.ChangeIndex != seen || shown.GetWaiting() != why {
			if err := send(shown); err != nil {
				return err
			}
			seen, why = now.ChangeIndex, shown.GetWaiting()
		}
		if now.State.Ended() && (!req.GetUntilSettled() || !now.Attestation.Open()) {
			return nil
		}
		if err := b.awaitChange(ctx, &now, index, why); err != nil {
			return err
		}
	}
}

// awaitChange waits until an entry after an index changed the task, or until the reason for its
// wait has twice in a row differed from why. It fails once this node is cut off, so that the client
// asks another one.
func (b *Tasks) awaitChange(
	ctx context.Context, t *state.Task, after state.Index, why string,
) error {
	watcher, looked, differed := b.Raft.Watch(after), b.Now(), false
	for {
		if now := b.Now(); now.Sub(looked).Abs() >= time.Second {
			differs := false
			_ = b.Raft.ReadStale(func(v *state.View) error { // the watcher reports a closed log
				differs = v.WhyWaiting(t, b.LogTime().UnixMilli()) != why
				return nil
			})
			if differs && differed {
				return nil
			}
			looked, differed = now, differs
		}
		if _, stale := api.Staleness(ctx); !stale && b.pulse != nil {
			if err := b.pulse.Detached(); err != nil {
				return api.Refuse(api.NotReady, "", "%s", err)
			}
		}
		bounded, stop := context.WithTimeout(ctx, time.Second)
		events, err := watcher.Next(bounded)
		stop()
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			continue
		}
		if errors.Is(err, raftstore.ErrCompacted) {
			return nil // look at the task itself
		}
		if err != nil {
			return refusal(err)
		}
		if slices.ContainsFunc(events, func(e state.Event) bool { return e.Task == t.ID }) {
			return nil
		}
	}
}

// CancelTask implements TaskService.
func (b *Tasks) CancelTask(
	ctx context.Context, req *cerberusv1.CancelTaskRequest,
) (*cerberusv1.CancelTaskResponse, error) {
	caller := api.CallerFrom(ctx)
	err := b.read(ctx, func(v *state.View) error {
		_, err := find(v, caller, req.GetId())
		return err
	})
	if err != nil {
		return nil, err
	}
	_, err = proposeFor(ctx, b.base, caller, &raftlogv1.CancelTask{TaskId: req.GetId()})
	return &cerberusv1.CancelTaskResponse{}, err
}

// ConfirmTasks implements TaskService. Below the level that knows it, the cluster keeps every task
// for the same time.
func (b *Tasks) ConfirmTasks(
	ctx context.Context, req *cerberusv1.ConfirmTasksRequest,
) (*cerberusv1.ConfirmTasksResponse, error) {
	caller := api.CallerFrom(ctx)
	known := false
	cmd := &raftlogv1.ConfirmTasks{TaskIds: req.GetIds()}
	err := b.read(ctx, func(v *state.View) error {
		known = v.Level() >= level.ResultConfirmation
		cmd.ReleaseProofs = req.GetReleaseProofs() && v.Level() >= level.BoundedStorage
		if slices.ContainsFunc(req.GetIds(), func(id []byte) bool {
			t, there := v.Task(abi.TaskID(id))
			return there && t.Client == caller.Address
		}) {
			return nil
		}
		return api.Refuse(api.UnknownTask, "ids", "no such task of %s exists", caller.Address)
	})
	if err != nil || !known {
		return &cerberusv1.ConfirmTasksResponse{}, err
	}
	_, err = proposeFor(ctx, b.base, caller, cmd)
	return &cerberusv1.ConfirmTasksResponse{}, err
}

// ListTasks implements TaskService: a client's own tasks, or for an admin all tasks.
func (b *Tasks) ListTasks(
	ctx context.Context, req *cerberusv1.ListTasksRequest,
) (*cerberusv1.ListTasksResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	filter := state.TaskFilter{Before: state.Index(req.GetBefore())}
	switch n := len(req.GetClient()); n {
	case 0:
	case abi.AddressBytes:
		filter.Client = abi.Address(req.GetClient())
	default:
		return nil, api.Refuse(api.InvalidArgument, "client", "%d bytes are not an address", n)
	}
	limit := int(req.GetLimit())
	if limit == 0 {
		limit = tasksListedDefault
	}
	out := &cerberusv1.ListTasksResponse{}
	err := b.read(ctx, func(v *state.View) error {
		if filter.Client != caller.Address && !v.May(caller.Address, state.RoleAdmin) {
			return &api.Error{
				Reason: api.PermissionDenied, Field: "client",
				Message: "only admins can list the tasks of other clients",
				Fix:     "Set client to your own address.",
			}
		}
		list := v.Tasks(filter, limit+1)
		if len(list) > limit {
			list = list[:limit]
			out.Next = uint64(list[limit-1].SubmitIndex)
		}
		for _, t := range list {
			out.Tasks = append(out.Tasks, protoTask(v, &t))
		}
		return nil
	})
	return out, err
}

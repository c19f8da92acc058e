package service

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/replica"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// enclosePatience is how long the news of a result waits for outputs that other nodes have.
const enclosePatience = time.Second

// enclosedInputs returns the inputs that came with a submission, by their digests.
func enclosedInputs(req *cerberusv1.SubmitTaskRequest) (map[abi.Digest]blob.Summed, error) {
	enclosed, total := make(map[abi.Digest]blob.Summed), 0
	for i, in := range req.GetInputs() {
		data, field := in.GetData(), fmt.Sprintf("inputs[%d].data", i)
		if len(data) == 0 {
			continue
		}
		if total += len(data); total > blob.PostedBytes {
			return nil, &api.Error{
				Reason: api.BlobSize, Field: field, Fix: "Upload larger inputs before you submit the task.",
				Message: fmt.Sprintf("a submission can carry at most %d bytes of inputs", blob.PostedBytes),
			}
		}
		summed := blob.Sum(data)
		d := summed.Digest()
		if d != abi.Digest(in.GetDigest()) || (in.GetBytes() != 0 && in.GetBytes() != int64(len(data))) {
			return nil, api.Refuse(api.InputMismatch, field, "input %q has %d bytes and the digest %s",
				in.GetName(), len(data), d)
		}
		enclosed[d] = summed
	}
	return enclosed, nil
}

// mayEnclose refuses inputs that this node may not take with a submission.
func (b *Tasks) mayEnclose(v *state.View, req *cerberusv1.SubmitTaskRequest) error {
	if !v.TakesBlobsWithTasks() {
		return &api.Error{
			Reason: api.InvalidArgument, Field: "inputs",
			Message: fmt.Sprintf("a cluster of level %d does not accept inputs within a submission",
				v.Level()),
			Fix: "Upload them first, or ask an admin to run `cerberus cluster upgrade`.",
		}
	}
	return b.blobs.inRegions(v, req.GetRegions())
}

// submit has the log queue a task. Inputs that came with it are stored first, here and on other
// nodes, and the same command commits them.
func (b *Tasks) submit(
	ctx context.Context, caller api.Caller, cmd *raftlogv1.SubmitTask,
	enclosed map[abi.Digest]blob.Summed,
) (state.Response, error) {
	store := b.blobs.catalog
	var blobs []replica.Blob
	var total int64
	for _, in := range cmd.GetInputs() {
		summed := enclosed[abi.Digest(in.GetDigest())]
		if data := summed.Data(); data != nil {
			d, err := store.Replicas.PutSummed(ctx, summed, holdings.Upload)
			if err != nil {
				return state.Response{}, refusal(err)
			}
			b.blobs.metrics.BlobIn(len(data))
			total += int64(len(data))
			blobs = append(blobs,
				replica.Blob{Digest: d, Bytes: int64(len(data)), Regions: cmd.GetRegions()})
		}
	}
	var resp state.Response
	err := store.Replicas.PublishAll(ctx, blobs, func(ctx context.Context, by [][]abi.Address) error {
		for i, x := range blobs {
			cmd.Blobs = append(cmd.Blobs,
				store.Commit(x, state.BlobCiphertext, caller.Address, by[i], caller.ExpiryMS))
		}
		var err error
		resp, err = proposeCall(ctx, b.base, caller, cmd)
		return catalog.RefusedByLog(err)
	})
	if errors.Is(err, &state.Error{Code: state.CodeNonceReused}) && b.submitted(ctx, cmd) {
		// The same call has reached another node before, which chose other holders.
		return state.Response{Task: abi.TaskID(cmd.GetTaskId())}, nil
	}
	return resp, b.publishRefusal(ctx, err, total)
}

// submitted reports whether the task of a command is there, with the same inputs.
func (b *Tasks) submitted(ctx context.Context, cmd *raftlogv1.SubmitTask) (same bool) {
	// What cannot be read leaves the refusal as it is.
	_ = b.read(ctx, func(v *state.View) error {
		t, there := v.Task(abi.TaskID(cmd.GetTaskId()))
		same = there && len(t.Inputs) == len(cmd.GetInputs())
		for i, in := range cmd.GetInputs() {
			same = same && t.Inputs[i].Digest == abi.Digest(in.GetDigest())
		}
		return nil
	})
	return same
}

// encloseOutputs adds the bytes of a task's outputs to what its client is told, if they are few.
// What is not at hand is left out: the client reads it with ReadBlob, which says what is wrong.
func (b *Tasks) encloseOutputs(ctx context.Context, t *cerberusv1.Task) {
	total := int64(0)
	for _, out := range t.GetOutputs() {
		total += out.GetBytes()
	}
	if total > blob.PostedBytes {
		return
	}
	ctx, stop := context.WithTimeout(ctx, enclosePatience)
	defer stop()
	for _, out := range t.GetOutputs() {
		data, size, err := b.blobs.catalog.Replicas.ReadRange(ctx, abi.Digest(out.GetDigest()), 0,
			int(out.GetBytes()), holdings.Read)
		if err != nil || size != int64(len(data)) {
			return
		}
		b.blobs.metrics.BlobOut(len(data))
		out.Data = data
	}
}

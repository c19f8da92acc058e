package service

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/replica"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// taskBlobs asks about every blob of a task: who holds it, and who ran, proved or judged the
// task and so had its bytes.
func taskBlobs(v *state.View, t *state.Task) []replica.Question {
	worked := []abi.Address{t.Lease.Node, t.Attestation.Lease.Node}
	for _, x := range t.Attestation.Verdicts {
		worked = append(worked, x.Validator)
	}
	worked = slices.DeleteFunc(worked, abi.Address.IsZero)
	blobs := []abi.Digest{t.KeySet}
	if t.Attestation.OfProof() {
		blobs = append(append(blobs, t.Attestation.Bundle), t.Attestation.Rejected...)
	}
	for _, b := range slices.Concat(t.Inputs, t.Outputs, t.Attestation.Rerun.Outputs) {
		blobs = append(blobs, b.Digest)
	}
	var questions []replica.Question
	for i, d := range blobs {
		if d.IsZero() || slices.Contains(blobs[:i], d) {
			continue
		}
		b, _ := v.Blob(d)
		questions = append(questions, replica.Question{
			Blob: d, Nodes: slices.Concat(b.Holders, worked),
		})
	}
	return questions
}

// gather asks the nodes and shows what each of them signed.
func (b *Blobs) gather(
	ctx context.Context, questions []replica.Question,
) []*cerberusv1.Holding {
	answers := b.catalog.Replicas.Gather(ctx, questions...)
	out := make([]*cerberusv1.Holding, len(answers))
	for i := range answers {
		a := &answers[i]
		out[i] = &cerberusv1.Holding{Node: a.Node[:], Digest: a.Blob[:]}
		if a.Missing != nil {
			out[i].Missing = "the node gave no word that counts"
			b.Log.WarnContext(ctx, "a node did not report whether it held a blob", "node", a.Node, "blob",
				a.Blob, "error", a.Missing)
			continue
		}
		out[i].Text, out[i].Signature = a.Text, a.Signature[:]
	}
	return out
}

// GetPlacement implements TaskService.
func (b *Tasks) GetPlacement(
	ctx context.Context, req *cerberusv1.GetPlacementRequest,
) (*cerberusv1.GetPlacementResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	var questions []replica.Question
	err := b.read(ctx, func(v *state.View) error {
		t, err := find(v, caller, req.GetId())
		if err == nil {
			questions = taskBlobs(v, &t)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return &cerberusv1.GetPlacementResponse{Holdings: b.blobs.gather(ctx, questions)}, nil
}

// RemoveTask implements TaskService. It returns deletion receipts: a node deletes the blobs that
// the log has forgotten before it answers.
func (b *Tasks) RemoveTask(
	ctx context.Context, req *cerberusv1.RemoveTaskRequest,
) (*cerberusv1.RemoveTaskResponse, error) {
	caller := api.CallerFrom(ctx)
	var questions []replica.Question
	err := b.read(ctx, func(v *state.View) error {
		t, err := find(v, caller, req.GetId())
		if err == nil {
			questions = taskBlobs(v, &t)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	_, err = proposeFor(ctx, b.base, caller, &raftlogv1.RemoveTask{TaskId: req.GetId()})
	if err != nil {
		return nil, err
	}
	// The key set serves other tasks; keys are revoked by a call of their own.
	err = b.read(ctx, func(v *state.View) error {
		questions = slices.DeleteFunc(questions, func(q replica.Question) bool {
			_, kept := v.Blob(q.Blob)
			return kept
		})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &cerberusv1.RemoveTaskResponse{Holdings: b.blobs.gather(ctx, questions)}, nil
}

// RevokeBlob implements BlobService.
func (b *Blobs) RevokeBlob(
	ctx context.Context, req *cerberusv1.RevokeBlobRequest,
) (*cerberusv1.RevokeBlobResponse, error) {
	caller := api.CallerFrom(ctx)
	d := abi.Digest(req.GetDigest())
	question := replica.Question{Blob: d}
	err := b.read(ctx, func(v *state.View) error {
		known, ok := v.Blob(d)
		if !ok {
			return api.Refuse(api.UnknownBlob, "digest", "no blob has digest %s", d)
		}
		if known.Owner != caller.Address && !v.May(caller.Address, state.RoleAdmin) {
			return api.Refuse(api.PermissionDenied, "digest", "the blob belongs to another client")
		}
		question.Nodes = known.Holders
		for _, t := range v.Tasks(state.TaskFilter{Client: known.Owner}, ownTasksSearched) {
			for _, q := range taskBlobs(v, &t) {
				if q.Blob == d {
					question.Nodes = append(question.Nodes, q.Nodes...)
				}
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if _, err := proposeFor(ctx, b.base, caller, &raftlogv1.RevokeBlob{Digest: d[:]}); err != nil {
		return nil, err
	}
	return &cerberusv1.RevokeBlobResponse{
		Holdings: b.gather(ctx, []replica.Question{question}),
	}, nil
}

package pool

import (
	"context"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// framingBytes bounds a report without its outputs and its proof.
	framingBytes = 8 << 10
	// bondedProofBytes bounds the proof of a bonded pool.
	bondedProofBytes = 16 << 20
	// uploadBytesMax bounds the unfinished reports of all admitted pools, and those of all bonded ones.
	// A report in one piece, or the only one, is always taken.
	uploadBytesMax = 256 << 20
)

// An upload collects the pieces of an assignment's report.
type upload struct {
	task   abi.TaskID
	bonded bool
	// size is the length of data. Relay.mu guards it.
	size int

	// mu is held while a piece is added and while the report is recorded.
	mu     sync.Mutex
	digest abi.Digest
	data   []byte
}

// lockUpload returns the locked upload of an assignment.
func (r *Relay) lockUpload(j *job) (*upload, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.uploads[j.Fence] == nil {
		r.uploads[j.Fence] = &upload{task: j.Task, bonded: j.bonded}
	}
	if u := r.uploads[j.Fence]; u.mu.TryLock() {
		return u, nil
	}
	return nil, api.Refuse(api.Busy, "", "another report of this assignment is in progress")
}

// add appends a piece to a locked upload if it is the next one. Once the report is complete, it
// returns it and empties the upload.
func (r *Relay) add(u *upload, req *cerberusv1.ReportRequest) (report []byte, err error) {
	if d := abi.Digest(req.GetDigest()); u.digest != d {
		u.digest, u.data = d, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	others := 0
	for _, other := range r.uploads {
		if other != u && other.bonded == u.bonded {
			others += other.size
		}
	}
	switch size := len(u.data) + len(req.GetData()); {
	case req.GetOffset() != int64(len(u.data)):
	case int64(size) >= req.GetTotalBytes():
		report, u.data = append(u.data, req.GetData()...)[:req.GetTotalBytes()], nil
	case others > 0 && others+size > uploadBytesMax:
		u.data, err = nil, api.Refuse(api.Busy, "", "this node holds too many unfinished reports")
	default:
		u.data = append(u.data, req.GetData()...)
	}
	u.size = len(u.data)
	return report, err
}

// dropUploads frees the uploads of assignments that are over.
func (r *Relay) dropUploads() {
	_ = r.Raft.ReadStale(func(v *state.View) error { // a closed log takes no reports
		r.mu.Lock()
		defer r.mu.Unlock()
		for fence, u := range r.uploads {
			if _, ok := v.Assignment(u.task, fence); !ok {
				delete(r.uploads, fence)
			}
		}
		return nil
	})
}

// reportBytesMax returns the size limit of a job's report. For a bonded miner it also sets the
// job's sizes.
func (r *Relay) reportBytesMax(ctx context.Context, j *job) (int64, error) {
	limit := int64(framingBytes)
	switch {
	case j.Verdict:
		return limit, nil
	case !j.bonded:
		return limit + int64(bundle.BytesMax), nil
	case j.task.Attestation.Proving():
		limit += bondedProofBytes
	}
	v, err := r.Registry.Variant(ctx, j.task.Module, j.task.Args, j.task.Plan)
	if err != nil {
		return 0, api.Refuse(api.NotReady, "", "this node cannot derive the task's Plan: %s", err)
	}
	plan := v.Compiled.Plan
	j.sizes = make(map[string]int64, len(plan.Outputs))
	for _, o := range plan.Outputs {
		j.sizes[o.Name] = fhe.CiphertextBytes(plan.Params, o.Packing, o.Length, o.Level, false)
		limit += j.sizes[o.Name]
	}
	return limit, nil
}

package pool

import (
	"context"
	"slices"
	"sync"
	"time"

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
	// uploadBytesMax bounds the unfinished reports of admitted pools, and those of bonded ones.
	uploadBytesMax = 256 << 20
)

// An upload collects the pieces of an assignment's report.
type upload struct {
	task   abi.TaskID
	bonded bool
	// mu is held while a piece is added and while the report is recorded.
	mu sync.Mutex

	// Relay.mu guards these fields. began is the time of the first piece in data.
	digest abi.Digest
	data   []byte
	began  time.Time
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

// add appends a piece to a locked upload if it is the next one, and returns the next offset. Once
// the report is complete, it returns it and empties the upload.
func (r *Relay) add(u *upload, req *cerberusv1.ReportRequest) (report []byte, offset int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if d := abi.Digest(req.GetDigest()); u.digest != d || len(u.data) == 0 {
		u.digest, u.data, u.began = d, nil, r.Now()
	}
	if req.GetOffset() == int64(len(u.data)) {
		if u.data = append(u.data, req.GetData()...); int64(len(u.data)) >= req.GetTotalBytes() {
			report, u.data = u.data[:req.GetTotalBytes()], nil
		} else {
			r.makeRoom(u, uploadBytesMax)
		}
	}
	return report, int64(len(u.data))
}

// makeRoom empties the oldest other uploads of u's kind until all fit into limit. Refusing the
// newest instead would let a pool block other reports by not finishing its own.
func (r *Relay) makeRoom(u *upload, limit int) {
	var others []*upload
	for _, other := range r.uploads {
		if other != u && other.bonded == u.bonded && len(other.data) > 0 {
			others = append(others, other)
		}
	}
	slices.SortFunc(others, func(a, b *upload) int { return b.began.Compare(a.began) })
	size := len(u.data)
	for _, other := range others {
		if size += len(other.data); size > limit {
			other.data = nil
		}
	}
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

package member

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// progressStep is the precision of a run's progress, in percent.
const progressStep = 5

// longRoom reports whether this member can run the long blocks of a face, which may be nil. The
// text says why a client should not upload one now.
func (r *runner) longRoom(f *face.Face) (runs bool, refusal string) {
	if f == nil {
		return false, ""
	}
	if e, ok := errors.AsType[*api.Error](r.checkCost(f.Cost, "long blocks")); ok {
		return false, e.Message + ". " + e.Fix
	}
	if r.DiskRoom(f.UploadBytes()) != nil {
		return true, fmt.Sprintf("this member has no room for %d MB of inputs. Ask its operator to free "+
			"disk space, or to raise --blob-bytes-max.", planmem.Megabytes(f.UploadBytes()))
	}
	return true, ""
}

// longOutputs runs a long block, and returns its encoded outputs. The inputs stay on disk, and the
// keys are not cached, since each block has its own.
//
// The steps read only the digits of the secret thresholds. So all inputs are opened and checked
// first: otherwise a client could learn from a refusal which of them the Plan reads.
func (b *sealedPlan) longOutputs(
	ctx context.Context, p *program, q *blind.Question, percent *atomic.Uint32,
) ([][]byte, error) {
	plan := p.variant.Compiled.Plan
	keys, err := b.loadKeys(ctx, p.engine, q.KeySet)
	if err != nil {
		return nil, err
	}
	blobs := make([]*io.SectionReader, len(q.Inputs))
	for i, d := range q.Inputs {
		r, size, err := b.runner.Blobs.Open(d)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errFetch, err)
		}
		defer r.Close()
		file, ok := r.(io.ReaderAt)
		if !ok {
			return nil, errFetch
		}
		blobs[i] = io.NewSectionReader(file, 0, size)
	}
	inputs, err := fhe.NewInputReader(ctx, plan, blobs)
	if _, malformed := errors.AsType[*fhe.FormatError](err); malformed {
		return nil, &worker.Error{Cause: worker.CauseBadInput, Field: "inputs", Err: err}
	} else if err != nil {
		return nil, fmt.Errorf("%w: %w", errFetch, err)
	}
	results, err := p.engine.plan.Run(ctx, keys, nil,
		fhe.RunOptions{Inputs: inputs, Progress: progressOf(plan, percent)})
	outputs := make([][]byte, len(results))
	for i := 0; i < len(results) && err == nil; i++ {
		outputs[i], err = fhe.EncodeCiphertexts(plan.Params, results[i:i+1])
	}
	return outputs, err
}

func (b *sealedPlan) loadKeys(
	ctx context.Context, engine fhe.Engine, digest abi.Digest,
) (fhe.LoadedKeys, error) {
	r, _, err := questionBlobs{b.runner.Blobs, b.face.Keys.Bytes(b.face.Params)}.Open(digest)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	set, err := fhe.ReadKeySet(r, b.face.Params)
	if err != nil {
		return nil, errKeys
	}
	keys, err := engine.LoadKeys(ctx, set)
	if err != nil || !keys.Missing(b.face.Keys).IsEmpty() {
		return nil, errKeys
	}
	return keys, nil
}

// progressOf returns a callback that stores the progress of a run. It weighs each step by its
// approximate time and rounds coarsely, so that the progress says little more than a clock.
func progressOf(plan *fhe.Plan, percent *atomic.Uint32) func(done int) {
	const keySwitchWeight = 40
	work := make([]int64, len(plan.Steps)+1)
	for i, s := range plan.Steps {
		if work[i+1] = work[i] + int64(s.Level+1); s.Op == fhe.StepRelin {
			work[i+1] += keySwitchWeight * int64(s.Level+1)
		}
	}
	return func(done int) {
		percent.Store(uint32(100 * work[done] / work[len(plan.Steps)] / progressStep * progressStep))
	}
}

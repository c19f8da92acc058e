package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// stepTime is about the CPU time of one of the steps that a face states.
const stepTime = 200 * time.Microsecond

// duration predicts the time of a long block from the previous one, or else from its face.
func (b *sealedPlan) duration() time.Duration {
	return cmp.Or(time.Duration(b.took.Load()),
		time.Duration(b.face.Cost.Steps)*stepTime/time.Duration(runtime.GOMAXPROCS(0)))
}

// A forecast is the start and the predicted duration of a run. Clients see its progress only by
// this clock, because the pace of the real steps would show the structure of the trees.
type forecast struct {
	start    time.Time
	duration time.Duration
}

// percent returns the progress at a time, or 0 if f is nil. It slows down after 90 %, so that it
// still advances if the run takes longer.
func (f *forecast) percent(now time.Time) uint32 {
	const linear = 0.9
	if f == nil {
		return 0
	}
	done := max(0, float64(now.Sub(f.start))/float64(max(1, f.duration)))
	if done > linear {
		done = 1 - (1-linear)*linear/done
	}
	return uint32(100 * done)
}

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
	ctx context.Context, p *program, q *blind.Question,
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
		defer func() { _ = r.Close() }() // It was only read.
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
	results, err := p.engine.plan.Run(ctx, keys, nil, fhe.RunOptions{Inputs: inputs})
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
	defer func() { _ = r.Close() }() // It was only read.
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

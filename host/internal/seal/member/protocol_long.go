package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// stepTime is about the CPU time of one of the steps that a face states.
const stepTime = 200 * time.Microsecond

// longProtocol answers a forest's long block: thousands of rows, whose inputs stay on disk. A run
// takes minutes, so it reports its progress, and its answer is sent in parts.
type longProtocol struct{}

func (longProtocol) offer(
	_ context.Context, m *Member, e *entry, l Listing, resp *cerberusv1.GetQuotaResponse,
) {
	resp.LongBlocks, resp.LongRefusal = m.runner.longRoom(m.runner.facesOf(e).Long, l.BlobBytesLeft)
}

func (longProtocol) open(b *sealedBrain, model []byte) (io.Closer, error) {
	return b.openPlan(b.faces.Long, model)
}

func (longProtocol) accepts(req *cerberusv1.RunRequest) bool { return req.GetLongBlock() }

func (longProtocol) parse(req *cerberusv1.RunRequest) (query, error) {
	q, err := parseCKKS(req)
	if err != nil {
		return nil, err
	}
	return longQuery{q}, nil
}

// longRoom reports whether this member can run the long blocks of a face, which may be nil. The
// text says why a client that may store quota more bytes should not upload one now.
func (r *runner) longRoom(f *face.Face, quota uint64) (runs bool, refusal string) {
	if f == nil {
		return false, ""
	}

	err := r.checkCost(f.Cost, "long blocks")
	if e, ok := errors.AsType[*api.Error](err); ok {
		return false, e.Message + ". " + e.Fix
	}

	upload := f.UploadBytes() + f.Keys.Bytes(f.Params)
	if uint64(upload) > quota {
		return true, fmt.Sprintf("a block uploads %d MB, but your account may store only %d MB more. Ask "+
			"the cluster's admin to raise --blob-bytes-per-owner-max.", planmem.Megabytes(upload), quota/1e6)
	}
	if r.DiskRoom(upload) != nil {
		return true, fmt.Sprintf("this member has no room for %d MB of inputs. Ask its operator to free "+
			"disk space, or to raise --blob-bytes-max.", planmem.Megabytes(upload))
	}
	return true, ""
}

// A longQuery is a query of [longProtocol].
type longQuery struct{ *ckksQuery }

func (q longQuery) info() queryInfo {
	info := q.ckksQuery.info()
	info.multipart = true
	return info
}

func (q longQuery) check(b *sealedBrain) error {
	plan := b.planOf(longProtocol{})
	if plan == nil {
		return api.Refuse(api.InvalidArgument, "rows", "the Brain answers no long blocks")
	}

	if err := checkRows(q.question.Rows, b.faces.LongRowsMin(), plan.blinder.Rows()); err != nil {
		return err
	}
	if err := b.runner.checkCost(plan.face.Cost, "long blocks of "+b.name); err != nil {
		return err
	}
	return q.bind(plan)
}

// queue gives long blocks their own lane, so that they delay short ones only if the memory does not
// suffice for both.
func (q longQuery) queue() queue {
	r := q.plan.runner
	return laneQueue{runner: r, lane: r.lanes[longProtocol{}], bytes: q.runBytes(), work: q.duration()}
}

func (q longQuery) forecast() *forecast {
	return &forecast{start: q.plan.runner.now(), duration: q.duration()}
}

// duration predicts the time of the run from the previous one, or else from the face.
func (q longQuery) duration() time.Duration {
	previous := time.Duration(q.plan.took.Load())
	cpuTime := time.Duration(q.plan.face.Cost.Steps) * stepTime
	return cmp.Or(previous, cpuTime/time.Duration(runtime.GOMAXPROCS(0)))
}

func (q longQuery) answer(ctx context.Context) (outcome, error) {
	start := q.plan.runner.now()

	outputs, err := q.outputs(ctx)
	if err != nil {
		return outcome{}, err
	}
	answer, err := q.blindOutputs(outputs)
	if err != nil {
		return outcome{}, err
	}

	elapsed := q.plan.runner.now().Sub(start)
	q.plan.took.Store(int64(elapsed))
	return answer, nil
}

// outputs runs the Plan, and returns its encoded outputs.
//
// The steps read only the digits of the secret thresholds. So all inputs are opened and checked
// first: otherwise a client could learn from a refusal which of them the Plan reads.
func (q longQuery) outputs(ctx context.Context) ([][]byte, error) {
	keys, err := q.loadKeys(ctx)
	if err != nil {
		return nil, err
	}

	stored := storedInputs{blobs: q.plan.runner.Blobs}
	defer stored.close()

	blobs, err := stored.open(q.plan.face, q.question.Inputs)
	if err != nil {
		return nil, err
	}

	plan := q.program.variant.Compiled.Plan
	inputs, err := fhe.NewInputReader(ctx, plan, blobs)
	if _, malformed := errors.AsType[*fhe.FormatError](err); malformed {
		return nil, &worker.Error{Cause: worker.CauseBadInput, Field: "inputs", Err: err}
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errFetch, err)
	}

	results, err := q.program.engine.plan.Run(ctx, keys, nil, fhe.RunOptions{Inputs: inputs})
	if err != nil {
		return nil, err
	}

	outputs := make([][]byte, len(results))
	for i := range results {
		outputs[i], err = fhe.EncodeCiphertexts(plan.Params, results[i:i+1])
		if err != nil {
			return nil, err
		}
	}
	return outputs, nil
}

// loadKeys loads the query's key set. It is not cached, since each long block has its own.
func (q longQuery) loadKeys(ctx context.Context) (fhe.LoadedKeys, error) {
	f := q.plan.face
	blobs := questionBlobs{blobs: q.plan.runner.Blobs, keyBytesMax: f.Keys.Bytes(f.Params)}
	r, _, err := blobs.Open(q.question.KeySet)
	if err != nil {
		return nil, err
	}
	defer func() { _ = r.Close() }() // It was only read.

	set, err := fhe.ReadKeySet(r, f.Params)
	if err != nil {
		return nil, errKeys
	}

	keys, err := q.program.engine.LoadKeys(ctx, set)
	if err != nil || !keys.Missing(f.Keys).IsEmpty() {
		return nil, errKeys
	}
	return keys, nil
}

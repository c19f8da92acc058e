package member

import (
	"context"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// openPlan implements [protocol.open] for a protocol that runs the Plan of a face. It returns a
// [sealedPlan], or nil if f is nil.
func (b *sealedBrain) openPlan(f *face.Face, model []byte) (io.Closer, error) {
	if f == nil {
		return nil, nil //nolint:nilnil // A module need not have all Plans.
	}

	scheme, err := blind.New(f, b.faces.Manifest.Outputs)
	if err != nil || len(model) < blind.KeyBytes {
		return nil, errFace
	}

	key := [blind.KeyBytes]byte(model[len(model)-blind.KeyBytes:])
	blinder, err := blind.NewBlinder(scheme, key)
	if err != nil {
		return nil, err
	}
	return &sealedPlan{compilation: compilation{sealedBrain: b}, face: f, blinder: blinder}, nil
}

// planOf returns the Plan that a protocol has opened, or nil.
func (b *sealedBrain) planOf(p protocol) *sealedPlan {
	plan, _ := b.states[p].(*sealedPlan)
	return plan
}

// A ckksQuery is the common part of the queries for a row, a block and a long block. Each runs a
// Plan on the client's ciphertexts, and blinds the outputs.
type ckksQuery struct {
	// question and task hold the request. They lack the module, which the request does not name.
	question blind.Question
	task     worker.Task

	// plan is set by bind, and program by compile.
	plan    *sealedPlan
	program *program
}

func parseCKKS(req *cerberusv1.RunRequest) (*ckksQuery, error) {
	question := blind.Question{Zero: req.GetZero(), Rows: int(req.GetRows()), Long: req.GetLongBlock()}
	if len(req.GetKeySet()) > 0 {
		keySet, err := abi.DigestFromBytes(req.GetKeySet())
		if err != nil {
			return nil, api.Refuse(api.InvalidArgument, "key_set", "it is not a digest")
		}
		question.KeySet = keySet
	}

	task := worker.Task{KeySet: question.KeySet, Enclosed: make(map[abi.Digest]blob.Summed)}
	for _, in := range req.GetInputs() {
		digest, err := abi.DigestFromBytes(in.GetDigest())
		if err != nil {
			return nil, api.Refuse(api.InvalidArgument, "inputs", "an input has no digest")
		}

		if len(in.GetData()) > 0 {
			// Blinding and counting know an input only by its digest.
			data := blob.Sum(in.GetData())
			if data.Digest() != digest {
				return nil, errInputDigest(in.GetName())
			}
			task.Enclosed[digest] = data
		}

		question.Inputs = append(question.Inputs, digest)
		task.Inputs = append(task.Inputs, attest.NamedDigest{Name: in.GetName(), Digest: digest})
	}

	return &ckksQuery{question: question, task: task}, nil
}

// questionTo returns the complete question to a module.
func (q *ckksQuery) questionTo(module abi.Digest) *blind.Question {
	question := q.question
	question.Module = module
	return &question
}

func (q *ckksQuery) info() queryInfo {
	rows := q.question.Rows
	return queryInfo{digest: q.question.Digest(), count: max(1, rows), bulk: rows > 0}
}

// reservation is 0, because the queues bound the memory of runs, and the table that of answers.
func (*ckksQuery) reservation(*runner, *entry) (int64, error) { return 0, nil }

// bind compares the query with the face of a Plan, and selects that Plan. The contents of keys and
// inputs are checked during the run.
func (q *ckksQuery) bind(plan *sealedPlan) error {
	var names []string
	for _, in := range plan.face.Inputs {
		for range plan.face.Parts(in) {
			names = append(names, in.Name)
		}
	}

	if len(q.task.Inputs) != len(names) {
		return api.Refuse(api.InputMismatch, "inputs", "the Brain takes %d inputs", len(names))
	}
	for i, name := range names {
		// In another order, the same digests would be another question.
		if q.task.Inputs[i].Name != name {
			return api.Refuse(api.InputMismatch, "inputs", "input %d must be %q", i+1, name)
		}
	}

	if q.question.KeySet.IsZero() != plan.face.Keys.IsEmpty() {
		return errKeySet()
	}
	if err := plan.blinder.CheckZero(q.questionTo(plan.module)); err != nil {
		return api.Refuse(api.InputMismatch, "zero", "%v", err)
	}

	q.plan = plan
	return nil
}

// queue lets a run start at once, unless it bootstraps. Such a run takes minutes and gigabytes, so
// it takes turns with the blocks of forests.
func (q *ckksQuery) queue() queue {
	if !q.plan.face.Params.Bootstraps() {
		return noQueue{}
	}

	r := q.plan.runner
	return laneQueue{runner: r, lane: r.bootstraps, bytes: q.runBytes()}
}

// runBytes returns the memory that the face states for a run.
func (q *ckksQuery) runBytes() int64 { return q.plan.face.Cost.Megabytes * 1e6 }

func (q *ckksQuery) compile(ctx context.Context) (cached bool, err error) {
	cached = q.plan.cached()
	q.program, err = q.plan.program(ctx)
	return cached, err
}

func (*ckksQuery) forecast() *forecast { return nil }

// answer runs the Plan on its worker.
func (q *ckksQuery) answer(ctx context.Context) (outcome, error) {
	task := q.task
	task.Module = q.plan.module
	task.Program = q.program.variant.ProgramDigest
	task.Plan = q.program.variant.PlanDigest

	outputs, err := q.program.worker.Outputs(ctx, task)
	if err != nil {
		return outcome{}, err
	}
	return q.blindOutputs(outputs)
}

// blindOutputs turns the Plan's outputs into an answer. It erases them, because an output that is
// not blinded reveals the model.
func (q *ckksQuery) blindOutputs(outputs [][]byte) (outcome, error) {
	defer func() {
		for _, output := range outputs {
			clear(output)
		}
	}()

	answer, err := q.plan.blinder.Blind(q.questionTo(q.plan.module), outputs)
	if err != nil {
		return outcome{}, err
	}
	return outcome{answer: answer, sum: abi.SumDigest(answer)}, nil
}

func (q *ckksQuery) statement(module abi.Digest) statement {
	return statement{question: q.questionTo(module).Digest(), combine: blind.Statement}
}

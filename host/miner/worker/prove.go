package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/keyset"
	"github.com/cerberus-host/cerberus/proofs/prover"
)

// Proving configures proof generation.
type Proving struct {
	Prover *prover.Prover
	// Cores run the tasks of a [Batch] again; nil runs one after the other.
	Cores *cores.Pool
	// Setup is the digest of the prover's setup.
	Setup abi.Digest
	// Node is the miner, Sign its key.
	Node abi.Address
	Sign func(abi.Digest) attest.Signature
	// Build is the version of this program, stated and not proven.
	Build string
	// WitnessBytesMax is how many bytes of recorded integers are kept in memory; the rest
	// goes to a file in SpoolDir. 0 keeps all in memory.
	WitnessBytesMax int64
	SpoolDir        string
	// Version is that of the proof; 0 stands for 1.
	Version identity.Version
	// KeyCommitments, if not nil, returns commitments to a key set under the prover's setup for
	// that version, or nil if there are none; the proof is made without them then.
	KeyCommitments func(p *fhe.Params, keySet abi.Digest, v identity.Version) *keyset.Checked

	// shared is set by a [Batch].
	shared *sharedPublics
}

// Proven is a task whose result is to be proved.
type Proven struct {
	Task

	ID     [32]byte
	Client abi.Address
	// Outputs are the reported outputs, and ExecuteMicros is how long that run executed the Plan.
	Outputs       []attest.NamedDigest
	ExecuteMicros int64
}

// Proof is an attestation.
type Proof struct {
	// Bundle is the encoded bundle, which the caller stores.
	Bundle []byte
	// Statement is the digest of the proved statement.
	Statement abi.Digest
	// KeyCommitments replace the key set in the proof; nil if the proof uses the keys directly. The
	// caller stores them, too.
	KeyCommitments *keyset.Checked
	// Record is the time of the run that recorded the witness, Prove that of the proof. In a
	// [Batch] both and the durations of Stats are the task's share of the total.
	Record, Prove time.Duration
	Stats         *prover.Stats
	// Opening is how long the opening of a Batch took, Together how many tasks had a part in it; 0
	// for a proof that was made alone.
	Opening  time.Duration
	Together int
}

// Prove runs a task again, records its integers and proves the run. The second run keeps the first
// as fast as it is: a client has the result before the proof is begun, and no witness is kept while
// the proof is queued. An error is a [*Error].
func (w *Worker) Prove(ctx context.Context, t Proven, with Proving) (Proof, error) {
	p, err := w.prove(ctx, t, with)
	if err != nil {
		return Proof{}, classify(ctx, err)
	}
	return p, nil
}

func (w *Worker) prove(ctx context.Context, t Proven, with Proving) (p Proof, err error) {
	s, err := w.subject(ctx, t.Task, with)
	if err != nil {
		return p, err
	}
	d, err := w.draft(ctx, t, s, with)
	if err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	started := w.cfg.Now()
	proof, stats, err := with.Prover.Prove(ctx, d.request)
	if err != nil {
		return p, engineFailure(ctx, "prove", err)
	}
	d.proof.Stats, d.proof.Prove = stats, w.cfg.Now().Sub(started)
	return d.sign(proof, with)
}

// subject is what a proof is about before the run is recorded.
type subject struct {
	began   time.Time
	variant *registry.Variant
	system  *identity.System
	// keys stand for the key set, nil if it does itself.
	keys *keyset.Checked
}

func (w *Worker) subject(ctx context.Context, t Task, with Proving) (s subject, err error) {
	s.began = w.cfg.Now()
	if s.variant, err = w.variant(ctx, t); err != nil {
		return s, err
	}
	if s.variant.NeedsRerun {
		return s, &Error{
			Cause: CauseProgram, Err: errors.New("the Brain is checked by a rerun, and has no proofs"),
		}
	}
	plan := s.variant.Compiled.Plan
	s.keys = with.keyCommitments(plan, t.KeySet)
	s.system, err = w.systems.Build(plan, identity.Options{
		CommittedKeys: s.keys != nil, Version: with.Version,
	})
	if err != nil {
		return s, &Error{Cause: CauseProgram, Err: err}
	}
	return s, nil
}

// draft is a recorded run with the statement about it, which is to be proved.
type draft struct {
	// proof lacks what the prover makes.
	proof     Proof
	gas       uint64
	statement *attest.Statement
	outputs   [][]byte
	request   prover.Request
}

// draft runs a task again and records its integers. The draft must be closed.
func (w *Worker) draft(
	ctx context.Context, t Proven, s subject, with Proving,
) (_ *draft, err error) {
	public, witness, err := w.record(ctx, t, s.variant, s.system, with)
	if err != nil {
		return nil, err
	}
	d := &draft{
		gas: s.variant.Gas, proof: Proof{KeyCommitments: s.keys},
		request: prover.Request{System: s.system, Public: public, Witness: witness},
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, witness.Close())
		}
	}()
	run := bundle.Run{
		System: s.system, Squeezer: s.variant.Compiled.Squeezer, Outputs: public.Outputs,
	}
	if d.statement, d.outputs, err = w.statement(ctx, t, run, with, s.keys); err != nil {
		return nil, err
	}
	d.proof.Statement = d.statement.Digest()
	d.request.Statement = d.proof.Statement
	if s.keys != nil {
		if d.request.Keys, err = s.keys.For(s.system, with.Prover.Verifier()); err != nil {
			return nil, &Error{Cause: CauseInternal, Err: err}
		}
	}
	d.proof.Record = w.cfg.Now().Sub(s.began)
	return d, nil
}

// close removes what the recorded run keeps on the disk.
func (d *draft) close() error { return d.request.Witness.Close() }

// sign joins a proof with its statement, which says how long it took.
func (d *draft) sign(proof []byte, with Proving) (Proof, error) {
	d.statement.Signed.ProveMicros = d.proof.Prove.Microseconds()
	d.statement.Signed.Gas = int64(d.gas) // far below 63 bits, as its limits are
	b, err := bundle.Make(d.statement, d.outputs, proof, with.Sign)
	if err == nil {
		d.proof.Bundle, err = b.Encode()
	}
	if err != nil {
		return Proof{}, &Error{Cause: CauseInternal, Err: err}
	}
	return d.proof, nil
}

// ProofTime returns about how long a proof of a task takes, on one core of this machine.
func (w *Worker) ProofTime(ctx context.Context, t Task, with Proving) (time.Duration, error) {
	s, err := w.subject(ctx, t, with)
	if err != nil {
		return 0, err
	}
	size := usualOpeningSize
	if with.Prover != nil {
		size = with.Prover.Verifier().Size()
	}
	return prover.ProofTime(s.system, size)
}

// keyCommitments returns the commitments that stand for the Plan's keys, nil if none do.
func (p Proving) keyCommitments(plan *fhe.Plan, keySet abi.Digest) *keyset.Checked {
	if p.KeyCommitments == nil || plan.KeyNeed().IsEmpty() {
		return nil
	}
	return p.KeyCommitments(plan.Params, keySet, p.Version)
}

// record executes the Plan with a recorder and returns what the proof is about.
func (w *Worker) record(
	ctx context.Context, t Proven, v *registry.Variant, system *identity.System, with Proving,
) (_ *identity.Publics, _ *identity.Witness, err error) {
	plan, err := w.loadPlan(ctx, v)
	if err != nil {
		return nil, nil, err
	}
	keys, err := w.loadKeys(ctx, v, t.KeySet)
	if err != nil {
		return nil, nil, err
	}
	public, err := w.publics(v, t.KeySet, with.shared)
	if err != nil {
		return nil, nil, err
	}
	if public.Inputs, err = w.inputs(v.Compiled.Plan, t.Task); err != nil {
		return nil, nil, err
	}
	collector := with.Prover.NewCollector(system)
	defer func() { err = errors.Join(err, collector.Close()) }()
	if with.WitnessBytesMax > 0 {
		collector.Spool(with.SpoolDir, with.WitnessBytesMax)
	}
	public.Outputs, err = fhe.Execute(ctx, plan, keys, public.Inputs,
		fhe.RunOptions{Recorder: collector})
	if err != nil {
		return nil, nil, engineFailure(ctx, "execute", err)
	}
	witness, err := collector.Witness(public)
	if err != nil {
		return nil, nil, &Error{Cause: CauseEngine, Err: err}
	}
	return public, witness, nil
}

// statement says what is proved of a run: the task's own digests, and outputs that must be those
// that were reported.
func (w *Worker) statement(
	ctx context.Context, t Proven, run bundle.Run, with Proving, keys *keyset.Checked,
) (*attest.Statement, [][]byte, error) {
	plan := run.System.Plan
	engine, err := w.engine(ctx, plan.Params)
	if err != nil {
		return nil, nil, err
	}
	run.Module, run.Args, run.Setup, run.KeySet = t.Module, t.Args, with.Setup, t.KeySet
	run.Task, run.Client, run.Node = t.ID, t.Client, with.Node
	run.Signed = attest.SignedOnly{
		Engine: engine.Name(), Build: with.Build, ExecuteMicros: t.ExecuteMicros,
	}
	if keys != nil {
		run.KeyCommitments = keys.Digest()
	}
	for _, in := range plan.Inputs {
		i := slices.IndexFunc(t.Inputs, func(b attest.NamedDigest) bool { return b.Name == in.Name })
		if i < 0 {
			return nil, nil, badInput("inputs."+in.Name, fhe.ErrOperand)
		}
		run.Inputs = append(run.Inputs, attest.NamedDigest{
			Name: in.Name, Digest: t.Inputs[i].Digest,
		})
	}
	s, outputs, err := bundle.NewStatement(run)
	if err != nil {
		return nil, nil, &Error{Cause: CauseInternal, Err: err}
	}
	for _, o := range s.Outputs {
		i := slices.IndexFunc(t.Outputs, func(b attest.NamedDigest) bool { return b.Name == o.Name })
		if i < 0 || t.Outputs[i].Digest != o.Digest {
			return nil, nil, &Error{Cause: CauseEngine, Retryable: true, Err: fmt.Errorf(
				"output %s of the second run differs from the reported one", o.Name)}
		}
	}
	return s, outputs, nil
}

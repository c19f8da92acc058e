package validator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/keyset"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

var (
	// ErrConfig is returned for a configuration that lacks something.
	ErrConfig = errors.New("validator is not configured")
	// ErrNoVerdict is returned when nothing can be said for or against a proof: a blob is not
	// there, the setup is another one than this validator trusts, or its own derivation
	// failed.
	ErrNoVerdict = errors.New("no verdict")
)

// errUnprovable is returned for the materials of a Brain that is checked by a rerun.
var errUnprovable = errors.New("the Brain has no proven precision")

// reasonFormat and the others are this package's words beside those of bundle.Reason.
const (
	reasonFormat    = "format"
	reasonStatement = "statement"
	reasonKeys      = "key_commitments"
	// reasonUnprovable rejects any proof for a Brain that is checked by a rerun.
	reasonUnprovable = "unprovable"
)

// commitmentsBytes is how much of key commitments that were checked is kept.
const commitmentsBytes = 128 << 20

// Blobs is where bundles, inputs and key sets come from.
type Blobs interface {
	ReadAll(d abi.Digest, limit int64) ([]byte, error)
	// Open returns a verified blob to read from, and its size; the caller closes it.
	Open(d abi.Digest) (io.ReadCloser, int64, error)
}

// Variants derives the Plan of a module and public arguments.
type Variants interface {
	Variant(
		ctx context.Context, module abi.Digest, args abi.Args, plan abi.Digest,
	) (*registry.Variant, error)
}

// Config configures a [Validator]. It needs Setup or Runner, and all other fields but
// AllowDevelopmentSetup.
type Config struct {
	Blobs    Blobs
	Variants Variants
	// Setup is the one that this validator trusts. Without it, proofs get no verdict.
	Setup opening.Verifier
	// Runner repeats the runs of Brains that are checked by a rerun. Without it, they get no verdict.
	Runner Runner
	// AllowDevelopmentSetup lets Setup be one whose maker can forge.
	AllowDevelopmentSetup bool
	// Self is the validator's account.
	Self abi.Address
	Now  func() time.Time
	// KeyBytesMax bounds a key set that is read.
	KeyBytesMax int64
}

// Validator judges proofs. It is safe for concurrent use.
type Validator struct {
	cfg Config
	// commitments are those that were checked against their key sets.
	commitments *registry.Cache[abi.Digest, *keyset.Checked]
	// systems are those of the Plans that were judged last.
	systems identity.Systems
	// projections are those of the batch that was judged last.
	projections bundle.Projections
}

// New checks a configuration.
func New(cfg Config) (*Validator, error) {
	if cfg.Blobs == nil || cfg.Variants == nil || cfg.Setup == nil && cfg.Runner == nil ||
		cfg.Now == nil || cfg.Self.IsZero() || cfg.KeyBytesMax <= 0 {
		return nil, fmt.Errorf("%w: a field is missing", ErrConfig)
	}
	if cfg.Setup != nil {
		cfg.Setup = opening.Once(cfg.Setup)
	}
	return &Validator{
		cfg:         cfg,
		commitments: registry.NewCache[abi.Digest, *keyset.Checked](commitmentsBytes),
	}, nil
}

// Shrink evicts some checked key commitments, and reports whether there were any.
func (v *Validator) Shrink() bool { return v.commitments.Shrink() }

// Forget frees the data that was derived from a Plan.
func (v *Validator) Forget(plan abi.Digest) { v.systems.Forget(plan) }

// Subject is the log's record of a task and its proof.
type Subject struct {
	Task   [32]byte
	Module abi.Digest
	Args   abi.Args
	// Program and Plan are the registered digests.
	Program, Plan abi.Digest
	KeySet        abi.Digest
	Client, Node  abi.Address
	// Inputs and Outputs are in any order.
	Inputs, Outputs   []attest.NamedDigest
	Bundle, Statement abi.Digest
	// Setup is the one that the proof has to be under.
	Setup abi.Digest
	// ProofVersion is the newest version of proofs that the client can check; 0 stands for 1.
	ProofVersion identity.Version
	// ByRerun is set if there is no proof, and the outputs are checked by running the Plan again.
	// Bundle and Statement are then the digests by which the log identifies the run.
	ByRerun bool
}

// judges reports whether the validator is configured for the given kind of attestation.
func (v *Validator) judges(byRerun bool) bool {
	if byRerun {
		return v.cfg.Runner != nil
	}
	return v.cfg.Setup != nil
}

// Judge verifies a proof or repeats a run, and returns a verdict for the caller to sign. The error
// wraps [ErrNoVerdict], or is the context's, if it cannot reach one.
func (v *Validator) Judge(ctx context.Context, s Subject) (attest.Verdict, error) {
	verdict := attest.Verdict{
		Task: s.Task, Statement: s.Statement, Bundle: s.Bundle, Validator: v.cfg.Self,
	}
	reason, err := v.check(ctx, s)
	if err != nil {
		return verdict, err
	}
	verdict.Accepted, verdict.Reason = reason == "", reason
	return verdict, nil
}

// check returns the word for what is wrong, "" if nothing is.
func (v *Validator) check(ctx context.Context, s Subject) (string, error) {
	switch {
	case !v.judges(s.ByRerun):
		return "", fmt.Errorf("%w: this validator is not configured for such attestations", ErrNoVerdict)
	case s.ByRerun:
		return checkRerun(ctx, v.cfg.Runner, s)
	case s.Setup != v.cfg.Setup.Digest():
		return "", fmt.Errorf("%w: the proof is under setup %s, this validator trusts %s",
			ErrNoVerdict, s.Setup.Short(), v.cfg.Setup.Digest().Short())
	}
	b, err := v.bundle(s.Bundle)
	if errors.Is(err, bundle.ErrFormat) {
		return reasonFormat, nil
	}
	if err != nil {
		return "", err
	}
	if b.Statement.Digest() != s.Statement {
		return reasonStatement, nil
	}
	m, err := v.materials(ctx, s, b.Statement.KeyCommitments)
	if errors.Is(err, keyset.ErrFormat) || errors.Is(err, keyset.ErrKeys) {
		return reasonKeys, nil
	}
	if errors.Is(err, errUnprovable) {
		return reasonUnprovable, nil
	}
	if err != nil {
		return "", err
	}
	outputs, err := ordered(m.Compiled.Plan.Outputs, s.Outputs)
	if err != nil {
		return "", err
	}
	_, err = bundle.Verify(ctx, b, bundle.Expect{
		Module: s.Module, Args: s.Args, Task: &s.Task, Client: &s.Client, Node: &s.Node,
		OutputDigests: outputs, NewestVersion: identity.Version(s.ProofVersion.Number()),
	}, m, bundle.Policy{AllowDevelopmentSetup: v.cfg.AllowDevelopmentSetup, Now: v.cfg.Now})
	if err == nil {
		return "", nil
	}
	if reason := bundle.Reason(err); reason != "" && ctx.Err() == nil {
		return reason, nil
	}
	return "", fmt.Errorf("%w: %w", ErrNoVerdict, err)
}

// bundle reads a bundle; bundle.ErrFormat speaks against whoever made it.
func (v *Validator) bundle(d abi.Digest) (*bundle.Bundle, error) {
	data, err := v.read(d, int64(bundle.BytesMax), bundle.ErrFormat)
	if err != nil {
		return nil, err
	}
	return bundle.Parse(data)
}

// read reads a blob that the miner chose. If it has more bytes than its kind can have, the
// error wraps tooLarge, which speaks against the miner: it could escape a verdict otherwise.
func (v *Validator) read(d abi.Digest, most int64, tooLarge error) ([]byte, error) {
	r, size, err := v.cfg.Blobs.Open(d)
	if err != nil {
		return nil, fmt.Errorf("%w: read %s: %w", ErrNoVerdict, d.Short(), err)
	}
	if size > most {
		return nil, errors.Join(fmt.Errorf("%w: %d bytes", tooLarge, size), r.Close())
	}
	data := make([]byte, size)
	_, err = io.ReadFull(r, data)
	if err := errors.Join(err, r.Close()); err != nil {
		return nil, fmt.Errorf("%w: read %s: %w", ErrNoVerdict, d.Short(), err)
	}
	return data, nil
}

// materials derives the Plan and reads what the task names. commitments are those that the
// miner's proof uses, zero if none; keyset.ErrFormat and ErrKeys speak against them.
func (v *Validator) materials(
	ctx context.Context, s Subject, commitments abi.Digest,
) (bundle.Materials, error) {
	var m bundle.Materials
	variant, err := v.cfg.Variants.Variant(ctx, s.Module, s.Args, s.Plan)
	if err != nil {
		return m, fmt.Errorf("%w: derive the plan: %w", ErrNoVerdict, err)
	}
	if variant.ProgramDigest != s.Program || variant.PlanDigest != s.Plan {
		// The miner has to prove what is registered; whoever derives something else cannot tell.
		return m, fmt.Errorf("%w: derived Program %s with Plan %s, but %s and %s are registered",
			ErrNoVerdict, variant.ProgramDigest.Short(), variant.PlanDigest.Short(),
			s.Program.Short(), s.Plan.Short())
	}
	if variant.NeedsRerun {
		return m, errUnprovable
	}
	plan := variant.Compiled.Plan
	m = bundle.Materials{
		Compiled: variant.Compiled, Setup: v.cfg.Setup, Systems: &v.systems,
		Projections: &v.projections,
	}
	for _, in := range plan.Inputs {
		i := slices.IndexFunc(s.Inputs, func(d attest.NamedDigest) bool { return d.Name == in.Name })
		if i < 0 {
			return m, fmt.Errorf("%w: the task has no input %s", ErrNoVerdict, in.Name)
		}
		limit := fhe.CiphertextBytes(plan.Params, in.Packing, in.Length, in.Level, false)
		data, err := v.cfg.Blobs.ReadAll(s.Inputs[i].Digest, limit)
		if err != nil {
			return m, fmt.Errorf("%w: read input %s: %w", ErrNoVerdict, in.Name, err)
		}
		cts, err := fhe.ParseInput(plan.Params, in, data)
		if err != nil {
			return m, fmt.Errorf("%w: input %s: %w", ErrNoVerdict, in.Name, err)
		}
		m.Inputs = append(m.Inputs, cts...)
		m.InputDigests = append(m.InputDigests, s.Inputs[i])
	}
	if plan.KeyNeed().IsEmpty() {
		return m, nil
	}
	m.KeySet = s.KeySet
	if commitments.IsZero() {
		m.Keys, err = v.keys(plan.Params, s.KeySet)
		return m, err
	}
	m.KeyCommitments, err = v.commitments.Get(ctx, commitments,
		func(ctx context.Context) (*keyset.Checked, int64, error) {
			return v.checkCommitments(ctx, plan.Params, s.KeySet, commitments)
		})
	if err == nil && m.KeyCommitments.KeySet() != s.KeySet {
		err = fmt.Errorf("%w: they belong to another key set", keyset.ErrKeys)
	}
	return m, err
}

// checkCommitments compares key commitments with their key set, once.
func (v *Validator) checkCommitments(
	ctx context.Context, p *fhe.Params, keySet, commitments abi.Digest,
) (*keyset.Checked, int64, error) {
	data, err := v.read(commitments, keyset.BytesMax, keyset.ErrFormat)
	if err != nil {
		return nil, 0, err
	}
	c, err := keyset.Parse(data)
	if err != nil {
		return nil, 0, err
	}
	keys, err := v.keys(p, keySet)
	if err != nil {
		return nil, 0, err
	}
	checked, err := c.Check(ctx, keys, keySet, v.cfg.Setup)
	return checked, int64(len(data)), err
}

func (v *Validator) keys(params *fhe.Params, digest abi.Digest) (*fhe.KeySet, error) {
	r, size, err := v.cfg.Blobs.Open(digest)
	if err != nil {
		return nil, fmt.Errorf("%w: read key set: %w", ErrNoVerdict, err)
	}
	if size > v.cfg.KeyBytesMax {
		return nil, errors.Join(fmt.Errorf("%w: a key set of %d bytes, at most %d", ErrNoVerdict,
			size, v.cfg.KeyBytesMax), r.Close())
	}
	set, err := fhe.ReadKeySet(r, params)
	if err := errors.Join(err, r.Close()); err != nil {
		return nil, fmt.Errorf("%w: key set: %w", ErrNoVerdict, err)
	}
	return set, nil
}

// ordered puts outputs into the Plan's order.
func ordered(plan []fhe.PlanOutput, list []attest.NamedDigest) ([]attest.NamedDigest, error) {
	out := make([]attest.NamedDigest, len(plan))
	for i, o := range plan {
		k := slices.IndexFunc(list, func(d attest.NamedDigest) bool { return d.Name == o.Name })
		if k < 0 {
			return nil, fmt.Errorf("%w: the task has no output %s", ErrNoVerdict, o.Name)
		}
		out[i] = list[k]
	}
	return out, nil
}

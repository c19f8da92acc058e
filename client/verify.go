package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/stated"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
)

// Verification is the outcome of [Client.Verify] on a bundle that verifies.
type Verification struct {
	// Task is the task's id in hex.
	Task   string      `json:"task"`
	Client abi.Address `json:"client"`
	Node   abi.Address `json:"node"`
	// Own reports that this client submitted the task, so the statement was checked against its
	// receipt. For any other task, verification shows that the statement is true, but not that the
	// task was ever requested.
	Own bool `json:"own"`
	// Brain is the name in the module's manifest.
	Brain     string            `json:"brain"`
	Module    abi.Digest        `json:"module"`
	Arguments map[string]string `json:"public_arguments"`
	Params    string            `json:"params"`
	Plan      abi.Digest        `json:"plan"`
	KeySet    abi.Digest        `json:"key_set"`
	// KeyCommitments, if present, represent the key set in the proof.
	KeyCommitments abi.Digest    `json:"key_commitments"`
	Inputs         []NamedDigest `json:"inputs"`
	Outputs        []NamedDigest `json:"outputs"`
	// Engine and Gas are the FHE engine and the task's gas, as reported by the node. The proof covers
	// neither.
	Engine string `json:"engine"`
	Gas    int64  `json:"gas"`
	// Counters holds the cost of the Plan, on which this client and the node agree.
	Counters    attest.Counters `json:"counters"`
	Attestation Attestation     `json:"attestation"`
	// Errors has the largest difference of each output from the exact formula, which is the proven
	// bound, the client's rounding and the Brain's own error. It is nil for a Brain that declares no
	// error of its own. A bundle does not show the copies of a table's rows, so their answers may
	// state less.
	Errors map[string]float64 `json:"errors,omitempty"`
	// Sampled reports that the Brain's own error rests on samples, so that Errors is no guarantee.
	Sampled bool `json:"sampled,omitempty"`
	// Advice names the cheapest check for this Plan: "verify", "verify with committed keys", or
	// "re-run".
	Advice string `json:"advice"`
	// Explain describes the basis of the proof, in lines of text.
	Explain []string `json:"explain"`
}

// Verify checks that a bundle's outputs are the result of the module on the inputs under the key
// set, within the Plan's noise bound. It contacts no node. It looks for the blobs that the
// statement names in the client's store, in the pack and in sources, in that order. The client must
// trust the setup.
//
// Errors wrap [ErrVerification] if the bundle is invalid, and [ErrMissing] if a blob cannot be
// found.
func (c *Client) Verify(
	ctx context.Context, p *Pack, sources ...Source,
) (_ *Verification, err error) {
	defer c.conn.Closing(ctx, &err)
	return c.verify(ctx, p, sources, c.development)
}

// Verify is [Client.Verify] for a result of this Brain. It accepts a development setup if the Brain
// was opened with [OpenOptions.AllowDevelopmentSetup].
func (b *Brain) Verify(
	ctx context.Context, p *Pack, sources ...Source,
) (_ *Verification, err error) {
	defer b.client.conn.Closing(ctx, &err)
	v, err := b.client.verify(ctx, p, sources, b.trial())
	if err == nil && v.Brain != b.manifest.Name {
		return nil, fmt.Errorf("%w: this is a result of Brain %s, not of %s", ErrUsage, v.Brain, b.name)
	}
	return v, err
}

func (c *Client) verify(
	ctx context.Context, p *Pack, sources []Source, development bool,
) (*Verification, error) {
	c.event(ctx, Event{Phase: "verify"})
	b, err := parseBundle(p.Bundle)
	if err != nil {
		return nil, err
	}
	st := b.Statement
	receipt, err := c.receiptIfAny(st.Task)
	if err != nil {
		return nil, err
	}
	if err := sameTask(receipt, st); err != nil {
		return nil, err
	}
	development = development || receipt != nil && c.ownsSetup(receipt.Cluster, st.Setup)
	sources = append([]Source{p.Source()}, sources...)
	setup, err := c.trustedSetup(st.Setup, sources, development)
	if err != nil {
		return nil, err
	}
	module, err := c.findModule(ctx, st, sources)
	if err != nil {
		return nil, err
	}
	m, err := c.materials(st, module, sources)
	if err != nil {
		return nil, err
	}
	m.Setup = setup
	if err := c.commitKeys(ctx, m, st, sources); err != nil {
		return nil, err
	}
	want := bundle.Expect{Module: st.Module, Args: st.Args}
	if receipt != nil {
		self := c.Address()
		want.Task, want.Client = &st.Task, &self
	}
	report, err := c.judge(ctx, b, want, *m, development)
	if err != nil {
		return nil, err
	}
	advice, err := report.Advice()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVerification, err)
	}
	v := &Verification{
		Advice: advice.Word(),
		Task:   abi.TaskID(st.Task).String(), Client: st.Client, Node: st.Node, Own: receipt != nil,
		Brain: module.manifest.Name, Module: st.Module, Arguments: argsMap(st.Args),
		Params: st.Params, Plan: st.Plan, KeySet: st.KeySet,
		KeyCommitments: st.KeyCommitments, Inputs: digestsOf(st.Inputs),
		Outputs: digestsOf(st.Outputs), Engine: base.Clean(st.Signed.Engine), Gas: st.Signed.Gas,
		Counters: st.Counters, Explain: report.Explain(),
		Attestation: verified(report),
	}
	if manifest := module.manifest; stated.AgainstFormula(manifest) {
		rounded := stated.Rounded(provenBounds(report.Noise))
		v.Errors = stated.Whole(manifest.OutputsFor(st.Args), rounded)
		v.Sampled = manifest.Answer.Errors == abi.ErrorsSampled
	}
	return v, nil
}

// parseBundle parses an untrusted bundle.
func parseBundle(data []byte) (*bundle.Bundle, error) {
	b, err := bundle.Parse(data)
	if err == nil {
		_, err = b.Version() // said now, before something else is missing
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w: %w", ErrVerification, ErrAttestation, err)
	}
	return b, nil
}

// judge verifies a bundle against this client's own request and locally derived materials.
func (c *Client) judge(
	ctx context.Context, b *bundle.Bundle, want bundle.Expect, m bundle.Materials,
	development bool,
) (*bundle.Report, error) {
	c.event(ctx, Event{Phase: "verify attestation"})
	r, err := bundle.Verify(ctx, b, want, m,
		bundle.Policy{AllowDevelopmentSetup: development, Now: c.conn.Now})
	switch {
	case err == nil:
		return r, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("verify attestation: %w", ctx.Err())
	default:
		return nil, fmt.Errorf("%w: %w: %w", ErrVerification, ErrAttestation, err)
	}
}

// verified returns the [Attestation] for a proof that has just been verified.
func verified(r *bundle.Report) Attestation {
	a := Attestation{
		State: AttestationVerified, Setup: r.Statement.Setup.String(), Kind: string(r.Setup),
		ProveMS:  base.Millis(time.Duration(r.Statement.Signed.ProveMicros) * time.Microsecond),
		VerifyMS: base.Millis(r.Derive + r.Check),
	}
	for i, o := range r.Noise.Outputs {
		if i == 0 || o.ProvenBits < a.ProvenBits {
			a.ProvenBits = o.ProvenBits
		}
		if i == 0 || o.HonestBits < a.HonestBits {
			a.HonestBits = o.HonestBits
		}
	}
	return a
}

// sameTask checks a statement against the receipt of the task that it names.
func sameTask(r *Receipt, st *attest.Statement) error {
	if r == nil {
		return nil
	}
	var differs string
	switch {
	case !r.Module.Equal(st.Module):
		differs = "module"
	case r.Arguments != st.Args.String():
		differs = "public arguments"
	case !r.Plan.Equal(st.Plan):
		differs = "Plan"
	case !r.KeySet.Equal(st.KeySet):
		differs = "key set"
	case !slices.Equal(r.Inputs, digestsOf(st.Inputs)):
		differs = "inputs"
	case !r.Setup.Equal(st.Setup):
		differs = "setup"
	case len(r.Outputs) > 0 && !slices.Equal(r.Outputs, digestsOf(st.Outputs)):
		return fmt.Errorf("%w: %w: the proof is not for the result that the answer of task %s was "+
			"decrypted from: do not rely on that answer, ask again", ErrVerification,
			ErrAttestation, r.Task)
	default:
		return nil
	}
	return fmt.Errorf("%w: %w: the statement differs in its %s from the task %s that you submitted",
		ErrVerification, ErrAttestation, differs, r.Task)
}

func digestsOf(list []attest.NamedDigest) []NamedDigest {
	out := make([]NamedDigest, len(list))
	for i, n := range list {
		out[i] = NamedDigest{n.Name, n.Digest}
	}
	return out
}

// foundModule is a module that a statement names, ready to derive the Plan from.
type foundModule struct {
	manifest *abi.Manifest
	derived  *derived
}

// findModule finds module and model and derives Program and Plan from them. A module that
// names another parameter set than the statement gives another Plan, which is refused.
func (c *Client) findModule(
	ctx context.Context, st *attest.Statement, sources []Source,
) (*foundModule, error) {
	code, err := c.find(st.Module, abi.ModuleBytesMax, sources)
	if err != nil {
		return nil, fmt.Errorf("find module: %w", err)
	}
	m, err := abi.ModuleManifest(code)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrVerification, err)
	}
	if m.NeedsRerun() {
		return nil, fmt.Errorf("%w: %w: module %s has no proven precision, so a proof says nothing "+
			"about its answers", ErrVerification, ErrAttestation, m.Name)
	}
	if _, err := c.params(m.Params); err != nil {
		return nil, err
	}
	sandbox, err := c.sandbox.Load(ctx, code)
	if err != nil {
		return nil, effort.SandboxError("load module", err)
	}
	var model fhe.Model
	if m.Model != nil {
		data, err := c.find(m.Model.Digest, m.Model.Bytes, sources)
		if err != nil {
			return nil, fmt.Errorf("find model: %w", err)
		}
		model = fhe.ReadModel(data)
	}
	if !slices.ContainsFunc(m.Combinations(), st.Args.Equal) {
		return nil, fmt.Errorf("%w: %w: module %s takes no public arguments %.80q", ErrVerification,
			ErrAttestation, m.Name, st.Args.String())
	}
	c.event(ctx, Event{Phase: "derive the Plan", Detail: m.Name})
	program, err := infer(ctx, sandbox, st.Args)
	if err != nil {
		return nil, err
	}
	d, err := compile(program, m, model, st.Args, squeeze.Version(st.Squeezer))
	if errors.Is(err, squeeze.ErrVersion) {
		return nil, fmt.Errorf("%w: the Plan comes from compiler %s, but this release has %v: verify "+
			"the bundle with a release that has it", ErrMissing, st.Squeezer, squeeze.Versions())
	}
	if err != nil {
		return nil, err
	}
	return &foundModule{m, d}, nil
}

// materials finds the data against which the proof is verified, except the setup.
func (c *Client) materials(
	st *attest.Statement, module *foundModule, sources []Source,
) (*bundle.Materials, error) {
	plan := module.derived.plan
	m := &bundle.Materials{
		Compiled: module.derived.compiled, KeySet: st.KeySet, InputDigests: st.Inputs,
		Systems: &c.systems,
	}
	if len(st.Inputs) != len(plan.Inputs) {
		return nil, fmt.Errorf("%w: %w: the statement has %d inputs, the Plan %d", ErrVerification,
			ErrAttestation, len(st.Inputs), len(plan.Inputs))
	}
	for i, in := range plan.Inputs {
		data, err := c.find(st.Inputs[i].Digest, inputBytesMax(plan.Params, in), sources)
		if err != nil {
			return nil, fmt.Errorf("find input %s: %w", in.Name, err)
		}
		if m.Inputs, err = appendInput(m.Inputs, plan, in, data); err != nil {
			return nil, err
		}
	}
	if plan.KeyNeed().IsEmpty() {
		return m, nil
	}
	raw, err := c.findKeySet(st.KeySet, sources)
	if err != nil {
		return nil, fmt.Errorf("find key set: %w", err)
	}
	m.Keys, err = fhe.ReadKeySet(bytes.NewReader(raw), plan.Params)
	if err != nil {
		return nil, fmt.Errorf("%w: key set: %w", ErrVerification, err)
	}
	return m, nil
}

// appendInput reads an input's blob and appends its ciphertexts.
func appendInput(
	list []fhe.Ciphertext, plan *fhe.Plan, in fhe.PlanInput, data []byte,
) ([]fhe.Ciphertext, error) {
	cts, err := fhe.ParseInput(plan.Params, in, data)
	if err != nil {
		return nil, fmt.Errorf("%w: input %s: %w", ErrVerification, in.Name, err)
	}
	return append(list, cts...), nil
}

// provenBounds returns the proven bound of each output.
func provenBounds(noise fhe.Noise) map[string]float64 {
	bounds := make(map[string]float64, len(noise.Outputs))
	for _, o := range noise.Outputs {
		bounds[o.Name] = o.Proven
	}
	return bounds
}

package client

import (
	"context"
	"encoding/hex"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/opening"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// AttestMode selects how the result of a request is checked.
type AttestMode string

const (
	// AttestDefault always checks: it is AttestWait in a cluster that proves, and AttestRerun in one
	// that has no setup and never had one. For a Brain whose manifest has [abi.CheckRerun] it is
	// AttestRerun, and AttestWait and AttestLater are usage errors. It is also AttestRerun if the
	// proven error exceeds 1/64 of an output's bound, since scores would be rounded to that.
	AttestDefault AttestMode = ""
	// AttestWait asks for a proof, waits for it and verifies it before anything is decrypted.
	// A cluster without a setup is refused.
	AttestWait AttestMode = "wait"
	// AttestLater asks for a proof and decrypts without waiting for it, under the key of AttestNone.
	// See [Client.Export].
	AttestLater AttestMode = "later"
	// AttestNone decrypts the node's result without a check. It uses a separate secret key, whose name
	// is "unchecked-" and [OpenOptions.Key].
	AttestNone AttestMode = "none"
	// AttestRerun requests no proof and repeats the encrypted computation locally while the node runs
	// it. The result is decrypted only if both are identical, byte for byte. For Plans with few steps
	// this is cheaper than a proof (see [Verification.Advice]), but it convinces no third party.
	AttestRerun AttestMode = "rerun"
)

// ParseAttestMode parses the name of a mode other than AttestDefault.
func ParseAttestMode(word string) (AttestMode, error) {
	switch m := AttestMode(word); m {
	case AttestWait, AttestLater, AttestNone, AttestRerun:
		return m, nil
	default:
		return "", fmt.Errorf("%w: %.20q is not one of wait, later, rerun and none", ErrUsage, word)
	}
}

// unproven reports whether the mode requests no proof.
func (m AttestMode) unproven() bool { return m == AttestNone || m == AttestRerun }

// unchecked reports whether the mode decrypts a result on the node's word.
func (m AttestMode) unchecked() bool { return m == AttestNone || m == AttestLater }

// resolveAttest replaces the default mode with a check, and chooses the secret key of the mode. The
// node's status thus selects among the checks, but cannot turn them off.
func (b *Brain) resolveAttest(ctx context.Context) error {
	if b.language != nil { // It has no key, and its products are always checked.
		return nil
	}

	if b.attest == AttestDefault {
		b.attest = b.defaultAttest()
		if b.attest == AttestWait && b.provesCoarsely(ctx) {
			b.attest = AttestRerun
		}
	}
	if b.manifest.NeedsRerun() && !b.attest.unproven() {
		return fmt.Errorf("%w: Brain %s has no proven precision, so nodes do not prove its answers: use "+
			"--attest=rerun, which is its default, or --attest=none", ErrUsage, b.name)
	}

	return b.separateKey()
}

// Attest returns the mode in which a public Brain is asked, which is never [AttestDefault]. It has
// no meaning for a sealed or a language Brain.
func (b *Brain) Attest() AttestMode { return b.attest }

// defaultAttest returns the check that [AttestDefault] stands for.
func (b *Brain) defaultAttest() AttestMode {
	if b.manifest.NeedsRerun() || b.setup.IsZero() {
		return AttestRerun
	}
	return AttestWait
}

// The states of an [Attestation].
const (
	// AttestationNone means that no proof was requested, so the node is trusted.
	AttestationNone = "none"
	// AttestationUnverified means that a proof was requested but not awaited.
	AttestationUnverified = "unverified"
	// AttestationVerified means that this client verified the proof before decrypting.
	AttestationVerified = "verified"
	// AttestationRerun means that this client computed the same ciphertexts before decrypting. There
	// is no proof.
	AttestationRerun = "rerun"
	// AttestationChecked means that this client checked every matrix product of a language Brain
	// before it used the product. There is no proof that would convince a third party.
	AttestationChecked = "checked"
	// AttestationLocal means that this client computed the answer of a language Brain without a node.
	AttestationLocal = "local"
	// AttestationMembers means that members of a sealed Brain signed the answer, which has no proof.
	AttestationMembers = "members"
)

// Attestation describes how a result was checked.
type Attestation struct {
	// State is one of the Attestation constants, such as [AttestationVerified].
	State string `json:"state"`
	// Setup is the digest of the proving setup; empty without a proof.
	Setup string `json:"setup"`
	// Kind is the setup's kind: "development", "operator", "ceremony" or "transparent"; empty
	// unless verified.
	Kind string `json:"kind"`
	// ProveMS is the proving time that the node reports, and VerifyMS the time that this client spent
	// on verification or the rerun, in milliseconds.
	ProveMS  float64 `json:"prove_ms"`
	VerifyMS float64 `json:"verify_ms"`
	// ProvenBits is the precision that the proof guarantees: the error of every value is at most
	// 2^-ProvenBits. HonestBits is the approximate precision of an honest node's result. Both refer
	// to the least precise output, and are 0 unless verified.
	ProvenBits int `json:"proven_bits"`
	HonestBits int `json:"honest_bits"`
	// Members is the number of members that signed the answer of a sealed Brain.
	Members int `json:"members,omitempty"`
	// Signer is one of [OpenOptions.Signers] that is among them. If it is zero, the author has chosen
	// all of them, so that two signatures protect against a faulty node, but not against the author.
	Signer abi.Address `json:"signer,omitzero"`
	// Bundle is the argument of [Client.ExportBundle]. It is set if the call that asked has verified
	// the proof.
	Bundle abi.Digest `json:"-"`
}

// String describes the attestation for display. It includes the setup's kind for a verified proof,
// unless that is "ceremony", and the number of signers for a sealed Brain.
func (a Attestation) String() string {
	if a.State == AttestationMembers {
		if a.Members == 1 {
			return "the word of 1 member"
		}
		return fmt.Sprintf("the word of %d members", a.Members)
	}
	if a.State != AttestationVerified || a.Kind == string(opening.SetupCeremony) {
		return a.State
	}
	if a.Kind == string(opening.SetupOperator) {
		return a.State + " (operator setup: you trust its creator)"
	}
	return a.State + " (" + a.Kind + " setup)"
}

// proving holds the attestation settings of a request, which are fixed before anything is sent.
type proving struct {
	digest abi.Digest
	// setup verifies the proof before the result is decrypted; nil means later.
	setup opening.Verifier
}

// proving returns the attestation settings of a request, or nil if no proof is requested. An
// untrusted setup fails the request here, before anything is encrypted.
func (b *Brain) proving(ctx context.Context) (*proving, error) {
	if b.attest.unproven() {
		return nil, nil //nolint:nilnil // no proof is normal, and no error
	}
	if b.setup.IsZero() {
		return nil, fmt.Errorf("%w: the cluster has no proving setup and proves nothing; ask with "+
			"--attest=rerun to check the answer here, or with --attest=none to trust its nodes", ErrRefused)
	}
	p := &proving{digest: b.setup}
	if b.attest == AttestLater {
		return p, nil
	}
	var err error
	p.setup, err = b.client.clusterSetup(ctx, b.setup, b.accepts(b.setup))
	if err != nil {
		return nil, err
	}
	return p, nil
}

// trial reports whether all development setups are allowed.
func (b *Brain) trial() bool { return b.development || b.client.development }

// accepts reports whether the setup d is allowed even if it is a development setup.
func (b *Brain) accepts(d abi.Digest) bool {
	return b.trial() || b.client.ownsSetup(hex.EncodeToString(b.cluster[:]), d)
}

// clusterSetup returns the verifier of the cluster's setup. The verifying key may come from the
// node, since its digest is checked, but that does not make the setup trusted. A development setup
// guarantees nothing anyway, so a caller that allows them accepts the cluster's on first use.
func (c *Client) clusterSetup(
	ctx context.Context, d abi.Digest, development bool,
) (opening.Verifier, error) {
	node := []Source{func(d abi.Digest, limit int64) ([]byte, error) {
		return c.fetchSetup(ctx, d, limit)
	}}
	trusted, err := c.TrustsSetup(d)
	if err != nil {
		return nil, err
	}
	if trusted {
		return c.trustedSetup(d, node, development)
	}
	v, err := c.findSetup(d, node)
	if err != nil { // the kind of setup is then irrelevant
		_, untrusted := c.trustedSetup(d, nil, development)
		return nil, fmt.Errorf("%w (%w)", untrusted, err)
	}
	if v.Kind() != opening.SetupDevelopment {
		return nil, untrusted(d, v.Kind())
	}
	if err := allowed(v, development); err != nil {
		return nil, err
	}
	if err := c.pinTrust(d); err != nil {
		return nil, err
	}
	return c.trustedSetup(d, node, development)
}

// preparation builds the materials for verifying a proof while the node computes.
type preparation struct {
	stop      context.CancelFunc
	done      chan struct{}
	materials *bundle.Materials
	err       error
}

// prepare starts to build the verification materials, from data that this client sent or derived
// itself.
func (b *Brain) prepare(ctx context.Context, s *sending) *preparation {
	ctx, stop := context.WithCancel(ctx)
	p := &preparation{stop: stop, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		p.materials, p.err = b.materials(ctx, s)
	}()
	return p
}

// wait blocks until the materials are ready, and returns them.
func (p *preparation) wait() (*bundle.Materials, error) {
	<-p.done
	return p.materials, p.err
}

// close stops the preparation, whether or not wait was called.
func (p *preparation) close() {
	p.stop()
	<-p.done
}

func (b *Brain) materials(ctx context.Context, s *sending) (*bundle.Materials, error) {
	compiled, err := b.constants(ctx, s.args, s.derived)
	if err != nil {
		return nil, err
	}
	m := &bundle.Materials{
		Compiled: compiled, KeySet: s.keys.Digest, Setup: s.proof.setup, Systems: &b.client.systems,
		Projections: &b.client.projections,
	}
	for i, in := range s.plan.Inputs {
		m.InputDigests = append(m.InputDigests, attest.NamedDigest{
			Name: in.Name, Digest: s.inputs[i].Digest,
		})
	}
	if m.Inputs, err = s.ciphertexts(); err != nil {
		return nil, err
	}
	m.Keys, err = s.keySet()
	return m, err
}

// attested waits for the proof of a task that is done, verifies it, and returns the outputs
// that it vouches for: the only ones that may be decrypted.
func (b *Brain) attested(
	ctx context.Context, s *sending, task *cerberusv1.Task, ready *preparation, r *Result,
) (map[string]fhe.Ciphertext, error) {
	task, err := b.client.watchProof(ctx, task)
	if err != nil {
		return nil, err
	}
	b.client.event(ctx, Event{Phase: "verify"})
	raw, err := b.client.fetchBundle(ctx, task)
	if err != nil {
		return nil, err
	}
	r.Bytes.Download = int64(len(raw))
	m, err := ready.wait()
	if err != nil {
		return nil, err
	}
	got, err := parseBundle(raw)
	if err != nil {
		return nil, err
	}
	want, err := b.expect(s, task)
	if err != nil {
		return nil, err
	}
	node := func(d abi.Digest, limit int64) ([]byte, error) {
		return b.client.conn.Download(ctx, d, limit)
	}
	if err := b.client.commitKeys(ctx, m, got.Statement, []Source{node}); err != nil {
		return nil, err
	}
	report, err := b.client.judge(ctx, got, *want, *m, b.accepts(got.Statement.Setup))
	if err != nil {
		return nil, err
	}
	r.Attestation = verified(report)
	r.Attestation.Bundle = abi.SumDigest(raw)
	r.ProofUntil = b.proofUntil(task)
	// The record is unsigned, and may describe an earlier run.
	said := report.Statement.Signed
	r.Engine, r.Gas = base.Clean(said.Engine), uint64(said.Gas)
	return vouched(s.plan, got)
}

// watchProof watches a finished task until its proof is available. It does not wait for the
// validators' verdict, because this client verifies the proof itself.
func (c *Client) watchProof(
	ctx context.Context, task *cerberusv1.Task,
) (*cerberusv1.Task, error) {
	req := &cerberusv1.WatchTaskRequest{Id: task.GetId(), UntilSettled: true}
	task, err := c.until(ctx, task, req, func(t *cerberusv1.Task) bool {
		return !pending(t) &&
			t.GetAttestation().GetState() != cerberusv1.AttestationState_ATTESTATION_STATE_NONE
	})
	if err != nil {
		return nil, err
	}
	if ProofCancelled(task.GetAttestation()) {
		return nil, endedError{fmt.Errorf("%w: %w: the proof of task %.32x was cancelled; ask again",
			ErrRefused, ErrUnproven, task.GetId())}
	}
	if err := hasProof(task); err != nil {
		kind, a := ErrVerification, task.GetAttestation()
		if a.GetState() == cerberusv1.AttestationState_ATTESTATION_STATE_FAILED {
			if full := storageError(task, a.GetFailure(), a.GetFailureMessage()); full != nil {
				return nil, c.refunded(ctx, task, full)
			}
			kind = failureKind(a.GetFailureMessage(), kind)
		}
		return nil, base.Explain(fmt.Errorf("%w: %w: %w", kind, ErrAttestation,
			c.refunded(ctx, task, err)), ProblemUnproven)
	}
	return task, nil
}

// pending reports whether the cluster is making a task's proof.
func pending(task *cerberusv1.Task) bool {
	return task.GetAttestation().GetState() ==
		cerberusv1.AttestationState_ATTESTATION_STATE_PENDING
}

// hasProof returns [ErrUnproven] for a task whose attestation has no bundle to verify.
func hasProof(task *cerberusv1.Task) error {
	a := task.GetAttestation()
	if a.GetByRerun() {
		return fmt.Errorf("%w: the Brain of task %.32x is checked by a rerun", ErrUnproven, task.GetId())
	}
	switch state := a.GetState(); state {
	case cerberusv1.AttestationState_ATTESTATION_STATE_PROVED,
		cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED:
		return nil
	default:
		text := fmt.Sprintf("the attestation of task %.32x is %q", task.GetId(), AttestationWord(state))
		if m := a.GetFailureMessage(); m != "" {
			text += ": " + base.Clean(m)
		}
		if fix := a.GetFailure().GetFix(); fix != "" {
			text += ". " + base.Clean(fix)
		}
		return fmt.Errorf("%w: %s", ErrUnproven, text)
	}
}

// AttestationWord returns the name of the state of a task's attestation in the cluster.
func AttestationWord(s cerberusv1.AttestationState) string {
	switch s {
	case cerberusv1.AttestationState_ATTESTATION_STATE_PENDING:
		return "pending"
	case cerberusv1.AttestationState_ATTESTATION_STATE_PROVED:
		return "proved"
	case cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED:
		return "settled"
	case cerberusv1.AttestationState_ATTESTATION_STATE_REJECTED:
		return "rejected"
	case cerberusv1.AttestationState_ATTESTATION_STATE_FAILED:
		return "failed"
	default:
		return "none"
	}
}

// fetchBundle downloads the bundle that a task's attestation names.
func (c *Client) fetchBundle(ctx context.Context, task *cerberusv1.Task) ([]byte, error) {
	digest, err := abi.DigestFromBytes(task.GetAttestation().GetBundleDigest())
	if err != nil {
		return nil, fmt.Errorf("%w: %w: bundle: %w", ErrVerification, ErrAttestation, err)
	}
	raw, err := c.conn.Download(ctx, digest, int64(bundle.BytesMax))
	if err != nil {
		return nil, base.WrapRPC("download attestation", err)
	}
	return raw, nil
}

// fetchSetup downloads a setup's verifying key, whose digest is the setup's.
func (c *Client) fetchSetup(ctx context.Context, d abi.Digest, limit int64) ([]byte, error) {
	key, err := c.conn.Download(ctx, d, limit)
	if err != nil {
		return nil, base.WrapRPC("download verifying key", err)
	}
	return key, nil
}

// expect returns the values that a task's bundle must match: this client's request, and the outputs
// that the cluster recorded.
func (b *Brain) expect(s *sending, task *cerberusv1.Task) (*bundle.Expect, error) {
	self := b.client.Address()
	want := &bundle.Expect{
		Module: b.module, Args: s.args, Task: (*[32]byte)(task.GetId()), Client: &self,
	}
	// The proven run may differ from the one that was reported first.
	outputs := task.GetAttestation().GetOutputs()
	if len(outputs) == 0 {
		outputs = task.GetOutputs()
	}
	var err error
	want.OutputDigests, err = outputDigests(s.plan, outputs)
	return want, err
}

// vouched returns the outputs of a bundle that was verified.
func vouched(plan *fhe.Plan, b *bundle.Bundle) (map[string]fhe.Ciphertext, error) {
	out := make(map[string]fhe.Ciphertext, len(plan.Outputs))
	for i, want := range plan.Outputs {
		ct, err := fhe.ParseOutput(plan.Params, want, b.Outputs[i])
		if err != nil {
			return nil, fmt.Errorf("%w: output %s: %w", ErrVerification, want.Name, err)
		}
		out[want.Name] = ct
	}
	return out, nil
}

package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/startup"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Submitted describes a detached question.
type Submitted struct {
	Task            string            `json:"task"`
	Brain           string            `json:"brain"`
	Module          abi.Digest        `json:"module"`
	PublicArguments map[string]string `json:"public_arguments"`
	Bytes           Bytes             `json:"bytes"`
	// Notices lists reasons to distrust the answer; see [Brain.Notices].
	Notices []string `json:"notices,omitempty"`
	// NotGiven lists the values that the request omits; see [Brain.NotGiven].
	NotGiven *NotGiven `json:"not_given,omitempty"`
	// Cost is the charge for the question.
	Cost
}

// Submit is like [Brain.Ask] but does not wait for the result. [Brain.Result] returns it, even in
// another process with the same store, for as long as the cluster keeps ended tasks.
func (b *Brain) Submit(ctx context.Context, request []byte) (_ *Submitted, err error) {
	defer b.client.conn.Closing(ctx, &err)
	err = b.unlessSealed("its questions are calls to its members, which store no answer; ask " +
		"without --detach")
	if err := cmp.Or(err, b.agreed()); err != nil {
		return nil, err
	}
	if b.outsource {
		return nil, outsourceError("--detach")
	}
	if b.rerunNeedsRequest() {
		return nil, fmt.Errorf("%w: the check of Brain %s needs the request, and a detached question "+
			"does not store it: wait for the answer, or trust the node with --attest=none", ErrUsage, b.name)
	}
	if err := b.checkDetachable(ctx, request); err != nil {
		return nil, err
	}
	enc, err := b.encode(ctx, request, false)
	if err != nil {
		return nil, err
	}
	if err := b.check(ctx, enc); err != nil {
		return nil, err
	}
	ctx, end := transport.TraceQuestion(b.withLongTask(ctx, enc.plan), "submit")
	defer end()
	s, sent := &sending{encoded: enc, detached: true, rows: 1}, new(Result)
	defer b.releaseKey(ctx, s)

	task, err := b.send(ctx, s, new(base.StartStopwatch(b.client.conn.Now)), sent, func() {})
	if err != nil {
		return nil, err
	}
	id := abi.TaskID(task.GetId())
	out := &Submitted{
		Task: id.String(), Brain: b.name, Module: b.module, PublicArguments: argsMap(enc.args),
		Bytes: sent.Bytes, Notices: enc.notices, NotGiven: enc.notGiven, Cost: costOf(task),
	}
	if enc.refused != nil {
		return nil, enc.refused
	}
	return out, nil
}

// rerunNeedsRequest reports whether a rerun must be compared with a plain result that no receipt
// stores. That is so for a Brain that bootstraps.
func (b *Brain) rerunNeedsRequest() bool { return b.reruns() && b.manifest.Bootstraps() }

// checkDetachable refuses a Brain that is seen to read the request in decode. Its runs are not
// padded, so they must precede encode, and get only the public arguments.
func (b *Brain) checkDetachable(ctx context.Context, request []byte) error {
	_, args, err := b.parse(request)
	if err != nil {
		return err
	}
	for _, sign := range []float64{0, -1, 1} {
		values := make(scores)
		for _, o := range b.manifest.OutputsFor(args) {
			values[o.Name] = slices.Repeat([]float64{sign * float64(o.Bound)}, o.Length)
		}
		if _, err := b.sandbox.RunDecode(ctx, args, values); errors.Is(err, hostcall.ErrNoRequest) {
			return fmt.Errorf("%w: Brain %s needs the request to decode its answer, and a detached "+
				"question does not store it; wait for the answer instead", ErrUsage, b.name)
		}
	}
	return nil
}

// newTask returns a new idempotency key and the id of its task. The id is derived from the
// submitter and the key, so the node cannot substitute another task.
func (b *Brain) newTask(s *sending) (once []byte, id abi.TaskID, err error) {
	once = make([]byte, 16)
	random := s.keys.Random(s.nonce, "task"+ckks.JoinDigests(s.inputs), nil)
	if _, err := io.ReadFull(random, once); err != nil {
		return nil, id, fmt.Errorf("generate idempotency key: %w", err)
	}
	self := b.client.Address()
	return once, abi.TaskID(abi.LabelledDigest(taskLabel, b.cluster[:], self[:], once)), nil
}

// submitted returns the receipt of a task that [Brain.Submit] sent.
func (c *Client) submitted(id abi.TaskID) (*Receipt, error) {
	receipt, err := c.Receipt(id)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: this client did not submit task %s", ErrUsage, id)
	case err != nil:
		return nil, err
	case receipt.Key == "":
		return nil, fmt.Errorf("%w: task %s was not detached, so its answer cannot be fetched later; "+
			"ask again",
			ErrUsage, id)
	}
	return receipt, nil
}

// Result waits for the result of a question that [Brain.Submit] sent, and decrypts it. It first
// verifies the proof or reruns the task, unless the question was sent under the key of [AttestNone]
// and [AttestLater]. Result may be called repeatedly, but five minutes after the first delivery a
// cluster may discard the answer and its proof; below level 9 it may do so at once. Use
// [Client.OpenTask] to get the Brain.
func (b *Brain) Result(ctx context.Context, id abi.TaskID) (_ *Result, err error) {
	c := b.client
	defer c.conn.Closing(ctx, &err)
	receipt, err := c.submitted(id)
	if err != nil {
		return nil, err
	}
	if !receipt.Module.Equal(b.module) {
		return nil, fmt.Errorf("%w: task %s belongs to module %s, not %s", ErrUsage, id, receipt.Module,
			b.module)
	}
	args, err := abi.ParseArgs(receipt.Arguments)
	if err != nil {
		return nil, fmt.Errorf("%w: receipt: %w", ErrStore, err)
	}
	d, err := b.derive(ctx, args)
	if err != nil {
		return nil, err
	}
	if !d.digest.Equal(receipt.Plan) {
		return nil, fmt.Errorf("%w: task %s has Plan %s, but this client derives %s", ErrVerification, id,
			receipt.Plan, d.digest)
	}
	task, err := c.submittedTask(ctx, id)
	if e, ok := errors.AsType[*RPCError](err); ok && e.Reason == "unknown_task" {
		e.Fix = "If its submission was interrupted, it never arrived and cost nothing. Ask again."
	}
	if err != nil {
		return nil, err
	}

	r := &Result{
		Brain: b.name, Module: b.module, PublicArguments: argsMap(args), Work: squeeze.Work(d.plan),
		Attestation: Attestation{State: AttestationNone}, Version: b.manifest.Version,
		ClientOnly: b.clientOnlyFor(args),
	}
	return b.openSubmitted(ctx, receipt, &encoded{derived: d, args: args}, task, r)
}

// openSubmitted collects, checks and decrypts the result of a detached question, and completes r.
func (b *Brain) openSubmitted(
	ctx context.Context, receipt *Receipt, enc *encoded, task *cerberusv1.Task, r *Result,
) (*Result, error) {
	c, id := b.client, abi.TaskID(task.GetId())
	key, err := b.openSecret(ctx, receipt, enc)
	if err != nil {
		return nil, err
	}
	grids, err := b.grids(ctx, enc.derived, enc.args)
	if err != nil {
		return nil, err
	}

	outputs, err := b.collect(ctx, task, r, collecting{
		inline: !receipt.Wait && isUncheckedKey(receipt.Key),
		outputs: func(task *cerberusv1.Task) (map[string]fhe.Ciphertext, error) {
			r.Task = receipt.Task // not the node's word for it
			return b.submittedOutputs(ctx, receipt, &sending{encoded: enc, key: key}, task, r)
		},
	})
	if err != nil {
		return nil, err
	}
	if err := c.pinOutputs(id, enc.plan, outputs); err != nil {
		return nil, err
	}

	keys, err := c.secretOnly(ctx, key)
	if err != nil {
		return nil, err
	}
	defer keys.Secret.Wipe()

	c.confirm(ctx, id[:])
	values, err := b.decrypt(ctx, enc.plan, keys, outputs)

	// A node can force a question to be detached, so a refusal must not change the calls.
	enc.refused = err
	if receipt.Refused != "" {
		enc.refused = fmt.Errorf("%w: %s", ErrRefused, base.Clean(receipt.Refused))
	}

	e := evidenceOf(r.Attestation)
	switch {
	case grids == nil:
	case receipt.Secret == nil:
		e = roundUncompared(grids, values, r.Attestation)
	case err == nil:
		e.bounds = round(grids, []*encoded{enc}, []scores{values}, e.rerun)
	}

	reply := b.decodeAll(ctx, []*encoded{enc}, []scores{values}, e)[0]
	c.settle(ctx, r.Task, &r.Cost)

	r.Answer, r.Precision, r.Notices = reply.Answer, reply.Precision, reply.notices
	return r, reply.Err
}

// OpenTask opens the Brain of a question that [Brain.Submit] sent, at the version that was asked,
// active or not.
func (c *Client) OpenTask(ctx context.Context, id abi.TaskID) (_ *Brain, err error) {
	defer c.conn.Closing(ctx, &err)
	r, err := c.submitted(id)
	if err != nil {
		return nil, err
	}
	status, err := c.conn.Connect(startup.WithoutPass(ctx), false) // It needs the setup.
	if err != nil {
		return nil, err
	}
	if status.Cluster != r.Cluster {
		return nil, fmt.Errorf("%w: task %s is in cluster %.16s…, but the node belongs to %.16s…",
			ErrUsage, r.Task, r.Cluster, status.Cluster)
	}
	found, err := c.conn.Brains.GetBrain(ctx, brainKey(r.Brain))
	if err != nil {
		return nil, base.WrapRPC("find Brain "+r.Brain, err)
	}
	b := &Brain{
		client: c, number: abi.BrainID(found.GetBrain().GetNumber()), name: r.Brain,
		keyName: strings.TrimPrefix(r.Key, uncheckedPrefix),
		module:  r.Module, cluster: status.ID, setup: status.Setup, development: r.Development,
		level: status.Status.GetLevel(),
		mu:    ctxmutex.New(), plans: make(map[planKey]*derived), again: newRepeater(),
	}
	for _, v := range found.GetBrain().GetVersions() {
		if bytes.Equal(v.GetModuleDigest(), r.Module[:]) {
			b.info = v
		}
	}
	if b.info == nil {
		return nil, fmt.Errorf("%w: the node lists no version %s of Brain %s", ErrVerification, r.Module,
			r.Brain)
	}
	if err := b.load(ctx, nil); err != nil {
		return nil, err
	}
	b.attest = b.defaultAttest() // for new questions; Result follows the receipt
	return b, nil
}

// submittedOutputs returns the outputs that may be decrypted: those that the proof or a rerun
// vouches for, unless the key is one for unchecked answers.
func (b *Brain) submittedOutputs(
	ctx context.Context, receipt *Receipt, s *sending, task *cerberusv1.Task, r *Result,
) (map[string]fhe.Ciphertext, error) {
	plan := s.plan
	if !receipt.Wait && !isUncheckedKey(receipt.Key) {
		return b.rerunSubmitted(ctx, receipt, s, task, r)
	}
	if !receipt.Wait {
		outputs, n, err := b.fetchOutputs(ctx, plan, task)
		r.Bytes.Download = n
		if !receipt.Setup.IsZero() {
			r.Attestation = Attestation{State: AttestationUnverified, Setup: receipt.Setup.String()}
		}
		return outputs, err
	}
	task, err := b.client.watchProof(ctx, task)
	if err != nil {
		return nil, err
	}
	pack, err := b.client.Export(ctx, abi.TaskID(task.GetId()), false)
	if err != nil {
		return nil, err
	}
	r.Bytes.Download = int64(len(pack.Bundle))
	v, err := b.Verify(ctx, pack)
	if err != nil {
		return nil, err
	}
	r.Attestation, r.Engine, r.Gas = v.Attestation, v.Engine, uint64(v.Gas)
	r.ProofUntil = b.proofUntil(task)
	proven, err := parseBundle(pack.Bundle)
	if err != nil {
		return nil, err
	}
	return vouched(plan, proven)
}

// secretOnly returns a task's secret key, which the caller must wipe. It is refused once the stored
// key has been removed.
func (c *Client) secretOnly(ctx context.Context, key keyring.Order) (*keyring.Keys, error) {
	err := c.keyring.Check(key.Name, key.Params.Name())
	if errors.Is(err, ErrMissing) {
		return nil, fmt.Errorf("%w: key %s was removed during the request", ErrRefused, key.Name)
	}
	if err != nil {
		return nil, err
	}

	secret, err := c.keyring.Secret(ctx, key)
	return &keyring.Keys{Secret: secret}, err
}

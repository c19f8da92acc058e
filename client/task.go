package client

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// cancelWait bounds the call that cancels a task after its caller gave up.
	cancelWait = 3 * time.Second
	// taskLabel is the domain separation label with which nodes and clients derive task ids.
	taskLabel = "cerberus task v1"
	// cipherBytesMax bounds one encrypted input or output.
	cipherBytesMax = 64 << 20
)

// submit submits the task, checks that it has the expected id, and stores its receipt.
func (b *Brain) submit(
	ctx context.Context, s *sending, once []byte, id abi.TaskID,
) (*cerberusv1.Task, error) {
	resp, err := b.submitPaid(ctx, b.submission(s, once))
	if err != nil {
		return nil, err
	}
	s.submitted()
	task := resp.GetTask()
	if !bytes.Equal(task.GetId(), id[:]) {
		return nil, fmt.Errorf("%w: submitted task %s, but the node returned %.32x", ErrVerification, id,
			task.GetId())
	}
	return task, b.keepReceipt(context.WithoutCancel(ctx), s, id)
}

// submission returns the message that submits a request: digests, public arguments, and small
// encrypted inputs.
func (b *Brain) submission(s *sending, once []byte) *cerberusv1.SubmitTaskRequest {
	req := &cerberusv1.SubmitTaskRequest{
		Brain: uint32(b.number), ModuleDigest: b.module[:], PlanDigest: s.digest[:],
		IdempotencyKey: once, Regions: b.regions, Detached: s.detached,
	}
	for _, a := range s.args {
		req.Arguments = append(req.Arguments, &cerberusv1.Argument{Name: a.Name, Value: a.Value})
	}
	for _, in := range s.inputs {
		named := &cerberusv1.NamedBlob{Name: in.Name, Digest: in.Digest[:], Bytes: int64(len(in.Data))}
		if b.encloses(s.inputs) {
			named.Data = in.Data
		}
		req.Inputs = append(req.Inputs, named)
	}
	if s.keys.Set != nil {
		req.KeySet = s.keys.Digest[:]
	}
	if s.proof != nil {
		req.Attestation = cerberusv1.AttestationPolicy_ATTESTATION_POLICY_PROOF
		req.SetupDigest = s.proof.digest[:]
		req.ProofLater = s.proof.setup == nil
		if v := uint32(bundle.NewestVersion()); v > 1 { // absent means 1
			req.ProofVersion = v
		}
	}
	if b.price != "" && b.manifest.NeedsRerun() {
		// The validators' rerun settles the price. A free task does without, as it doubles the work.
		req.Attestation = cerberusv1.AttestationPolicy_ATTESTATION_POLICY_RERUN
	}
	checked := b.attest == AttestRerun || s.proof != nil && s.proof.setup != nil
	req.Outsource = b.outsource && checked && b.price != ""
	b.order(req)
	return req
}

// keepReceipt writes the client's record of a submitted request.
func (b *Brain) keepReceipt(ctx context.Context, s *sending, id abi.TaskID) (err error) {
	if b.ephemeral && !s.repeatable() && !s.proofIsLater() {
		return nil
	}

	r := &Receipt{
		Task: id.String(), Cluster: hex.EncodeToString(b.cluster[:]), Brain: b.name, Module: b.module,
		Arguments: s.args.String(), Plan: s.digest, KeySet: s.keys.Digest,
	}
	for _, in := range s.inputs {
		r.Inputs = append(r.Inputs, NamedDigest{in.Name, in.Digest})
	}
	if s.proof != nil {
		r.Setup = s.proof.digest
	}
	if s.detached {
		r.Key, r.Wait = b.keyName, s.proof != nil && s.proof.setup != nil
		r.Development = r.Wait && b.development
		if s.refused != nil { // the request is gone when the result comes
			r.Refused = s.refused.Error()
		}
	}

	if s.detached && s.key.Renewed() {
		if r.Secret, err = b.client.sealSecret(ctx, s, r.Task); err != nil {
			return err
		}
	}
	return b.client.writeReceipt(r)
}

// taskError is the error of a task that ended without a result: an [RPCError] if the cluster
// says why.
func taskError(task *cerberusv1.Task) error {
	text := fmt.Sprintf("task %.32x %s", task.GetId(), stateWord(task.GetState()))
	if task.GetFailure() == nil && task.GetFailureMessage() == "" {
		return fmt.Errorf("%w: %s", ErrRefused, text)
	}
	message := task.GetFailureMessage()
	if err := storageError(task, task.GetFailure(), message); err != nil {
		return err
	}

	kind := failureKind(message, ErrRefused)
	e := base.NewRPCError(kind, nil, RPCError{Doing: text, Message: base.Clean(message)})
	base.SetDetail(e, task.GetFailure())
	return e
}

// cancelAbandoned cancels a task, or its proof, if the caller has given up and the answer cannot be
// collected later. It runs before anything is decrypted, and does not look at the request, so the
// call reveals neither.
//
// The cluster cancels a priced task only while it is queued, and refunds it. That loses no answer,
// so a journal does not keep such a task.
func (b *Brain) cancelAbandoned(ctx context.Context, s *sending, id abi.TaskID) {
	c := b.client
	abandoned := ctx.Err() != nil || c.conn.Transport.Closed()
	collectable := s.detached || s.nonce != nil && b.price == ""
	if !abandoned || collectable {
		return
	}

	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), cancelWait)
	defer stop()

	_, err := c.conn.Tasks.CancelTask(ctx, &cerberusv1.CancelTaskRequest{Id: id[:]})
	if err != nil && !base.RefusedFor(err, "task_ended") {
		c.event(ctx, Event{Phase: "cancel task", Detail: connect.CodeOf(err).String()})
	}
}

// ProofCancelled reports whether a task's attestation ended because it was cancelled. Its state is
// then "failed".
func ProofCancelled(a *cerberusv1.Attestation) bool {
	return a.GetFailure().GetReason() == "cancelled"
}

func ended(s cerberusv1.TaskState) bool {
	switch s {
	case cerberusv1.TaskState_TASK_STATE_DONE, cerberusv1.TaskState_TASK_STATE_FAILED,
		cerberusv1.TaskState_TASK_STATE_CANCELLED:
		return true
	default:
		return false
	}
}

func stateWord(s cerberusv1.TaskState) string {
	switch s {
	case cerberusv1.TaskState_TASK_STATE_QUEUED:
		return "queued"
	case cerberusv1.TaskState_TASK_STATE_RUNNING:
		return "running"
	case cerberusv1.TaskState_TASK_STATE_DONE:
		return "done"
	case cerberusv1.TaskState_TASK_STATE_FAILED:
		return "failed"
	case cerberusv1.TaskState_TASK_STATE_CANCELLED:
		return "cancelled"
	default:
		return "unknown"
	}
}

// progressOf describes the progress of a task.
func progressOf(t *cerberusv1.Task) string {
	if t.GetState() == cerberusv1.TaskState_TASK_STATE_DONE && t.GetAttestation() != nil {
		return "attestation " + AttestationWord(t.GetAttestation().GetState())
	}
	return "task " + stateWord(t.GetState())
}

// waitOf says why a task waits for a node, or how long its proof takes, as far as the node knows.
func waitOf(t *cerberusv1.Task) string {
	if why := t.GetWaiting(); why != "" {
		return base.Clean(why)
	}
	wait := time.Duration(min(max(t.GetProofWaitMs(), 0), usualMaxMS)) * time.Millisecond
	if wait < time.Second {
		return ""
	}
	return "its proof is expected in about " + wait.Round(time.Second).String()
}

// fetchOutputs downloads the encrypted outputs, checks their digests and decodes them; their
// metadata comes from the Plan, not from the blob.
func (b *Brain) fetchOutputs(
	ctx context.Context, plan *fhe.Plan, task *cerberusv1.Task,
) (map[string]fhe.Ciphertext, int64, error) {
	var total int64
	out := make(map[string]fhe.Ciphertext, len(plan.Outputs))
	for _, want := range plan.Outputs {
		digest, err := outputDigest(task.GetOutputs(), want.Name)
		if err != nil {
			return nil, total, err
		}
		raw, err := b.client.output(ctx, task, digest)
		if err != nil {
			return nil, total, base.WrapRPC("download output "+want.Name, err)
		}
		total += int64(len(raw))
		ct, err := fhe.ParseOutput(plan.Params, want, raw)
		if err != nil {
			return nil, total, fmt.Errorf("%w: output %s: %w", ErrVerification, want.Name, err)
		}
		out[want.Name] = ct
	}
	return out, total, nil
}

// output returns an output of a task, from the task itself if the node has put it there.
func (c *Client) output(ctx context.Context, task *cerberusv1.Task, d abi.Digest) ([]byte, error) {
	for _, o := range task.GetOutputs() {
		if len(o.GetData()) > 0 && bytes.Equal(o.GetDigest(), d[:]) {
			return o.GetData(), transport.CheckDigest(o.GetData(), d)
		}
	}
	return c.conn.Download(ctx, d, cipherBytesMax)
}

// outputDigests returns the digests of a task's outputs in the Plan's order.
func outputDigests(
	plan *fhe.Plan, outputs []*cerberusv1.NamedBlob,
) ([]attest.NamedDigest, error) {
	list := make([]attest.NamedDigest, len(plan.Outputs))
	for i, out := range plan.Outputs {
		d, err := outputDigest(outputs, out.Name)
		if err != nil {
			return nil, err
		}
		list[i] = attest.NamedDigest{Name: out.Name, Digest: d}
	}
	return list, nil
}

func outputDigest(outputs []*cerberusv1.NamedBlob, name string) (abi.Digest, error) {
	for _, o := range outputs {
		if o.GetName() == name {
			d, err := abi.DigestFromBytes(o.GetDigest())
			if err != nil {
				return abi.Digest{}, fmt.Errorf("%w: output %s: %w", ErrVerification, name, err)
			}
			return d, nil
		}
	}
	return abi.Digest{}, fmt.Errorf("%w: the result lacks output %s", ErrVerification, name)
}

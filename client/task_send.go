package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/fhe"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Every question takes one path: encode, check, send, collect, decrypt, decode. runTask takes it
// as far as collect, and openTask does the rest. Submit stops after send, and Result begins at
// collect. Neither may depend on whether the request was refused, because a node would notice.

// sending is an encoded request on its way to a node.
type sending struct {
	*encoded

	// detached means that the result is collected later, perhaps by another process.
	detached bool
	// rows is the number of requests that the task answers, and copies is that of [taskOptions].
	rows, copies int
	journaled    journaled

	// send sets the remaining fields.

	// key is the task's key. retired marks one that an earlier release has used: its task may be
	// collected, but nothing is sent under it.
	key     keyring.Order
	retired bool

	keys   *keyring.Keys
	inputs []ckks.Input
	// proof is nil if none is requested.
	proof *proving
	// submitted is called when the node has accepted the task.
	submitted func()

	// unconfirmed is the ID of a repeatable task that the caller must confirm.
	unconfirmed []byte
}

// send encrypts a request, uploads it and submits its task. It calls uploaded just before the
// submission, to start work that overlaps the node's. Bytes and timings are added to r. The caller
// must release the key, also after an error.
func (b *Brain) send(
	ctx context.Context, s *sending, watch *base.Stopwatch, r *Result, uploaded func(),
) (_ *cerberusv1.Task, err error) {
	if s.proof, err = b.proving(ctx); err != nil {
		return nil, err
	}
	if err := b.checkMemory(ctx, s.derived); err != nil {
		return nil, err
	}
	watch.Skip()

	if err := b.chooseKey(ctx, s); err != nil {
		return nil, err
	}
	if s.keys, err = b.client.keyring.Load(ctx, s.key); err != nil {
		return nil, err
	}
	watch.Lap(&r.Timings.Keygen)

	if s.inputs, err = b.encrypt(ctx, s.encoded, s.keys); err != nil {
		return nil, err
	}
	watch.Lap(&r.Timings.Encrypt)

	once, id, err := b.newTask(s)
	if err != nil {
		return nil, err
	}
	if s.retired {
		uploaded()
		return b.client.retiredTask(ctx, id)
	}

	b.client.tidy(ctx)
	enclosed, err := b.uploadAll(ctx, b.client.conn.Blobs, s.keys, s.inputs, &r.Bytes)
	if err != nil {
		b.abandonInputs(s)
		return nil, b.whereTo(ctx, err)
	}
	s.submitted = func() {
		enclosed()
		watch.Lap(&r.Timings.Upload)
	}
	uploaded()

	task, err := b.submitWithKeys(ctx, s, once, id, &r.Bytes)
	if err != nil {
		refused := rejected(err)

		// The response may have been lost after the node accepted the task.
		err = retry.Advise(b.recoverable(ctx, s, id), b.whereTo(ctx, err))
		b.cancelAbandoned(ctx, s, id)
		if refused || ctx.Err() != nil && b.price == "" {
			b.abandonInputs(s)
		}
		return nil, err
	}
	return task, nil
}

// submitWithKeys is [Brain.submit], and uploads the key set once more if the cluster lacks a blob.
// A key set expires soon after its last task is pruned, which may be during the upload of inputs.
func (b *Brain) submitWithKeys(
	ctx context.Context, s *sending, once []byte, id abi.TaskID, sent *Bytes,
) (*cerberusv1.Task, error) {
	task, err := b.submit(ctx, s, once, id)
	if s.keys.Set == nil || !base.RefusedFor(err, "unknown_blob") {
		return task, err
	}

	var again Bytes
	if _, err := b.uploadAll(ctx, b.client.conn.Blobs, s.keys, nil, &again); err != nil {
		return nil, err
	}
	sent.Keys += again.Keys

	return b.submit(ctx, s, once, id)
}

// submittedTask returns a task that was submitted earlier. A node cannot substitute another.
func (c *Client) submittedTask(ctx context.Context, id abi.TaskID) (*cerberusv1.Task, error) {
	task, err := c.Task(ctx, id)
	if err == nil && !bytes.Equal(task.GetId(), id[:]) {
		return nil, fmt.Errorf("%w: requested task %s, but the node returned %.32x", ErrVerification, id,
			task.GetId())
	}
	return task, err
}

// retiredTask returns a task that an earlier release may have submitted. If the cluster does not
// have it, the error is an [endedError].
func (c *Client) retiredTask(ctx context.Context, id abi.TaskID) (*cerberusv1.Task, error) {
	task, err := c.submittedTask(ctx, id)
	if base.RefusedFor(err, "unknown_task") {
		return nil, endedError{err}
	}
	return task, err
}

// collecting says how the result of a task is collected.
type collecting struct {
	// inline asks the node to send the outputs with the task's final state.
	inline bool
	// outputs returns the outputs of the finished task, checked as the question asked.
	outputs func(*cerberusv1.Task) (map[string]fhe.Ciphertext, error)
}

// collect waits for a task, copies the node's record of it to r and returns the encrypted outputs.
func (b *Brain) collect(
	ctx context.Context, task *cerberusv1.Task, r *Result, how collecting,
) (map[string]fhe.Ciphertext, error) {
	done, err := b.client.watch(ctx, task, how.inline)
	if err == nil && done.GetBonded() {
		done, err = b.awaitSettled(ctx, done)
	}
	if err != nil {
		return nil, err
	}
	r.Task = fmt.Sprintf("%x", done.GetId())
	r.Engine, r.Gas, r.Cost = base.Clean(done.GetEngine()), done.GetGas(), costOf(done)
	if done.GetBonded() {
		r.BondedPool = fmt.Sprintf("0x%.20x", done.GetNode())
	}
	nodeTimings(done, &r.Timings)
	return how.outputs(done)
}

// exchange sends a request and collects its result. It returns the encrypted outputs.
func (b *Brain) exchange(
	ctx context.Context, s *sending, watch *base.Stopwatch, r *Result,
) (map[string]fhe.Ciphertext, error) {
	ctx, end := transport.TraceQuestion(b.withLongTask(ctx, s.plan), "ask")
	defer end()
	var local localWork
	defer local.close()
	task, err := b.send(ctx, s, watch, r, func() { local.start(ctx, b, s) })
	if err != nil {
		return nil, err
	}
	id := abi.TaskID(task.GetId())
	ctx = b.recoverable(ctx, s, id)
	if s.proof != nil {
		r.Attestation = Attestation{State: AttestationUnverified, Setup: s.proof.digest.String()}
	}
	outputs, err := b.collect(ctx, task, r, collecting{
		// A proof contains the outputs, and a rerun needs only their digests.
		inline: local.ready == nil && local.again == nil,
		outputs: func(task *cerberusv1.Task) (map[string]fhe.Ciphertext, error) {
			return b.checkedOutputs(ctx, s, task, &local, watch, r)
		},
	})
	if errors.As(err, new(refundedError)) && !s.retired {
		b.payment.budget().Return(b.taskPriceMax())
	}
	if err != nil {
		err = retry.Advise(ctx, b.whereTo(ctx, err)) // This may detach the task.
		b.cancelAbandoned(ctx, s, id)
		b.abandon(ctx, s, id)
		return nil, err
	}

	if s.nonce != nil || s.detached || r.Attestation.State == AttestationUnverified {
		if err := b.client.pinOutputs(id, s.plan, outputs); err != nil {
			return nil, err
		}
	}

	b.answered(ctx, s, task)
	return outputs, nil
}

// localWork is the computation that the client does while the node runs the task.
type localWork struct {
	// ready is nil unless the proof is waited for, and again is nil unless the task is rerun.
	ready *preparation
	again *rerun
}

func (w *localWork) start(ctx context.Context, b *Brain, s *sending) {
	if s.proof != nil && s.proof.setup != nil {
		w.ready = b.prepare(ctx, s)
	}
	if b.reruns() {
		w.again = b.rerun(ctx, s)
	}
}

// close ends the work and waits for it, so that nothing outlasts the request.
func (w *localWork) close() {
	w.again.close()
	if w.ready != nil {
		w.ready.close()
	}
}

// checkedOutputs returns the encrypted outputs of a finished task: those that its proof or a rerun
// vouches for, if the question waits for either.
func (b *Brain) checkedOutputs(
	ctx context.Context, s *sending, task *cerberusv1.Task, local *localWork, watch *base.Stopwatch,
	r *Result,
) (map[string]fhe.Ciphertext, error) {
	watch.Skip()
	if local.ready != nil {
		outputs, err := b.attested(ctx, s, task, local.ready, r)
		watch.Lap(&r.Timings.Attest)
		return outputs, err
	}
	if local.again != nil {
		r.Attestation = Attestation{State: AttestationRerun}
		outputs, err := local.again.same(b, s.plan, task)
		r.Attestation.VerifyMS = base.Millis(local.again.took)
		watch.Lap(&r.Timings.Attest)
		return outputs, err
	}
	outputs, n, err := b.fetchOutputs(ctx, s.plan, task)
	r.Bytes.Download = n
	watch.Lap(&r.Timings.Download)
	return outputs, err
}

// ciphertexts returns the inputs that were sent, one after the other.
func (s *sending) ciphertexts() (list []fhe.Ciphertext, err error) {
	for i, in := range s.plan.Inputs {
		if list, err = appendInput(list, s.plan, in, s.inputs[i].Data); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// keySet returns the evaluation keys that were sent; nil if the Plan needs none.
func (s *sending) keySet() (*fhe.KeySet, error) {
	if s.keys.Set == nil {
		return nil, nil //nolint:nilnil // engines and proofs take nil for a Plan without keys
	}
	set, err := fhe.ReadKeySet(bytes.NewReader(s.keys.Set), s.plan.Params)
	if err != nil {
		return nil, fmt.Errorf("%w: key set: %w", ErrStore, err)
	}
	return set, nil
}

package client

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Bytes counts what crossed the network for one request.
type Bytes struct {
	// Upload is the encrypted input, Keys the key set if it had to be sent, Download the
	// encrypted result.
	Upload   int64 `json:"upload"`
	Keys     int64 `json:"keys"`
	Download int64 `json:"download"`
}

// Timings are wall-clock milliseconds of the phases of one request. Queue, Infer and
// Execute are the node's figures, the others the client's. Attest is the wait for the proof,
// after the result was there, its download and its verification.
type Timings struct {
	Encode   float64 `json:"encode"`
	Keygen   float64 `json:"keygen"`
	Encrypt  float64 `json:"encrypt"`
	Upload   float64 `json:"upload"`
	Queue    float64 `json:"queue"`
	Infer    float64 `json:"infer"`
	Execute  float64 `json:"execute"`
	Attest   float64 `json:"attest"`
	Download float64 `json:"download"`
	Decrypt  float64 `json:"decrypt"`
	Total    float64 `json:"total"`
}

// Result is the outcome of one request.
type Result struct {
	Task            string            `json:"task"`
	Brain           string            `json:"brain"`
	Module          abi.Digest        `json:"module"`
	Answer          Answer            `json:"answer"`
	Attestation     Attestation       `json:"attestation"`
	PublicArguments map[string]string `json:"public_arguments"`
	Bytes           Bytes             `json:"bytes"`
	Timings         Timings           `json:"timings_ms"`
	// Engine is what the node says it computed with, Gas what it says the task cost; it signed both
	// if the attestation is verified.
	Engine string `json:"engine"`
	Gas    uint64 `json:"gas"`
	// Work is what the Plan costs, as this client counts it: products modulo a prime,
	// squeeze.StepWork of which are an FHE step.
	Work int64 `json:"work"`
	// Place is where the task's vectors have the question if it answered several: see
	// [Brain.AskMany]. The first one has 0.
	Place int `json:"place,omitempty"`
	// Cost is what the cluster booked for the question.
	Cost
}

// Ask takes one request all the way: encode, encrypt, upload, submit, wait, verify the
// attestation, decrypt, decode. The request is a JSON document, or plain text if the Brain's
// schema has exactly one text field. When a result's attestation was to be waited for
// ([OpenOptions]) and does not verify, nothing is decrypted. If the module refuses the request, the
// question takes its whole way, and the error comes at its end. Safe for concurrent use.
func (b *Brain) Ask(ctx context.Context, request []byte) (_ *Result, err error) {
	defer b.client.closing(ctx, &err)
	if err := b.agreed(); err != nil {
		return nil, err
	}
	r := &Result{
		Brain: b.name, Module: b.module, Attestation: Attestation{State: AttestationNone},
	}
	watch := stopwatch{now: b.client.now, last: b.client.now()}
	started := watch.last

	enc, err := b.encode(ctx, request, false)
	if err != nil {
		return nil, err
	}
	r.PublicArguments, r.Work = argsMap(enc.args), squeeze.Work(enc.plan)
	watch.lap(&r.Timings.Encode)

	// Only the caller is to know whether the inputs are fit for an answer.
	var refused error
	set, outputs, err := b.exchange(ctx, enc, &watch, r, func() { _, refused = b.twin(ctx, enc) })
	if err != nil {
		return nil, err
	}
	values, err := b.decrypt(ctx, enc.plan, set, outputs)
	r.Answer, err = b.decode(ctx, enc, values, cmp.Or(refused, err))
	if err != nil {
		return nil, err
	}
	watch.lap(&r.Timings.Decrypt)
	r.Timings.Total = millis(b.client.now().Sub(started))
	b.client.settle(ctx, r.Task, &r.Cost)
	return r, nil
}

// exchange encrypts what was encoded, has a node compute with it and returns the keys and the
// encrypted outputs. While the node is busy it does something else.
func (b *Brain) exchange(
	ctx context.Context, enc *encoded, watch *stopwatch, r *Result, meanwhile func(),
) (*keys, map[string]fhe.Ciphertext, error) {
	proof, err := b.proving(ctx)
	if err != nil {
		return nil, nil, err
	}
	watch.skip()

	set, err := b.keysFor(ctx, enc.plan)
	if err != nil {
		return nil, nil, err
	}
	watch.lap(&r.Timings.Keygen)

	blobs, err := b.encrypt(ctx, enc, set)
	if err != nil {
		return nil, nil, err
	}
	watch.lap(&r.Timings.Encrypt)

	enclosed, err := b.uploadAll(ctx, set, blobs, &r.Bytes)
	if err != nil {
		return nil, nil, b.whereTo(ctx, err)
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		meanwhile()
	}()
	s := &sending{encoded: enc, keys: set, inputs: blobs, proof: proof, submitted: func() {
		enclosed()
		watch.lap(&r.Timings.Upload)
	}}
	outputs, err := b.compute(ctx, s, watch, r)
	<-done // it must not outlast the request
	if err != nil {
		return nil, nil, b.whereTo(ctx, err)
	}
	return set, outputs, nil
}

// sending is a request whose blobs the node has, or gets with the submission.
type sending struct {
	*encoded

	keys   *keys
	inputs []blob
	// proof is nil if none is asked for.
	proof *proving
	// detached says that the result is fetched later, perhaps by another process.
	detached bool
	// submitted is called when the node has taken the task.
	submitted func()
}

// ciphertexts returns the inputs that were sent, one after the other.
func (s *sending) ciphertexts() (list []fhe.Ciphertext, err error) {
	for i, in := range s.plan.Inputs {
		if list, err = appendInput(list, s.plan, in, s.inputs[i].data); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// keySet returns the evaluation keys that were sent; nil if the Plan needs none.
func (s *sending) keySet() (*fhe.KeySet, error) {
	if s.keys.set == nil {
		return nil, nil //nolint:nilnil // engines and proofs take nil for a Plan without keys
	}
	set, err := fhe.ReadKeySet(bytes.NewReader(s.keys.set), s.plan.Params)
	if err != nil {
		return nil, fmt.Errorf("%w: key set: %w", ErrStore, err)
	}
	return set, nil
}

// compute lets the node run the task and returns the encrypted outputs, those that the
// attestation vouches for if one was to be waited for.
func (b *Brain) compute(
	ctx context.Context, s *sending, watch *stopwatch, r *Result,
) (map[string]fhe.Ciphertext, error) {
	var ready *preparation
	if s.proof != nil {
		r.Attestation = Attestation{State: AttestationUnverified, Setup: s.proof.digest.String()}
		if s.proof.setup != nil {
			ready = b.prepare(ctx, s)
			defer ready.close()
		}
	}
	again := b.rerun(ctx, s)
	defer again.close()
	task, err := b.run(ctx, s)
	if err != nil {
		return nil, err
	}
	r.Task = fmt.Sprintf("%x", task.GetId())
	r.Engine, r.Gas, r.Cost = clean(task.GetEngine()), task.GetGas(), costOf(task)
	nodeTimings(task, &r.Timings)
	watch.skip()
	if ready != nil {
		outputs, err := b.attested(ctx, s, task, ready, r)
		watch.lap(&r.Timings.Attest)
		return outputs, err
	}
	if again != nil {
		r.Attestation.State = AttestationRerun
		outputs, err := again.same(s.plan, task)
		r.Attestation.VerifyMS = millis(again.took)
		watch.lap(&r.Timings.Attest)
		if err == nil {
			b.client.answered(ctx, task)
		}
		return outputs, err
	}
	outputs, n, err := b.fetchOutputs(ctx, s.plan, task)
	switch {
	case err != nil:
	case s.proof != nil:
		err = b.keepOutputs(s, task)
	default:
		b.client.answered(ctx, task)
	}
	r.Bytes.Download = n
	watch.lap(&r.Timings.Download)
	return outputs, err
}

// Plain answers the request with the clear twin of the registered Program, on this
// machine: nothing is encrypted and nothing is sent. It is the yardstick for [Brain.Ask].
func (b *Brain) Plain(ctx context.Context, request []byte) (_ Answer, err error) {
	defer b.client.closing(ctx, &err)
	enc, err := b.encode(ctx, request, true)
	if err != nil {
		return Answer{}, err
	}
	results, refused := b.twin(ctx, enc)
	return b.decode(ctx, enc, results, refused)
}

// stopwatch measures consecutive phases.
type stopwatch struct {
	now  func() time.Time
	last time.Time
}

// lap adds the time since the last lap to one phase.
func (s *stopwatch) lap(phase *float64) {
	t := s.now()
	*phase += millis(t.Sub(s.last))
	s.last = t
}

// skip starts the next phase without charging the time since the last lap.
func (s *stopwatch) skip() { s.last = s.now() }

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func nodeTimings(task *cerberusv1.Task, t *Timings) {
	us := func(n int64) float64 { return float64(n) / 1000 }
	t.Queue = us(task.GetTimings().GetQueueUs())
	t.Infer = us(task.GetTimings().GetInferUs())
	t.Execute = us(task.GetTimings().GetExecuteUs())
}

func argsMap(args abi.Args) map[string]string {
	m := make(map[string]string, len(args))
	for _, a := range args {
		m[a.Name] = a.Value
	}
	return m
}

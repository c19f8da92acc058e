package client

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// repeater reruns nodes' computations locally. It caches the last Plan and keys, which consecutive
// questions usually share.
type repeater struct {
	ctxmutex.Mutex

	engines *fhe.Choice
	plan    fhe.LoadedPlan
	of      abi.Digest
	keys    fhe.LoadedKeys
	set     abi.Digest
}

func newRepeater() *repeater { return &repeater{Mutex: ctxmutex.New()} }

// rerun is a request's result, computed here while the node computes it.
type rerun struct {
	stop    context.CancelFunc
	done    chan struct{}
	outputs []fhe.Ciphertext
	took    time.Duration
	err     error
}

// rerun starts the node's computation locally, from data that this client sent or derived itself.
func (b *Brain) rerun(ctx context.Context, s *sending) *rerun {
	ctx, stop := context.WithCancel(ctx)
	r := &rerun{stop: stop, done: make(chan struct{})}
	go func() {
		defer close(r.done)
		started := b.client.conn.Now()
		r.outputs, r.err = b.again.run(ctx, b, s)
		r.took = b.client.conn.Now().Sub(started)
	}()
	return r
}

// close stops the run, whether or not its result was awaited.
func (r *rerun) close() {
	if r != nil {
		r.stop()
		<-r.done
	}
}

// same returns the outputs if the node has the same ones, byte for byte. They are not downloaded:
// the cluster's record has their digests.
func (r *rerun) same(
	b *Brain, plan *fhe.Plan, task *cerberusv1.Task,
) (map[string]fhe.Ciphertext, error) {
	<-r.done
	if r.err != nil {
		return nil, fmt.Errorf("rerun the task: %w", r.err)
	}
	said, err := outputDigests(plan, task.GetOutputs())
	if err != nil {
		return nil, err
	}
	out := make(map[string]fhe.Ciphertext, len(r.outputs))
	for i, ct := range r.outputs {
		data, err := fhe.EncodeCiphertexts(plan.Params, []fhe.Ciphertext{ct})
		if err != nil {
			return nil, fmt.Errorf("rerun the task: %w", err)
		}
		if !abi.SumDigest(data).Equal(said[i].Digest) {
			fix := "request a proof with --attest=wait"
			if b.defaultAttest() != AttestWait {
				fix = "install the node's release here, or ask another node"
			}
			return nil, fmt.Errorf("%w: output %s of task %.32x differs from this client's result and was "+
				"not decrypted. The node may be honest, since another release may round differently: %s",
				ErrVerification, said[i].Name, task.GetId(), fix)
		}
		out[said[i].Name] = ct
	}
	return out, nil
}

// rerunSubmitted returns the outputs of a detached task if this client computes the same ones. The
// node supplies the inputs, and the receipt their digests.
func (b *Brain) rerunSubmitted(
	ctx context.Context, receipt *Receipt, s *sending, task *cerberusv1.Task, r *Result,
) (map[string]fhe.Ciphertext, error) {
	if len(receipt.Inputs) != len(s.plan.Inputs) {
		return nil, fmt.Errorf("%w: the receipt of task %s is corrupt", ErrStore, receipt.Task)
	}

	s.keys = &keyring.Keys{Digest: receipt.KeySet}
	for _, in := range receipt.Inputs {
		data, err := b.client.conn.Download(ctx, in.Digest, cipherBytesMax)
		if err != nil {
			return nil, base.WrapRPC("download input "+base.Clean(in.Name)+" for the rerun", err)
		}

		s.inputs = append(s.inputs, ckks.Input{Name: in.Name, Digest: in.Digest, Data: data})
		r.Bytes.Download += int64(len(data))
	}

	if !receipt.KeySet.IsZero() {
		set, err := b.client.submittedKeySet(ctx, s.key, receipt.KeySet)
		if err != nil {
			return nil, fmt.Errorf("find the evaluation keys for the rerun: %w", err)
		}
		s.keys.Set = set
	}

	again := b.rerun(ctx, s)
	defer again.close()

	outputs, err := again.same(b, s.plan, task)
	r.Attestation = Attestation{State: AttestationRerun, VerifyMS: base.Millis(again.took)}
	return outputs, err
}

// submittedKeySet returns the key set of a detached task. That of a renewed key may be gone from
// the store and the cluster, but its seed determines it.
func (c *Client) submittedKeySet(
	ctx context.Context, key keyring.Order, digest abi.Digest,
) ([]byte, error) {
	node := func(d abi.Digest, limit int64) ([]byte, error) { return c.conn.Download(ctx, d, limit) }
	set, err := c.findKeySet(digest, []Source{node})
	if err == nil || !key.Renewed() {
		return set, err
	}

	key = c.keyring.Recover(key, key.Seed)
	defer c.keyring.Release(ctx, key)

	keys, loadErr := c.keyring.Load(ctx, key)
	if loadErr != nil || !keys.Digest.Equal(digest) {
		return nil, cmp.Or(loadErr, err)
	}
	return keys.Set, nil
}

// run executes the Plan of a request on the ciphertexts that were sent.
func (a *repeater) run(ctx context.Context, b *Brain, s *sending) ([]fhe.Ciphertext, error) {
	plan, keys, err := a.load(ctx, b, s)
	if err != nil {
		return nil, err
	}
	inputs, err := s.ciphertexts()
	if err != nil {
		return nil, err
	}
	opts := fhe.RunOptions{Progress: b.client.rerunProgress(ctx, s.plan)}
	return fhe.Execute(ctx, plan, keys, inputs, opts)
}

// load returns Plan and keys in the engine's form.
func (a *repeater) load(
	ctx context.Context, b *Brain, s *sending,
) (fhe.LoadedPlan, fhe.LoadedKeys, error) {
	if err := a.LockContext(ctx); err != nil {
		return nil, nil, err
	}
	defer a.Unlock()
	if a.engines == nil {
		fast, err := rerunEngine(s.plan.Params)
		if err != nil {
			return nil, nil, err
		}
		a.engines = fhe.FirstOf(nil, fast, lattigo.New())
	}
	engine, err := a.engines.For(ctx, s.plan.Params)
	if err != nil {
		return nil, nil, err
	}
	if a.plan == nil || !a.of.Equal(s.digest) {
		compiled, err := b.constants(ctx, s.args, s.derived)
		if err != nil {
			return nil, nil, err
		}
		if a.plan, err = engine.LoadPlan(ctx, compiled); err != nil {
			return nil, nil, err
		}
		a.of = s.digest
	}
	if s.keys.Set == nil {
		return a.plan, nil, nil
	}
	if a.keys == nil || !a.set.Equal(s.keys.Digest) {
		if s.plan.Params.Bootstraps() { // collect the gigabytes of garbage from keys and compiler
			runtime.GC()
			defer runtime.GC()
		}
		set, err := s.keySet()
		if err != nil {
			return nil, nil, err
		}
		if a.keys, err = engine.LoadKeys(ctx, set); err != nil {
			return nil, nil, err
		}
		a.set = s.keys.Digest
	}
	return a.plan, a.keys, nil
}

// rerunEngine returns the native engine. A Plan that bootstraps runs for minutes, so it gets all
// cores; their goroutines end when the engine is collected.
func rerunEngine(p *fhe.Params) (*native.Engine, error) {
	if !p.Bootstraps() {
		return native.New(native.Options{})
	}
	pool := cores.New(0)
	engine, err := native.New(native.Options{Cores: pool})
	if err != nil {
		pool.Close()
		return nil, err
	}
	runtime.AddCleanup(engine, (*cores.Pool).Close, pool)
	return engine, nil
}

// rest releases the cached Plan and keys, which the next request reloads.
func (a *repeater) rest() {
	a.Lock()
	defer a.Unlock()
	a.plan, a.keys = nil, nil
}

package member

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// publicBlobs are the blobs of a cluster. Members also read them in the background.
type publicBlobs struct {
	mu     sync.Mutex
	stored memoryBlobs
}

func (p *publicBlobs) ReadAll(d abi.Digest, limit int64) ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.stored.ReadAll(d, limit)
}

func (p *publicBlobs) Open(d abi.Digest) (io.ReadCloser, int64, error) {
	data, err := p.ReadAll(d, math.MaxInt64)
	size := int64(len(data))
	return &blob.Content{
		SectionReader: io.NewSectionReader(bytes.NewReader(data), 0, size), Closer: io.NopCloser(nil),
	}, size, err
}

func (p *publicBlobs) put(data []byte) []byte {
	d := abi.SumDigest(data)

	p.mu.Lock()
	defer p.mu.Unlock()
	p.stored[d] = data
	return d[:]
}

func (p *publicBlobs) remove(d abi.Digest) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.stored, d)
}

// watchedEngine calls before at the start of each run.
type watchedEngine struct {
	fhe.Engine

	before *func() error
}

type watchedPlan struct {
	fhe.LoadedPlan

	before *func() error
}

func (e watchedEngine) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	plan, err := e.Engine.LoadPlan(ctx, c)
	return watchedPlan{plan, e.before}, err
}

func (p watchedPlan) Run(
	ctx context.Context, keys fhe.LoadedKeys, inputs []fhe.Ciphertext, opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	if err := (*p.before)(); err != nil {
		return nil, err
	}
	return p.LoadedPlan.Run(ctx, keys, inputs, opts)
}

// brainWorld is a world whose two members run Brains on different engines, with one client.
type brainWorld struct {
	*world

	blobs *publicBlobs
	// beforeRun is called when the first member's engine begins a run.
	beforeRun func() error

	brain  *blindtest.Brain
	scheme *blind.Scheme
	secret *lattigo.SecretKey
	keySet []byte
}

func newBrainWorld(t *testing.T) *brainWorld {
	t.Helper()
	w := &brainWorld{
		world: newWorld(t, 2), blobs: &publicBlobs{stored: memoryBlobs{}}, brain: blindtest.New(t),
		beforeRun: func() error { return nil },
	}
	sandbox := must(runtime.New(t.Context(), runtime.Config{RunTimeout: time.Hour}))
	t.Cleanup(func() { _ = sandbox.Close(context.WithoutCancel(t.Context())) })
	for i, engine := range []fhe.Engine{
		watchedEngine{lattigo.New(), &w.beforeRun}, must(native.New(native.Options{})),
	} {
		w.members[i].runner = newRunner(RunConfig{
			Sandbox: sandbox, Blobs: w.blobs, Engines: fhe.FirstOf(nil, engine), AllowInsecure: true,
			MemoryBytes: 1 << 26,
		}, w.now, w.members[i].cfg.Log)
	}
	f := w.brain.Face
	w.scheme = must(blind.New(f, w.brain.Manifest.Outputs))
	w.secret = must(lattigo.GenerateSecret(f.Params, rand.Reader))
	w.keySet = w.keys(f.Keys)
	return w
}

// keys uploads a key set and returns its digest.
func (w *brainWorld) keys(need fhe.KeyNeed) []byte {
	var set bytes.Buffer
	keys := must(lattigo.GenerateKeysFor(w.t.Context(), w.secret, need, rand.Reader, nil))
	if err := fhe.WriteKeySet(&set, keys); err != nil {
		w.t.Fatal(err)
	}
	return w.blobs.put(set.Bytes())
}

// sealBrain publishes a Brain under a name, with a quota for alice.
func (w *brainWorld) sealBrain(name string, b *blindtest.Brain, quota uint64) *seal.Signed {
	return w.publish(name, allow(quota), func(r *seal.Record, c *seal.Contents) {
		r.Kind, r.Subject, c.Secret = seal.Brain, abi.Digest(w.blobs.put(b.Module)), b.Model
	})
}

// question returns a new question whose inputs are all 1.
func (w *brainWorld) question() *cerberusv1.RunRequest {
	f := w.brain.Face
	x := must(fhe.EncodeCiphertexts(f.Params,
		must(lattigo.EncryptVector(w.secret, f.Inputs[0], []float64{1, 1, 1, 1}, rand.Reader))))
	d := abi.SumDigest(x)
	return &cerberusv1.RunRequest{
		KeySet: w.keySet, Inputs: []*cerberusv1.NamedBlob{{Name: "x", Digest: d[:], Data: x}},
		Zero: must(w.scheme.EncryptZero(w.secret, rand.Reader)),
	}
}

func (w *brainWorld) run(
	member int, s *seal.Signed, req *cerberusv1.RunRequest,
) (*cerberusv1.RunResponse, error) {
	req.Call = callOf(w.members[member], s)
	return w.members[member].Run(w.as(w.t.Context(), alice()), req)
}

func TestRunAnswersOrSigns(t *testing.T) {
	w := newBrainWorld(t)
	s, req := w.sealBrain("risk", w.brain, 2), w.question()
	first := must(w.run(0, s, req))
	got := must(w.scheme.Open(w.secret, must(w.scheme.Parse(first.GetAnswer()))))["y"]
	for i, want := range blindtest.Weights() {
		if math.Abs(got[i]-want) > w.scheme.Errors()["y"] {
			t.Errorf("score %d is %v, want %v", i, got[i], want)
		}
	}
	// An input that was uploaded is the same question as one that the call holds.
	w.blobs.put(req.GetInputs()[0].GetData())
	req.SignatureOnly, req.Inputs[0].Data = true, nil
	second := must(w.run(1, s, req))
	if len(second.GetAnswer()) > 0 {
		t.Error("the second member returned the answer")
	}
	q := blind.Question{
		Module: s.Subject, KeySet: abi.Digest(w.keySet), Zero: req.GetZero(),
		Inputs: []abi.Digest{abi.Digest(req.GetInputs()[0].GetDigest())},
	}
	for i, resp := range []*cerberusv1.RunResponse{first, second} {
		statement := q.Statement(s.Digest(), first.GetAnswer())
		signer, err := identity.Recover(statement, identity.Signature(resp.GetSignature()))
		if err != nil || signer != w.members[i].cfg.Key.Address() {
			t.Errorf("member %d did not sign the answer: %v", i, err)
		}
	}
	w.expectLeft(w.members[0], s, alice(), 0)
	w.expectLeft(w.members[1], s, alice(), 1)

	// Only the very same question is free.
	req.SignatureOnly = false
	if again := must(w.run(0, s, req)); !bytes.Equal(again.GetAnswer(), first.GetAnswer()) {
		t.Error("a repeated question has another answer")
	}
	for name, change := range map[string]func(other *cerberusv1.RunRequest){
		"zero":  func(o *cerberusv1.RunRequest) { o.Inputs = req.GetInputs() },
		"input": func(o *cerberusv1.RunRequest) { o.Zero = req.GetZero() },
		"key set": func(o *cerberusv1.RunRequest) {
			o.Inputs, o.Zero, o.KeySet = req.GetInputs(), req.GetZero(), w.keys(w.brain.Face.Keys)
		},
	} {
		other := w.question()
		change(other)
		if _, err := w.run(0, s, other); reasonOf(err) != api.QuotaUsedUp {
			t.Errorf("with another %s: %v", name, err)
		}
	}
}

// TestRunCountsBeforeWork also checks that the error of a failed run quotes nothing.
func TestRunCountsBeforeWork(t *testing.T) {
	w := newBrainWorld(t)
	s := w.sealBrain("risk", w.brain, 2)
	w.beforeRun = func() error {
		w.expectLeft(w.members[0], s, alice(), 0)
		return errors.New("coefficient 3.14159")
	}
	if _, err := w.run(0, s, w.question()); err == nil || err.Error() != errBrainFailed().Error() {
		t.Errorf("a failed run is reported as %v", err)
	}
	if log := w.log.String(); strings.Contains(log, "3.14159") {
		t.Errorf("the log has %s", log)
	}
}

func TestRunRefusesHostileQuestions(t *testing.T) {
	w := newBrainWorld(t)
	s, f := w.sealBrain("risk", w.brain, 200), w.brain.Face
	w.beforeRun = func() error {
		t.Error("the member ran the Plan")
		return nil
	}
	type request = cerberusv1.RunRequest
	const private = "PRIVATE bytes of another account"
	stored := func(data []byte) func(*request) {
		return func(r *request) { r.Inputs[0].Digest, r.Inputs[0].Data = w.blobs.put(data), nil }
	}
	keySet := func(digest []byte) func(*request) { return func(r *request) { r.KeySet = digest } }
	for name, c := range map[string]struct {
		change func(*request)
		want   api.Reason
	}{
		"no key set":      {keySet(nil), api.KeySetMismatch},
		"short digest":    {keySet([]byte{1}), api.InvalidArgument},
		"unknown key set": {keySet(bytes.Repeat([]byte{1}, 32)), api.UnknownBlob},
		"other keys": {
			keySet(w.keys(fhe.KeyNeed{Galois: []uint64{5}, Levels: 1})), api.KeySetMismatch,
		},
		"more keys": {
			keySet(w.keys(fhe.KeyNeed{Relin: true, Galois: []uint64{5}, Levels: f.Keys.Levels})),
			api.KeySetMismatch,
		},
		"private key set": {keySet(w.blobs.put([]byte(private))), api.KeySetMismatch},
		"private input":   {stored([]byte(private)), api.InputMismatch},
		"zero as input":   {stored(w.question().GetZero()), api.InputMismatch},
		"other data": {
			func(r *request) { r.Inputs[0].Data = w.question().GetInputs()[0].GetData() },
			api.DigestMismatch,
		},
		"other name": {func(r *request) { r.Inputs[0].Name = "z" }, api.InputMismatch},
		"input twice": {
			func(r *request) { r.Inputs = append(r.Inputs, r.GetInputs()[0]) }, api.InputMismatch,
		},
		"no input": {func(r *request) { r.Inputs = nil }, api.InvalidArgument},
		"no zero":  {func(r *request) { r.Zero = nil }, api.InputMismatch},
		"unseeded zero": {func(r *request) {
			cts := must(fhe.ParseCiphertexts(f.Params, r.GetZero()))
			cts[0].Seeded = false
			r.Zero = must(fhe.EncodeCiphertexts(f.Params, cts))
		}, api.InputMismatch},
	} {
		req := w.question()
		c.change(req)
		if _, err := w.run(0, s, req); reasonOf(err) != c.want || strings.Contains(err.Error(), "PRIV") {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
	// The six questions whose key set or input had to be read were counted.
	w.expectLeft(w.members[0], s, alice(), 100-6)
}

// TestRunNeedsInputsInOrder swaps the names of two inputs. That question would have another answer,
// but the same digest, and would be free as a repetition.
func TestRunNeedsInputsInOrder(t *testing.T) {
	b := &sealedPlan{face: &face.Face{
		Params: must(fhe.ParamsByName("insecure-10-4")),
		Inputs: []fhe.PlanInput{{Name: "a"}, {Name: "b"}}, Keys: fhe.KeyNeed{Relin: true},
	}}
	task := worker.Task{Inputs: []attest.NamedDigest{{Name: "b"}, {Name: "a"}}}
	q := &ckksQuery{task: task}
	if err := q.bind(b); reasonOf(err) != api.InputMismatch {
		t.Errorf("got %v", err)
	}
}

// TestRunFailuresLookAlike has a member refuse Brains for different reasons, while the model is
// both in another seal and among the cluster's blobs.
func TestRunFailuresLookAlike(t *testing.T) {
	w := newBrainWorld(t)
	w.blobs.put(w.brain.Model)
	must(w.run(0, w.sealBrain("risk", w.brain, 2), w.question()))
	type brain = blindtest.Brain
	for name, change := range map[string]func(*brain){
		"false-scale":  func(b *brain) { b.Face.Outputs[0].Scale = fhe.ScaleOfBits(30) },
		"false-linear": func(b *brain) { b.Face.Linear = true },
		"false-bits":   func(b *brain) { b.Face.AnswerBits = 16 },
		"compiler":     func(b *brain) { b.Face.Compiler = "unknown" },
		"other-model":  func(b *brain) { b.Manifest.Model.Digest = w.brain.Manifest.Model.Digest },
		"no-tensor":    func(b *brain) { b.Manifest.Model.Tensors[0].Name = "v" },
		"public":       func(b *brain) { b.Manifest.Model.Sealed = nil },
		"short-model":  func(b *brain) { b.Model = b.Model[:8] },
	} {
		s := w.sealBrain(name, blindtest.New(t, change), 2)
		if _, err := w.run(0, s, w.question()); err == nil || err.Error() != errBrainFailed().Error() {
			t.Errorf("%s: %v", name, err)
		}
		w.expectLeft(w.members[0], s, alice(), 1)
	}
	w.members[0].runner.MemoryBytes = 1 << 16
	_, err := w.run(0, w.sealBrain("large", blindtest.New(t), 2), w.question())
	if err == nil || err.Error() != errBrainFailed().Error() {
		t.Errorf("without memory: %v", err)
	}
	for line := range strings.Lines(w.log.String()) {
		_, cause, _ := strings.Cut(line, "cause=")
		if cause == "" || strings.ContainsAny(cause, "0123456789") {
			t.Errorf("the log has %s", line)
		}
	}
}

func TestRunForgetsRemovedSeals(t *testing.T) {
	w := newBrainWorld(t)
	m := w.members[0]
	must(w.run(0, w.sealBrain("risk", w.brain, 2), w.question()))
	if m.runner.programs.Bytes() == 0 {
		t.Fatal("the compiled Brain is not kept")
	}
	clear(w.listings)
	if m.Wake(); m.runner.programs.Bytes() != 0 {
		t.Error("the compiled Brain outlives its seal")
	}
}

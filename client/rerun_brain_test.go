package client_test

import (
	"bytes"
	"context"
	cryptorand "crypto/rand"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// freeMemory is the start of a guest's unused memory.
const freeMemory = 1024

// putLength is an encode that puts the length of the text times a constant, an f64.const.
func putLength(factor string) []byte {
	length := w.Cat(w.I32Const(atText), w.I32Const(4), w.I32Const(0), w.I32Const(0), w.Call(callText))
	return w.Cat(w.I32Const(freeMemory), length, []byte("\xb7"+factor+opTimes+opStore),
		trapIfRefused(put(atX, 0, freeMemory, 1)))
}

// answerFirst is a decode that answers the first score times a constant as the number z.
func answerFirst(factor string) []byte {
	return w.Cat(
		w.I32Const(atY), w.I32Const(1), w.I32Const(freeMemory), w.I32Const(4), w.Call(callResult),
		[]byte(opDrop), w.I32Const(atZ), w.I32Const(1), w.I32Const(freeMemory),
		[]byte(opLoad+factor+opTimes), w.Call(callNumber), []byte(opDrop),
	)
}

// curved assembles a Brain that is checked by a rerun. For a text of n letters its curve gets n/2
// and gives n*n/4 - 2, half of which is the answer. More than 4 letters leave the curve's interval.
func curved(t *testing.T) []byte {
	t.Helper()
	m := hosttest.SquareManifest("curved")
	m.CheckedBy, m.ToleranceBits, m.Inputs[0].Bound = abi.CheckRerun, 0, 32
	curves := w.Cat(inputX(), w.I32Const(atIntegers), w.I32Const(4), w.I32Const(0),
		w.Call(callConstant), w.I32Const(2), w.Call(callMore))
	return guestWith(t, m, putLength(constHalf), curves, answerFirst(constHalf),
		w.Import{Name: "curves", Params: w.I64 + w.I64 + w.I32, Results: w.I64})
}

// TestRerunIsTheDefault checks that a Brain without a proven precision is rerun even in a cluster
// that proves, alone, together and in an evaluation, and that no proof can be asked for.
func TestRerunIsTheDefault(t *testing.T) {
	ctx, setup := t.Context(), hosttest.Setup(t)
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	node.Install(1, curved(t))
	u := newTrier(t, node.URL)
	for _, mode := range []client.AttestMode{client.AttestWait, client.AttestLater} {
		_, err := u.Open(ctx, "curved", client.OpenOptions{Attest: mode})
		if !errors.Is(err, client.ErrUsage) {
			t.Errorf("Open with %s: %v, want a usage error", mode, err)
		}
	}
	brain := u.open(t, "curved")
	r, err := brain.Ask(ctx, []byte("aaa"))
	if err != nil {
		t.Fatal(err)
	}
	z, _ := r.Answer.Get("z")
	p, off := r.Precision, math.Abs(z-0.125)
	if r.Attestation.State != client.AttestationRerun || off > 1e-6 ||
		p.Label != client.LabelSettled || p.Numbers["z"] != off || p.Scores < 2*off || p.Scores > 1e-6 {
		t.Errorf("got %+v with the precision %+v", r, p)
	}
	many, err := brain.AskMany(ctx, texts(1, 2, 3, 4, 5, 0, 1, 2))
	if err != nil || many.Attestation.State != client.AttestationRerun {
		t.Fatalf("got %+v, %v", many, err)
	}
	for i, reply := range many.List {
		if refused := i == 4; errors.Is(reply.Err, fhe.ErrRange) != refused ||
			!refused && reply.Precision.Scores > 1e-6 {
			t.Errorf("request %d: %+v", i, reply)
		}
	}
	report, err := brain.Eval(ctx, strings.NewReader("text,label\na,yes\naaaaa,yes\n"), 0, nil)
	if err != nil || report.Rows != 1 || report.Agreement != 1 || len(report.Refused) != 1 {
		t.Errorf("got %+v, %v", report, err)
	}
	r, err = askDetached(ctx, u, brain)
	if err != nil || r.Attestation.State != client.AttestationRerun || r.Precision.Scores > 1e-6 {
		t.Errorf("a detached question: %+v, %v", r, err)
	}
}

// TestVerifyRefusesARerunBrain checks that a bundle for such a Brain is refused before its proof is
// looked at.
func TestVerifyRefusesARerunBrain(t *testing.T) {
	u, module := newTrier(t, provingNode(t).URL), curved(t)
	b, err := bundle.Parse(export(t, u, ask(t, u, "square", "text").Task, false).Bundle)
	if err != nil {
		t.Fatal(err)
	}
	b.Statement.Task, b.Statement.Module = [32]byte{1}, abi.SumDigest(module)
	data, err := b.Encode()
	if err != nil {
		t.Fatal(err)
	}
	source := func(abi.Digest, int64) ([]byte, error) { return module, nil }
	_, err = u.Verify(t.Context(), &client.Pack{Bundle: data}, source)
	if !errors.Is(err, client.ErrAttestation) ||
		!strings.Contains(err.Error(), "no proven precision") {
		t.Errorf("Verify: %v", err)
	}
}

// TestRerunHidesTheScores checks that a node gets the same calls at the same times whatever the
// scores are, and also if the request is outside an interval.
func TestRerunHidesTheScores(t *testing.T) {
	node := startNode(t)
	node.Install(1, curved(t))
	want, err := seen(t, node.URL, "curved", "a")
	if err != nil {
		t.Fatal(err)
	}
	for text, refusal := range map[string]error{"aaaa": nil, "aaaaa": fhe.ErrRange} {
		got, err := seen(t, node.URL, "curved", text)
		if !errors.Is(err, refusal) || !slices.Equal(got, want) {
			t.Errorf("%s: %v; the node sees\n%q\nwant\n%q", text, err, got, want)
		}
	}
}

// TestRefusedValuesAreNotSent checks that a unit outside its interval is refused before encryption.
// With the same key and randomness, such a request gives the ciphertext of zeros.
func TestRefusedValuesAreNotSent(t *testing.T) {
	node, store := startNode(t), client.NewMemStore()
	node.Install(1, curved(t))
	ask(t, newUserOf(t, node.URL, store), "curved", "a") // generates the keys
	input := func(lengths ...int) []byte {
		random := new(sameEncryption)
		u := newUserBy(t, client.Config{
			Node: node.URL, Store: store, Rand: random, OnEvent: random.event,
		})
		brain, req := u.open(t, "curved"), new(cerberusv1.SubmitTaskRequest)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		u.wire.before = func(procedure string) {
			if procedure == cerberusv1connect.TaskServiceSubmitTaskProcedure {
				if err := proto.Unmarshal(u.wire.bodies[len(u.wire.bodies)-1], req); err != nil {
					t.Error(err)
				}
				cancel()
			}
		}
		var err error
		if len(lengths) == 1 {
			_, err = brain.Ask(ctx, texts(lengths...)[0])
		} else {
			_, err = brain.AskMany(ctx, texts(lengths...))
		}
		if len(req.GetInputs()) != 1 {
			t.Fatalf("no task was submitted for %v: %v", lengths, err)
		}
		return req.GetInputs()[0].GetDigest()
	}
	if zeros := input(0); !bytes.Equal(input(5), zeros) || bytes.Equal(input(4), zeros) {
		t.Error("a single request: the refused value is sent, or the valid one is not")
	}
	if !bytes.Equal(input(1, 2, 3, 5, 1, 2, 3, 4), input(1, 2, 3, 4, 1, 2, 3, 4)) {
		t.Error("among eight requests: the refused value is sent")
	}
}

// sameEncryption is a source of randomness that repeats itself while a client encrypts.
type sameEncryption struct{ encrypting atomic.Bool }

func (r *sameEncryption) event(e client.Event) { r.encrypting.Store(e.Phase == "encrypt") }

func (r *sameEncryption) Read(p []byte) (int, error) {
	if r.encrypting.Load() {
		return rand.NewChaCha8([32]byte{}).Read(p)
	}
	return cryptorand.Read(p)
}

// faultyEngine changes one bit of the next run's output when armed is set.
type faultyEngine struct {
	fhe.Engine

	armed *atomic.Bool
}

func (e faultyEngine) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	plan, err := e.Engine.LoadPlan(ctx, c)
	return faultyPlan{plan, e.armed}, err
}

type faultyPlan struct {
	fhe.LoadedPlan

	armed *atomic.Bool
}

func (p faultyPlan) Run(
	ctx context.Context, keys fhe.LoadedKeys, inputs []fhe.Ciphertext, opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	outputs, err := p.LoadedPlan.Run(ctx, keys, inputs, opts)
	if err == nil && p.armed.Swap(false) {
		outputs[0].C[0].Limbs[0][7] ^= 1
	}
	return outputs, err
}

// pricedNode starts a node without a setup on which a question to curved costs 0.05 units, and
// gives the store's account one unit.
func pricedNode(t *testing.T, store client.Store, faulty *atomic.Bool) *hosttest.Node {
	t.Helper()
	ctx, self := t.Context(), openClient(t, "http://127.0.0.1:1", store).Address()
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Engine, o.Config.Admins = faultyEngine{o.Engine, faulty}, append(o.Config.Admins, self)
	})
	node.Install(1, curved(t))
	operator := openClient(t, node.URL, store)
	err := admin.New(operator).SetNetwork(ctx, &cerberusv1.Terms{
		PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 100,
	})
	if err == nil {
		_, err = admin.New(operator).IssueUnits(ctx,
			&cerberusv1.IssueUnitsRequest{To: self[:], Amount: "1"})
	}
	if err == nil {
		_, err = admin.New(operator).Act(ctx, &typed.SetPrice{Brain: 1, Price: typed.Unit / 20})
	}
	if err != nil {
		t.Fatal(err)
	}
	return node
}

// TestChangedBit checks that neither a client nor a validator accepts an output with one changed
// bit. The validator rejects that run and settles the next, and no record calls the result proven.
func TestChangedBit(t *testing.T) {
	ctx, store, faulty := t.Context(), client.NewMemStore(), new(atomic.Bool)
	node := pricedNode(t, store, faulty)
	var phases sync.Map
	u := newUserBy(t, client.Config{
		Node: node.URL, Store: store, OnEvent: func(e client.Event) { phases.Store(e.Phase, true) },
	})
	brain, err := u.Open(ctx, "curved", client.OpenOptions{Payment: client.Payment{MaxPrice: "0.05"}})
	if err != nil {
		t.Fatal(err)
	}
	faulty.Store(true)
	r, err := brain.Ask(ctx, []byte("aaa"))
	if _, decrypted := phases.Load("decrypt"); decrypted || !errors.Is(err, client.ErrVerification) {
		t.Errorf("got %+v, %v; decrypted: %t", r, err, decrypted)
	}
	tasks, _, err := u.TasksBefore(ctx, false, 1, 0)
	if err != nil {
		t.Fatal(err)
	}
	id := tasks[0].GetId()
	a := node.Admin.AwaitSettled(id).GetAttestation()
	if a.GetState() != cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED || !a.GetByRerun() ||
		a.GetAttempts() != 2 || len(a.GetVerdicts()) != 1 || a.GetBundleDigest() != nil {
		t.Errorf("the attestation is %v, want one that is settled at the second attempt", a)
	}
	booked, err := admin.New(u.Client).BookedReceipt(ctx, &cerberusv1.GetReceiptRequest{
		Which: &cerberusv1.GetReceiptRequest_Task{Task: id},
	})
	if got := booked.GetReceipt(); err != nil || got.GetProven() || got.GetAmount() != "0.05" {
		t.Errorf("the receipt is %v, %v", got, err)
	}
	if _, err := u.Export(ctx, abi.TaskID(id), false); !errors.Is(err, client.ErrUnproven) {
		t.Errorf("Export: %v", err)
	}
}

// TestRefusalLooksForItsReceipt checks that the call for a receipt does not show a node whether a
// question with a price was answered.
func TestRefusalLooksForItsReceipt(t *testing.T) {
	store := client.NewMemStore()
	u := newUserOf(t, pricedNode(t, store, new(atomic.Bool)).URL, store)
	brain, err := u.open(t, "curved").Paying(client.Payment{MaxPrice: "0.05"})
	if err != nil {
		t.Fatal(err)
	}
	_, err = brain.Ask(t.Context(), []byte("aaaaa"))
	calls := u.wire.count(cerberusv1connect.AccountServiceGetReceiptProcedure)
	if !errors.Is(err, fhe.ErrRange) || calls != 1 {
		t.Errorf("got %v after %d calls for the receipt, want a refusal after 1", err, calls)
	}
}

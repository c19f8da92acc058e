package client_test

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// A spyEngine is the engine of a node that sees, and may change, the first output of each run.
type spyEngine struct {
	fhe.Engine

	mu    sync.Mutex
	onRun func(fhe.Ciphertext)
}

type spiedPlan struct {
	fhe.LoadedPlan

	spy *spyEngine
}

func (s *spyEngine) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	plan, err := s.Engine.LoadPlan(ctx, c)
	return spiedPlan{plan, s}, err
}

func (s *spyEngine) watch(onRun func(fhe.Ciphertext)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.onRun = onRun
}

func (p spiedPlan) Run(
	ctx context.Context, keys fhe.LoadedKeys, inputs []fhe.Ciphertext, opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	outputs, err := p.LoadedPlan.Run(ctx, keys, inputs, opts)

	p.spy.mu.Lock()
	defer p.spy.mu.Unlock()
	if err == nil && p.spy.onRun != nil {
		p.spy.onRun(outputs[0])
	}
	return outputs, err
}

// spiedNode starts a node without a setup that has one Brain.
func spiedNode(t *testing.T, module []byte) (*hosttest.Node, *spyEngine) {
	t.Helper()
	s := new(spyEngine)
	node := hosttest.Start(t, time.Now, func(o *host.Options) { s.Engine, o.Engine = o.Engine, s })
	node.Install(1, module)
	return node, s
}

// addToScores returns a change that moves all scores of an output by a fraction of 1.
func addToScores(amount float64) func(fhe.Ciphertext) {
	return func(ct fhe.Ciphertext) {
		scale, _ := ct.Scale.Float().Float64()
		params := orPanic(fhe.ParamsByName(hosttest.Params))
		for i, limb := range ct.C[0].Limbs {
			limb[0] = (limb[0] + uint64(amount*scale)) % params.Q(i)
		}
	}
}

// checkRounded checks that a result's number is a rounded score within its stated error.
func checkRounded(t *testing.T, a client.Answer, p *client.Precision, want float64) {
	t.Helper()
	got, _ := a.Get("z")
	if p == nil || math.Abs(got-want) > p.Scores {
		t.Fatalf("%v is not within %+v of %v", got, p, want)
	}

	if steps := got / (p.Scores / 1.5); math.Abs(steps-math.Round(steps)) > 1e-3 {
		t.Errorf("%v is %v steps, so it has the digits of the noise", got, steps)
	}
}

// askRounded asks about some requests in one task, and checks that their scores are rounded.
func askRounded(t *testing.T, brain *client.Brain, requests [][]byte) *client.Replies {
	t.Helper()
	replies := orPanic(brain.AskMany(t.Context(), requests))
	for i, reply := range replies.List {
		if reply.Err != nil {
			t.Fatal(reply.Err)
		}

		want, _ := orPanic(brain.Plain(t.Context(), requests[i])).Get("z")
		checkRounded(t, reply.Answer, reply.Precision, want)
	}
	return replies
}

func TestEveryWayOfAskingRounds(t *testing.T) {
	t.Parallel()
	setup := hosttest.Setup(t)
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	node.Install(1, lengthsOf(t, hosttest.SquareManifest("lengths")))
	u := newTrier(t, node.URL)

	stated := make(map[client.AttestMode]float64)
	for _, mode := range []client.AttestMode{
		client.AttestDefault, client.AttestRerun, client.AttestNone, client.AttestLater,
	} {
		b := openWith(t, u, "lengths", client.OpenOptions{Attest: mode})
		asked := orPanic(b.Ask(t.Context(), []byte("text")))
		stated[mode] = asked.Precision.Scores

		for _, r := range []*client.Result{asked, orPanic(askDetached(t.Context(), u, b))} {
			checkRounded(t, r.Answer, r.Precision, 4)
			if r.Precision.Scores != stated[mode] {
				t.Errorf("%q states both %v and %v", mode, stated[mode], r.Precision.Scores)
			}
		}
	}

	proven := stated[client.AttestDefault]
	if stated[client.AttestRerun] >= proven || stated[client.AttestNone] != proven {
		t.Errorf("the stated errors are %v", stated)
	}
}

func TestUncheckedScoreMustBeNearThePlainResult(t *testing.T) {
	t.Parallel()
	node, spy := spiedNode(t, lengthsOf(t, hosttest.SquareManifest("lengths")))
	u := newUser(t, node.URL)
	b := openWith(t, u, "lengths", client.OpenOptions{Attest: client.AttestNone})
	step := orPanic(b.Ask(t.Context(), []byte("text"))).Precision.Scores / 1.5

	for name, ask := range map[string]func() (*client.Result, error){
		"attached": func() (*client.Result, error) { return b.Ask(t.Context(), []byte("text")) },
		"detached": func() (*client.Result, error) { return askDetached(t.Context(), u, b) },
	} {
		spy.watch(addToScores(0.9 * step))
		r := orPanic(ask())
		checkRounded(t, r.Answer, r.Precision, 4)

		spy.watch(addToScores(1.1 * step))
		_, err := ask()
		if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), "plain result") {
			t.Errorf("%s: got %v for a score beyond its bound", name, err)
		}
	}
}

// A node that spoils a score must not see whether the client has noticed, nor earn more scores.
func TestRefusedScoresCountAndChangeNoCall(t *testing.T) {
	t.Parallel()
	node, spy := spiedNode(t, lengths(t))

	var trails [2][]string
	for i, change := range []func(fhe.Ciphertext){nil, addToScores(0.9)} {
		spy.watch(change)
		u := newUser(t, node.URL)
		b := openWith(t, u, "lengths", client.OpenOptions{Attest: client.AttestNone})

		full := orPanic(b.AskMany(t.Context(), slices.Repeat(texts(3), rowsPerKey)))
		next := orPanic(b.AskMany(t.Context(), texts(3)))
		if refused := full.List[0].Err != nil; refused != (change != nil) {
			t.Errorf("run %d: got %v", i, full.List[0].Err)
		}
		if keySetOf(u, full.Task) == keySetOf(u, next.Task) {
			t.Errorf("run %d: the key was not renewed", i)
		}

		u.Close()
		for _, call := range u.wire.trail {
			trails[i] = append(trails[i], strings.Fields(call)[0])
		}
		slices.Sort(trails[i])
	}

	if !slices.Equal(trails[0], trails[1]) {
		t.Errorf("the calls differ:\n%q\n%q", trails[0], trails[1])
	}
}

// Spot checks do not cover four scores, so the number has no stated error.
func TestNoticeableRoundingIsMentioned(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	node.Install(2, lengthsOf(t, hosttest.SquareManifest("fine")))
	u := newUser(t, node.URL)

	for name, want := range map[string]int{"lengths": 1, "fine": 0} {
		b := openWith(t, u, name, client.OpenOptions{Attest: client.AttestNone})
		if r := orPanic(b.Ask(t.Context(), []byte("abc"))); len(r.Notices) != want {
			t.Errorf("%s has %+v and the notices %q", name, r.Precision, r.Notices)
		}
	}
}

func TestEvalGoesOnAfterARefusedScore(t *testing.T) {
	t.Parallel()
	node, spy := spiedNode(t, guest(t, hosttest.SquareManifest("square"), honest()))
	b := openWith(t, newUser(t, node.URL), "square", client.OpenOptions{Attest: client.AttestNone})

	spoil := addToScores(0.9)
	spy.watch(func(ct fhe.Ciphertext) {
		spoil(ct)
		spoil = func(fhe.Ciphertext) {}
	})

	rows := strings.NewReader("text,label\na,yes\nb,yes\n")
	table := orPanic(b.ReadRows(rows, client.RowOptions{Alone: true}))
	report, err := b.EvalRows(t.Context(), table, nil)
	if err != nil || report.Rows != 1 || len(report.Refused) != 1 {
		t.Errorf("got %+v, %v", report, err)
	}
}

func TestCoarseProofDefaultsToARerun(t *testing.T) {
	t.Parallel()
	m := hosttest.SquareManifest("coarse")
	m.ToleranceBits = 0
	m.Inputs[0].Bound, m.Outputs[0].Bound = 1<<12, 16
	small := trapIfRefused(put(atX, 0, atNumbers, 2))
	node := provingNode(t)
	cube := w.Cat(inputX(), inputX(), w.Call(callMul), inputX(), w.Call(callMul))
	node.Install(2, guestWith(t, m, small, cube, nil))
	u := newTrier(t, node.URL)

	for mode, want := range map[client.AttestMode]string{
		client.AttestDefault: client.AttestationRerun, client.AttestWait: client.AttestationVerified,
	} {
		b := openWith(t, u, "coarse", client.OpenOptions{Attest: mode})
		r := orPanic(b.Ask(t.Context(), []byte("text")))
		if r.Attestation.State != want || r.Precision.Scores > 0.5 {
			t.Errorf("%q: %s with %+v", mode, r.Attestation, r.Precision)
		}
	}
}

func keySetOf(u *user, task string) abi.Digest {
	return orPanic(u.Receipt(orPanic(abi.ParseTaskID(task)))).KeySet
}

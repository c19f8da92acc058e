package client_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// openShareable starts a node that proves, installs a Brain, and opens it as a shareable one.
func openShareable(
	t *testing.T, name string, install func(*hosttest.Node),
) (*user, *client.Brain) {
	t.Helper()
	setup := hosttest.Setup(t)
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	install(node)

	u := newTrier(t, node.URL)
	brain, err := u.Open(t.Context(), name, client.OpenOptions{Shareable: true})
	if err != nil {
		t.Fatal(err)
	}
	return u, brain
}

// askRounded asks about some requests, and checks that each score is a rounded one within its
// stated error.
func askRounded(t *testing.T, brain *client.Brain, requests [][]byte) *client.Replies {
	t.Helper()
	replies, err := brain.AskMany(t.Context(), requests)
	if err != nil {
		t.Fatal(err)
	}

	for i, reply := range replies.List {
		plain, err := brain.Plain(t.Context(), requests[i])
		if err != nil || reply.Err != nil {
			t.Fatal(err, reply.Err)
		}

		got, _ := reply.Answer.Get("z")
		want, _ := plain.Get("z")
		if stated := reply.Precision.Scores; math.Abs(got-want) > stated {
			t.Errorf("row %d: %v is not within %v of %v", i, got, stated, want)
		}

		steps := got / (reply.Precision.Scores / 1.5)
		if math.Abs(steps-math.Round(steps)) > 1e-4 {
			t.Errorf("row %d: %v is %v steps, so it has the digits of the noise", i, got, steps)
		}
	}
	return replies
}

func keySetOf(t *testing.T, u *user, task string) abi.Digest {
	t.Helper()
	id, err := abi.ParseTaskID(task)
	if err != nil {
		t.Fatal(err)
	}

	receipt, err := u.Receipt(id)
	if err != nil {
		t.Fatal(err)
	}
	return receipt.KeySet
}

func TestShareableKeysAreRenewed(t *testing.T) {
	u, brain := openShareable(t, "lengths", func(n *hosttest.Node) { n.Install(1, lengths(t)) })
	params, err := fhe.ParamsByName(hosttest.Params)
	if err != nil {
		t.Fatal(err)
	}

	rowsMax := params.N() / 8 / hosttest.SquareLength
	_, err = brain.AskMany(t.Context(), slices.Repeat(texts(3), rowsMax+1))
	if !errors.Is(err, client.ErrRoom) {
		t.Errorf("a task has more scores than a key may open: %v", err)
	}

	first := askRounded(t, brain, texts(1, 5))
	last := askRounded(t, brain, slices.Repeat(texts(3), rowsMax-2))
	next := askRounded(t, brain, texts(2))
	if keySetOf(t, u, first.Task) != keySetOf(t, u, last.Task) {
		t.Error("the key was replaced before its limit")
	}
	if keySetOf(t, u, first.Task) == keySetOf(t, u, next.Task) {
		t.Error("the key has opened more scores than its limit")
	}

	stored, err := u.open(t, "lengths").AskMany(t.Context(), texts(2))
	if err != nil {
		t.Fatal(err)
	}
	set := keySetOf(t, u, stored.Task)
	if set == keySetOf(t, u, first.Task) || set == keySetOf(t, u, next.Task) {
		t.Error("exact scores were opened under a shareable key")
	}

	// Neither the renewal nor the end of the client takes the proofs away.
	u.Close()
	later := newUserWith(t, u.Node(), u.store, true)
	for _, replies := range []*client.Replies{first, next} {
		checkExportedBundle(t, later, &replies.Result)
	}
}

// checkExportedBundle verifies a result's pack in a stranger's store.
func checkExportedBundle(t *testing.T, u *user, r *client.Result) {
	t.Helper()
	before, _ := u.store.List("cache/blobs")
	pack, task, err := u.ExportBundle(t.Context(), r.Attestation.Bundle)
	if err != nil || task.String() != r.Task {
		t.Fatalf("the pack of task %s: %s, %v", r.Task, task, err)
	}
	if after, _ := u.store.List("cache/blobs"); !slices.Equal(before, after) {
		t.Errorf("the export has filled the store: %q", after)
	}

	stranger := newTrier(t, "http://127.0.0.1:1")
	setup, err := abi.ParseDigest(r.Attestation.Setup)
	if err == nil {
		err = stranger.TrustSetupDigest(setup)
	}
	if err != nil {
		t.Fatal(err)
	}

	if v, err := stranger.Verify(t.Context(), pack); err != nil || v.Task != r.Task {
		t.Errorf("%+v, %v", v, err)
	}
}

func TestShareableLinearRows(t *testing.T) {
	_, brain := openShareable(t, "linear", func(n *hosttest.Node) { installLinear(t, n) })
	for _, reply := range askRounded(t, brain, linearRequests(0.5, 0.7, 1)).List {
		if p := reply.Precision; p.Numbers["z"] < 0.99*p.Scores {
			t.Errorf("the stated error omits the rounding: %+v", p)
		}
	}
}

func TestShareableRefusesCoarseRounding(t *testing.T) {
	m := hosttest.SquareManifest("coarse")
	m.ToleranceBits = 0
	m.Inputs[0].Bound, m.Outputs[0].Bound = 1<<10, 1
	node := provingNode(t)
	cube := w.Cat(inputX(), inputX(), w.Call(callMul), inputX(), w.Call(callMul))
	node.Install(2, guestWith(t, m, honest(), cube, nil))

	_, err := newTrier(t, node.URL).Open(t.Context(), "coarse", client.OpenOptions{Shareable: true})
	if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), "would leave too little") {
		t.Errorf("got %v", err)
	}
}

func TestShareableNeedsVerifiedProofs(t *testing.T) {
	u, brain := openShareable(t, "lengths", func(n *hosttest.Node) { n.Install(1, lengths(t)) })
	refused := func(err error, want string) {
		t.Helper()
		if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a usage error with %q", err, want)
		}
	}

	unverified := []client.AttestMode{client.AttestNone, client.AttestLater, client.AttestRerun}
	for _, mode := range unverified {
		_, err := u.Open(t.Context(), "lengths", client.OpenOptions{Shareable: true, Attest: mode})
		refused(err, "omit --attest")
	}

	unproven := newUser(t, square(t).URL)
	_, err := unproven.Open(t.Context(), "square", client.OpenOptions{Shareable: true})
	refused(err, "no proving setup")

	_, err = newUser(t, u.Node()).Open(t.Context(), "lengths", client.OpenOptions{Shareable: true})
	if !errors.Is(err, client.ErrSetup) {
		t.Errorf("opened with an untrusted setup: %v", err)
	}

	_, err = brain.Submit(t.Context(), []byte("a"))
	refused(err, "a detached question needs a lasting key")

	rows := &client.Rows{List: []client.Row{{Request: []byte("a")}}}
	err = brain.AskStream(t.Context(), client.Stream{
		Rows: rows.All(0), Journal: "job", OnAnswers: func([]client.RowAnswer) error { return nil },
	})
	refused(err, "a journal needs a lasting key")
}

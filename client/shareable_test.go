package client_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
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

// Neither a renewal nor the end of the client takes the proofs away.
func TestProofsOutliveTheirKey(t *testing.T) {
	u, brain := openShareable(t, "lengths", func(n *hosttest.Node) { n.Install(1, lengths(t)) })

	first := askRounded(t, brain, slices.Repeat(texts(3), rowsPerKey))
	exported := export(t, u, first.Task, false)
	next := askRounded(t, brain, texts(2))
	if keySetOf(u, first.Task) == keySetOf(u, next.Task) {
		t.Error("the key has opened more scores than its limit")
	}

	if _, err := u.Verify(t.Context(), exported); err != nil {
		t.Errorf("the store lacks something for an exported bundle: %v", err)
	}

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

// A bundle has the ciphertexts of its whole task, so a row's proof would pass on the other rows.
func TestShareableRowsShareNoTaskByDefault(t *testing.T) {
	u, shareable := openShareable(t, "linear", func(n *hosttest.Node) { installLinear(t, n) })
	table := streamOf(linearRequests(0.5, 0.7, 1))

	for brain, want := range map[*client.Brain]int{u.open(t, "linear"): 1, shareable: 3} {
		if got := orPanic(brain.StreamTasks(t.Context(), table)); got != want {
			t.Errorf("the table takes %d tasks, want %d", got, want)
		}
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

func TestShareableNeedsVerifiedProofs(t *testing.T) {
	u, _ := openShareable(t, "lengths", func(n *hosttest.Node) { n.Install(1, lengths(t)) })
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
}

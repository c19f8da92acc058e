package client_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// faultySquare starts a node without a setup, which changes its outputs while faulty is set.
func faultySquare(t *testing.T, faulty *atomic.Bool) *hosttest.Node {
	t.Helper()
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Engine = faultyEngine{o.Engine, faulty}
	})
	node.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))
	return node
}

// oneRowTable returns a stream of one row, which passes its result to a function.
func oneRowTable(journal string, onResult func(*client.Result) error) client.Stream {
	return client.Stream{
		Rows: func(yield func(client.Row, error) bool) {
			yield(client.Row{Request: []byte("text")}, nil)
		},
		Journal: journal,
		OnAnswers: func(answers []client.RowAnswer) error {
			return errors.Join(answers[0].Err, onResult(answers[0].Result))
		},
	}
}

func askTable(ctx context.Context, b *client.Brain, journal string) (r *client.Result, err error) {
	err = b.AskStream(ctx, oneRowTable(journal, func(got *client.Result) error {
		r = got
		return nil
	}))
	return r, err
}

// askDetached fetches the answer as another process would, which knows only the receipt.
func askDetached(ctx context.Context, u *user, b *client.Brain) (*client.Result, error) {
	sent, err := b.Submit(ctx, []byte("text"))
	if err != nil {
		return nil, err
	}

	id := orPanic(abi.ParseTaskID(sent.Task))
	reopened, err := u.OpenTask(ctx, id)
	if err != nil {
		return nil, err
	}
	return reopened.Result(ctx, id)
}

// watchDecryption returns a context that records whether anything is decrypted.
func watchDecryption(t *testing.T) (context.Context, *atomic.Bool) {
	t.Helper()
	decrypted := new(atomic.Bool)
	return client.WithEvents(t.Context(), func(e client.Event) {
		if e.Phase == "decrypt" {
			decrypted.Store(true)
		}
	}), decrypted
}

func keyNames(u *user) (names []string) {
	for _, key := range orPanic(u.Keys()) {
		names = append(names, key.Name)
	}
	return names
}

func TestNodeCannotTurnOffTheCheck(t *testing.T) {
	t.Parallel()
	faulty := new(atomic.Bool)
	u := newUser(t, faultySquare(t, faulty).URL)
	b := u.open(t, "square")

	for name, ask := range map[string]func(context.Context) (*client.Result, error){
		"one question": func(ctx context.Context) (*client.Result, error) {
			return b.Ask(ctx, []byte("text"))
		},
		"several": func(ctx context.Context) (*client.Result, error) {
			replies, err := b.AskMany(ctx, [][]byte{[]byte("text")})
			if err != nil {
				return nil, err
			}
			return &replies.Result, nil
		},
		"a table":  func(ctx context.Context) (*client.Result, error) { return askTable(ctx, b, "") },
		"detached": func(ctx context.Context) (*client.Result, error) { return askDetached(ctx, u, b) },
	} {
		faulty.Store(false)
		r, err := ask(t.Context())
		if err != nil || r.Attestation.State != client.AttestationRerun {
			t.Errorf("%s: got %+v, %v from an honest node, want a rerun", name, r, err)
		}

		faulty.Store(true)
		ctx, decrypted := watchDecryption(t)
		_, err = ask(ctx)
		if !errors.Is(err, client.ErrVerification) || decrypted.Load() {
			t.Errorf("%s: got %v for a changed output; decrypted: %t", name, err, decrypted.Load())
		} else if strings.Contains(err.Error(), "--attest=wait") {
			t.Errorf("%s: %q advises a proof, which this cluster cannot give", name, err)
		}
	}
}

func TestUncheckedAnswersHaveTheirOwnKey(t *testing.T) {
	t.Parallel()
	u := newUser(t, square(t).URL)
	b := openWith(t, u, "square", client.OpenOptions{Attest: client.AttestNone})

	asked := orPanic(b.Ask(t.Context(), []byte("text")))
	fetched := orPanic(askDetached(t.Context(), u, b))
	for _, r := range []*client.Result{asked, fetched} {
		if r.Answer.Label != "yes" || r.Attestation.State != client.AttestationNone {
			t.Errorf("got %+v, want an unchecked answer", r)
		}
	}
	if got := keyNames(u); !slices.Equal(got, []string{"unchecked-default"}) {
		t.Errorf("the keys are %q", got)
	}

	for _, key := range []string{"unchecked-default", "Unchecked-default", "sealed-00"} {
		_, err := u.Open(t.Context(), "square", client.OpenOptions{Key: key})
		if !errors.Is(err, client.ErrUsage) {
			t.Errorf("a checked question under the key %s: %v", key, err)
		}
	}
}

// The entries of releases up to 0.8.0 are those of a rerun: they have no mark, whatever the mode.
func TestResumedTableKeepsTheKeysApart(t *testing.T) {
	t.Parallel()
	faulty := new(atomic.Bool)
	u := newUser(t, faultySquare(t, faulty).URL)
	checked := u.open(t, "square")
	unchecked := openWith(t, u, "square", client.OpenOptions{Attest: client.AttestNone})

	// interrupt leaves an entry in a journal, and returns its task, if that was answered.
	interrupt := func(b *client.Brain, journal string) (task string) {
		err := b.AskStream(t.Context(), oneRowTable(journal, func(r *client.Result) error {
			task = r.Task
			return errors.New("the disk is full")
		}))
		if err == nil {
			t.Fatal("the table was finished")
		}
		return task
	}

	for journal, c := range map[string]struct {
		first, second *client.Brain
		sameTask      bool
		state         string
	}{
		"unchecked": {unchecked, unchecked, true, client.AttestationNone},
		"weaker":    {checked, unchecked, true, client.AttestationRerun},
		"stricter":  {unchecked, checked, false, client.AttestationRerun},
	} {
		task := interrupt(c.first, journal)
		r := orPanic(askTable(t.Context(), c.second, journal))
		if (r.Task == task) != c.sameTask || r.Attestation.State != c.state || r.Answer.Label != "yes" {
			t.Errorf("%s: got %+v after task %s", journal, r, task)
		}
	}

	faulty.Store(true)
	interrupt(checked, "changed")

	ctx, decrypted := watchDecryption(t)
	_, err := askTable(ctx, unchecked, "changed")
	if !errors.Is(err, client.ErrVerification) || decrypted.Load() {
		t.Errorf("got %v for a changed output under the checked key; decrypted: %t", err,
			decrypted.Load())
	}
}

package client_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// These tests of a vendor's routine are parts of TestStream and TestStreamFaults.

// beforeCall calls f once, before the first call to a member.
func (u *buyer) beforeCall(f func()) {
	f = sync.OnceFunc(f)
	u.around = func(_ *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		f()
		return send()
	}
}

// reopen opens the buyer's Brain by a reference, in another client of the same account.
func (r *streamRig) reopen(
	t *testing.T, u *buyer, store client.Store, ref string,
) (*client.Client, *client.Brain) {
	t.Helper()
	cfg := client.Config{Store: store, Transport: u}
	text, err := u.store.Read("identity.key")
	if _, missing := store.Read("identity.key"); err == nil && missing != nil {
		cfg.Identity, err = identity.ParseKey(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	c := r.userBy(cfg)
	b, err := c.Open(t.Context(), ref, client.OpenOptions{Payment: client.Payment{MaxPrice: "1"}})
	if err != nil {
		t.Fatal(err)
	}
	return c, b
}

func (r *streamRig) set(t *testing.T, name string, terms publish.SealTerms) {
	t.Helper()
	if _, err := publish.New(r.author).SetSeal(t.Context(), name, terms); err != nil {
		t.Error(err)
	}
}

// release publishes a new model, and keeps the old one under the name with each suffix.
func (r *streamRig) release(t *testing.T, u *buyer, suffixes ...string) {
	t.Helper()
	for _, suffix := range suffixes {
		if _, err := publish.New(r.author).CopySeal(t.Context(), u.terms.Name,
			u.terms.Name+suffix); err != nil {
			t.Error(err)
		}
		r.slots++
	}
	b := blindtest.New(t)
	if _, err := publish.New(r.author).PublishSealedBrain(t.Context(), b.Module, b.Model,
		u.terms); err != nil {
		t.Error(err)
	}
}

// interrupt has a table paid for, and loses its answers as a full disk does.
func interrupt(t *testing.T, b *client.Brain, table client.Stream) {
	t.Helper()
	full := errors.New("the disk is full")
	table.OnAnswers = func([]client.RowAnswer) error { return full }
	if err := b.AskStream(t.Context(), table); !errors.Is(err, full) {
		t.Fatal(err)
	}
}

// rowOutlastsSale has a new record and a lower price between the payment and the call. The limit
// covers one voucher.
func (r *streamRig) rowOutlastsSale(t *testing.T) {
	u := r.sell(t, 2, "0.02", 2)
	b, err := u.brain.Paying(client.Payment{MaxPrice: "0.02", MaxTotal: "0.02"})
	if err != nil {
		t.Fatal(err)
	}
	u.beforeCall(func() { r.set(t, u.terms.Name, publish.SealTerms{Price: "0.01"}) })
	got, err := b.Ask(t.Context(), []byte(`{"x": 1}`))
	if err != nil || got.Price != "0.01" || got.Receipt == nil {
		t.Fatalf("%+v, %v", got, err)
	}
	r.checkBooks(t, u, 10_000, "0.01")
}

// followsRelease loses an answer during a release. The buyer has no quota under the first kept
// name.
func (r *streamRig) followsRelease(t *testing.T) {
	u, y := r.sell(t, 1, "0.01", 81), new(tally)
	_, pinned := r.reopen(t, u, u.store, u.terms.Name+"@"+u.brain.Module().String())
	u.afterAnswer(1, func(abi.Address) {
		r.release(t, u, "-a", "-b")
		r.set(t, u.terms.Name+"-a", publish.SealTerms{Allow: map[abi.Address]uint64{u.Address(): 0}})
	})
	if err := u.brain.AskStream(t.Context(), y.stream(t, 80, blockX)); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "0.8")
	notAsked(t, u.brain, "seal_replaced") // A new request by the plain name learns of the release.
	if _, err := pinned.Ask(t.Context(), []byte(`{"x": 1}`)); err != nil {
		t.Error(err)
	}
}

// resumesUnderKeptName continues a block, and a table that is asked row by row.
func (r *streamRig) resumesUnderKeptName(t *testing.T) {
	for rows, want := range map[int]string{2: "0.02", 16: "0.16"} {
		u, y := r.sell(t, 1, "0.01", 99), new(tally)
		table := y.stream(t, rows, blockX)
		table.Journal = "run"
		interrupt(t, u.brain, table)
		r.release(t, u, "-old")
		_, kept := r.reopen(t, u, u.store, u.terms.Name+"-old")
		if err := kept.AskStream(t.Context(), table); err != nil {
			t.Fatal(err)
		}
		r.checkBooks(t, u, y.cost, want)
	}
}

// resumesWithNewStore pays once if the journal has the key, and otherwise warns before it pays.
func (r *streamRig) resumesWithNewStore(t *testing.T) {
	for renewed, want := range map[bool]string{true: "0.16", false: "0.32"} {
		u, y := r.sell(t, 1, "0.01", 99), new(tally)
		table := y.stream(t, 16, blockX)
		table.Journal, table.JournalDir = "run", filepath.Join(t.TempDir(), "journal")
		first, b := r.reopen(t, u, client.NewMemStore(), u.terms.Name)
		first.KeepKeys(!renewed)
		interrupt(t, b, table)
		first.Close()
		second, b := r.reopen(t, u, client.NewMemStore(), u.terms.Name)
		h := new(heard)
		u.beforeCall(func() {
			if h.has("pay again") == renewed {
				t.Errorf("with renewed keys %t, the warning before the call is wrong", renewed)
			}
		})
		if err := b.AskStream(client.WithEvents(t.Context(), h.tell), table); err != nil {
			t.Fatal(err)
		}
		second.Close()
		if _, err := os.Stat(table.JournalDir); err == nil || y.lost != 16*count(!renewed) {
			t.Errorf("with renewed keys %t, %d rows are lost; the journal: %v", renewed, y.lost, err)
		}
		r.checkBooks(t, u, y.cost, want)
		u.checkKeySets(t, 0)
	}
}

// cleansUpAfterKill kills a job whose session holds all its credit, and continues after a release.
// The job's key is in no journal entry.
func (r *streamRig) cleansUpAfterKill(t *testing.T) {
	u, y := r.sell(t, 1, "1", 99), new(tally)
	table := y.stream(t, 16, blockX)
	table.Journal, table.JournalDir = "run", t.TempDir()
	u.KeepKeys(true)
	u.around = func(*cerberusv1.RunRequest, sendFunc) (*http.Response, error) {
		u.killed.Store(true)
		return nil, context.Canceled
	}
	if err := u.brain.AskStream(t.Context(), table); err == nil {
		t.Fatal("the job was not killed")
	}
	u.around = nil
	u.killed.Store(false)
	r.release(t, u, "-old")
	c, b := r.reopen(t, u, client.NewMemStore(), u.terms.Name+"-old")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := b.AskStream(client.WithEvents(ctx, func(e client.Event) {
		if strings.Contains(e.Detail, "credit") {
			cancel()
		}
	}), table); err != nil {
		t.Fatal(err)
	}
	c.Close()
	u.checkKeySets(t, 0)
}

// fetchesAboveLimit gets paid answers although the price has risen above the buyer's limit.
func (r *streamRig) fetchesAboveLimit(t *testing.T) {
	u, y := r.sell(t, 2, "0.01", 99), new(tally)
	table := y.stream(t, 16, blockX)
	table.Journal = "run"
	interrupt(t, u.brain, table)
	r.set(t, u.terms.Name, publish.SealTerms{Price: "2"})
	_, b := r.reopen(t, u, u.store, u.terms.Name)
	if n := b.RecordedQuestions(table); n != 16 {
		t.Errorf("%d questions are recorded", n)
	}
	if err := b.AskStream(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "0.16")
}

// reportsOtherLosses has a run fail after its count, and a paid block lose its first row.
func (r *streamRig) reportsOtherLosses(t *testing.T) {
	u, y, calls := r.sell(t, 3, "0.01", 999), new(tally), 0
	u.around = func(_ *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		resp, err := send()
		if calls++; calls > 1 || err != nil || resp.Body.Close() != nil {
			return resp, err
		}
		return refuseRun(t, api.SealedBrainFailed)
	}
	table := y.stream(t, 17, blockX)
	table.Journal = "run"
	interrupt(t, u.brain, table)
	rows, check := table.Rows, table.OnAnswers
	table.Rows = func(yield func(client.Row, error) bool) {
		rows(func(row client.Row, err error) bool {
			row.Request = row.Request[count(row.Line == 0):]
			return yield(row, err)
		})
	}
	table.OnAnswers = func(answers []client.RowAnswer) error {
		if a := answers[0]; a.Row.Line == 0 {
			y.cost, _ = typed.ParseAmount(a.Cost.Price)
			y.rows, y.lost, answers = 1, a.Cost.Lost, answers[1:]
		}
		return check(answers)
	}
	if err := u.brain.AskStream(t.Context(), table); err != nil || y.lost != 34 {
		t.Fatalf("%d rows are lost; %v", y.lost, err)
	}
	r.checkBooks(t, u, y.cost, "0.5")
}

// behindProxy has a proxy time out on most calls for an answer, after they have reached the member.
func (r *streamRig) behindProxy(t *testing.T) {
	u := r.sell(t, 1, "0.01", 99)
	_, b := r.reopen(t, u, u.store, u.terms.Name)
	var timeouts atomic.Int32
	u.around = func(_ *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		resp, err := send()
		if err != nil || timeouts.Add(-1) < 0 {
			return resp, err
		}
		return &http.Response{
			StatusCode: http.StatusGatewayTimeout, Status: "504 Gateway Time-out",
			Body: io.NopCloser(strings.NewReader("<html>")),
		}, resp.Body.Close()
	}
	y := new(tally)
	table := y.stream(t, 16, blockX)
	table.Journal = "run"
	timeouts.Store(99)
	if err := b.AskStream(t.Context(), table); err == nil ||
		!strings.Contains(err.Error(), "proxy_read_timeout") {
		t.Errorf("if every call times out: %v", err)
	}
	timeouts.Store(2)
	if err := b.AskStream(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "0.16")
}

func (r *streamRig) refusesMisuse(t *testing.T) {
	u := r.sell(t, 1, "0.01", 99)
	table, err := u.brain.OpenRows(t.Context(), client.RowSource{
		Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("x\n1\n")), nil },
	}, client.RowOptions{Together: true})
	if err != nil {
		t.Fatal(err)
	}
	_, errRow := u.brain.AskRow(t.Context(), table, 0)
	err = u.brain.AskStream(t.Context(), client.Stream{Rows: table.All(0)})
	if !errors.Is(errRow, client.ErrUsage) || !errors.Is(err, client.ErrUsage) || len(u.calls) > 0 {
		t.Errorf("AskRow: %v; without OnAnswers: %v; calls: %v", errRow, err, u.calls)
	}
}

// proxyFailsAfterCount has a proxy replace a counted answer by the status 500.
func (r *streamRig) proxyFailsAfterCount(t *testing.T) {
	u, y, h := r.sell(t, 3, "0.01", 999), new(tally), new(heard)
	calls := 0
	u.around = func(_ *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		calls++
		resp, err := send()
		if calls > 1 || err != nil {
			return resp, err
		}
		return &http.Response{
			StatusCode: http.StatusInternalServerError, Status: "500 Internal Server Error",
			Body: http.NoBody,
		}, resp.Body.Close()
	}

	err := u.brain.AskStream(client.WithEvents(t.Context(), h.tell), y.stream(t, 16, blockX))
	if err != nil || y.lost != 16 || !h.has("pay again") {
		t.Fatalf("%d rows are lost, with a warning: %t; %v", y.lost, h.has("pay again"), err)
	}
	r.checkBooks(t, u, y.cost, "0.32")
}

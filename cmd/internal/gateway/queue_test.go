package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

func TestConcurrentRowsShareABlock(t *testing.T) {
	r, b := newRig(t), blindtest.New(t, blindtest.WithBlock(t))
	terms := r.terms(1000)
	terms.Price = "0.001"
	_, err := publish.New(r.admin).PublishSealedBrain(t.Context(), b.Module, b.Model, terms)
	r.check(err)
	// The first round uploads the keys. In the last, the Brain refuses the first rows of the block.
	r.shareBlock(0.5)
	if valid, refused := r.shareBlock(0.25), r.shareBlock(3); valid != refused {
		t.Errorf("valid rows took %d requests, and refused ones %d", valid, refused)
	}
	if got := r.charged().String(); got != "0.108" {
		t.Errorf("the cluster charged %s for three times 36 rows", got)
	}
}

// shareBlock has 21 callers arrive while a block of 16 rows runs, and returns the number of
// requests. The first three ask about x. One leaves while it waits, and one after it was sent.
func (r *rig) shareBlock(x float64) int32 {
	t, g := r.tb, r.gateway(gateway.Options{Budget: "0.037"})
	var wg sync.WaitGroup
	var runs atomic.Int32
	arrived, proceed := make(chan bool, 99), make(chan bool)
	r.alterRun = func(*http.Response) {
		runs.Add(1)
		arrived <- true
		<-proceed
	}
	r.requests.Store(0)
	wg.Go(func() {
		rows := make([]client.Row, 16)
		for i := range rows {
			rows[i].Request = []byte(`{"x":1}`)
		}
		if _, err := g.AskShared(t.Context(), "risk", rows, gateway.Caller{}); err != nil {
			t.Error(err)
		}
	})
	<-arrived
	ask := func(ctx context.Context, x float64) (*gateway.Answer, error) {
		return g.Ask(ctx,
			gateway.Question{Name: "risk", Request: fmt.Appendf(nil, `{"x":%v}`, x), OnQueued: func() {}})
	}
	var cancels []context.CancelFunc
	left := make(chan error)
	for i := range 21 {
		ctx, cancel := context.WithCancel(t.Context())
		cancels = append(cancels, cancel)
		x := map[bool]float64{true: x, false: float64(i) / 21}[i < 3]
		wg.Go(func() {
			a, err := ask(ctx, x)
			if i%20 == 0 {
				left <- err
			} else if x > 1 != errors.Is(err, client.ErrNoAnswer) || x <= 1 && (err != nil ||
				math.Abs(a.Answer.Numbers[0].Value-math.Pi*x*x) > 0.01 || a.Price != "0.001") {
				t.Errorf("caller %d: got %+v, %v", i, a, err)
			}
		})
		for g.Waiting() <= i {
			<-time.After(time.Millisecond)
		}
	}
	_, err := ask(t.Context(), 1)
	wantCode(t, err, gateway.CodeBudget)
	cancels[20]()
	wantCode(t, <-left, gateway.CodeCanceled)
	proceed <- true
	<-arrived
	cancels[0]()
	wantCode(t, <-left, gateway.CodeCanceled)
	close(proceed)
	if wg.Wait(); runs.Load() != 2 || g.Budget().Spent != "0.036" {
		t.Errorf("%d blocks cost %s, want 2 for 0.036", runs.Load(), g.Budget().Spent)
	}
	return r.requests.Load()
}

func TestRowPassesALargeCall(t *testing.T) {
	r, b := newRig(t), blindtest.New(t, blindtest.WithBlock(t))
	terms := r.terms(1000)
	terms.Price = "0.001"
	_, err := publish.New(r.admin).PublishSealedBrain(t.Context(), b.Module, b.Model, terms)
	r.check(err)

	var runs atomic.Int32
	arrived, proceed := make(chan bool), make(chan bool)
	r.alterRun = func(*http.Response) {
		if runs.Add(1) == 1 {
			close(arrived)
			<-proceed
		}
	}

	g := r.gateway(gateway.Options{Budget: "1", Failover: true})
	r.check(g.Prepare(t.Context(), "risk"))
	ask := func(count int) {
		ctx, cancel := context.WithTimeout(t.Context(), hosttest.Patience)
		defer cancel()

		rows := slices.Repeat([]client.Row{{Request: []byte(`{"x":1}`)}}, count)
		answers, err := g.AskShared(ctx, "risk", rows, gateway.Caller{})
		if err != nil || math.Abs(answers[count-1].Result.Answer.Numbers[0].Value-math.Pi) > 0.01 {
			t.Errorf("a call of %d rows has no right answer: %v", count, err)
		}
	}

	var wg sync.WaitGroup
	wg.Go(func() { ask(client.FailoverRowsMax + 1) })
	<-arrived
	ask(1)
	close(proceed)
	wg.Wait()

	if spent := g.Budget().Spent; spent != "0.258" {
		t.Errorf("258 rows cost %s", spent)
	}
}

// TestBlockOmitsACallerThatHasLeft has one of three callers leave after their block was encrypted.
func TestBlockOmitsACallerThatHasLeft(t *testing.T) {
	r, b := newRig(t), blindtest.New(t, blindtest.WithBlock(t))
	terms := r.terms(1000)
	terms.Price = "0.001"
	_, err := publish.New(r.admin).PublishSealedBrain(t.Context(), b.Module, b.Model, terms)
	r.check(err)

	arrived, proceed := make(chan bool, 99), make(chan bool)
	r.alterRun = func(*http.Response) {
		arrived <- true
		<-proceed
	}

	g := r.gateway(gateway.Options{Budget: "1"})
	var wg sync.WaitGroup
	ask := func(ctx context.Context, x float64, gone <-chan struct{}) {
		rows := slices.Repeat([]client.Row{{Request: fmt.Appendf(nil, `{"x":%v}`, x)}}, 16)
		answers, err := g.AskShared(ctx, "risk", rows, gateway.Caller{Gone: gone})
		for _, a := range answers {
			if a.Result != nil && math.Abs(a.Result.Answer.Numbers[0].Value-math.Pi*x*x) > 0.01 {
				t.Errorf("the caller with %v got another's answer", x)
			}
		}
		if errors.Is(err, gateway.ErrStopped) != (gone != nil) {
			t.Errorf("the caller with %v got the error %v", x, err)
		}
	}
	wg.Go(func() { ask(t.Context(), 1, nil) })
	<-arrived

	gone := make(chan struct{})
	ctx := client.WithEvents(t.Context(), onPhase("task running", func() { close(gone) }))
	for i, leaves := range []<-chan struct{}{nil, gone, nil} {
		wg.Go(func() { ask(ctx, float64(i+1)/4, leaves) })
		for g.Waiting() <= i {
			<-time.After(time.Millisecond)
		}
	}

	close(proceed)
	wg.Wait()
	r.wantSpent(g, "0.048")
}

// onPhase returns a receiver of events that calls f at the first one with a phase.
func onPhase(phase string, f func()) func(client.Event) {
	once := sync.OnceFunc(f)
	return func(e client.Event) {
		if e.Phase == phase {
			once()
		}
	}
}

func TestTaskIsNotPaidAfterItsCallerHasLeft(t *testing.T) {
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "1"})
	rows := slices.Repeat([]client.Row{{Request: []byte("ab")}}, 2)

	gone := make(chan struct{})
	ctx := client.WithEvents(t.Context(), onPhase("encrypt", func() { close(gone) }))
	_, err := g.AskShared(ctx, "squares", rows, gateway.Caller{Gone: gone})
	if !errors.Is(err, gateway.ErrStopped) {
		t.Errorf("got %v, want ErrStopped", err)
	}
	r.wantSpent(g, "0")
}

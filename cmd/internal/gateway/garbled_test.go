package gateway_test

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// garbledRig returns a gateway that insists on garbled rows, of which a request holds a few.
func garbledRig(t *testing.T) (*rig, *gateway.Gateway) {
	t.Helper()
	r := newRig(t)
	b := blindtest.New(t, blindtest.WithGarbled(t, 6))
	terms := r.terms(1000)
	terms.Price = "0.001"
	_, err := r.admin.PublishSealedBrain(t.Context(), b.Module, b.Model, terms)
	r.check(err)

	options := client.OpenOptions{Garbled: client.GarbledAlways, AcceptNew: true}
	return r, r.gateway(gateway.Options{Open: options, Budget: "1"})
}

func TestAlwaysMakesNoKey(t *testing.T) {
	r, g := garbledRig(t)
	ctx := t.Context()
	table := gateway.Table{Name: "risk", Data: []byte("x\n0\n0\n")}
	r.check(g.Prepare(ctx, "risk"))

	for _, g := range []*gateway.Gateway{g, g.WithoutLongBlocks()} {
		sheet, err := g.Rows(ctx, table)
		r.check(err)
		if sheet.Protocols != (gateway.Protocols{Garbled: 2}) {
			t.Errorf("the protocols are %+v", sheet.Protocols)
		}
	}
	if _, err := g.WithGarbled(client.GarbledAuto); !errors.Is(err, client.ErrUsage) {
		t.Errorf("a call has lifted the mode: %v", err)
	}

	// The gateway reopens the Brain after a release without consent.
	b := blindtest.New(t, blindtest.WithForest(t))
	_, err := r.admin.PublishSealedBrain(ctx, b.Module, b.Model, client.SealTerms{})
	r.check(err)
	_, tableErr := g.Rows(ctx, table)
	_, libraryErr := g.OpenLibrary(ctx, gateway.Query{Library: "risk"})
	for i, err := range []error{tableErr, libraryErr, g.Prepare(ctx, "risk")} {
		if err == nil || !strings.Contains(err.Error(), "has no garbled rows") {
			t.Errorf("call %d: got %v, want a refusal", i, err)
		}
	}

	if keys, err := g.Client().Keys(); len(keys) > 0 || err != nil {
		t.Errorf("the store has the keys %v; %v", keys, err)
	}
}

func TestGarbledCallReturnsBeforeItsBatch(t *testing.T) {
	r, g := garbledRig(t)
	b, err := g.Open(t.Context(), "risk")
	r.check(err)
	size := garble.PartBytes / b.GarbledBytes()

	arrived := make(chan bool, 99)
	proceed := make(chan bool, 99)
	defer close(proceed)
	r.alterRun = func(*http.Response) {
		arrived <- true
		<-proceed
	}

	ask := func(count int) <-chan error {
		done := make(chan error, 1)
		rows := slices.Repeat([]client.Row{{Request: []byte(`{"x":0}`)}}, count)
		go func() {
			answers, err := g.AskShared(t.Context(), "risk", rows, gateway.Caller{})
			for _, a := range answers {
				err = errors.Join(err, a.Err)
			}
			done <- err
		}()
		return done
	}
	answer := func(requests int, call <-chan error) {
		for range requests {
			proceed <- true
		}
		select {
		case err := <-call:
			r.check(err)
		case <-time.After(hosttest.Patience):
			t.Fatal("a call waits for the rows of another")
		}
	}

	// Two calls wait behind more than eight rows, and then form one batch of two requests.
	requests := 8/size + 2
	busy := ask(requests * size)
	select {
	case <-arrived:
	case err := <-busy:
		t.Fatalf("the call has sent nothing: %v", err)
	}

	var calls []<-chan error
	for i := range 2 {
		calls = append(calls, ask(size))
		for g.Waiting() <= i {
			<-time.After(time.Millisecond)
		}
	}

	answer(requests, busy)
	answer(1, calls[0])
	answer(1, calls[1])
}

package gateway_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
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
	_, err := publish.New(r.admin).PublishSealedBrain(t.Context(), b.Module, b.Model, terms)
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
	_, err := publish.New(r.admin).PublishSealedBrain(ctx, b.Module, b.Model, publish.SealTerms{})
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

	// Requests can overtake each other, so the answer to a single row is told by its length.
	arrived := make(chan bool, 99)
	single := make(chan bool, 1)
	full, proceed := context.WithCancel(t.Context())
	last, finish := context.WithCancel(t.Context())
	defer proceed()
	defer finish()

	r.alterRun = func(resp *http.Response) {
		body, _ := io.ReadAll(resp.Body) // A short body fails the call.
		resp.Body = io.NopCloser(bytes.NewReader(body))
		arrived <- true

		if len(body) < 2*b.GarbledBytes() {
			single <- true
			<-last.Done()
		}
		<-full.Done()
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
	await := func(call <-chan error) {
		select {
		case err := <-call:
			r.check(err)
		case <-time.After(hosttest.Patience):
			t.Fatal("a call waits for the rows of another")
		}
	}

	// Two calls wait behind more than eight rows, and then form one batch of two requests.
	busy := ask((8/size + 2) * size)
	select {
	case <-arrived:
	case err := <-busy:
		t.Fatalf("the call has sent nothing: %v", err)
	}

	var calls []<-chan error
	for i, rows := range []int{size, 1} {
		calls = append(calls, ask(rows))
		for g.Waiting() <= i {
			<-time.After(time.Millisecond)
		}
	}

	proceed()
	await(busy)
	await(calls[0])

	finish()
	await(calls[1])
	if len(single) != 1 {
		t.Error("no answer was held back")
	}
}

package gateway_test

import (
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/stated/statedtest"
)

// textsOf returns rows for the Brain "squares", whose texts have a length.
func textsOf(length, count int) []client.Row {
	return slices.Repeat([]client.Row{{Request: []byte(strings.Repeat("a", length))}}, count)
}

func isSquare(a client.RowAnswer, length int) bool {
	return a.Result != nil && math.Abs(a.Result.Answer.Numbers[0].Value-float64(length*length)) < 0.1
}

func TestOnlyAFreeTaskIsCanceledAfterAHangup(t *testing.T) {
	r := newRig(t)
	for _, price := range []string{"0.05", "0"} {
		r.setPrice(1, price)
		g := r.gateway(gateway.Options{Budget: "1"})

		// The caller leaves when the node has its task.
		gone := make(chan struct{})
		r.alter = func(_ int32, resp *http.Response) (*http.Response, error) {
			close(gone)
			for !g.Deserted() {
				<-time.After(time.Millisecond)
			}
			return resp, nil
		}

		answers, err := g.AskShared(t.Context(), "squares", textsOf(2, 1), gateway.Caller{Gone: gone})
		canceled := r.cancellations.Load() > 0
		if price == "0" && (!canceled || !errors.Is(err, context.Canceled)) {
			t.Errorf("a free task was not canceled: %v", err)
		}
		if price != "0" && (canceled || err != nil || !isSquare(answers[0], 2)) {
			t.Errorf("a paid task was not finished: %v", err)
		}
	}
}

// holdFirstTask has the node's response to the first task wait for the returned function.
func (r *rig) holdFirstTask() (arrived <-chan struct{}, release func()) {
	held, proceed := make(chan struct{}), make(chan struct{})
	r.alter = func(number int32, resp *http.Response) (*http.Response, error) {
		if number == 1 {
			close(held)
			<-proceed
		}
		return resp, nil
	}
	return held, func() { close(proceed) }
}

func TestWaitingRowsShareTheNextTask(t *testing.T) {
	r := newRig(t)
	r.setPrice(1, "0")
	g := r.gateway(gateway.Options{Together: true})
	arrived, release := r.holdFirstTask()

	// The Brain refuses a text of five letters.
	var calls sync.WaitGroup
	ask := func(length int) {
		answers, err := g.AskShared(t.Context(), "squares", textsOf(length, 1), gateway.Caller{})
		if err != nil || isSquare(answers[0], length) != (length < 5) {
			t.Errorf("%d letters: got %+v, %v", length, answers, err)
		}
	}
	calls.Go(func() { ask(1) })
	<-arrived

	for i, length := range []int{5, 2, 5, 3, 4} {
		calls.Go(func() { ask(length) })
		for g.Waiting() <= i {
			<-time.After(time.Millisecond)
		}
	}

	release()
	calls.Wait()
	if tasks := r.submits.Load(); tasks != 2 {
		t.Errorf("six calls took %d tasks, want 2", tasks)
	}
}

func TestLargeCallPassesTheQueueOfAPublicBrain(t *testing.T) {
	r := newRig(t)
	r.setPrice(1, "0")
	g := r.gateway(gateway.Options{Together: true})
	arrived, release := r.holdFirstTask()

	var calls sync.WaitGroup
	defer calls.Wait()
	defer release()
	ask := func(count int) {
		ctx, cancel := context.WithTimeout(t.Context(), hosttest.Patience)
		defer cancel()

		answers, err := g.AskShared(ctx, "squares", textsOf(2, count), gateway.Caller{})
		if err != nil || !isSquare(answers[count-1], 2) {
			t.Errorf("a call of %d rows has no right answer: %v", count, err)
		}
	}

	calls.Go(func() { ask(1) })
	<-arrived
	ask(client.FailoverRowsMax + 1)
}

func TestSharedTaskAtMostDoublesTheError(t *testing.T) {
	// All of the stated error is that of encryption.
	m := statedtest.Manifest("fine", abi.ErrorsBounded)
	m.Outputs[0].ErrorPPM = 0

	r := newRig(t)
	r.install(2, statedtest.Module(t, m, 0), nil)

	errorOf := func(g *gateway.Gateway, count int) float64 {
		rows := slices.Repeat([]client.Row{{Request: []byte(`{"share": 0.5}`)}}, count)
		answers, err := g.AskShared(t.Context(), "fine", rows, gateway.Caller{})
		r.check(err)
		return answers[0].Result.Precision.Scores
	}

	open := client.OpenOptions{Attest: client.AttestNone}
	g := r.gateway(gateway.Options{Open: open})
	alone, few, many := errorOf(g, 1), errorOf(g, 2), errorOf(g, 15)
	if many > 2*alone || few != many {
		t.Errorf("1, 2 and 15 rows state the errors %v, %v and %v", alone, few, many)
	}

	if full := errorOf(r.gateway(gateway.Options{Open: open, Together: true}), 15); full <= 2*alone {
		t.Errorf("a full task states %v, and a single row %v", full, alone)
	}
}

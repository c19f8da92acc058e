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

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hosttest"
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
	g := r.gateway(gateway.Options{})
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
	g := r.gateway(gateway.Options{})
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

package mcp

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// The tests in this file run on the fake clock of package synctest.

func (f *fakeGateway) wantSent(t *testing.T, want int64) {
	t.Helper()
	if got := f.sent.Load(); got != want {
		t.Errorf("%d questions were sent, want %d", got, want)
	}
}

func TestRepeatedAskJoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGateway{delay: 100 * time.Second}
		h := connect(t, g)
		start := time.Now()
		if r := h.ask(`{"a":1,"b":2}`); r.Status != statusRunning || time.Since(start) != 45*time.Second {
			t.Errorf("got %+v after %s", r, time.Since(start))
		}
		if r := h.ask(`{"b": 2.0, "a": 1}`); r.Status != statusRunning {
			t.Errorf("the second call got %+v", r)
		}
		if r := h.ask(`"{\"a\":1,\"b\":2}"`); r.Task != "task-1" || r.Repeated {
			t.Errorf("the third call got %+v", r)
		}
		g.wantSent(t, 1)
		h.ask(`{"a":1,"b":3}`)
		h.call("ask", askArguments("other", `{"a":1,"b":2}`))
		g.wantSent(t, 3)
	})
}

func TestAnswerIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGateway{delay: 10 * time.Second}
		h := connect(t, g)
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := h.CallTool(impatient, params("ask", askArguments("brain", "{}"))); err == nil {
			t.Fatal("the call was not cancelled")
		}
		<-time.After(keepUndelivered - time.Minute)
		if r := h.ask("{}"); r.Task != "task-1" || r.Repeated {
			t.Errorf("the uncollected answer: %+v", r)
		}
		<-time.After(keepDelivered - time.Second)
		if r := h.ask("{}"); r.Task != "task-1" || !r.Repeated {
			t.Errorf("the delivered answer: %+v", r)
		}
		<-time.After(2 * time.Second)
		if r := h.ask("{}"); r.Task != "task-2" || r.Repeated {
			t.Errorf("after the answer expired: %+v", r)
		}
	})
}

func TestWhichCallsRunAgain(t *testing.T) {
	const search = `{"library":"handbook","question":"x"}`
	for _, c := range []struct {
		tool, arguments string
		err             error
		want            int64
	}{
		{"ask", askArguments("brain", "{}"), submittedError{client.ErrUnreachable}, 1},
		{"ask", askArguments("brain", "{}"), client.ErrUnreachable, 2},
		{"search", search, nil, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := &fakeGateway{err: c.err}
			h := connect(t, g, "handbook")
			h.call(c.tool, c.arguments)
			h.call(c.tool, c.arguments)
			g.wantSent(t, c.want)
		})
	}
}

func TestWhichErrorsMayFollowAPayment(t *testing.T) {
	for _, c := range []struct {
		phase string
		err   error
		want  bool
	}{
		{"fetch module", client.ErrUnreachable, false},
		{"upload", client.ErrRefused, false},
		{"upload", client.ErrUnreachable, true},
		{"search", client.ErrRefused, true},
		{"encode", &gateway.Error{Values: map[string]string{"paid": "0.05"}}, true},
		{"task failed", client.ErrRefused, true},
		{"attestation proved", client.ErrVerification, true},
	} {
		var p progress
		p.event(client.Event{Phase: c.phase})
		if got := (outcome{err: p.mark(c.err)}).final(job{once: true}); got != c.want {
			t.Errorf("%q after %q: final is %t", c.err, c.phase, got)
		}
	}
}

func TestOpenCallsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGateway{delay: 2 * jobTimeout}
		h := connect(t, g)
		var calls sync.WaitGroup
		for i := range runningMax {
			calls.Go(func() { h.ask(fmt.Sprintf(`{"a":%d}`, i)) })
		}
		calls.Wait()
		if r := h.ask("{}"); r.Code != codeBusy {
			t.Errorf("one more question got %+v", r)
		}
		if r := h.ask(`{"a":0}`); r.Status != statusRunning {
			t.Errorf("an open question got %+v", r)
		}
		g.wantSent(t, runningMax)
		<-time.After(jobTimeout)
		if r := h.ask("{}"); r.Status != statusRunning {
			t.Errorf("after the open questions timed out: %+v", r)
		}
	})
}

func TestKeptOutcomesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCalls(time.Now)
		runs := 0
		numbered := func(i int) job {
			j := newJob(func(context.Context) (reply, error) {
				runs++
				return reply{}, nil
			}, fmt.Sprint(i))
			j.once = true
			return j
		}
		abandoned, cancel := context.WithCancel(t.Context())
		cancel()
		c.do(abandoned, t.Context(), numbered(0))
		c.wait()
		for i := range 2 * keptMax {
			c.do(t.Context(), t.Context(), numbered(i+1))
		}
		if len(c.byKey) != keptMax {
			t.Errorf("%d outcomes are kept, want %d", len(c.byKey), keptMax)
		}
		if c.do(t.Context(), t.Context(), numbered(0)); runs != 2*keptMax+1 {
			t.Error("the undelivered answer was dropped before the delivered ones")
		}
	})
}

func TestEndOfInputCancelsQuestions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGateway{delay: time.Hour}
		h := connect(t, g)
		h.ask("{}")
		start := time.Now()
		if err := h.input.Close(); err != nil {
			t.Fatal(err)
		}
		<-h.ended
		if open := g.open.Load(); open != 0 || time.Since(start) != time.Second {
			t.Errorf("the server ended after %s with %d open questions", time.Since(start), open)
		}
	})
}

func TestBootstrappingHasMoreTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &fakeGateway{delay: 2 * time.Hour}
		h := connect(t, g)
		h.call("ask", askArguments("deep", "{}"))
		<-time.After(g.delay)
		if r, _ := h.call("ask", askArguments("deep", "{}")); r.Task != "task-1" {
			t.Errorf("got %+v", r)
		}
	})
}

func TestHiddenRefusalInvitesNoRetry(t *testing.T) {
	afterRun := func(code string) error {
		return submittedError{errors.Join(client.ErrNoAnswer, client.Problem{Code: code})}
	}
	for _, c := range []struct {
		name   string
		err    error
		hidden bool
	}{
		{"brain", afterRun(client.ProblemWithheld), true},
		{"brain", afterRun(client.ProblemDeclined), false},
		{"deep", afterRun(client.ProblemDeclined), true},
		{"deep", afterRun(""), true},
		{"deep", client.Problem{Code: client.ProblemRequest}, false},
	} {
		r, _ := connect(t, &fakeGateway{err: c.err}).call("ask", askArguments(c.name, "{}"))
		if strings.Contains(r.Advice, adviceHidden) != c.hidden ||
			strings.Contains(r.Advice, "Correct it") == c.hidden {
			t.Errorf("%s, %q: %s", c.name, c.err, r.Advice)
		}
	}
}

package pipe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// session is the parent's end of a pipe, in a synctest bubble. Its streams have no buffers.
type session struct {
	t       *testing.T
	in      *io.PipeWriter
	out     *io.PipeReader
	replies *json.Decoder
	stop    context.CancelFunc
	ended   chan error
	// started counts the calls that reached the handler, and paid those that got past their event.
	started, paid atomic.Int64
}

// inSession runs a test against a pipe whose calls do what their name says.
func inSession(t *testing.T, test func(*testing.T, *session)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		r, in := io.Pipe()
		out, w := io.Pipe()
		s := &session{
			t: t, in: in, out: out, replies: json.NewDecoder(out), stop: stop, ended: make(chan error, 1),
		}
		config := Config{Handle: s.handle, Report: true, Budget: func() gateway.Budget {
			return gateway.Budget{Spent: fmt.Sprint(s.started.Load())}
		}}
		config.lineBytes = 1 << 20
		go func() { s.ended <- Serve(ctx, r, w, config) }()
		test(t, s)
		stop()
		if err := errors.Join(in.Close(), out.Close()); err != nil {
			t.Error(err)
		}
	})
}

func (s *session) handle(ctx context.Context, c *Call) (any, error) {
	s.started.Add(1)
	switch c.Name {
	case "wait":
		<-ctx.Done()
		return nil, ctx.Err()
	case "block":
		<-c.stop
		return "answered", ctx.Err()
	case "pay":
		ReportBudget(ctx)
		s.paid.Add(1)
	case "nan":
		return math.NaN(), nil
	case "half":
		return "done", errors.New("broken")
	}
	return c.Name, nil
}

func (s *session) send(line string) {
	s.t.Helper()
	if _, err := io.WriteString(s.in, line+"\n"); err != nil {
		s.t.Fatal(err)
	}
}

func (s *session) call(id int, name string) {
	s.t.Helper()
	s.send(fmt.Sprintf(`{"id":%d,"do":"describe","name":%q}`, id, name))
}

func (s *session) next() (m message) {
	s.t.Helper()
	if err := s.replies.Decode(&m); err != nil {
		s.t.Fatal(err)
	}
	return m
}

// expect reads a reply with an error's code, or with a result if code is empty.
func (s *session) expect(id int64, code string) message {
	s.t.Helper()
	m := s.next()
	if m.ID != id || (m.Result != nil) != (code == "") || code != "" && m.Error.Code != code {
		s.t.Fatalf("got %+v with the error %v, want the id %d and the code %q", m, m.Error, id, code)
	}
	return m
}

func TestCancel(t *testing.T) {
	inSession(t, func(t *testing.T, s *session) {
		s.call(1, "wait")
		s.call(2, "quick")
		s.expect(2, "")
		s.send(`{"id":3,"do":"cancel","call":1}`)
		got := make(map[int64]message)
		for range 2 {
			m := s.next()
			got[m.ID] = m
		}
		if got[1].Error.Code != "canceled" || fmt.Sprint(got[3].Result) != "map[canceled:true]" {
			t.Errorf("got %+v", got)
		}
		s.send(`{"id":1,"do":"cancel","call":2}`)
		if m := s.expect(1, ""); fmt.Sprint(m.Result) != "map[canceled:false]" {
			t.Errorf("a finished call: %+v", m)
		}
	})
}

func TestCancelWithFinish(t *testing.T) {
	inSession(t, func(t *testing.T, s *session) {
		cancel := func(finish bool) {
			s.send(fmt.Sprintf(`{"id":2,"do":"cancel","call":1,"finish":%t}`, finish))
		}
		reply := func() message {
			a, b := s.next(), s.next()
			if a.ID == 1 {
				return a
			}
			return b
		}
		s.send(`{"id":1,"do":"rows","name":"block","table":"a"}`)
		cancel(true)
		if m := reply(); m.Result != "answered" {
			t.Errorf("the current block was abandoned: %+v", m)
		}

		s.send(`{"id":1,"do":"rows","name":"wait","table":"a"}`)
		cancel(true)
		s.expect(2, "")
		cancel(false)
		if m := reply(); m.Error.Code != "canceled" {
			t.Errorf("a second cancel: %+v", m)
		}

		s.call(1, "wait")
		cancel(true)
		if m := reply(); m.Error.Code != "canceled" {
			t.Errorf("a call without rows: %+v", m)
		}
	})
}

func TestPipeOutlastsBadLines(t *testing.T) {
	inSession(t, func(t *testing.T, s *session) {
		s.call(1, "wait")
		for _, line := range []string{
			`{"id":1,"do":"describe","name":"again"}`, `{"id":1,"do":"fit"}`, "{",
			strings.Repeat(" ", 1<<20) + `{"id":2,"do":"hello"}`,
		} {
			s.send(line)
			s.expect(0, "protocol")
		}
		s.send("\r")
		s.call(2, "nan")
		s.expect(2, "failure")
		s.call(2, "half")
		if m := s.expect(2, "failure"); m.Partial != "done" {
			t.Errorf("got %+v", m)
		}
	})
}

func TestCallsAreBounded(t *testing.T) {
	inSession(t, func(t *testing.T, s *session) {
		for id := range openMax {
			s.call(id+1, "wait")
		}
		s.call(openMax+1, "quick")
		s.expect(openMax+1, "busy")
		s.send(`{"id":5000,"do":"hello"}`)
		s.expect(5000, "")
		synctest.Wait()
		if err := s.in.Close(); err != nil {
			t.Fatal(err)
		}
		for range openMax {
			if m := s.next(); m.Error.Code != "canceled" {
				t.Fatalf("after the end of the input: %+v", m)
			}
		}
		if err := <-s.ended; err != nil || s.started.Load() != runningMax {
			t.Errorf("%d calls ran; error %v", s.started.Load(), err)
		}
	})
}

func TestSlowReaderHoldsCallsBack(t *testing.T) {
	inSession(t, func(t *testing.T, s *session) {
		const calls = 3 * runningMax
		for id := range calls {
			s.call(id+1, "quick")
		}
		synctest.Wait()
		if n := s.started.Load(); n != runningMax {
			t.Errorf("%d calls ran while no reply was read", n)
		}
		seen := make(map[int64]bool)
		for range calls {
			seen[s.next().ID] = true
		}
		if len(seen) != calls {
			t.Errorf("%d of %d calls got a reply", len(seen), calls)
		}
	})
}

func TestBudgetIsWrittenBeforePaying(t *testing.T) {
	inSession(t, func(t *testing.T, s *session) {
		s.call(1, "pay")
		synctest.Wait()
		if s.paid.Load() != 0 {
			t.Error("the call went on before its event was written")
		}
		if m := s.next(); m.ID != 1 || m.Event != "budget" || m.Budget.Spent != "1" {
			t.Errorf("got %+v", m)
		}
		if m := s.expect(1, ""); m.Budget == nil {
			t.Error("the reply has no budget")
		}
	})
}

// TestEndsWithoutAReader: a process that the parent forked keeps both streams open and idle.
func TestEndsWithoutAReader(t *testing.T) {
	inSession(t, func(t *testing.T, s *session) {
		s.call(1, "wait")
		s.call(2, "pay")
		s.send(`{"id":3,"do":"hello"}`)
		synctest.Wait()
		s.stop()
		if err := <-s.ended; err != nil {
			t.Error(err)
		}
	})
}

func TestEndsWhenOutputIsClosed(t *testing.T) {
	inSession(t, func(t *testing.T, s *session) {
		s.call(1, "wait")
		if err := s.out.Close(); err != nil {
			t.Fatal(err)
		}
		s.call(2, "quick")
		if err := <-s.ended; !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("got %v", err)
		}
	})
}

func TestShortBlocksWarnOnce(t *testing.T) {
	var s server
	short, pay := gateway.Warning{Code: "short_blocks"}, gateway.Warning{Code: "pay_again"}
	if s.repeats("a", short) || !s.repeats("a", short) || s.repeats("b", short) ||
		s.repeats("a", pay) {
		t.Error("only a Brain's second warning of short blocks is a repetition")
	}
}

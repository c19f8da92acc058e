package member

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
)

// TestRunOutlivesItsCall has the caller hang up, and then poll more often than a call may be
// repeated.
func TestRunOutlivesItsCall(t *testing.T) {
	w := newBrainWorld(t)
	m, s, req := w.members[0], w.sealBrain("risk", w.brain, 4), w.question()
	ctx, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	runs, proceed := 0, make(chan struct{})
	w.beforeRun = func() error {
		runs++
		hangUp()
		<-proceed
		return nil
	}
	req.Call = callOf(m, s)
	if _, err := m.Run(w.as(ctx, alice()), req); !errors.Is(err, context.Canceled) {
		t.Errorf("after hanging up: %v", err)
	}
	poll := proto.CloneOf(req)
	poll.WaitMs = 1
	for range 2 * servingsMax {
		if resp, err := w.run(0, s, poll); !resp.GetPending() || len(resp.GetSignature()) > 0 {
			t.Errorf("a poll got %v, %v", resp, err)
		}
	}
	close(proceed)
	if resp := must(w.run(0, s, req)); len(resp.GetAnswer()) == 0 || runs != 1 {
		t.Errorf("%d runs gave an answer of %d bytes", runs, len(resp.GetAnswer()))
	}
	w.expectLeft(m, s, alice(), 1)
}

func TestStoredAnswerIsThePayers(t *testing.T) {
	w := newBrainWorld(t)
	m, s := w.members[0], w.sealBrain("risk", w.brain, 2)
	answered, signed := w.question(), w.question()
	signed.SignatureOnly = true
	must(w.run(0, s, answered))
	must(w.run(0, s, signed))
	_, err := m.Run(w.as(t.Context(), abi.Address{0xb}), answered)
	if reasonOf(err) != api.QuotaUsedUp {
		t.Errorf("another account: %v", err)
	}
	signed.SignatureOnly = false
	if _, err := w.run(0, s, signed); reasonOf(err) != api.QuotaUsedUp {
		t.Errorf("the answer to a signed question: %v", err)
	}
	served := 1
	for ; served < 1000; served++ {
		if _, err = w.run(0, s, answered); err != nil {
			break
		}
	}
	if served != (RepeatsMax+1)*servingsMax || reasonOf(err) != api.RepeatLimit {
		t.Errorf("the answer was sent %d times; %v", served, err)
	}
}

// TestNewRecordKeepsCallsAndPlans repeats a question days later, after a sale and under another
// name.
func TestNewRecordKeepsCallsAndPlans(t *testing.T) {
	w := newBrainWorld(t)
	m, req, compilations := w.members[0], w.question(), 0
	m.runner.RunBytes = func(*fhe.Plan) (int64, error) {
		compilations++
		return 1, nil
	}
	want := must(w.run(0, w.sealBrain("risk", w.brain, 2), req)).GetAnswer()
	w.wait(BlockRepeatWindow - time.Hour)
	for _, name := range []string{"risk", "risk-old"} {
		clear(w.listings)
		s := w.sealBrain(name, w.brain, 2)
		m.Wake()
		m.runs.shrink()
		if got, err := w.run(0, s, req); !bytes.Equal(got.GetAnswer(), want) {
			t.Errorf("%s has another answer; %v", name, err)
		}
	}
	if loaded := m.Stats().Loaded; compilations != 1 || loaded != 1 {
		t.Errorf("%d compilations and %d secrets, want one of each", compilations, loaded)
	}
	// A record that names the module without having its model must not get the compiled one.
	other := *w.brain
	other.Model = bytes.Repeat([]byte{1}, len(other.Model))
	_, err := w.run(0, w.sealBrain("copy", &other, 2), req)
	if reasonOf(err) != api.SealedBrainFailed {
		t.Errorf("a record with another model: %v", err)
	}
}

// TestUnpaidCompilationsAreCounted has calls whose session does not cover them, for a Plan that is
// evicted each time.
func TestUnpaidCompilationsAreCounted(t *testing.T) {
	w := newBrainWorld(t)
	m, s, req := w.members[0], w.sealBrain("risk", w.brain, 4), w.question()
	w.listings["risk"] = Listing{Record: s.Text(), Brain: 1}
	w.sessions["a"] = voucher.Session{Client: alice(), Brain: 1, Module: s.ID()}
	req.Call = callOf(m, s)
	req.Call.Session = []byte("a")
	for range freeCompilations + 1 {
		w.expectLeft(m, s, alice(), 2)

		// GetQuota compiles the Plan in the background, which must end before the eviction.
		m.runs.running.Wait()
		m.Shrink()

		if _, err := m.Run(w.as(t.Context(), alice()), req); reasonOf(err) != api.SessionSpent {
			t.Fatal(err)
		}
	}
	w.expectLeft(m, s, alice(), 1)
}

// addAnswer stores an answer of the given size.
func addAnswer(table *runTable, account byte, number, size int) *run {
	r := &run{id: abi.Digest{account, byte(number), byte(number >> 8)}, account: abi.Address{account}}
	table.start(r, func(context.Context) (outcome, error) {
		return outcome{answer: make([]byte, size)}, nil
	})
	<-r.done
	return r
}

func TestStoredAnswersAreBounded(t *testing.T) {
	for _, c := range []struct{ accounts, size, want int }{
		{1, 0, accountAnswersMax}, {1, 100, 10}, {8, 100, 40}, {32, 0, answersMax}, {2, 5000, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			table := newRunTable(4000)
			for i := range 100 * c.accounts {
				addAnswer(table, byte(i%c.accounts), i, c.size)
			}
			table.mu.Lock()
			if len(table.runs) != c.want {
				t.Errorf("%+v: %d answers are stored", c, len(table.runs))
			}
			table.mu.Unlock()
			if <-time.After(answerLifetime + 1); table.shrink() {
				t.Errorf("%+v: answers outlast their lifetime", c)
			}
		})
	}
}

func TestSentAnswersAreEvictedFirst(t *testing.T) {
	table := newRunTable(4000)
	defer table.close()
	unsent, others := addAnswer(table, 1, 0, 100), addAnswer(table, 2, 0, 100)
	must(0, table.join(t.Context(), others))
	for i := range 100 {
		must(0, table.join(t.Context(), addAnswer(table, 1, i+1, 100)))
	}
	if table.runs[unsent.id] == nil || table.runs[others.id] == nil {
		t.Error("an account evicted an answer that was never sent, or another account's")
	}
}

func TestJoinedCallsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table, r := newRunTable(1), &run{account: alice()}
		table.start(r, func(ctx context.Context) (outcome, error) {
			<-ctx.Done()
			panic("coefficient 3.14159")
		})
		for range accountJoinsMax {
			go func() { must(0, table.join(t.Context(), r)) }()
		}
		synctest.Wait()
		if err := table.join(t.Context(), r); reasonOf(err) != api.Busy {
			t.Errorf("one more call: %v", err)
		}
		<-time.After(runTimeout + 1)
		synctest.Wait()
		if reasonOf(r.err) != api.SealedBrainFailed || len(table.joins)+len(table.runs) > 0 {
			t.Errorf("after the timeout: %v, with the calls %v", r.err, table.joins)
		}
	})
}

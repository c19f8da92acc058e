package voucher

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// refuseFor makes the log refuse a redemption for some time.
func (w *world) refuseFor(d time.Duration, err error) {
	w.fail(slices.Repeat([]fault{{err: err}}, int(d/logbook.RepeatPause))...)
}

func TestOverdueBookingsAreReported(t *testing.T) {
	for cause, refusal := range map[string]error{
		"disk is full":      raftstore.ErrDiskFull,
		"no leader":         raftstore.ErrUnavailable,
		"table of recent r": &state.Error{Code: state.CodeRequestTableFull},
	} {
		var log bytes.Buffer
		logged := func(c *Config) { c.Messages = slog.New(slog.NewTextHandler(&log, nil)) }

		inWorld(t, logged, func(t *testing.T, w *world) {
			s := w.open(2)
			w.want(s.spend(unit), "")
			w.refuseFor(100*time.Second, refusal)
			w.want(s.close(unit), "")

			wait(overdueAfter - time.Second)
			if got := w.book.Backlog(); got != nil {
				t.Errorf("an election is reported: %v", got)
			}

			wait(time.Second)
			got := w.book.Backlog()
			if got.GetVouchers() != 1 || !strings.Contains(got.GetCause(), cause) || got.GetFix() == "" ||
				got.GetExpiryMs() < time.Now().Add(Lifetime).UnixMilli() {
				t.Errorf("%v: the backlog is %v", refusal, got)
			}

			wait(100 * time.Second)
			w.wantBooked(price)
			if w.book.Backlog() != nil || w.book.Lost() != 0 {
				t.Errorf("after the booking: %v, and %d are lost", w.book.Backlog(), w.book.Lost())
			}
			if strings.Count(log.String(), cause) != 2 || strings.Count(log.String(), "any more") != 1 {
				t.Errorf("want a warning each minute, and the end:\n%s", &log)
			}
		})
	}
}

func TestExpiredBookingIsCounted(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		s := w.open(2)
		w.want(s.spend(unit), "")
		w.refuseFor(2*validityMax, raftstore.ErrDiskFull)
		w.want(s.close(unit), "")

		wait(overdueAfter)
		wait(time.Until(time.UnixMilli(w.book.Backlog().GetExpiryMs())) - time.Second)
		if w.book.Lost() != 0 {
			t.Error("the voucher is lost before the stated expiry")
		}

		wait(2 * time.Second)
		if w.book.Backlog() != nil || w.book.Lost() != 1 {
			t.Errorf("after the expiry: %v, and %d are lost", w.book.Backlog(), w.book.Lost())
		}
	})
}

func TestBacklogAfterACrash(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		crash := func() []byte {
			s := w.open(2)
			w.want(s.spend(unit), "")
			stored := w.book.Redemption(s.data.Nonce)
			w.start(w.book.cfg)
			return stored
		}

		expired := crash()
		wait(2 * validityMax)
		w.refuseFor(4*validityMax, raftstore.ErrDiskFull)
		valid := crash()
		w.book.Restore(expired)
		w.book.Restore(valid)

		go func() { _, _ = w.book.Redeem(t.Context(), valid) }()
		wait(overdueAfter)
		got := w.book.Backlog()
		if got.GetVouchers() != 1 || got.GetExpiryMs() < time.Now().UnixMilli() {
			t.Errorf("a voucher that expired before the restart is in the backlog: %v", got)
		}

		wait(2 * validityMax)
		for _, stored := range [][]byte{valid, expired} {
			_, _ = w.book.Redeem(t.Context(), stored)
		}
		if got := w.book.Lost(); got != 1 {
			t.Errorf("%d vouchers are lost, want the one that the log has refused until its expiry", got)
		}
	})
}

package voucher

import (
	"bytes"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

// inWorld runs a test in a new world with a virtual clock.
func inWorld(t *testing.T, change func(*Config), test func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		t.Helper()
		test(t, newWorld(t, change))
	})
}

func wait(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func TestSessionBooksTheServedWork(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		s := w.open(2)
		got, err := w.book.Lookup(s.token)
		client := w.client.Address()
		if want := (Session{client, client, 1, w.module, price}); err != nil || got != want {
			t.Errorf("the session is %+v, %v", got, err)
		}
		w.want(s.spend(2*unit-1), "")
		w.want(s.spend(2), api.SessionSpent)
		w.want(s.spend(1<<64-1), api.SessionSpent)
		w.want(s.pay(4), "")
		w.want(s.pay(3), "") // a late retry does not lower the count
		w.want(s.spend(1+3*unit/2), "")
		w.want(s.close(0), "")
		w.wantBooked(3.5 * price)
		w.want(s.spend(1), api.UnknownSession)
		w.want(s.pay(5), api.UnknownSession)

		// The log would refuse a second booking, so the node must not serve the session again.
		s.token = nil
		w.want(s.pay(5), api.NonceReused)
		w.want(w.open(2).close(0), "")
		w.wantBooked(3.5 * price)
	})
}

func TestPreparationAloneIsPaid(t *testing.T) {
	inWorld(t, nil, func(_ *testing.T, w *world) {
		s := w.open(2)
		w.want(s.spend(3*unit/4), "")
		wait(Lifetime - time.Second)
		w.want(s.spend(0), "")
		w.wantBooked()
		wait(time.Second)
		w.want(s.spend(1), api.UnknownSession)
		w.wantBooked(0.75 * price)
	})
}

func TestOnlyTheTokenAuthorises(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		s := w.open(2)
		token := s.token
		for i := range token {
			s.token = bytes.Clone(token)
			s.token[i] ^= 1
			w.want(s.spend(1), api.UnknownSession)
			s.token = token[:i]
			w.want(s.spend(1), api.UnknownSession)
		}
		w.want(s.pay(3), api.UnknownSession)
		w.want(s.close(0), api.UnknownSession)

		// The client gets its token again, but a stranger who knows the session does not.
		s.token = nil
		if w.want(s.pay(2), ""); !bytes.Equal(s.token, token) {
			t.Error("a retry opened another session")
		}
		stranger := w.tab(newKey(t))
		stranger.data.Nonce, stranger.voucher = s.data.Nonce, s.voucher
		w.want(stranger.pay(2), api.InvalidArgument)
		stranger.token = token
		w.want(stranger.close(0), api.UnknownSession)
		stranger.token = stranger.token[:typed.NonceBytes] // Only its client can close it by its ID.
		w.want(stranger.close(0), api.UnknownSession)
		w.want(s.spend(1), "")
	})
}

func TestBadFirstVouchers(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		for _, c := range []struct {
			change func(*tab)
			want   api.Reason
		}{
			{func(s *tab) { s.key = w.admin }, api.InvalidSignature},
			{func(s *tab) { s.voucher.Node = w.admin.Address() }, api.InvalidSignature},
			{func(s *tab) { s.data.Cluster = typed.ClusterOf("other") }, api.InvalidSignature},
			{func(s *tab) { s.data.Expires -= 36 * 60 }, api.InvalidArgument},
			{func(s *tab) { s.data.Expires += 6 * 60 }, api.InvalidArgument},
			{func(s *tab) { s.voucher.Brain = 2 }, api.UnknownBrain},
			{func(s *tab) { s.voucher.Subject = abi.Digest{1} }, api.ModuleNotActive},
			{func(s *tab) { s.price-- }, "price_rose"},
			{func(s *tab) { s.price = 0 }, "price_rose"}, // only a seal takes vouchers without an amount
			{func(s *tab) { s.voucher.Amount = 1 }, api.InvalidArgument},
			{func(s *tab) { s.work-- }, api.InvalidArgument},
			{func(s *tab) { s.price = 51 * price }, "too_few_units"},
			{func(s *tab) { s.voucher.Payer = w.admin.Address() }, "allowance_spent"},
		} {
			s := w.tab(w.client)
			c.change(s)
			w.want(s.pay(2), c.want)
		}
		must(w, w.admin, &raftlogv1.SetPolicy{Policy: &raftlogv1.Policy{}})
		w.want(w.tab(w.client).pay(2), api.PermissionDenied)
		if n := len(w.book.sessions); n != 0 {
			t.Errorf("%d sessions are open", n)
		}
	})
	inWorld(t, func(c *Config) { c.MinPrice = price + 1 }, func(_ *testing.T, w *world) {
		w.want(w.tab(w.client).pay(2), api.PriceTooLow)
		w.setPrice(0)
		w.open(2)
	})
	starting := func(c *Config) { c.Ready = func() error { return errors.New("starting") } }
	inWorld(t, starting, func(_ *testing.T, w *world) { w.want(w.tab(w.client).pay(2), api.NotReady) })
}

func TestLaterVouchersContinueTheFirst(t *testing.T) {
	inWorld(t, nil, func(_ *testing.T, w *world) {
		first := w.open(2)
		for _, change := range []func(*tab){
			func(s *tab) { s.data.Expires -= 54 * 60 },
			func(s *tab) { s.voucher.Payer = w.admin.Address() },
			func(s *tab) { s.voucher.Brain = 2 },
			func(s *tab) { s.voucher.Subject = abi.Digest{1} },
			func(s *tab) { s.price++ },
		} {
			s := *first
			change(&s)
			w.want(s.pay(3), api.InvalidArgument)
		}
		// After a rise in price the node still serves the work that is paid for.
		w.setPrice(2 * price)
		wait(time.Minute)
		w.want(first.pay(3), "price_rose")
		w.want(first.spend(2*unit), "")
		w.want(first.close(0), "")
		w.wantBooked(2 * price)
	})
}

func TestSessionsShareTheirCover(t *testing.T) {
	t.Run("balance", func(t *testing.T) {
		inWorld(t, nil, func(_ *testing.T, w *world) {
			a, b := w.open(60), w.open(40)
			w.want(b.pay(41), "too_few_units")
			w.want(a.spend(10*unit), "")
			// A redemption that is applied but not yet acknowledged counts once.
			w.fail(fault{raftstore.ErrMaybeApplied, true})
			w.want(a.close(10*unit), "")
			synctest.Wait()
			w.want(w.tab(w.client).pay(51), "too_few_units")
			w.open(50)
		})
	})
	t.Run("allowance", func(t *testing.T) {
		inWorld(t, nil, func(t *testing.T, w *world) {
			spender := newKey(t)
			must(w, w.client, &raftlogv1.Act{What: &raftlogv1.Act_Allow{Allow: &raftlogv1.Allow{
				Spender: address(spender), Monthly: 5 * price, MaxPrice: price, Until: 1 << 32,
			}}})
			a, b := w.tab(spender), w.tab(spender)
			a.voucher.Payer, b.voucher.Payer = w.client.Address(), w.client.Address()
			w.open(10)
			w.want(a.pay(3), "")
			w.want(b.pay(3), "allowance_spent")
			w.want(b.pay(2), "")
		})
	})
	t.Run("budget", func(t *testing.T) {
		inWorld(t, nil, func(t *testing.T, w *world) {
			other := newKey(t)
			w.issue(other, 100*price)
			must(w, w.admin, &raftlogv1.SetBudget{Address: address(w.client), MonthlyWork: 6 * unitWork})
			must(w, w.admin, &raftlogv1.SetBudget{Address: address(other), Payer: address(w.client)})
			a := w.open(1)
			w.want(a.spend(unit), "")
			w.want(a.close(0), "")
			w.open(3)
			w.want(w.tab(other).pay(3), "budget_spent")
			w.want(w.tab(other).pay(2), "")
		})
	})
}

func TestServiceEndsWithTheCover(t *testing.T) {
	inWorld(t, nil, func(_ *testing.T, w *world) {
		s := w.open(4)
		w.want(s.spend(unit), "")
		w.issue(w.admin, 1)
		must(w, w.client, &raftlogv1.Act{What: &raftlogv1.Act_Send{
			Send: &raftlogv1.Send{To: address(w.admin), Amount: 98 * price},
		}})
		wait(checkInterval)
		w.want(s.spend(unit), "too_few_units")
		synctest.Wait()
		w.wantBooked(price)
	})
	inWorld(t, nil, func(_ *testing.T, w *world) {
		s := w.open(4)
		must(w, w.admin, &raftlogv1.RetireBrain{Brain: 1})
		wait(checkInterval)
		w.want(s.spend(unit), api.UnknownBrain)
	})
}

func TestCreditBoundsUnredeemedVouchers(t *testing.T) {
	inWorld(t, func(c *Config) { c.Credit = 40 * price }, func(t *testing.T, w *world) {
		var open []*tab
		var limits []uint64
		for range 7 {
			open = append(open, w.open(2))
			limits = append(limits, open[len(open)-1].countMax)
		}
		if want := []uint64{10, 7, 5, 4, 4, 4, 4}; !slices.Equal(limits, want) {
			t.Errorf("the sessions may reach the counts %v, want %v", limits, want)
		}
		w.want(w.tab(w.client).pay(2), api.SessionLimit)
		w.want(open[0].pay(11), api.InvalidArgument)
		w.want(open[0].pay(10), "")

		// The credit returns with the redemption, for which the next session waits.
		w.want(open[0].spend(10*unit), "")
		w.fail(slices.Repeat([]fault{{err: raftstore.ErrUnavailable}}, 150)...)
		w.want(open[0].close(10*unit), "")
		w.want(w.tab(w.client).pay(2), api.SessionLimit)
		w.open(2)
		w.wantBooked(10 * price)
	})
	inWorld(t, func(c *Config) { c.Credit = 0 }, func(t *testing.T, w *world) {
		if s := w.open(2); s.countMax != sessionCountMin {
			t.Errorf("a Brain that costs more than the credit has sessions of %d units", s.countMax)
		}
	})
}

func TestSessionsOfAnAccountAreLimited(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		w.setPrice(0)
		free := func(s *tab) error {
			s.price = 0
			return s.pay(2)
		}
		for range AccountSessionsMax {
			w.want(free(w.tab(w.client)), "")
		}
		w.want(free(w.tab(w.client)), api.SessionLimit)
		w.want(free(w.tab(newKey(t))), "")

		// Addresses without a role cannot fill the table.
		w.book.mu.Lock()
		for i := range SessionsMax / 2 {
			w.book.sessions[sessionID{byte(i), byte(i >> 8)}] = &session{
				voucher: &voucher{Voucher: typed.Voucher{Count: 1}}, ended: true,
			}
		}
		w.book.mu.Unlock()
		w.want(free(w.tab(newKey(t))), api.Busy)
		w.want(free(w.tab(w.admin)), "")
	})
}

func TestClosedSessionAwaitsItsCalls(t *testing.T) {
	inWorld(t, nil, func(_ *testing.T, w *world) {
		s := w.open(4)
		w.want(s.spend(unit), "")
		w.want(s.close(3*unit), "")
		w.want(s.pay(5), api.UnknownSession)
		wait(awaitMax - time.Second)
		w.want(s.spend(unit), "")
		w.want(s.spend(unit+1), api.SessionSpent)
		w.want(s.spend(unit), "")
		synctest.Wait()
		w.wantBooked(3 * price)

		// A call that never arrives is not paid, and awaiting more than the voucher allows nothing.
		s = w.open(2)
		w.want(s.close(9*unit), "")
		w.want(s.spend(3*unit), api.SessionSpent)
		w.want(s.spend(unit), "")
		wait(awaitMax + checkInterval)
		w.wantBooked(3*price, price)
	})
}

// TestUndoneWorkIsNotBooked also has a session end between a deduction and its settlement.
func TestUndoneWorkIsNotBooked(t *testing.T) {
	inWorld(t, nil, func(_ *testing.T, w *world) {
		s := w.open(3)
		deduct := func(work uint64) func(served bool) {
			settle, err := w.book.Deduct(s.token, work)
			w.want(err, "")
			return settle
		}

		settle := deduct(3 * unit)
		w.want(s.spend(1), api.SessionSpent)
		settle(false)

		w.want(s.close(3*unit), "")
		served, undone := deduct(unit), deduct(2*unit)
		served(true)
		synctest.Wait()
		w.wantBooked()

		undone(false)
		synctest.Wait()
		w.wantBooked(price)
	})
}

func TestRedemptionSurvivesElectionsAndShutdown(t *testing.T) {
	inWorld(t, nil, func(_ *testing.T, w *world) {
		s := w.open(2)
		w.want(s.spend(unit), "")
		w.fail(fault{err: raftstore.ErrUnavailable}, fault{err: raftstore.ErrDiskFull},
			fault{err: raftstore.ErrMaybeApplied}, fault{raftstore.ErrMaybeApplied, true})
		w.want(s.close(0), "")
		w.wantBooked(price)

		s = w.open(2)
		w.want(s.spend(2*unit), "")
		w.fail(fault{err: raftstore.ErrUnavailable})
		w.stop()
		w.wantBooked(price, 2*price)
		w.want(w.tab(w.client).pay(2), api.NotReady)
	})
}

func TestConcurrentCallsStayWithinTheVoucher(t *testing.T) {
	inWorld(t, nil, func(t *testing.T, w *world) {
		s := w.open(2)
		var served atomic.Int64
		var calls sync.WaitGroup
		for range 8 {
			calls.Go(func() {
				for s.spend(unit/64) == nil {
					served.Add(1)
					<-time.After(checkInterval / 3)
				}
			})
		}
		calls.Wait()
		if served.Load() != 128 {
			t.Errorf("%d calls were served, want 128", served.Load())
		}
	})
}

func TestNoSessionOpensRightAfterARestore(t *testing.T) {
	inWorld(t, nil, func(_ *testing.T, w *world) {
		before := w.open(2)
		w.want(before.spend(unit), "")
		w.state.Restored(time.Now().UnixMilli(), w.state.Freeze())
		w.want(before.close(0), "restored")
		w.want(w.tab(w.client).pay(2), "restored")
		wait(5*time.Minute + time.Second)
		w.open(2)
		w.wantBooked()
	})
}

package voucher

import (
	"bytes"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const sealSlot = 2

// withSeal is inWorld with a seal, and a credit for some of its questions.
func withSeal(t *testing.T, credit int, test func(t *testing.T, w *world)) {
	t.Helper()
	change := func(c *Config) { c.Credit = typed.Amount(credit * price) }
	inWorld(t, change, func(t *testing.T, w *world) {
		w.publishSeal(1)
		w.setSealPrice(price)
		test(t, w)
	})
}

// publishSeal releases a new model under the seal's name.
func (w *world) publishSeal(serial byte) {
	must(w, w.admin, &raftlogv1.PublishSeal{
		Name: "risk", Serial: uint64(serial), Record: []byte{serial}, Brain: sealSlot,
		SubjectDigest:  w.blob(raftlogv1.BlobKind_BLOB_KIND_MODULE, 100+serial),
		EnvelopeDigest: w.blob(raftlogv1.BlobKind_BLOB_KIND_ENVELOPE, 200+serial),
	})
}

func (w *world) setSealPrice(amount uint64) {
	must(w, w.admin, &raftlogv1.Act{What: &raftlogv1.Act_SetPrice{
		SetPrice: &raftlogv1.SetPrice{Brain: sealSlot, Price: amount},
	}})
}

// block returns an ordinary session of the client for the seal.
func (w *world) block(wanted uint32) *tab {
	s := w.lasting(w.client, wanted)
	s.lasting = false
	return s
}

// lasting returns a lasting session for the seal, for which the client pays.
func (w *world) lasting(key *identity.Key, wanted uint32) *tab {
	s := w.tab(key)
	s.voucher.Payer = w.client.Address()
	s.voucher.Brain = sealSlot
	s.voucher.Subject = order.SealSubject(w.admin.Address(), "risk")
	s.work = order.SealWork
	s.wanted = wanted
	s.lasting = true
	return s
}

// opened opens the session, and returns it.
func (s *tab) opened(count uint64) *tab {
	s.w.t.Helper()
	s.w.want(s.pay(count), "")
	return s
}

// call asks one question with a voucher for a total count.
func (s *tab) call(count uint64) error {
	if err := s.w.book.Raise(s.data.From, s.token, s.sign(count)); err != nil {
		return err
	}
	return s.spend(unit)
}

func TestVouchersArriveInAnyOrder(t *testing.T) {
	withSeal(t, 400, func(t *testing.T, w *world) {
		s := w.lasting(w.client, 6).opened(1)
		w.readDelay = time.Hour
		for _, count := range []uint64{3, 1, 4, 2} {
			w.want(s.call(count), "")
		}

		w.want(s.call(4), api.SessionSpent)
		w.want(s.call(7), api.InvalidArgument)
		w.want(w.lasting(w.client, 6).call(1), api.UnknownSession)
		s.key = newKey(t)
		w.want(s.call(5), api.InvalidSignature)

		w.stop()
		w.wantBooked(4 * price)
	})
}

func TestLastingSessionFollowsItsSeal(t *testing.T) {
	withSeal(t, 400, func(_ *testing.T, w *world) {
		s := w.lasting(w.client, 8).opened(1)
		w.want(s.call(1), "")
		w.publishSeal(2)
		w.want(s.call(2), "")
		w.setSealPrice(2 * price)
		w.want(s.call(3), "price_rose")
		w.want(s.close(0), "")

		w.setSealPrice(price)
		cheaper := w.lasting(w.client, 8).opened(1)
		voided := w.lasting(w.client, 8).opened(1)
		w.want(cheaper.call(1), "")
		w.want(voided.call(1), "")
		w.setSealPrice(price / 2)
		w.want(cheaper.close(0), "")
		must(w, w.admin, &raftlogv1.RemoveSeal{Name: "risk"})
		w.want(voided.close(0), "")

		w.wantBooked(2*price, price/2, 0)
	})
}

func TestLastingSessionsGetASeventhOfTheFunds(t *testing.T) {
	withSeal(t, 4000, func(t *testing.T, w *world) {
		spender := newKey(t)
		must(w, w.client, &raftlogv1.Act{What: &raftlogv1.Act_Allow{Allow: &raftlogv1.Allow{
			Spender: address(spender), Monthly: 41 * price, MaxPrice: price, Until: 1 << 32,
		}}})

		// A seventh of the allowance is 5 questions, and of the balance 14.
		got := []uint64{
			w.lasting(spender, 100).opened(1).countMax,
			w.lasting(w.client, 100).opened(2).countMax,
			w.lasting(w.client, 100).opened(50).countMax,
			w.lasting(w.client, 100).opened(1).countMax,
		}
		if want := []uint64{1 + 5, 2 + 9, 50, sessionCountMin}; !slices.Equal(got, want) {
			t.Errorf("the sessions may reach the counts %v, want %v", got, want)
		}
	})
}

func TestBlocksAndLastingSessionsShareTheCredit(t *testing.T) {
	withSeal(t, 0, func(_ *testing.T, w *world) {
		first := w.lasting(w.client, 100).opened(1)
		block := w.block(16)
		w.want(block.pay(16), api.SessionLimit)

		// The block has its turn before the next lasting session, and that one before the next block.
		next := w.lasting(w.client, 100)
		w.want(next.pay(1), api.SessionLimit)
		w.want(first.close(0), "")
		block.opened(16)

		w.want(next.pay(1), api.SessionLimit)
		w.want(block.close(0), "")
		w.want(w.block(16).pay(16), api.SessionLimit)
		next.opened(1)

		// A client that has given up holds nothing back for long.
		w.want(w.block(16).pay(16), api.SessionLimit)
		wait(waiterTimeout)
		w.lasting(w.client, 100).opened(1)
	})
}

func TestIdleSessionsYieldTheirCredit(t *testing.T) {
	withSeal(t, 0, func(_ *testing.T, w *world) {
		dead := w.lasting(w.client, 16).opened(16)
		w.want(dead.spend(unit), "")
		release := w.book.Hold(dead.token)
		wait(2 * IdleTimeout)
		w.want(w.lasting(w.client, 4).pay(1), api.SessionLimit)

		release()
		wait(ReclaimAfter - time.Second)
		w.want(w.lasting(w.client, 4).pay(1), api.SessionLimit)
		wait(time.Second)
		w.lasting(w.client, 4).opened(1)
		w.wantBooked(price)
	})

	withSeal(t, 0, func(_ *testing.T, w *world) {
		w.block(16).opened(16)
		wait(time.Minute) // Its call may still be on the way.
		w.want(w.block(16).pay(16), api.SessionLimit)
		wait(ReclaimAfter)

		w.book.Hold(w.block(16).opened(16).token)()
		wait(ReclaimAfter)
		w.block(16).opened(16)
	})
}

func TestIdleSessionsYieldTheBalance(t *testing.T) {
	withSeal(t, 400, func(_ *testing.T, w *world) {
		conversation := w.open(2)
		w.block(98).opened(98)
		w.want(w.lasting(w.client, 4).pay(1), "too_few_units")

		wait(ReclaimAfter)
		w.lasting(w.client, 4).opened(1)
		w.want(conversation.spend(unit), "")
	})
}

func TestIdleLastingSessionEnds(t *testing.T) {
	withSeal(t, 400, func(_ *testing.T, w *world) {
		block := w.block(4).opened(4)
		s := w.lasting(w.client, 4).opened(1)
		wait(IdleTimeout - time.Second)
		w.want(s.call(1), "")

		wait(IdleTimeout)
		w.wantBooked(price)
		w.want(block.spend(unit), "")
	})
}

func TestPayerWithARoleHasMoreSessions(t *testing.T) {
	withSeal(t, 0, func(_ *testing.T, w *world) {
		open := func() error {
			s := w.lasting(w.admin, 4)
			s.voucher.Payer = w.admin.Address()
			s.price = 0
			return s.pay(1)
		}
		for range RoleSessionsMax {
			w.want(open(), "")
		}

		w.want(open(), api.SessionLimit)
		wait(ReclaimAfter)
		w.want(open(), "")
	})
}

func TestLastingSessionOpensOverASlowLink(t *testing.T) {
	withSeal(t, 400, func(_ *testing.T, w *world) {
		w.readDelay = 2 * lastingWait
		s := w.lasting(w.client, 4)
		w.want(s.pay(1), api.NotReady)

		wait(lastingWait)
		w.want(s.pay(1), "")
	})
}

func TestCrashedSessionIsBookedInFull(t *testing.T) {
	withSeal(t, 400, func(t *testing.T, w *world) {
		s := w.lasting(w.client, 8).opened(8)
		w.want(s.spend(unit), "")
		early := w.book.Redemption(s.data.Nonce)
		w.want(s.spend(7*unit), "")
		stored := w.book.Redemption(s.data.Nonce)

		w.start(w.book.cfg)
		w.book.Restore(stored)

		// The client tries to have the session booked with one question.
		s.token = nil
		if s.pay(1) == nil {
			w.want(s.spend(unit), "")
			w.want(s.close(0), "")
		}
		if !bytes.Equal(w.book.Redemption(s.data.Nonce), stored) {
			t.Error("the member would delete the redemption before it is booked")
		}

		// A repetition of the first call brings an older redemption.
		for _, redemption := range [][]byte{early, stored} {
			_, err := w.book.Redeem(t.Context(), redemption)
			w.want(err, "")
		}
		synctest.Wait()

		w.wantBooked(8 * price)
		if w.book.Redemption(s.data.Nonce) != nil {
			t.Error("the member would keep the booked redemption")
		}
	})
}

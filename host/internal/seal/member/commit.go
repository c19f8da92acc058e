package member

import (
	"errors"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// pruneBatch is the most calls that a transaction forgets for each of its charges.
const pruneBatch = 16

var (
	// errUnchanged rolls back a transaction that has written nothing, which saves syncing the file.
	errUnchanged = errors.New("the transaction has changed nothing")
	// errAborted is the error of all charges in a group whose transaction has panicked.
	errAborted = errors.New("the transaction was aborted")
)

// A payment is work that has been deducted from a voucher session, subject to a commit.
type payment struct {
	session sessionID
	// redeem is that of the [question].
	redeem bool
	// settle confirms or undoes the deduction.
	settle func(served bool)
}

// A pendingCharge is a charge that waits for its commit.
type pendingCharge struct {
	charge

	now time.Time
	pay func() (*payment, error)

	// done is closed when the fields below are final.
	done    chan struct{}
	payment *payment
	verdict verdict
	err     error
}

// count writes a charge to disk, and returns after the file has been synced. Unless the call is a
// repetition or pay is nil, it calls pay once the charge has passed all other checks, and counts
// nothing if that fails. pay may run on another goroutine.
//
// Syncing takes much longer than writing, so concurrent charges share a transaction. Each joins the
// waiting list. The first caller to get the lock commits the whole list, while later charges form
// the next group. No timer is involved: a lone charge is committed at once, and groups grow with
// the load and with the latency of the disk.
//
// [bbolt.DB.Batch] is unsuitable, because after one function has failed it runs the others again,
// which would repeat their payments.
func (s *store) count(c charge, now time.Time, pay func() (*payment, error)) (verdict, error) {
	p := &pendingCharge{charge: c, now: now, pay: pay, done: make(chan struct{})}
	s.mu.Lock()
	s.waiting = append(s.waiting, p)
	s.mu.Unlock()

	select {
	case <-p.done:
	case s.committing <- struct{}{}:
		defer s.committing.Unlock()
		s.commit(s.takeGroup(p))
	}
	return p.verdict, p.err
}

// takeGroup empties and returns the waiting list if that still has the caller's own charge.
// Otherwise the charge is done, and the caller must not be delayed by the next group. s.committing
// must be held.
func (s *store) takeGroup(own *pendingCharge) []*pendingCharge {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !slices.Contains(s.waiting, own) {
		return nil
	}
	group := s.waiting
	s.waiting = nil
	return group
}

// commit writes a group in one transaction, and then completes its charges. If the transaction
// fails, so do all charges, and their payments are undone. That includes refused charges, whose
// refusals may be due to counts that were never stored.
func (s *store) commit(group []*pendingCharge) {
	if len(group) == 0 {
		return
	}

	err := errAborted
	defer func() {
		for _, p := range group {
			if p.payment != nil {
				p.payment.settle(err == nil)
			}
			if err != nil {
				p.verdict, p.err = verdict{}, err
			}
			close(p.done)
		}
	}()

	err = s.db.Update(func(tx *bbolt.Tx) error { return s.write(tx, group) })
	switch {
	case err == nil:
		s.commits.Add(1)
	case errors.Is(err, errUnchanged):
		err = nil
	}
}

// write decides and records the charges of a group in their order, so that each sees the counts of
// those before it. A refusal affects only its own charge.
func (s *store) write(tx *bbolt.Tx, group []*pendingCharge) error {
	calls := s.recent.table(tx)
	tx.OnCommit(calls.publish)

	expiry := group[0].now.Add(-callRetention)
	if err := calls.prune(expiry.UnixMilli(), pruneBatch*len(group)); err != nil {
		return err
	}

	var paid []sessionID
	for _, p := range group {
		p.verdict, p.err = s.decide(tx, calls, p)
		if p.err != nil {
			continue
		}
		if err := p.store(tx, calls); err != nil {
			return err
		}

		if p.payment != nil && !slices.Contains(paid, p.payment.session) {
			paid = append(paid, p.payment.session)
		}
	}

	if !calls.changed() {
		return errUnchanged
	}
	return s.saveRedemptions(tx, paid)
}

// decide judges a charge, checks that the tables have room for it, and takes its payment. It writes
// nothing. A refused call must leave no row, or its repetition would be served for free.
func (s *store) decide(tx *bbolt.Tx, calls *callTable, p *pendingCharge) (verdict, error) {
	v, err := p.judge(tx, calls, p.now.UnixMilli())
	if err != nil || v.repeat {
		return v, err
	}

	// Any account can call from the pool, so it gets only half of the table.
	n, callsMax := calls.len(), s.callsMax
	if p.Account.IsZero() {
		callsMax /= 2
	}
	if n >= callsMax {
		return verdict{}, api.Refuse(api.Busy, "",
			"this member has counted too many calls in the last %s", callRetention)
	}
	if !hasRoom(tx.Bucket([]byte(countsBucket)), p.key(), s.rowsMax) {
		return verdict{}, errStoreFull()
	}

	// Bulk calls get the long window while the table is less than a quarter full. Other calls stop
	// earlier, so that they cannot displace bulk calls.
	if p.bulk && n < s.callsMax/4 || p.record.Kind == seal.Brain && n < s.callsMax/8 {
		v.call.countedMS += (BlockRepeatWindow - RepeatWindow).Milliseconds()
	}

	if p.pay != nil {
		p.payment, err = p.pay()
		if err != nil {
			return verdict{}, err
		}
	}

	v.call.redemption = nil
	if p.payment != nil && p.payment.redeem {
		v.call.redemption = s.sessions.Redemption(p.payment.session)
	}
	return v, nil
}

// store writes the rows of a charge's verdict.
func (p *pendingCharge) store(tx *bbolt.Tx, calls *callTable) error {
	if err := calls.put(p.call, p.verdict.call); err != nil || p.verdict.repeat {
		return err
	}
	return put(tx.Bucket([]byte(countsBucket)), p.key(), p.verdict.used.row())
}

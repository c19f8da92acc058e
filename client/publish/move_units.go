package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// bookingTimeout is the time after which a closed quota has no open session, because sessions
	// last at most ten minutes. Questions without a receipt were then free, or will never be booked.
	bookingTimeout = 11 * time.Minute
	// recoveryTimeout is the least wait. It lets a restarted member book its stored vouchers.
	recoveryTimeout = 10 * time.Second
	bookingPause    = time.Second
)

// awaitBookings waits until the members have booked the questions that they counted for the old
// address. A later booking would find the account empty, and its questions would be free.
func (m *mover) awaitBookings(ctx context.Context) error {
	c := m.client
	deadline := c.conn.Now().Add(recoveryTimeout)
	for _, s := range m.open {
		if end := time.UnixMilli(s.state.ClosedMS).Add(bookingTimeout); end.After(deadline) {
			deadline = end
		}
	}
	if m.moved.NoWait {
		deadline = time.Time{}
	}

	for {
		if err := m.ledger.update(ctx); err != nil {
			return err
		}
		unbooked := m.unbooked()
		if unbooked == 0 {
			return nil
		}
		if !c.conn.Now().Before(deadline) {
			m.warnf("%d questions of %s have no paid receipt; `cerberus seal reconcile NAME` shows them",
				unbooked, m.moved.From)
			return nil
		}

		c.conn.Emit(ctx, base.Event{Phase: phases.WaitForBooking, Detail: fmt.Sprintf(
			"%d questions of the old key, until %s at the latest", unbooked,
			deadline.UTC().Format("15:04 UTC"))})
		if ctxtime.Sleep(ctx, bookingPause) != nil {
			return ctx.Err()
		}
	}
}

// unbooked returns the number of questions to seals with a price that are counted but not booked.
func (m *mover) unbooked() uint64 {
	return m.sumFamilies(func(s *sealMove, booked map[abi.Address]uint64) (questions uint64) {
		for member, count := range s.counts {
			questions += count - min(count, booked[member])
		}
		return questions
	})
}

// reserve returns the price of the questions that absent members may still book.
func (m *mover) reserve() typed.Amount {
	return typed.Amount(m.sumFamilies(func(s *sealMove, booked map[abi.Address]uint64) uint64 {
		var questions uint64
		for _, member := range s.absent() {
			questions += s.state.Spent[member].Questions - booked[member]
		}

		price, _ := typed.ParseAmount(s.seal.Price) // parseSeal has checked it.
		units, ok := order.Times(questions, uint64(price))
		if !ok {
			return moveSumMax
		}
		return units
	}))
}

// moveSumMax keeps the sums of [mover.sumFamilies] from overflowing. It exceeds any balance.
const moveSumMax = 1 << 62

// sumFamilies adds up a value over the open seals that have a price. A seal and its kept versions
// offer the same purchase, so only the highest of their values counts.
func (m *mover) sumFamilies(value func(*sealMove, map[abi.Address]uint64) uint64) (sum uint64) {
	highest := map[string]uint64{}
	for _, s := range m.open {
		if s.seal.Price != "" {
			highest[s.family] = max(highest[s.family], value(s, m.ledger.bookedRows(s.versions)))
		}
	}

	for _, v := range highest {
		sum = min(sum+min(v, moveSumMax), moveSumMax)
	}
	return sum
}

// A moveLedger follows the receipts of both accounts of a [Move]. The notes of its own reversals
// and issues identify them, so the units of an interrupted move need no state in the store.
type moveLedger struct {
	client *Client
	move   Move
	// next has the number of the first unread receipt of each account.
	next map[abi.Address]uint64

	// rows has the old address's invoiced questions.
	rows map[sealAtNode]uint64
	// issues are those to the old address, and reversed has the numbers of those that were reversed.
	issues   []*cerberusv1.Receipt
	reversed map[uint64]bool
	// The move has taken units from the old address, returned some, and issued some to the new one.
	taken, returned, issued typed.Amount
}

type sealAtNode struct {
	seal abi.Digest
	node abi.Address
}

func (l *moveLedger) note() string { return fmt.Sprintf("move %s to %s", l.move.From, l.move.To) }

// errCaughtUp ends a listing of receipts at the first one that is already known.
var errCaughtUp = errors.New("caught up")

// update reads the receipts since the last call. After an error, the ledger must not be used.
func (l *moveLedger) update(ctx context.Context) error {
	if l.next == nil {
		l.next, l.rows, l.reversed = map[abi.Address]uint64{}, map[sealAtNode]uint64{}, map[uint64]bool{}
	}

	for _, account := range []abi.Address{l.move.From, l.move.To} {
		first := l.next[account]
		req := &cerberusv1.ListReceiptsRequest{Address: account[:]}
		_, err := l.client.admin.BookedReceipts(ctx, req, func(r *cerberusv1.Receipt) error {
			if r.GetNumber() < first {
				return errCaughtUp
			}
			l.next[account] = max(l.next[account], r.GetNumber()+1)
			return l.add(account, r)
		})
		if err != nil && !errors.Is(err, errCaughtUp) {
			return err
		}
	}
	return nil
}

// add records a receipt of one of the two accounts.
func (l *moveLedger) add(account abi.Address, r *cerberusv1.Receipt) error {
	amount, err := typed.ParseAmount(cmp.Or(r.GetAmount(), "0"))
	if err != nil {
		return fmt.Errorf("%w: the amount of receipt %d: %w", client.ErrVerification, r.GetNumber(), err)
	}
	var moved typed.Amount
	if r.GetNote() == l.note() {
		moved = amount
	}

	is := func(address []byte) bool { return string(address) == string(account[:]) }
	issue := r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE && is(r.GetPayee())
	switch {
	case account == l.move.To:
		if issue {
			l.issued += moved
		}
	case issue:
		l.issues = append(l.issues, r)
		l.returned += moved
	case r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION && r.Corrects != nil &&
		is(r.GetPayer()):
		l.reversed[r.GetCorrects()] = true
		l.taken += moved
	case r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS && is(r.GetClient()) &&
		(amount > 0 || r.GetRefund() != 0): // A second member's signatures have no price.
		var at sealAtNode
		copy(at.seal[:], r.GetModuleDigest())
		copy(at.node[:], r.GetNode())
		l.rows[at] += r.GetWork() / order.SealWork
	}
	return nil
}

// bookedRows returns the old address's invoiced questions to some seals, by node.
func (l *moveLedger) bookedRows(seals map[abi.Digest]bool) map[abi.Address]uint64 {
	booked := map[abi.Address]uint64{}
	for at, rows := range l.rows {
		if seals[at.seal] {
			booked[at.node] += rows
		}
	}
	return booked
}

// oldAccount returns the account of the old address, and its free units.
func (l *moveLedger) oldAccount(ctx context.Context) (*cerberusv1.Purse, typed.Amount, error) {
	purse, err := l.client.client.Account(ctx, l.move.From)
	if err != nil {
		return nil, 0, err
	}
	free, err := typed.ParseAmount(cmp.Or(purse.GetFree(), "0"))
	if err != nil {
		return nil, 0, fmt.Errorf("%w: the balance of %s: %w", client.ErrVerification, l.move.From, err)
	}
	return purse, free, nil
}

// moveUnits transfers the free units of the old address, except for a reserve.
//
// An issue can be reversed only once, so a partial reversal would leave the reserve out of reach.
// The whole balance is taken instead, and the reserve is returned in a new issue, which the next
// attempt can reverse. Units are issued only after they were taken, so a failure creates none.
func (l *moveLedger) moveUnits(ctx context.Context, reserve typed.Amount) error {
	l.client.conn.Emit(ctx, base.Event{Phase: "move the units"})
	if err := l.update(ctx); err != nil {
		return err
	}
	_, free, err := l.oldAccount(ctx)
	if err != nil {
		return err
	}

	pending := l.taken - min(l.taken, l.returned+l.issued)
	if free > reserve {
		taken, err := l.reverseIssues(ctx, free)
		if err != nil {
			return err
		}
		free, pending = free-taken, pending+taken
	}

	returned := min(pending, reserve-min(reserve, free))
	if err := l.issue(ctx, l.move.From, returned); err != nil {
		return err
	}
	return l.issue(ctx, l.move.To, pending-returned)
}

// reverseIssues takes up to limit units from the old address, and returns their amount. The newest
// issues come first, because the cluster deletes old receipts.
func (l *moveLedger) reverseIssues(
	ctx context.Context, limit typed.Amount,
) (taken typed.Amount, _ error) {
	slices.SortFunc(l.issues, func(a, b *cerberusv1.Receipt) int {
		return cmp.Compare(b.GetNumber(), a.GetNumber())
	})

	for _, issue := range l.issues {
		issued, _ := typed.ParseAmount(issue.GetAmount()) // add has checked it.
		amount := min(issued, limit-taken)
		if amount == 0 || l.reversed[issue.GetNumber()] {
			continue
		}
		if err := l.reverse(ctx, issue.GetNumber(), amount); err != nil {
			return 0, err
		}
		taken += amount
	}
	return taken, nil
}

func (l *moveLedger) reverse(ctx context.Context, issue uint64, amount typed.Amount) error {
	booked, err := l.client.admin.Booked(ctx,
		&cerberusv1.GetReceiptRequest{Which: &cerberusv1.GetReceiptRequest_Number{Number: issue}})
	if err != nil {
		return err
	}
	proof, err := booked.Reversal()
	if err != nil {
		return err
	}

	_, err = l.client.admin.CorrectUnits(ctx, &cerberusv1.CorrectUnitsRequest{
		Receipt: issue, Note: l.note(), Reversal: proof,
		Takings: []*cerberusv1.Taking{{From: l.move.From[:], Amount: amount.String()}},
	})
	return err
}

func (l *moveLedger) issue(ctx context.Context, to abi.Address, amount typed.Amount) error {
	if amount == 0 {
		return nil
	}
	_, err := l.client.admin.IssueUnits(ctx,
		&cerberusv1.IssueUnitsRequest{To: to[:], Amount: amount.String(), Note: l.note()})
	return err
}

package billing

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// Pool is the [Buyer.Client] of the accounts that have no quota of their own.
	Pool = "anybody"
	// settledNote marks a reversal that takes back the units for rows without a receipt.
	settledNote = "uninvoiced rows"
)

// A Buyer compares the counts of one account with its invoices and its balance.
type Buyer struct {
	Client string `json:"client"`
	Quota  int64  `json:"quota"`
	// Counted is the members' count of rows, and Invoiced the total of the exports, which excludes
	// the Refunded rows. Unchecked rows were booked by nodes that have not reported their counts.
	Counted   int64 `json:"counted"`
	Invoiced  int64 `json:"invoiced"`
	Refunded  int64 `json:"refunded"`
	Unchecked int64 `json:"unchecked"`
	// Difference is Counted + Unchecked - Invoiced - Refunded.
	Difference int64 `json:"difference"`
	// Unused is the rest of the quota, and Needed its price. The pool has no Balance.
	Unused      int64    `json:"unused"`
	Needed      string   `json:"needed,omitempty"`
	Balance     string   `json:"balance,omitempty"`
	MissingRole bool     `json:"missing_role"`
	Repairs     []string `json:"repairs"`

	// issues can still be reversed, newest first, and settled has been taken back under settledNote.
	issues  []*cerberusv1.Receipt
	settled typed.Amount
	// shared reports that the account pays for another, or another for it.
	shared bool
}

// A Reconciliation compares the reports of a seal's members with the cluster's receipts.
type Reconciliation struct {
	// Incomplete lists the reasons for which counts or receipts are missing.
	Incomplete []string

	author string
	buyers map[string]*Buyer
	seals  SealNames
	// reported has the pairs of member and seal whose counts are included, as in a [Question].
	reported map[[2]string]bool
}

// NewReconciliation returns an empty comparison for an author.
func NewReconciliation(author abi.Address) *Reconciliation {
	return &Reconciliation{
		Incomplete: []string{}, author: author.String(), buyers: map[string]*Buyer{Pool: {Client: Pool}},
		seals: SealNames{}, reported: map[[2]string]bool{},
	}
}

// Covers reports whether the receipts of a seal belong to the comparison.
func (r *Reconciliation) Covers(s *client.Seal) bool {
	return r.seals[order.SealSubject(s.Author, s.Name)] != ""
}

// Add includes a member's report about a seal, and with quotas also the seal's quotas. A sale
// raises those of all versions alike, so the highest one is the number of rows sold.
func (r *Reconciliation) Add(s *client.Seal, u publish.SealUsage, quotas bool) {
	id, member := order.SealSubject(s.Author, s.Name), u.Member.String()
	if r.seals[id] = s.Name; u.Err != nil {
		r.lacks(fmt.Sprintf("member %s did not report: %v", member, u.Err))
		return
	}
	if quotas {
		r.buyers[Pool].Quota = max(r.buyers[Pool].Quota, int64(u.Quotas.Anybody))
		for account, n := range u.Quotas.Accounts {
			r.buyer(account).Quota = max(r.buyer(account).Quota, int64(n))
		}
	}
	if r.reported[[2]string{member, digestText(id[:])}] {
		return // The report about another name had the same counts.
	}
	for _, id := range u.Seals {
		r.seals[id], r.reported[[2]string{member, digestText(id[:])}] = s.Name, true
	}
	for account, n := range u.Asked {
		r.buyer(account).Counted += int64(n)
	}
}

func (r *Reconciliation) buyer(account abi.Address) *Buyer {
	name := account.String()
	if account.IsZero() {
		name = Pool
	}
	r.buyers[name] = cmp.Or(r.buyers[name], &Buyer{Client: name})
	return r.buyers[name]
}

func (r *Reconciliation) lacks(reason string) {
	if !slices.Contains(r.Incomplete, reason) {
		r.Incomplete = append(r.Incomplete, reason)
	}
}

// Buyers reads the receipts, and returns the comparison sorted by account, without the author. It
// must be called once, after all reports were added.
func (r *Reconciliation) Buyers(ctx context.Context, receipts Receipts) ([]*Buyer, error) {
	if len(r.reported) == 0 {
		return nil, fmt.Errorf("no member has reported its counts (%s); retry when one responds, or "+
			"after a restore run `cerberus seal set` first", strings.Join(r.Incomplete, "; "))
	}
	e := Export{Name: func(address string) string { return address }, seals: r.seals}
	// Each lists some receipts twice, and a reversal before its issue.
	seen := map[uint64]bool{}
	e.Receipts = func(
		ctx context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
	) (uint64, error) {
		oldest, err := receipts(ctx, req, func(receipt *cerberusv1.Receipt) error {
			r.noteIssue(receipt, seen)
			return each(receipt)
		})
		if oldest > 0 {
			r.lacks(fmt.Sprintf("the cluster no longer has the receipts before number %d", oldest))
		}
		return oldest, err
	}
	unbounded := time.UnixMilli(0)
	err := e.Each(ctx, new(cerberusv1.ListReceiptsRequest), unbounded, unbounded, r.noteRows)
	delete(r.buyers, r.author)
	list := []*Buyer{}
	for _, name := range slices.Sorted(maps.Keys(r.buyers)) {
		b := r.buyers[name]
		b.Difference = b.Counted + b.Unchecked - b.Invoiced - b.Refunded
		b.Unused, b.Repairs = max(0, b.Quota-b.Counted-b.Unchecked), []string{}
		if b.Quota != 0 || b.Counted != 0 || b.Invoiced != 0 {
			list = append(list, b)
		}
	}
	return list, err
}

func (r *Reconciliation) noteRows(q *Question) error {
	if q.Rows == 0 || q.Client == r.author {
		return nil
	}
	b := cmp.Or(r.buyers[q.Client], r.buyers[Pool])
	if payer := r.buyers[q.Payer]; q.Payer != q.Client && q.Payer != "" {
		b.shared, cmp.Or(payer, b).shared = true, true
	}
	if b.Invoiced += q.Rows; q.Rows < 0 {
		b.Refunded -= q.Rows
	} else if !r.reported[[2]string{q.Node, q.Version}] {
		b.Unchecked += q.Rows
		r.lacks("node " + q.Node + " has booked rows, but its counts are missing")
	}
	return nil
}

// noteIssue records an issue of units or its reversal, unless the issue's number is in seen.
func (r *Reconciliation) noteIssue(receipt *cerberusv1.Receipt, seen map[uint64]bool) {
	if IsReversal(receipt) && !seen[receipt.GetCorrects()] {
		seen[receipt.GetCorrects()] = true
		amount, _ := typed.ParseAmount(receipt.GetAmount()) // An invalid one settles nothing.
		if b := r.buyers[AddressText(receipt.GetPayer())]; b != nil && receipt.GetNote() == settledNote {
			b.settled += amount
		}
	}
	if receipt.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE && !seen[receipt.GetNumber()] {
		seen[receipt.GetNumber()] = true
		if b := r.buyers[AddressText(receipt.GetPayee())]; b != nil {
			b.issues = append(b.issues, receipt)
		}
	}
}

// Advise compares a buyer's balance with its unused quota, and sets the commands that repair a
// difference. They move units only if the comparison is complete, and take back no more than the
// uninvoiced rows cost, because the rest of the balance may be for another seal.
func (r *Reconciliation) Advise(b *Buyer, price, balance typed.Amount, hasRole bool) {
	repair := func(format string, args ...any) {
		b.Repairs = append(b.Repairs, "cerberus "+fmt.Sprintf(format, args...))
	}
	if b.Balance, b.MissingRole = balance.String(), !hasRole && b.Unused > 0; b.MissingRole {
		repair("role grant %s client", b.Client)
	}
	cost, ok := order.Times(uint64(b.Unused), uint64(price))
	if !ok {
		return
	}
	needed := typed.Amount(cost)
	if b.Needed = needed.String(); len(r.Incomplete) > 0 || b.Difference < 0 || b.shared {
		return
	}
	if balance < needed {
		repair("network issue %s %s", b.Client, needed-balance)
		return
	}
	unpaid, ok := order.Times(uint64(b.Difference), uint64(price))
	excess := min(balance-needed, max(typed.Amount(unpaid), b.settled)-b.settled)
	for _, issue := range b.issues {
		issued, _ := typed.ParseAmount(issue.GetAmount()) // An invalid one is skipped.
		if amount := min(excess, issued); ok && amount > 0 {
			repair("account correct %d --amount %s --note %q", issue.GetNumber(), amount, settledNote)
			excess -= amount
		}
	}
}

package billing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// StateCalls is the state of a row for the calls of a session.
	StateCalls = "calls"
	// StateCorrected is the state of a row for units that an admin returned to a payer.
	StateCorrected = "corrected"

	stateDone     = "done"
	proofAccepted = "accepted"
)

// Question is a question or a session of calls that ended, or a correction of its payment, as a
// row. The order of its members is that of the columns.
type Question struct {
	Ended   string `json:"ended"`
	Receipt uint64 `json:"receipt"`
	Task    string `json:"task"`
	Brain   string `json:"brain"`
	Version string `json:"version"`
	Client  string `json:"client"`
	Payer   string `json:"payer"`
	Node    string `json:"node"`
	Region  string `json:"region"`
	// State is done, failed, cancelled, calls or corrected. Reason is why the payer has the price
	// back, or not_covered for calls that were not paid in full.
	State  string `json:"state"`
	Reason string `json:"reason"`
	// Proof is "accepted" or "none".
	Proof string `json:"proof"`
	Work  uint64 `json:"work"`
	Shares
	// Rows is the number of questions to a seal that Price is for; see [SealNames.Sold]. It is
	// negative in a correction.
	Rows int64 `json:"rows"`

	// Refunded reports whether the row counts as a refunded question. A payment that was taken back
	// from two accounts has two rows of corrections, and counts once.
	Refunded bool `json:"-"`
}

// Shares are a price and who got how much of it.
type Shares struct {
	Price        Quantity `json:"price"`
	ToMiner      Quantity `json:"to_miner"`
	ToValidators Quantity `json:"to_validators"`
	ToOwner      Quantity `json:"to_owner"`
	ToFund       Quantity `json:"to_fund"`
}

// All returns them in the order of the columns.
func (s *Shares) All() []*Quantity {
	return []*Quantity{&s.Price, &s.ToMiner, &s.ToValidators, &s.ToOwner, &s.ToFund}
}

// Receipts gives every receipt that a request asks for to the caller, newest first.
type Receipts = func(
	context.Context, *cerberusv1.ListReceiptsRequest, func(*cerberusv1.Receipt) error,
) (oldest uint64, err error)

// Names provides the names of modules, seals and nodes; an admin.Client does.
type Names interface {
	Brains(ctx context.Context) ([]*cerberusv1.Brain, error)
	Nodes(ctx context.Context) ([]*cerberusv1.Node, error)
	SealNames(ctx context.Context) (map[abi.Digest]string, error)
}

// Export makes rows of receipts.
type Export struct {
	// Receipts lists them.
	Receipts Receipts
	// Name returns what people call an address.
	Name func(address string) string
	// Silent has the addresses of the nodes that were not responding during [Export.Learn].
	Silent []string

	// brains and versions have the names of modules, regions those of nodes.
	brains, versions, regions map[string]string
	seals                     SealNames
}

// Learn fetches the names of modules, seals and nodes.
func (e *Export) Learn(ctx context.Context, o Names) error {
	e.brains, e.versions = make(map[string]string), make(map[string]string)
	e.regions = make(map[string]string)
	brains, err := o.Brains(ctx)
	if err != nil {
		return err
	}
	for _, b := range brains {
		for _, v := range b.GetVersions() {
			digest := digestText(v.GetModuleDigest())
			e.brains[digest], e.versions[digest] = b.GetName(), v.GetVersion()
		}
	}
	if e.seals, err = o.SealNames(ctx); err != nil {
		return err
	}
	for id, name := range e.seals {
		// A session can span editions, so its receipt names none. The digest tells authors apart.
		digest := digestText(id[:])
		e.brains[digest], e.versions[digest] = name, digest
	}
	nodes, err := o.Nodes(ctx)
	for _, n := range nodes {
		address := AddressText(n.GetAddress())
		e.regions[address] = n.GetRegion()
		if !n.GetAlive() {
			e.Silent = append(e.Silent, address)
		}
	}
	return err
}

// Each calls take for every question that ended from one moment to another, newest first, and then
// for every correction that was booked in that time.
func (e *Export) Each(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest, from, until time.Time,
	take func(*Question) error,
) error {
	req.FromMs, req.UntilMs = from.UnixMilli(), until.UnixMilli()
	var found Corrections
	_, err := e.Receipts(ctx, req, func(r *cerberusv1.Receipt) error {
		if found.Note(r); !IsWork(r) {
			return nil
		}
		q := e.question(r)
		for _, amount := range q.All() {
			if _, err := amount.Units(); err != nil {
				return err
			}
		}
		return take(q)
	})
	if err != nil {
		return err
	}
	list, err := found.Resolve(ctx, e.Receipts, req.GetAddress())
	if err != nil {
		return err
	}
	for _, c := range list {
		if err := take(e.correction(c)); err != nil {
			return err
		}
	}
	return nil
}

// correction returns a row with negative amounts, which names the corrected question.
func (e *Export) correction(c *Correction) *Question {
	q := e.question(c.Receipt)
	q.Task, q.Brain, q.Version = "", "", ""
	if c.Paid != nil {
		q = e.question(c.Paid)
	}
	q.Ended, q.Receipt = TimeText(c.Receipt.GetEndedMs()), c.Receipt.GetNumber()
	q.Payer = e.person(c.Receipt, c.Receipt.GetPayee())
	q.State, q.Reason, q.Proof, q.Work, q.Refunded = StateCorrected, StateCorrected, "none", 0, c.First
	if q.Shares, q.Rows = c.Shares(), -q.Rows; !c.First {
		q.Rows = 0
	}
	return q
}

// erased stands where a name was erased from a receipt.
const erased = "erased"

// person returns the name of one of a receipt's addresses.
func (e *Export) person(r *cerberusv1.Receipt, address []byte) string {
	if len(address) == 0 && r.GetErased() {
		return erased
	}
	return e.Name(AddressText(address))
}

func (e *Export) question(r *cerberusv1.Receipt) *Question {
	module := digestText(r.GetModuleDigest())
	b := &Question{
		Ended: TimeText(r.GetEndedMs()), Receipt: r.GetNumber(), Task: fmt.Sprintf("%x", r.GetTask()),
		Brain: e.brains[module], Version: e.versions[module], Client: e.person(r, r.GetClient()),
		Payer: e.person(r, r.GetPayer()), Node: e.Name(AddressText(r.GetNode())),
		Region: e.regions[AddressText(r.GetNode())], State: "failed", Reason: RefundWord(r.GetRefund()),
		Proof: "none", Work: r.GetWork(), Shares: Shares{
			QuantityOf(r.GetAmount()), QuantityOf(r.GetToMiner()), QuantityOf(r.GetToValidators()),
			QuantityOf(r.GetToOwner()), QuantityOf(r.GetToFund()),
		},
	}
	if b.Brain == "" { // it is retired
		b.Brain, b.Version = fmt.Sprint(r.GetBrain()), module
	}
	switch {
	case IsCalls(r):
		b.State, b.Task = StateCalls, ""
	case r.GetDone():
		b.State = stateDone
	case r.GetRefund() == cerberusv1.RefundReason_REFUND_REASON_CANCELLED:
		b.State = "cancelled"
	}
	if r.GetProven() {
		b.Proof = proofAccepted
	}
	_, b.Rows = e.seals.Sold(r)
	b.Refunded = b.Reason != "" && !IsCalls(r)
	return b
}

// Days gives the questions of a month to the caller, a day at a time and the oldest first: a month
// may be long.
func (e *Export) Days(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest, m Month, now time.Time,
	take func([]*Question) error,
) error {
	for day := m.Begin; day.Before(m.End); {
		var list []*Question
		next := day.AddDate(0, 0, 1)
		if next.After(now) {
			next = m.End // log time may be ahead of this machine's clock
		}
		err := e.Each(ctx, req, day, next, func(q *Question) error {
			list = append(list, q)
			return nil
		})
		if err != nil {
			return err
		}
		day = next
		slices.SortFunc(list, func(a, b *Question) int { return cmp.Compare(a.Receipt, b.Receipt) })
		if err := take(list); err != nil {
			return err
		}
	}
	return nil
}

// Heads are the names of the columns of [Question.Cells].
func Heads() []string {
	return []string{
		"ended", "receipt", "task", "brain", "version", "client", "payer", "node", "region", "state",
		"reason", "proof", "work", "price", "to_miner", "to_validators", "to_owner", "to_fund", "rows",
	}
}

// Cells are a row for spreadsheets.
func (q *Question) Cells() []any {
	ended := strings.TrimSuffix(strings.Replace(q.Ended, "T", " ", 1), "Z")
	return []any{
		ended, q.Receipt, q.Task, q.Brain, q.Version, q.Client, q.Payer, q.Node, q.Region, q.State,
		q.Reason, q.Proof, q.Work, q.Price, q.ToMiner, q.ToValidators, q.ToOwner, q.ToFund, q.Rows,
	}
}

func digestText(d []byte) string { return fmt.Sprintf("sha256:%x", d) }

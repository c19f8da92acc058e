package billing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Cluster provides the accounts and receipts of a statement; admin.Client implements it.
type Cluster interface {
	Account(ctx context.Context, who abi.Address) (*cerberusv1.Purse, error)
	BookedReceipts(
		ctx context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
	) (oldest uint64, err error)
	SealNames(ctx context.Context) (map[abi.Digest]string, error)
}

// statementTries is how often an account is looked at that changes at the same moment.
const statementTries = 5

// errMoved says that receipts and account do not fit, perhaps because something was booked between.
var errMoved = fmt.Errorf("%w: the account", client.ErrVerification)

// Settled makes the statement of a month, once more if units moved while it did.
func Settled(
	ctx context.Context, c Cluster, who abi.Address, m Month,
) (s *Statement, err error) {
	seals, _ := c.SealNames(ctx) // A seal without a name is listed by its slot.
	for range statementTries {
		s = &Statement{Account: who.String(), Month: m.String(), Span: m, who: who, seals: seals}
		var purse *cerberusv1.Purse
		if purse, err = c.Account(ctx, who); err != nil {
			return nil, err
		}
		var oldest uint64
		req := &cerberusv1.ListReceiptsRequest{Address: who[:]}
		if oldest, err = c.BookedReceipts(ctx, req, s.take); err != nil {
			return nil, err
		}
		if err = s.close(purse, oldest > 0); !errors.Is(err, errMoved) {
			return s, err
		}
	}
	return nil, err
}

// Statement is what an account had, got and spent in a month. Its JSON is that of
// `cerberus account statement`.
type Statement struct {
	Account string `json:"account"`
	Month   string `json:"month"`
	// Opening is what the account had when the month began, Closing when it ended, or now.
	Opening Quantity `json:"opening"`
	Rows    []Moved  `json:"rows"`
	Closing Quantity `json:"closing"`
	// Complete tells that the cluster has all receipts since the first, and that they add up.
	Complete bool `json:"complete"`

	// Span is the month.
	Span Month `json:"-"`

	who   abi.Address
	seals SealNames
	// before, within and after are the sums of receipts, in micro-units.
	before, within, after int64
}

// Moved is a movement of units.
type Moved struct {
	Time    string `json:"time"`
	Receipt uint64 `json:"receipt"`
	Kind    string `json:"kind"`
	// What tells it in words.
	What string `json:"what"`
	Task string `json:"task,omitempty"`
	// Reason is why a price came back, or not_covered for calls that were not paid in full.
	Reason string `json:"refund,omitempty"`
	Note   string `json:"note,omitempty"`
	// Seal and Rows are the results of [SealNames.Sold], and Payer has paid for those rows.
	Seal  string `json:"seal,omitempty"`
	Rows  int64  `json:"rows,omitempty"`
	Payer string `json:"payer,omitempty"`
	// Amount is below zero for what the account spent, Balance what it had then.
	Amount  string   `json:"amount"`
	Balance Quantity `json:"balance"`

	// Booked is the receipt itself.
	Booked *cerberusv1.Receipt `json:"-"`

	micro int64
}

// take adds a receipt; they come newest first.
func (s *Statement) take(r *cerberusv1.Receipt) error {
	micro, err := effect(r, s.who)
	if err != nil {
		return err
	}
	switch at := time.UnixMilli(r.GetEndedMs()); {
	case at.Before(s.Span.Begin):
		s.before += micro
	case !at.Before(s.Span.End):
		s.after += micro
	default:
		s.within += micro
		if micro != 0 || r.GetRefund() != 0 || !IsWork(r) {
			s.Rows = append(s.Rows, s.newMoved(r, micro))
		}
	}
	return nil
}

// effect returns what a receipt did to all that an account has.
func effect(r *cerberusv1.Receipt, who abi.Address) (int64, error) {
	var sum int64
	var errs error
	add := func(whose []byte, amount string, sign int64) {
		if string(whose) != string(who[:]) || amount == "" {
			return
		}
		a, err := Quantity(amount).Units()
		errs = errors.Join(errs, err)
		sum += sign * int64(a)
	}
	switch r.GetKind() {
	case cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS,
		cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY:
		add(r.GetPayer(), r.GetAmount(), -1)
		add(r.GetPayee(), r.GetToMiner(), 1)
		add(r.GetOwner(), r.GetToOwner(), 1)
	case cerberusv1.ReceiptKind_RECEIPT_KIND_STAKE, cerberusv1.ReceiptKind_RECEIPT_KIND_RELEASE:
		// The units stay the account's.
	default:
		add(r.GetPayer(), r.GetAmount(), -1)
		add(r.GetPayee(), r.GetAmount(), 1)
	}
	return sum, errs
}

// close finds the balances, and compares what receipts say with what the account has. gone tells
// that old receipts are.
func (s *Statement) close(purse *cerberusv1.Purse, gone bool) error {
	now, err := balance(purse)
	if err != nil {
		return err
	}
	s.Complete = !gone
	if sum := s.before + s.within + s.after; s.Complete && sum != now {
		return fmt.Errorf("%w has %s units, but its receipts add up to %s; an account that was erased "+
			"from receipts has no statement", errMoved, signed(now), signed(sum))
	}
	at := now - s.after - s.within
	s.Opening = Quantity(signed(at))
	slices.Reverse(s.Rows)
	for i := range s.Rows {
		at += s.Rows[i].micro
		if at < 0 {
			return fmt.Errorf("%w had a negative balance after receipt %d", errMoved, s.Rows[i].Receipt)
		}
		s.Rows[i].Balance = Quantity(signed(at))
	}
	if at != now-s.after {
		return fmt.Errorf("%w does not add up", errMoved)
	}
	s.Closing = Quantity(signed(at))
	return nil
}

// balance is everything that an account has, in micro-units.
func balance(p *cerberusv1.Purse) (sum int64, err error) {
	for _, part := range []string{
		p.GetFree(), p.GetHeld(), p.GetBonded(), p.GetLocked(), p.GetOpen(),
	} {
		a, partErr := QuantityOf(part).Units()
		err = errors.Join(err, partErr)
		sum += int64(a)
	}
	return sum, err
}

// signed writes micro-units that may be below zero.
func signed(micro int64) string {
	if micro < 0 {
		return "-" + typed.Amount(-micro).String()
	}
	return typed.Amount(micro).String()
}

func (s *Statement) newMoved(r *cerberusv1.Receipt, micro int64) Moved {
	m := Moved{
		Time: TimeText(r.GetEndedMs()), Receipt: r.GetNumber(), Kind: KindWord(r.GetKind()),
		Reason: RefundWord(r.GetRefund()), Note: r.GetNote(), Amount: signed(micro), micro: micro,
		Booked: r,
		What:   movedText(r, s.who),
	}
	if m.Seal, m.Rows = s.seals.Sold(r); m.Seal != "" {
		m.Payer = AddressText(r.GetPayer())
		m.What = soldText(r, s.who, m)
	}
	if r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_TASK {
		m.Task = fmt.Sprintf("%x", r.GetTask())
	}
	return m
}

// movedText tells a movement in words, as its account sees it.
func movedText(r *cerberusv1.Receipt, who abi.Address) string {
	other := func(b []byte) string {
		if len(b) == 0 {
			return "somebody whose name was erased"
		}
		return AddressText(b)
	}
	spent := string(r.GetPayer()) == string(who[:])
	switch r.GetKind() {
	case cerberusv1.ReceiptKind_RECEIPT_KIND_TASK:
		if r.GetRefund() != cerberusv1.RefundReason_REFUND_REASON_UNSPECIFIED {
			return fmt.Sprintf("question to Brain %d, price given back: %s", r.GetBrain(),
				client.RefundText(r.GetRefund()))
		}
		return workText(r, who, "question to", "answer of")
	case cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS:
		if r.GetRefund() == cerberusv1.RefundReason_REFUND_REASON_NOT_COVERED {
			return callsText(r, who) + ", not fully covered"
		}
		return callsText(r, who)
	case cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE:
		return "given by an admin"
	case cerberusv1.ReceiptKind_RECEIPT_KIND_SEND:
		if spent {
			return "sent to " + other(r.GetPayee())
		}
		return "sent by " + other(r.GetPayer())
	case cerberusv1.ReceiptKind_RECEIPT_KIND_BURN:
		return fmt.Sprintf("%s units burnt for Brain %d", QuantityOf(r.GetAmount()), r.GetBrain())
	case cerberusv1.ReceiptKind_RECEIPT_KIND_STAKE:
		return fmt.Sprintf("%s units staked for Brain %d", QuantityOf(r.GetAmount()), r.GetBrain())
	case cerberusv1.ReceiptKind_RECEIPT_KIND_RELEASE:
		return fmt.Sprintf("%s units back from Brain %d", QuantityOf(r.GetAmount()), r.GetBrain())
	case cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION:
		if IsReversal(r) {
			return fmt.Sprintf("an admin reversed the issue of receipt %d", r.GetCorrects())
		}
		return "an admin undid a payment"
	case cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING:
		if IsRerunPay(r) {
			return fmt.Sprintf("answer of Brain %d checked by pool %s", r.GetBrain(),
				AddressText(r.GetNode()))
		}
		return "part of a day's validating"
	case cerberusv1.ReceiptKind_RECEIPT_KIND_FORFEIT:
		return fmt.Sprintf("wrong result for Brain %d: stake forfeited from the bond of pool %s",
			r.GetBrain(), AddressText(r.GetNode()))
	case cerberusv1.ReceiptKind_RECEIPT_KIND_CONTRIBUTION:
		if r.GetRefund() == cerberusv1.RefundReason_REFUND_REASON_CANCELLED {
			return "withdrawal from a study"
		}
		return "contribution to a study"
	case cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY:
		if spent {
			return "pay for a study's contributor " + other(r.GetPayee())
		}
		return "pay from a study of " + other(r.GetPayer())
	default:
		return KindWord(r.GetKind())
	}
}

// soldText describes the questions to a seal, with the parts that an account has in them.
func soldText(r *cerberusv1.Receipt, who abi.Address, m Moved) string {
	text := fmt.Sprintf("%d questions to %s", m.Rows, m.Seal)
	if m.Rows == 1 {
		text = "1 question to " + m.Seal
	}
	if m.Payer != "" && m.Payer != AddressText(who[:]) {
		text += ", paid by " + m.Payer
	}
	if string(r.GetOwner()) == string(who[:]) {
		text += fmt.Sprintf("; %s as its author", QuantityOf(r.GetToOwner()))
	}
	if string(r.GetPayee()) == string(who[:]) {
		text += fmt.Sprintf("; %s for node %s", QuantityOf(r.GetToMiner()), AddressText(r.GetNode()))
	}
	if r.GetRefund() == cerberusv1.RefundReason_REFUND_REASON_NOT_COVERED {
		text += ", not fully covered"
	}
	return text
}

// callsText describes calls from the side of an account, which may be a client that did not pay.
func callsText(r *cerberusv1.Receipt, who abi.Address) string {
	return cmp.Or(workText(r, who, "calls to", "calls served for"),
		fmt.Sprintf("calls to Brain %d", r.GetBrain()))
}

// workText lists the roles of an account in a receipt of work. paid and served precede the Brain in
// the texts of the payer and the payee.
func workText(r *cerberusv1.Receipt, who abi.Address, paid, served string) string {
	about := fmt.Sprintf(" Brain %d", r.GetBrain())
	var parts []string
	if string(r.GetPayer()) == string(who[:]) {
		parts = append(parts, paid+about)
	}
	if string(r.GetPayee()) == string(who[:]) {
		by := " computed by " // a task's receipt does not tell a node from a pool
		if IsCalls(r) {
			by = " on node "
		}
		parts = append(parts, served+about+by+AddressText(r.GetNode()))
	}
	if string(r.GetOwner()) == string(who[:]) {
		parts = append(parts, "your part as owner of"+about)
	}
	return strings.Join(parts, "; ")
}

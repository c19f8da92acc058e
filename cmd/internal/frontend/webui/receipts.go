package webui

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// monthsShown is how far back months can be chosen: receipts are kept for 400 days.
	monthsShown = 14
	// receiptsMax bounds the receipts that are summed during a page request.
	receiptsMax = 20_000
	// accountsWait is how long a page waits for sums that are there at once for most people.
	accountsWait = time.Second
)

// monthView has the sums of a month.
type monthView struct {
	Name    string
	BeginMS int64
	Brains  []brainSum
	// Capped tells that only the latest receipts are in the sums.
	Capped bool
	// Units tells that the cluster has units.
	Units bool
	// Bonded reports whether any Brain has a sum for AsValidator or Forfeited.
	Bonded bool
}

// brainSum is this account's spending on a Brain in a month and its number of questions,
// less the corrections that were booked in that month.
type brainSum struct {
	Number uint32
	Name   string
	// Asked counts the account's own questions. Work and Paid are their total work and cost.
	Asked, Work uint64
	Paid        billing.Quantity
	// AsNode is the account's pay for mining, and AsOwner its share as the Brain's owner.
	AsNode, AsOwner billing.Quantity
	// AsValidator is the pay of its bonded validators, and Forfeited the stakes that its pools lost.
	AsValidator, Forfeited billing.Quantity
}

// receiptsView is the page with the receipts of a month.
type receiptsView struct {
	Name    string
	BeginMS int64
	Months  []monthChoice
	Job     jobView
}

// accounts holds the totals of a month's receipts.
type accounts struct {
	// Read counts the receipts that were read so far.
	Read    int
	Trouble *trouble

	monthView

	// Statement is nil where there are no units.
	Statement *billing.Statement
	Moved     []movement
	// Hidden is how many movements are not shown.
	Hidden int
}

type monthChoice struct {
	Name    string
	BeginMS int64
	Chosen  bool
}

// movement is a movement of units with its words.
type movement struct {
	billing.Moved

	TimeMS int64
	Words  string
}

func (s *Server) showReceipts(v *visit) (part, error) {
	now := s.guard.now()
	month, err := billing.ParseMonth(v.URL.Query().Get("month"), now)
	if err != nil { // a stale or edited URL
		month, err = billing.ParseMonth("", now)
	}
	if err != nil {
		return part{}, err
	}
	out := receiptsView{Name: month.String(), BeginMS: month.Begin.UnixMilli()}
	this := time.Date(now.UTC().Year(), now.UTC().Month(), 1, 0, 0, 0, 0, time.UTC)
	for i := range monthsShown {
		m := billing.Month{Begin: this.AddDate(0, -i, 0)}
		out.Months = append(out.Months, monthChoice{
			m.String(), m.Begin.UnixMilli(), m.Begin.Equal(month.Begin),
		})
	}
	about := "receipts of " + out.Name + " in " + v.lang
	j := s.jobs.latest(about)
	if j == nil || j.ended() {
		s.jobs.drop("receipts of ") // only one month is shown at a time
		j = s.begin(about, "accounts", accounts{}, func(ctx context.Context, j *job) {
			sums, err := s.accounts(ctx, j, month, v.lang)
			if err != nil {
				why := s.explain(v.lang, err)
				sums.Trouble = &why
			}
			j.show(sums)
		})
		j.change(func() { j.seen = true }) // do not delay the idle timeout
	}
	out.Job = j.wait(v.Context(), accountsWait)
	return part{template: "receipts", data: out}, nil
}

// accounts adds up a month. An account can have many receipts: j tells how many were read.
func (s *Server) accounts(
	ctx context.Context, j *job, month billing.Month, lang string,
) (out accounts, err error) {
	brains, err := s.units.Brains(ctx)
	if err != nil {
		return out, err
	}
	if out.monthView, err = s.month(ctx, month, brains); err != nil || !out.Units {
		return out, err
	}
	told := &counted{treasury: s.units, job: j}
	out.Statement, err = billing.Settled(ctx, told, s.units.Address(), month)
	if err != nil {
		return out, err
	}
	rows := out.Statement.Rows
	out.Hidden = max(0, len(rows)-rowsMax)
	for _, m := range rows[out.Hidden:] {
		out.Moved = append(out.Moved, movement{m, m.Booked.GetEndedMs(), s.moved(lang, m)})
	}
	return out, nil
}

// counted is a cluster that tells a job how many receipts were read.
type counted struct {
	treasury

	job *job
}

// BookedReceipts implements [billing.Cluster].
func (c *counted) BookedReceipts(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
) (uint64, error) {
	read := 0
	return c.treasury.BookedReceipts(ctx, req, func(r *cerberusv1.Receipt) error {
		if read++; read%1000 == 0 {
			c.job.show(accounts{Read: read})
		}
		return each(r)
	})
}

// saveReceipts returns the questions of a month as a table for spreadsheets.
func (s *Server) saveReceipts(w http.ResponseWriter, r *http.Request) {
	var table bytes.Buffer
	if err := s.writeReceipts(r.Context(), &table, r.PathValue("month")); err != nil {
		s.refuse(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	_, _ = w.Write(table.Bytes())
}

func (s *Server) writeReceipts(ctx context.Context, out io.Writer, name string) error {
	now, who := s.guard.now(), s.units.Address()
	month, err := billing.ParseMonth(name, now)
	if err != nil {
		return fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	e := billing.Export{
		Receipts: s.units.BookedReceipts, Name: func(address string) string { return address },
	}
	if err := e.Learn(ctx, s.units); err != nil {
		return err
	}
	sheet := billing.NewSheet(out, ',', billing.Heads()...)
	err = e.Days(ctx, &cerberusv1.ListReceiptsRequest{Address: who[:]}, month, now,
		func(list []*billing.Question) error {
			for _, q := range list {
				sheet.Row(q.Cells()...)
			}
			return nil
		})
	return errors.Join(err, sheet.End())
}

// errEnough ends a list of receipts.
var errEnough = errors.New("enough receipts")

// month sums the account's receipts for a month, by Brain.
func (s *Server) month(
	ctx context.Context, m billing.Month, brains []*cerberusv1.Brain,
) (monthView, error) {
	out := monthView{Name: m.String(), BeginMS: m.Begin.UnixMilli()}
	network, err := s.units.Network(ctx)
	if err != nil {
		return out, err
	}
	out.Units = network.GetBooks() != nil
	sums := make(brainSums)
	seals, _ := s.units.SealNames(ctx) // A seal without a name is listed by its slot.
	if out.Capped, err = s.sumMonth(ctx, m, sums, seals); err != nil {
		return out, err
	}
	for _, b := range brains {
		if sum := sums[b.GetNumber()]; sum != nil {
			sum.Name = b.GetName()
		}
	}
	for _, sum := range sums {
		out.Brains = append(out.Brains, *sum)
		out.Bonded = out.Bonded || sum.AsValidator != "0" || sum.Forfeited != "0"
	}
	slices.SortFunc(out.Brains, func(a, b brainSum) int { return cmp.Compare(a.Number, b.Number) })
	out.Brains = out.Brains[:min(len(out.Brains), rowsMax)]
	return out, nil
}

// brainSums holds the sums of each Brain, by its number.
type brainSums map[uint32]*brainSum

func (sums brainSums) of(number uint32) *brainSum {
	if sums[number] == nil {
		sums[number] = &brainSum{
			Number: number, Paid: "0", AsNode: "0", AsOwner: "0", AsValidator: "0", Forfeited: "0",
		}
	}
	return sums[number]
}

// sumMonth adds the account's receipts of a month to sums, and reports whether it left out some.
func (s *Server) sumMonth(
	ctx context.Context, m billing.Month, sums brainSums, seals billing.SealNames,
) (bool, error) {
	who, seen := s.units.Address(), 0
	var found billing.Corrections
	_, err := s.units.BookedReceipts(ctx, &cerberusv1.ListReceiptsRequest{
		Address: who[:], FromMs: m.Begin.UnixMilli(), UntilMs: m.End.UnixMilli(),
	}, func(r *cerberusv1.Receipt) error {
		if seen++; seen > receiptsMax {
			return errEnough
		}
		switch found.Note(r); {
		case billing.IsWork(r):
			return sums.of(r.GetBrain()).add(r, who, seals)
		case billing.IsRerunPay(r) && bytes.Equal(r.GetPayee(), who[:]):
			return sums.of(r.GetBrain()).AsValidator.Add(billing.QuantityOf(r.GetAmount()))
		case billing.IsForfeit(r) && bytes.Equal(r.GetPayer(), who[:]):
			return sums.of(r.GetBrain()).Forfeited.Add(billing.QuantityOf(r.GetAmount()))
		}
		return nil
	})
	capped := errors.Is(err, errEnough)
	if err != nil && !capped {
		return false, err
	}
	corrections, err := found.Resolve(ctx, s.units.BookedReceipts, who[:])
	for _, c := range slices.Concat(corrections, found.Reruns) {
		err = errors.Join(err, sums.of(cmp.Or(c.Paid, c.Rerun).GetBrain()).correct(c, who))
	}
	return capped, err
}

// correct subtracts the units that a correction returned to the account or took from it.
func (b *brainSum) correct(c *billing.Correction, who abi.Address) (err error) {
	shares := c.Shares()
	if string(c.Receipt.GetPayee()) == string(who[:]) {
		err = b.Paid.Add(shares.Price)
	}
	if string(c.Receipt.GetPayer()) == string(who[:]) {
		err = errors.Join(err, b.AsNode.Add(shares.ToMiner), b.AsOwner.Add(shares.ToOwner),
			b.AsValidator.Add(shares.ToValidators))
	}
	return err
}

// add adds the receipt of a question or a session. That of a seal counts as the questions that it
// charges, and any other as one.
func (b *brainSum) add(r *cerberusv1.Receipt, who abi.Address, seals billing.SealNames) error {
	name, questions := seals.Sold(r)
	if b.Name = cmp.Or(b.Name, name); name == "" {
		questions = 1
	}
	if string(r.GetClient()) == string(who[:]) {
		b.Asked += uint64(questions)
		b.Work += r.GetWork()
	}
	for _, p := range []struct {
		whose  []byte
		amount string
		to     *billing.Quantity
	}{
		{r.GetPayer(), r.GetAmount(), &b.Paid},
		{r.GetPayee(), r.GetToMiner(), &b.AsNode},
		{r.GetOwner(), r.GetToOwner(), &b.AsOwner},
	} {
		if string(p.whose) != string(who[:]) {
			continue
		}
		if err := p.to.Add(billing.QuantityOf(p.amount)); err != nil {
			return err
		}
	}
	return nil
}

// callsKey returns the key of the words for a receipt of calls.
func callsKey(r *cerberusv1.Receipt, who abi.Address) string {
	switch self := string(who[:]); {
	case r.GetRefund() == cerberusv1.RefundReason_REFUND_REASON_NOT_COVERED:
		return "receipts.uncovered"
	case string(r.GetPayer()) == self:
		return "receipts.called"
	case string(r.GetPayee()) == self:
		return "receipts.served"
	default:
		return "receipts.owned"
	}
}

// moved describes a movement of units.
func (s *Server) moved(lang string, m billing.Moved) string {
	r, who := m.Booked, s.units.Address()
	spent := string(r.GetPayer()) == string(who[:])
	say := func(key string, values ...any) string { return s.words.text(lang, key, values...) }
	other := func(b []byte) string {
		if len(b) == 0 {
			return say("receipts.erased")
		}
		return billing.AddressText(b)
	}
	switch r.GetKind() {
	case cerberusv1.ReceiptKind_RECEIPT_KIND_TASK:
		switch {
		case r.GetRefund() != cerberusv1.RefundReason_REFUND_REASON_UNSPECIFIED:
			return say("receipts.refund", r.GetBrain())
		case spent:
			return say("receipts.asked", r.GetBrain())
		case string(r.GetPayee()) == string(who[:]):
			return say("receipts.answered", r.GetBrain())
		default:
			return say("receipts.owned", r.GetBrain())
		}
	case cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS:
		if m.Seal != "" && r.GetRefund() == cerberusv1.RefundReason_REFUND_REASON_UNSPECIFIED {
			return say("receipts.sold", m.Rows, m.Seal, other(r.GetPayer()))
		}
		return say(callsKey(r, who), r.GetBrain())
	case cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE:
		return say("receipts.issued")
	case cerberusv1.ReceiptKind_RECEIPT_KIND_SEND:
		if spent {
			return say("receipts.sent", other(r.GetPayee()))
		}
		return say("receipts.got", other(r.GetPayer()))
	case cerberusv1.ReceiptKind_RECEIPT_KIND_BURN:
		return say("receipts.burnt", r.GetBrain())
	case cerberusv1.ReceiptKind_RECEIPT_KIND_STAKE:
		return say("receipts.staked", grouped(r.GetAmount()), r.GetBrain())
	case cerberusv1.ReceiptKind_RECEIPT_KIND_RELEASE:
		return say("receipts.released", grouped(r.GetAmount()), r.GetBrain())
	case cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION:
		if billing.IsReversal(r) {
			return say("receipts.reversed")
		}
		return say("receipts.corrected")
	case cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING:
		if billing.IsRerunPay(r) {
			return say("receipts.rerun", r.GetBrain(), shortAddress(r.GetNode()))
		}
		return say("receipts.validated")
	case cerberusv1.ReceiptKind_RECEIPT_KIND_FORFEIT:
		return say("receipts.forfeit", r.GetBrain(), shortAddress(r.GetNode()))
	case cerberusv1.ReceiptKind_RECEIPT_KIND_CONTRIBUTION:
		if r.GetRefund() == cerberusv1.RefundReason_REFUND_REASON_CANCELLED {
			return say("receipts.withdrew")
		}
		return say("receipts.contributed")
	case cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY:
		return say("receipts.studyPay")
	default:
		return m.Kind
	}
}

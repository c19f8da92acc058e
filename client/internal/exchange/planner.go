package exchange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// planBlock finds the block for the first of some rows in the journal, or plans a new one.
func (s *Stream) planBlock(ctx context.Context, rows []Row, busy bool) (*flight, error) {
	cfg := &s.cfg
	entry, n, found := cfg.Journal.Find(len(rows), func(i int) int { return rows[i].Index })
	earlier := resumePayment(cfg.Env, cfg.Journal, rows[0].Index, entry)

	if found && cfg.Controls.fits(entry) {
		for _, p := range s.protocols {
			if p.CanResume(entry) {
				f := s.newFlight(p, rows[:n], entry.Questions(), earlier)
				f.Resumed = true
				return f, nil
			}
		}
	}

	// A paid answer is fetched at any price, but a new one needs the user's consent.
	if err := cfg.Wallet.CheckPrice(cfg.Name, cfg.Price); err != nil {
		return nil, err
	}
	earlier.forfeit("the input, the model or a flag has changed")
	return s.planNew(ctx, rows[:n], earlier, busy)
}

// planNew plans a block for the first of some rows, which inherits the losses of an earlier
// payment. Before the stream has begun, an absent member is an error at once. It returns
// errWithdrawn as soon as none of the rows is wanted.
func (s *Stream) planNew(
	ctx context.Context, rows []Row, earlier *payment, busy bool,
) (*flight, error) {
	backoff := s.newBackoff()
	for renewals := 0; ; {
		if len(s.wanted(rows)) == 0 {
			return nil, errWithdrawn
		}

		p := &planner{Stream: s, round: s.newRound(), busy: busy}
		f, err := p.plan(ctx, rows)
		if err == nil {
			f.payment.inherit(earlier)
			return f, nil
		}
		s.endRound(ctx, p.round, abi.Address{})

		patient := s.load.hasBegun() || s.cfg.Session.Prepared()
		switch {
		case busy:
			return nil, ErrBusy
		case renewals < s.cfg.Policy.Renewals && s.renew(ctx, p.round, err):
			renewals++ // Outdated terms can fail for any reason.
		case !patient || !s.awaitMembers(ctx, p.round, backoff, err):
			return nil, base.NotAsked(ctx, s.cfg.Name, cmp.Or(ctx.Err(), err))
		}
	}
}

// A planner chooses the protocol, the size and the members of one block.
//
// Members see the outcome, so it depends only on numbers of rows and on their responses, and never
// on the rows' values. It reserves no quota, so a payment can still shorten the block.
type planner struct {
	*Stream

	round *members.Round
	// busy means that other blocks are running, and will use some of the quota.
	busy bool
}

func (p *planner) plan(ctx context.Context, rows []Row) (*flight, error) {
	cfg := &p.cfg
	started := cfg.Env.Now()
	watch := base.StartStopwatch(cfg.Env.Now)

	if p.busy {
		p.round.Reserved = p.load.pending
		defer func() { p.round.Reserved = nil }()
	}
	if err := p.history.distrust(p.round, p.questionsMax()); err != nil {
		return nil, err
	}
	if err := p.reach(ctx, p.round); err != nil {
		return nil, err
	}

	waiting := len(rows)
	if cfg.Controls != nil {
		waiting += cfg.Controls.due(len(rows))
	}
	chosen, questions, err := p.choose(ctx, waiting)
	if err != nil {
		return nil, err
	}

	wanted := min(waiting, max(p.size, p.capacity(chosen)))
	entry := journal.Entry{Size: min(questions, wanted)}
	if cfg.Controls != nil {
		entry.Size, entry.Controls = cfg.Controls.split(entry.Size, len(rows))
		questions = max(entry.Size+entry.Controls, p.questionsMin(chosen))
	}

	assigned, err := p.assign(ctx, p.demand(p.round, chosen, questions), wanted)
	if err != nil {
		return nil, err
	}
	if err := cfg.Journal.SetNonce(rows[0].Index, &entry); err != nil {
		return nil, err
	}

	pay := &payment{env: cfg.Env, journal: cfg.Journal, first: rows[0].Index, entry: entry}
	f := p.newFlight(chosen, rows[:entry.Size], questions, pay)
	f.round = p.round
	f.unbook = p.load.book(assigned, uint64(questions))
	f.started = started
	f.Stats.Watch = watch
	return f, nil
}

// capacity returns the most rows that a call of a protocol may have in this stream.
func (s *Stream) capacity(p *protocol) int {
	if p.bulk != nil && s.size > 1 {
		return p.MaxRows
	}
	return min(p.MaxRows, s.size)
}

// choose returns the protocol for the next of some waiting questions, and the number to pay for.
//
// It tries the protocols in the order of their cost per row, and takes the first that has enough
// rows and room. If the fallback has too few rows, it is padded, so that it counts more questions
// than it has rows.
func (p *planner) choose(ctx context.Context, waiting int) (*protocol, int, error) {
	perRow := func(c *protocol) float64 {
		rows := min(waiting, p.capacity(c))
		return c.Cost(rows) / float64(rows)
	}
	candidates := slices.SortedStableFunc(slices.Values(p.protocols), func(a, b *protocol) int {
		return cmp.Compare(perRow(a), perRow(b))
	})

	for _, c := range candidates {
		if c == p.fallback {
			break
		}
		rows := min(waiting, p.capacity(c))
		if rows < c.MinRows || p.isSuspended(c) {
			continue
		}

		room, err := p.room(ctx, c, rows)
		switch {
		case err == nil:
			return c, p.take(c, room, waiting), nil
		case c.bulk == nil:
			// The fallback reports any failure that applies to it too.
		case ctx.Err() != nil || p.busy && p.inBulk.Load():
			// The running blocks may hold the quota or the disk space.
			return nil, 0, cmp.Or(ctx.Err(), ErrBusy)
		default:
			p.suspendBulk(ctx, c, awayBlocks, err)
		}
	}

	c := p.fallback
	room, err := p.room(ctx, c, max(min(waiting, p.capacity(c)), p.questionsMin(c)))
	if err != nil {
		return nil, 0, err
	}
	return c, p.take(c, room, waiting), nil
}

// take returns how many of the waiting questions to put into a call with some room.
//
// A full block could leave a remainder below the minimum, which would be slow or padded. If there
// are enough rows for two blocks, the first therefore shrinks. For example, with room for 256 rows
// and a minimum of 16, 260 rows become blocks of 244 and 16.
func (p *planner) take(c *protocol, room, waiting int) int {
	rest, restMin := waiting-room, p.questionsMin(p.regular)
	isLarge := c.MaxRows >= p.regular.MaxRows
	if isLarge && rest > 0 && rest < restMin && waiting-restMin >= p.questionsMin(c) {
		room = waiting - restMin
	}

	if c.bulk != nil {
		p.history.noteBulk(room)
	}
	return room
}

// room returns how many of some questions a call can have now, or why it cannot have its minimum. A
// call is paid from a single session, and is useless without its second signature.
func (p *planner) room(ctx context.Context, c *protocol, questions int) (int, error) {
	d := p.demand(p.round, c, questions)
	switch {
	case c.SingleRow:
		return 1, nil
	case c.bulk != nil:
		return p.bulkRoom(ctx, c, d)
	}

	room, err := p.round.Room(ctx, d)
	if err == nil && room < d.Least {
		err = fmt.Errorf("%w: a block of %s counts at least %d rows, but a member's --credit covers %d; "+
			"ask its operator to raise it", base.ErrRefused, p.cfg.Name, d.Least, room)
	}
	return room, err
}

// bulkRoom is room for a [BulkProtocol], whose upload must not be in vain. It also checks the
// memory and the funds, and moves the members that take the upload to the front.
func (p *planner) bulkRoom(ctx context.Context, c *protocol, d members.Demand) (int, error) {
	// Beside a full window, one more block is being opened.
	blocks := 1
	if d.Most >= c.MaxRows {
		blocks = p.width + 2
	}
	if err := c.bulk.CheckMemory(d.Most, blocks); err != nil {
		return 0, err
	}

	affordable := p.affordable(ctx)
	if affordable < uint64(d.Least) || p.busy && affordable < uint64(d.Most) {
		return 0, fmt.Errorf("the remaining units pay for only %d rows", affordable)
	}
	d.Most = int(min(uint64(d.Most), affordable))

	d.Check = func(m *members.Member) error { return c.bulk.CheckUpload(m.Address, m.Offer) }
	room, err := p.round.Room(ctx, d)
	switch {
	case base.RefusedFor(err, base.QuotaUsedUp):
		return 0, fmt.Errorf("the quota at each member covers fewer than %d rows", d.Least)
	case err != nil:
		return 0, err
	case room < d.Least:
		credit, _ := order.Times(uint64(c.MaxRows), uint64(voucher.Amount(p.round.Price)))
		return 0, fmt.Errorf("a member's credit covers only %d rows; ask its operator for --credit %s",
			room, typed.Amount(credit))
	}

	takes := func(m *members.Member) bool { return m.Offer != nil && d.Check(m) == nil }
	slices.SortStableFunc(p.round.Members, func(a, b *members.Member) int {
		return base.CompareBool(takes(b), takes(a))
	})
	return room, nil
}

// affordable returns the number of questions that the wallet covers, beyond the running blocks.
func (p *planner) affordable(ctx context.Context) uint64 {
	price := voucher.Amount(p.round.Price)
	if price == 0 {
		return math.MaxUint64
	}

	questions := uint64(p.cfg.Wallet.Funds(ctx) / price)
	if p.busy {
		for _, m := range p.round.Members {
			questions -= min(questions, p.load.pending(m.Address, members.Answer))
		}
	}
	return questions
}

// assign returns the members that are expected to answer and to sign. While other blocks are
// running, it refuses members whose quota may not cover the wanted questions.
func (p *planner) assign(
	ctx context.Context, d members.Demand, wanted int,
) ([]*members.Member, error) {
	var assigned []*members.Member
	candidates := p.round.Members

	for {
		m, err := p.round.Choose(ctx, candidates, d)
		if err != nil {
			return nil, err
		}
		if p.busy && m.Left[d.Use] < uint64(wanted) {
			return nil, ErrBusy
		}

		assigned = append(assigned, m)
		if !d.Cosigned {
			return assigned, nil
		}
		candidates = p.round.Others(m.Address)
		d = d.Cosignature(m.Address)
	}
}

// isSuspended reports whether the next block must not use a protocol.
func (s *Stream) isSuspended(p *protocol) bool {
	return p.ResumeOnly || s.cfg.Session.Avoids(p.Name) || p.bulk != nil && s.history.skipBulk()
}

// suspend takes the protocol of a failed block out of the planner's choice, if the cause need not
// apply to the others. It reports whether the rows should be planned again, which they are not once
// a member may have counted them.
func (s *Stream) suspend(ctx context.Context, f *flight, cause error) bool {
	p := f.protocol
	isUnpaid := f.payment.state == unpaid
	cannotRun := base.RefusedFor(cause, base.BrainFailed) || errors.Is(cause, ErrTooLarge)
	noRoom := voucher.Unaffordable(cause) ||
		base.RefusedFor(cause, base.QuotaUsedUp, "blob_quota", "disk_full")

	switch {
	case p == s.fallback:
		return false

	case p.bulk != nil && isUnpaid && (cannotRun || noRoom):
		// The member may keep a large voucher, so the table does not try again.
		s.suspendBulk(ctx, p, math.MaxInt, cause)
		return true

	case p.bulk == nil && s.cfg.Session != nil && cannotRun:
		// The callers of a session have not chosen to share a block. A table's user has, and gets the
		// error instead of a much slower table.
		s.cfg.Session.avoid(p.Name)
		return isUnpaid
	}
	return false
}

// suspendBulk suspends a bulk protocol for some blocks, and announces the first cause.
func (s *Stream) suspendBulk(ctx context.Context, p *protocol, blocks int, cause error) {
	if s.history.pauseBulk(blocks) {
		s.cfg.Env.Emit(ctx, p.bulk.Warning(cause))
	}
}

package client

import (
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A Session makes many short streams to one Brain cheaper, by keeping instances of its module and
// connections to its members between them: see [Stream.Session]. Its rows share no gas, so they may
// come from different callers. It is safe for concurrent use.
type Session struct {
	brain    *Brain
	pool     *warmPool
	exchange *exchange.Session
	roster   *members.Roster
	// keys holds the prepared keys of a sealed Brain. It sends no rows.
	keys      *ckks.Table
	preparing sync.Mutex
	// lastShort is the start of the latest short stream, or nil: see [Session.jobsMax].
	lastShort atomic.Pointer[time.Time]
}

// NewSession returns a session, which the caller must close. It contacts no node.
func (b *Brain) NewSession() *Session {
	c := b.client
	s := &Session{brain: b, pool: newWarmPool(), exchange: exchange.NewSession(c.conn.Now)}
	s.roster = members.NewRoster(&c.conn.Env, c.conn.Transport.DialMember,
		&c.conn.Transport.Link.Losses)
	s.pool.isolated = true
	if b.sealed != nil {
		s.keys = ckks.NewTable(b.ckksConfig(ckks.KeyScoresMax, nil))
	}
	return s
}

// TogetherMin returns the fewest rows that are faster together than one by one, or [math.MaxInt].
func (s *Session) TogetherMin() int {
	switch b := s.brain; {
	case b.language != nil:
		return math.MaxInt
	case b.sealed != nil && !b.sealed.garbles():
		return b.sealed.plans.TogetherMin(s.exchange)
	}
	return 2
}

// BlockMin returns the fewest rows that a stream sends as one block or task, whose work hardly
// depends on their number, or [math.MaxInt]. Garbled rows go together without forming such a block.
func (s *Session) BlockMin() int {
	switch sealed := s.brain.sealed; {
	case sealed == nil || !sealed.garbles():
		return s.TogetherMin()
	case sealed.onlyGarbles():
		return math.MaxInt
	default:
		return sealed.plans.BlockMin(s.exchange, face.GarbledSteps(sealed.garbled))
	}
}

// Prepare generates and uploads the keys for the next streams, and pays nothing. Later calls do so
// for the successor of a key that is half used, and otherwise return at once; a server should make
// one every second. The streams of a prepared session wait for an absent member, for up to
// [Config.RetryTimeout].
//
// A Brain with garbled rows may never need keys, so its first ones wait for a stream that does.
func (s *Session) Prepare(ctx context.Context) (err error) {
	b := s.brain
	defer b.client.conn.Closing(ctx, &err)
	s.preparing.Lock()
	defer s.preparing.Unlock()
	if b.language != nil {
		return fmt.Errorf("%w: %s is a language Brain, which has no keys to prepare", ErrUsage, b.name)
	}

	if err := b.way().prepare(ctx, s, !s.exchange.Prepared()); err != nil {
		return err
	}

	s.pool.reused.Store(true)
	s.exchange.MarkPrepared()
	return nil
}

// preparePlan derives the Plan for some public arguments, and calibrates the module for its tables.
func (b *Brain) preparePlan(ctx context.Context, args abi.Args) (*derived, error) {
	d, err := b.derive(ctx, args)
	if err != nil {
		return nil, err
	}

	if _, err := b.budgetsFor(ctx, d, args, tableRowsMin); err != nil {
		return nil, err
	}
	return d, b.checkMemory(ctx, d)
}

// Members returns the number of a sealed Brain's members that are not known to be unusable, from
// [Session.Check] or from streams with failover. It is 1 for a public Brain.
func (s *Session) Members() int {
	if s.brain.sealed == nil {
		return 1
	}
	return s.roster.Usable(s.brain.Seal().Members)
}

// Check asks the members of a sealed Brain whether they would answer one row now, and returns the
// error that the row would get. It pays nothing, checks neither the price nor the funds, and takes
// at most a few seconds. The quota is nil if no member has stated one, and for a public Brain.
func (s *Session) Check(ctx context.Context) (_ *Quota, err error) {
	b := s.brain
	defer b.client.conn.Closing(ctx, &err)
	if b.sealed == nil {
		return nil, nil //nolint:nilnil // A public Brain has no quota.
	}

	b, err = b.Paying(Payment{Approver: anyPrice{}})
	if err != nil {
		return nil, err
	}
	stream := b.newSealedStream(Stream{Session: s, Count: 1, Failover: true}, nil, nil, nil)
	defer stream.close(ctx)

	offers, err := stream.exchange.Check(ctx)
	if len(offers) == 0 {
		return nil, err
	}

	current := b.Seal()
	quota := &Quota{Absent: max(len(current.Members)-len(offers), 0)}
	if current.Author == b.client.Address() {
		quota.Unlimited = true
		return quota, err
	}
	for _, offer := range offers {
		quota.Left += min(offer.GetQuestionsLeft(), seal.QuotaMax)
	}
	return quota, err
}

// anyPrice approves every price, for a stream that pays nothing.
type anyPrice struct{}

// ApprovePrice returns nil.
func (anyPrice) ApprovePrice(typed.Amount) error { return nil }

// Close erases the session's instances, closes its payment sessions and connections, and revokes
// its renewed keys. It must be called once, after all streams and other calls have returned.
func (s *Session) Close(ctx context.Context) {
	s.pool.close(ctx)
	if s.keys != nil {
		s.keys.Close(ctx)
	}
	s.exchange.Close()
	s.roster.Close()
}

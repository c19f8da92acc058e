package voucher

import (
	"context"
	"crypto/subtle"
	"errors"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// Lifetime is how long a session lasts after it was opened.
	Lifetime = 10 * time.Minute
	// checkInterval is how often a session in use is checked against the node's replica, and how
	// often expired sessions are ended.
	checkInterval = time.Second
	// A token is the session's identifier followed by a secret.
	secretBytes = 32
	tokenBytes  = typed.NonceBytes + secretBytes
)

// Log is the part of the replicated log that a [Book] uses.
type Log interface {
	Read(ctx context.Context, fn func(*state.View) error) error
	ReadStale(fn func(*state.View) error) error
	Propose(ctx context.Context, cmd *raftlogv1.Command) (state.Response, error)
}

// Config configures a [Book]. All fields but the amounts are required.
type Config struct {
	Log Log
	// Self is the node's address.
	Self abi.Address
	Now  func() time.Time
	// Random is the source of tokens.
	Random   io.Reader
	Messages *slog.Logger
	// Last bounds redemptions. It ends after the context of [Book.Run].
	Last context.Context //nolint:containedctx // redemptions outlive the calls that start them
	// Ready returns nil, or the reason why the node opens no sessions now.
	Ready func() error
	// Credit bounds the unredeemed vouchers of one account. The bound is never less than the price of
	// 16 units of work.
	Credit typed.Amount
	// MinPrice is the lowest price other than 0 for which the node serves a unit of work.
	MinPrice typed.Amount
}

// Session describes the calls that a token authorises.
type Session struct {
	// Account is the payer's address, and Client that of the signer of the vouchers.
	Account, Client abi.Address
	Brain           abi.BrainID
	// Module is the subject of the vouchers: the digest of a module, or the ID of a seal.
	Module abi.Digest
	// Price is the amount that the vouchers pay for one unit of work, in micro-units.
	Price uint64
}

// Book holds the sessions of a node. It is safe for concurrent use.
type Book struct {
	cfg Config

	// mu guards the fields below and the sessions. It may be locked inside a view of the log, so the
	// log must not be called while it is held.
	mu sync.Mutex
	// sessions holds each session until its redemption has ended.
	sessions map[sessionID]*session
	// payers has the same sessions by their payer.
	payers map[abi.Address]map[sessionID]*session
	// waiters has an entry for each payer that lacks credit.
	waiters map[abi.Address]waiter
	// recovered has the sessions of an earlier process, each with its redemption until that is booked
	// or has expired.
	recovered map[sessionID][]byte
	// proposals has the redemptions that the log has yet to accept.
	proposals map[*proposal]struct{}
	// lost counts the sessions whose redemption has failed.
	lost    uint64
	stopped bool

	redemptions sync.WaitGroup
}

type sessionID = [typed.NonceBytes]byte

// session is the node's record of a session.
type session struct {
	grant

	// voucher is the latest one.
	voucher *voucher
	token   []byte
	// sealed reports that the session is for a seal, and lasting that it is for many of its calls.
	sealed, lasting bool
	// calls counts the calls in progress, and active is the time of the latest call or voucher.
	calls  int
	active time.Time
	// called is set once a call has arrived.
	called bool
	// used is the work that was served, and limit the most that will be.
	used, limit uint64
	// unsettled counts the deductions from used that may still be undone.
	unsettled sync.WaitGroup
	deadline  time.Time
	// checked is when the replica last showed that the session is covered.
	checked time.Time

	// closing is set once the session takes no more vouchers, and ended once it takes no more calls.
	closing, ended bool
	// done is closed when the session has left the book. Only then may receipt and err be read.
	done    chan struct{}
	receipt *uint64
	err     error
}

// New returns an empty Book. The caller must call [Book.Run].
func New(cfg Config) *Book {
	return &Book{
		cfg: cfg, sessions: make(map[sessionID]*session), waiters: make(map[abi.Address]waiter),
		payers: make(map[abi.Address]map[sessionID]*session), recovered: make(map[sessionID][]byte),
		proposals: make(map[*proposal]struct{}),
	}
}

// add puts a session into the book, unless it is there. b.mu must be held.
func (b *Book) add(s *session) {
	v := s.voucher
	if b.payers[v.Payer] == nil {
		b.payers[v.Payer] = make(map[sessionID]*session)
	}
	b.payers[v.Payer][v.session] = s
	b.sessions[v.session] = s
}

// remove undoes add. b.mu must be held.
func (b *Book) remove(s *session) {
	v := s.voucher
	delete(b.sessions, v.session)
	delete(b.payers[v.Payer], v.session)
	if len(b.payers[v.Payer]) == 0 {
		delete(b.payers, v.Payer)
	}
}

// Spend deducts the work of a call, in 2^-32 units, from the session with the given token. It
// contacts no other node. A refusal is an [*api.Error] and deducts nothing.
func (b *Book) Spend(ctx context.Context, token []byte, work uint64) (Session, error) {
	if err := ctx.Err(); err != nil {
		return Session{}, err
	}

	found, settle, err := b.deduct(token, work)
	if err == nil {
		settle(true)
	}
	return found, err
}

// Lookup is like [Book.Spend], but deducts nothing.
func (b *Book) Lookup(token []byte) (Session, error) {
	return b.Spend(context.Background(), token, 0)
}

// Deduct is like [Book.Spend] for work that may yet turn out not to be served. Unless it fails, the
// caller must call settle once, and soon, because the session is not redeemed before that. If
// served is false, settle undoes the deduction.
func (b *Book) Deduct(token []byte, work uint64) (settle func(served bool), err error) {
	_, settle, err = b.deduct(token, work)
	return settle, err
}

func (b *Book) deduct(token []byte, work uint64) (_ Session, settle func(served bool), _ error) {
	now := b.cfg.Now()
	b.mu.Lock()
	s, err := b.find(token, now)
	if err == nil && now.Sub(s.checked).Abs() >= checkInterval {
		b.mu.Unlock()
		if err := b.recheck(s, now); err != nil {
			return Session{}, nil, err
		}
		b.mu.Lock()
		s, err = b.find(token, now)
	}
	defer b.mu.Unlock()
	if err != nil {
		return Session{}, nil, err
	}
	if work > s.limit-s.used {
		return Session{}, nil, api.Refuse(api.SessionSpent, "",
			"the call exceeds the %d units of work that the session has paid for", s.voucher.Count)
	}

	s.used += work
	s.unsettled.Add(1)
	if s.closing && s.used == s.limit {
		b.end(s)
	}

	settle = func(served bool) {
		if !served {
			b.mu.Lock()
			s.used -= work
			b.mu.Unlock()
		}
		s.unsettled.Done()
	}

	v := s.voucher
	found := Session{
		Account: v.Payer, Client: v.client, Brain: abi.BrainID(v.Brain), Module: v.Subject,
		Price: v.price(),
	}
	return found, settle, nil
}

// find returns the session with a token, if it still takes calls. b.mu must be held.
func (b *Book) find(token []byte, now time.Time) (*session, error) {
	s := b.match(token)
	if s == nil || s.ended || !now.Before(s.deadline) {
		return nil, errUnknownSession()
	}
	return s, nil
}

// match returns the session with a token, or nil. b.mu must be held.
func (b *Book) match(token []byte) *session {
	if len(token) != tokenBytes {
		return nil
	}
	s := b.sessions[sessionID(token)]
	if s == nil || subtle.ConstantTimeCompare(s.token, token) != 1 {
		return nil
	}
	return s
}

func errUnknownSession() error {
	return api.Refuse(api.UnknownSession, "", "this node has no open session with that token")
}

// recheck ends a session if the node's replica shows that it is no longer covered.
func (b *Book) recheck(s *session, now time.Time) error {
	return refusal(b.cfg.Log.ReadStale(func(view *state.View) error {
		b.mu.Lock()
		defer b.mu.Unlock()
		_, err := view.Rate(abi.BrainID(s.voucher.Brain), s.voucher.Subject)
		if err == nil {
			err = b.checkCover(view, s.voucher, s.limit)
		}
		if s.checked = now; err != nil {
			b.end(s)
		}
		return err
	}))
}

// checkCover returns an error unless the log would pay for some work under a voucher, on top of the
// other sessions. b.mu must be held.
func (b *Book) checkCover(view *state.View, v *voucher, work uint64) error {
	// The log books an ID once, so a second session with it would void the first or be free.
	_, recovered := b.recovered[v.session]
	if recovered || view.Redeemed(b.cfg.Self, v.session) {
		return &state.Error{
			Code: state.CodeNonceReused, Field: "session", Message: "the session has already ended",
		}
	}

	// Only a monthly budget can be shared with the sessions of other payers.
	others := b.payers[v.Payer]
	if _, ok := view.Budget(v.client); ok {
		others = b.sessions
	}

	return view.CheckClaim(b.cfg.Self, v.claim(work), func(yield func(state.Claim) bool) {
		for _, s := range others {
			if !yield(s.voucher.claim(s.limit)) {
				return
			}
		}
	})
}

// reserved returns how much of its payer's credit the session takes.
func (s *session) reserved() uint64 {
	if s.closing {
		return order.Prorate(uint64(s.voucher.Amount), s.limit, s.voucher.Count)
	}
	return s.countMax * s.voucher.price()
}

// refusal turns an error of the state or of a local read into an [*api.Error].
func refusal(err error) error {
	if _, ok := errors.AsType[*api.Error](err); ok || err == nil {
		return err
	}
	if e, ok := errors.AsType[*state.Error](err); ok {
		return &api.Error{Reason: api.Reason(e.Code.String()), Message: e.Message, Fix: e.Fix()}
	}
	return api.Refuse(api.NotReady, "", "%s", err)
}

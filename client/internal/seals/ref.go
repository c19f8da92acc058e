package seals

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

// A Ref holds the newest known seal of one author for one module or list. Authors replace a
// seal whenever they sell, renew or change the members. It is safe for concurrent use.
type Ref struct {
	atomic.Pointer[Seal]

	// Name is that of the first seal. A pinned Brain can follow its module to another one.
	Name string
	// fetching keeps an older record from overwriting a newer one.
	fetching ctxmutex.Mutex
}

// NewRef returns a reference that begins at s.
func NewRef(s *Seal) *Ref {
	r := &Ref{Name: s.Name, fetching: ctxmutex.New()}
	r.Store(s)
	return r
}

// Refresh fetches the current seal of the same name. It reports whether that name is known to offer
// the module or list no longer.
func (r *Ref) Refresh(ctx context.Context, c *connection.Conn) (withdrawn bool) {
	if r.fetching.LockContext(ctx) != nil {
		return false
	}
	defer r.fetching.Unlock()
	old := r.Load()
	s, err := Open(ctx, c, old.Name, Options{Author: old.Author})
	if err != nil || s.Kind != old.Kind || s.Subject != old.Subject {
		return err == nil || errors.Is(err, ErrNoSeal)
	}
	r.CompareAndSwap(old, s)
	return false
}

// ReturnToFirstName reports whether the reference had left its first name, and has now returned
// because the author offers the module there again. The other name may give the client no quota.
func (r *Ref) ReturnToFirstName(ctx context.Context, c *connection.Conn) bool {
	followed := r.Load()
	if followed.Name == r.Name {
		return false
	}

	s, err := Open(ctx, c, r.Name, Options{Author: followed.Author})
	if err != nil || s.Kind != followed.Kind || s.Subject != followed.Subject {
		return false
	}
	return r.CompareAndSwap(followed, s)
}

// MembersConfig returns the dependencies of calls to the members of a seal.
func MembersConfig(c *connection.Conn, s members.Seal, w *voucher.Wallet) members.Config {
	link := c.Transport.Link
	cfg := members.Config{
		Env: &c.Env, Link: link, Policy: retry.Patient(link.Timeout), Dial: c.Transport.DialMember,
		Seal: s, Wallet: w,
	}
	if id := c.Transport.ID(); id != nil {
		cfg.Cluster = *id
	}
	return cfg
}

// NewRound returns a round with its own connections to the members of a seal.
func NewRound(c *connection.Conn, s *Seal, w *voucher.Wallet) *members.Round {
	cfg := MembersConfig(c, named{c, NewRef(s)}, w)
	return members.NewRound(&cfg, nil)
}

// named implements [members.Seal] for a seal that is followed under its own name only.
type named struct {
	conn *connection.Conn
	ref  *Ref
}

func (n named) Terms() members.Terms { return n.ref.Terms() }

func (n named) Refresh(ctx context.Context) { n.ref.Refresh(ctx, n.conn) }

// Terms returns the terms of the newest known seal.
func (r *Ref) Terms() members.Terms {
	newest := r.Load()
	return members.Terms{Record: newest.Signed, Brain: newest.Brain, Price: newest.Price}
}

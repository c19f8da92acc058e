package client

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

// A sealRef holds the newest known seal of one author for one module or list. Authors replace a
// seal whenever they sell, renew or change the members. It is safe for concurrent use.
type sealRef struct {
	atomic.Pointer[Seal]

	// name is that of the first seal. A pinned Brain can follow its module to another one.
	name string
	// fetching keeps an older record from overwriting a newer one.
	fetching ctxmutex.Mutex
}

func newSealRef(s *Seal) *sealRef {
	r := &sealRef{name: s.Name, fetching: ctxmutex.New()}
	r.Store(s)
	return r
}

// refresh fetches the current seal of the same name. It reports whether that name is known to offer
// the module or list no longer.
func (r *sealRef) refresh(ctx context.Context, c *Client) (withdrawn bool) {
	if r.fetching.LockContext(ctx) != nil {
		return false
	}
	defer r.fetching.Unlock()
	old := r.Load()
	s, err := c.Seal(ctx, old.Name, SealOptions{Author: old.Author})
	if err != nil || s.Kind != old.Kind || s.Subject != old.Subject {
		return err == nil || errors.Is(err, ErrNoSeal)
	}
	r.CompareAndSwap(old, s)
	return false
}

// returnToFirstName reports whether the reference had left its first name, and has now returned
// because the author offers the module there again. The other name may give the client no quota.
func (r *sealRef) returnToFirstName(ctx context.Context, c *Client) bool {
	followed := r.Load()
	if followed.Name == r.name {
		return false
	}

	s, err := c.Seal(ctx, r.name, SealOptions{Author: followed.Author})
	if err != nil || s.Kind != followed.Kind || s.Subject != followed.Subject {
		return false
	}
	return r.CompareAndSwap(followed, s)
}

// A sealSource implements [members.Seal] for one list or stream. It shares the reference of its
// Brain, until it follows the module to another name.
type sealSource struct {
	client *Client
	ref    atomic.Pointer[sealRef]
	// brain is nil for a list.
	brain *sealedBrain
}

func (c *Client) newSealSource(ref *sealRef) *sealSource {
	s := &sealSource{client: c}
	s.ref.Store(ref)
	return s
}

func (s *sealSource) Terms() members.Terms {
	newest := s.ref.Load().Load()
	return members.Terms{Record: newest.signed, Brain: newest.Brain, Price: newest.Price}
}

func (s *sealSource) Refresh(ctx context.Context) {
	s.ref.Load().refresh(ctx, s.client)
	s.noteMembers(ctx)
}

func (s *sealSource) noteMembers(ctx context.Context) {
	if s.brain != nil {
		s.brain.history.note(ctx, s.Terms().Record)
	}
}

// renew is like Refresh. After a release, a table that has begun also follows its module to the
// name under which the author keeps it. So does every question to a Brain that is pinned by its
// digest, until the first name offers the module again.
func (s *sealSource) renew(ctx context.Context, begun bool) {
	defer s.noteMembers(ctx)

	ref, pinned := s.ref.Load(), s.brain.pinned
	if pinned && ref.returnToFirstName(ctx, s.client) {
		return
	}

	withdrawn := ref.refresh(ctx, s.client)
	if !withdrawn || !pinned && !begun {
		return
	}

	old := ref.Load()
	switch kept := s.client.findVersion(ctx, old, old.Subject, s.brain.signers); {
	case kept == nil:
	case pinned:
		ref.Store(kept)
		if active, err := s.client.Seal(ctx, ref.name, SealOptions{Author: kept.Author}); err == nil {
			s.client.noticeKeptSeal(ctx, active, kept)
		}
	default:
		s.ref.Store(newSealRef(kept))
	}
}

// membersConfig returns the dependencies of calls to the members of a seal.
func (c *Client) membersConfig(s *sealSource, w *voucher.Wallet) members.Config {
	link := c.conn.Transport.Link
	cfg := members.Config{
		Env: &c.conn.Env, Link: link, Policy: retry.Patient(link.Timeout), Dial: c.conn.Transport.DialMember,
		Seal: s, Wallet: w,
	}
	if id := c.conn.Transport.ID(); id != nil {
		cfg.Cluster = *id
	}
	return cfg
}

// newRound returns a round with its own connections to the members of a seal.
func (c *Client) newRound(s *Seal, w *voucher.Wallet) *members.Round {
	cfg := c.membersConfig(c.newSealSource(newSealRef(s)), w)
	return members.NewRound(&cfg, nil)
}

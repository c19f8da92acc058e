package client

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/seals"
)

// A sealSource implements [members.Seal] for one stream. It shares the reference of its
// Brain, until it follows the module to another name.
type sealSource struct {
	client *Client
	ref    atomic.Pointer[seals.Ref]
	brain  *sealedBrain
}

func (c *Client) newSealSource(ref *seals.Ref) *sealSource {
	s := &sealSource{client: c}
	s.ref.Store(ref)
	return s
}

func (s *sealSource) Terms() members.Terms { return s.ref.Load().Terms() }

func (s *sealSource) Refresh(ctx context.Context) {
	s.ref.Load().Refresh(ctx, s.client.conn)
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
	if pinned && ref.ReturnToFirstName(ctx, s.client.conn) {
		return
	}

	withdrawn := ref.Refresh(ctx, s.client.conn)
	if !withdrawn || !pinned && !begun {
		return
	}

	old := ref.Load()
	switch kept := seals.FindVersion(ctx, s.client.conn, old, old.Subject, s.brain.signers); {
	case kept == nil:
	case pinned:
		ref.Store(kept)
		if active, err := s.client.Seal(ctx, ref.Name, SealOptions{Author: kept.Author}); err == nil {
			s.client.noticeKeptSeal(ctx, active, kept)
		}
	default:
		s.ref.Store(seals.NewRef(kept))
	}
}

// adviseOnVersion rewrites the error for a seal whose module differs from the pinned one. Unlike a
// public Brain, a seal has only one module, so the pinned one is available only under another name.
func (c *Client) adviseOnVersion(ctx context.Context, s *Seal, err error) error {
	p, _ := errors.AsType[Problem](err)
	old, invalid := abi.ParseDigest(p.Values["old"])
	if p.Code != ProblemBrainChanged || invalid != nil {
		return err
	}
	earlier := "The author no longer offers the earlier model"
	if seals.FindVersion(ctx, c.conn, s, old, nil) != nil {
		// The other name would not have the history of this one's members.
		earlier = fmt.Sprintf("To keep the earlier model, ask %q instead", s.Name+"@"+old.String())
	}
	return base.Explain(fmt.Errorf("%w: %w: %s has a new model, %s; `cerberus seal show %q` names its "+
		"version and price. To use it, retry with --accept-new. %s", ErrRefused, ErrChanged, s.Name,
		s.Subject, s.Name, earlier),
		ProblemBrainChanged, "brain", p.Values["brain"], "old", old.String(), "new", s.Subject.String(),
		"earlier", earlier)
}

package client

import (
	"cmp"
	"context"
	"time"

	"github.com/cerberus-host/cerberus/internal/seal"
)

// renewalLead is how long before its last day a seal is due for renewal. It exceeds the week in
// which clients warn.
const renewalLead = 14 * 24 * time.Hour

// KeepSeal is [Client.CopySeal] for a release. It also makes newName a kept version of name; see
// [SealTerms.VersionOf].
func (c *Client) KeepSeal(ctx context.Context, name, newName string) error {
	status, err := c.CopySeal(ctx, name, newName)
	if err != nil {
		return err
	}
	from, _, err := c.draftRenewal(ctx, name)
	if err != nil {
		return err
	}
	kept, err := c.readAuthored(status.signed.Cluster, newName)
	if err != nil || kept.Published == nil {
		return err
	}
	kept.Published.VersionOf, kept.Published.Orders = name, from.previous.Orders
	kept.Published.Moves = from.previous.Moves
	return c.writeAuthored(kept)
}

// KeptSeals are the earlier versions of a seal that its author offers under other names.
type KeptSeals struct {
	// Covered follow the seal's sales and renewals. Ending have a period of their own, and do not.
	Covered, Ending []*Seal
	// Unknown are the author's other sealed Brains for which the store has no [SealTerms.VersionOf],
	// because another store or an earlier release has published them.
	Unknown []*Seal
}

// KeptSeals returns the kept versions of one of the client's seals.
func (c *Client) KeptSeals(ctx context.Context, name string) (kept KeptSeals, _ error) {
	newest, err := c.findSeal(ctx, name)
	if err != nil {
		return kept, err
	}
	err = c.eachOwnSeal(ctx, func(s *Seal, stored *authored) error {
		switch of := cmp.Or(stored.Published, new(publishedSeal)).VersionOf; {
		case s.Name == newest.Name:
		case of == "" && s.Kind == SealBrain && newest.Kind == SealBrain:
			kept.Unknown = append(kept.Unknown, s)
		case of != newest.Name:
		case s.period() == defaultSealValid || s.period() == newest.period():
			kept.Covered = append(kept.Covered, s)
		default:
			kept.Ending = append(kept.Ending, s)
		}
		return nil
	})
	return kept, err
}

// DueSeals returns the client's seals that have expired or will within two weeks. It leaves out
// those that the author evidently wants to end: seals with a period other than the default, and
// expired ones from a release without automatic renewal.
func (c *Client) DueSeals(ctx context.Context) (due []*Seal, _ error) {
	err := c.eachOwnSeal(ctx, func(s *Seal, stored *authored) error {
		p, left := stored.Published, s.LastDay.Sub(seal.Day(c.conn.Now()))
		if p != nil && s.period() == defaultSealValid && left < renewalLead &&
			(left >= 0 || p.Renewable) {
			due = append(due, s)
		}
		return nil
	})
	return due, err
}

func (s *Seal) period() time.Duration { return s.LastDay.Sub(s.Date) }

// eachOwnSeal calls fn for the cluster's seals of this author, until fn returns an error.
func (c *Client) eachOwnSeal(ctx context.Context, fn func(*Seal, *authored) error) error {
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return err
	}
	seals, err := c.Seals(ctx)
	for _, s := range seals {
		if s.Author != c.Address() {
			continue
		}
		stored, err := c.readAuthored(conn.Cluster, s.Name)
		if err == nil {
			err = fn(s, stored)
		}
		if err != nil {
			return err
		}
	}
	return err
}

// Seal returns the newest known seal of a Brain, or nil if the Brain is public.
func (b *Brain) Seal() *Seal {
	if b.sealed == nil {
		return nil
	}
	return b.sealed.seal.Load()
}

// Seal returns the seal with which the list was opened.
func (l *List) Seal() *Seal { return l.seal }

// ExpiresSoon reports whether a seal is in its last week, or in the last quarter of a short period.
// If so, it first checks that the cluster has no renewal of it.
func (c *Client) ExpiresSoon(ctx context.Context, s *Seal) bool {
	if !s.signed.ExpiresSoon(c.conn.Now()) {
		return false
	}
	newest, err := c.findSeal(ctx, s.Name)
	return err != nil || !newest.LastDay.After(s.LastDay)
}

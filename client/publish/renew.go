package publish

import (
	"cmp"
	"context"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/seals"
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
	kept, err := c.readAuthored(status.Signed.Cluster, newName)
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
	Covered, Ending []*client.Seal
	// Unknown are the author's other sealed Brains for which the store has no [SealTerms.VersionOf],
	// because another store or an earlier release has published them.
	Unknown []*client.Seal
}

// KeptSeals returns the kept versions of one of the client's seals.
func (c *Client) KeptSeals(ctx context.Context, name string) (kept KeptSeals, _ error) {
	newest, err := seals.Find(ctx, c.conn, name)
	if err != nil {
		return kept, err
	}
	err = c.eachOwnSeal(ctx, func(s *client.Seal, stored *authored) error {
		switch of := cmp.Or(stored.Published, new(publishedSeal)).VersionOf; {
		case s.Name == newest.Name:
		case of == "" && s.Kind == client.SealBrain && newest.Kind == client.SealBrain:
			kept.Unknown = append(kept.Unknown, s)
		case of != newest.Name:
		case period(s) == defaultSealValid || period(s) == period(newest):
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
func (c *Client) DueSeals(ctx context.Context) (due []*client.Seal, _ error) {
	err := c.eachOwnSeal(ctx, func(s *client.Seal, stored *authored) error {
		p, left := stored.Published, s.LastDay.Sub(seal.Day(c.conn.Now()))
		if p != nil && period(s) == defaultSealValid && left < renewalLead &&
			(left >= 0 || p.Renewable) {
			due = append(due, s)
		}
		return nil
	})
	return due, err
}

// eachOwnSeal calls fn for the cluster's seals of this author, until fn returns an error.
func (c *Client) eachOwnSeal(ctx context.Context, fn func(*client.Seal, *authored) error) error {
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return err
	}
	seals, err := c.client.Seals(ctx)
	for _, s := range seals {
		if s.Author != c.conn.Address() {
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

func period(s *client.Seal) time.Duration { return s.LastDay.Sub(s.Date) }

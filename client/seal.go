package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
)

// The kinds of a [Seal].
const (
	SealList  = seals.KindList
	SealBrain = seals.KindBrain
)

// ErrNoSeal is returned, together with [ErrRefused], when no seal has the given name or number.
var ErrNoSeal = seals.ErrNoSeal

type (
	// Seal describes a list or Brain whose secret stays with nodes that its author chose. Seals are
	// experimental.
	Seal = seals.Seal
	// SealOptions say which seal a client accepts under a name.
	SealOptions = seals.Options
	// Quota is the unused part of an account's quota for a seal, as the members report it.
	Quota = seals.Quota
)

// Seal returns the seal with a name or a slot's number, after it has verified the signature, the
// cluster and the last day, and compared author and serial with those seen before. It returns
// [ErrNoSeal] if there is none.
func (c *Client) Seal(ctx context.Context, ref string, opts SealOptions) (*Seal, error) {
	return seals.Open(ctx, c.conn, ref, opts)
}

// Seals lists the cluster's seals by name, including expired ones. It verifies their signatures but
// pins nothing.
func (c *Client) Seals(ctx context.Context) ([]*Seal, error) { return seals.List(ctx, c.conn) }

// Quota asks the members of a seal for the remainder of this client's quota. It spends nothing, and
// returns nil if no member responds. The seal must be a result of this client.
func (c *Client) Quota(ctx context.Context, s *Seal) *Quota {
	return seals.AskQuota(ctx, c.conn, s)
}

// SealVersion returns the version in the module of a sealed Brain, which it fetches unless the
// store has it. It returns "" for a list, and if the module cannot be read.
func (c *Client) SealVersion(ctx context.Context, s *Seal) string {
	if _, manifest := seals.Module(ctx, c.conn, s); manifest != nil {
		return manifest.Version
	}
	return ""
}

// ExpiresSoon reports whether a seal is in its last week, or in the last quarter of a short period.
// If so, it first checks that the cluster has no renewal of it.
func (c *Client) ExpiresSoon(ctx context.Context, s *Seal) bool {
	if !s.Signed.ExpiresSoon(c.conn.Now()) {
		return false
	}
	newest, err := seals.Find(ctx, c.conn, s.Name)
	return err != nil || !newest.LastDay.After(s.LastDay)
}

// SealAuthors returns the pinned authors of seals, by the cluster's id and the seal's name, joined
// by "/".
func (c *Client) SealAuthors() (map[string]abi.Address, error) {
	c.conn.PinsMu.Lock()
	defer c.conn.PinsMu.Unlock()

	pins, err := connection.ReadTable[seals.Pin](c.conn.Store, connection.SealsFile)
	if err != nil {
		return nil, err
	}

	authors := make(map[string]abi.Address)
	for key, pin := range pins {
		if !pin.Author.IsZero() {
			authors[key] = pin.Author
		}
	}
	return authors, nil
}

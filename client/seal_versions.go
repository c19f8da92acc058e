package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
)

// CopySeal offers the current model or list of a seal under a second name, with the same members,
// quotas and price, so that it stays available when the first name gets a new one. Both names count
// against the same quotas. It needs the store with which the seal was last published.
func (c *Client) CopySeal(ctx context.Context, name, newName string) (_ *SealStatus, err error) {
	defer c.conn.Closing(ctx, &err)
	from, secret, err := c.draftRenewal(ctx, name)
	if err != nil {
		return nil, err
	}
	to, err := c.draftSeal(ctx, newName)
	if err != nil {
		return nil, err
	}
	old := from.previous
	if newName == name || to.current != nil && to.current.Subject != old.Digest {
		return nil, fmt.Errorf("%w: the seal %s exists; choose another name for the previous version",
			ErrUsage, newName)
	}
	// A price takes effect after its record, so the quotas follow in a second one.
	terms := SealTerms{Members: old.members(), Valid: old.Valid, Price: from.price}
	_, err = to.publish(ctx, old.sealSubject, secret, terms, func() error { return nil })
	if err != nil {
		return nil, err
	}
	return c.SetSeal(ctx, newName, SealTerms{
		Allow: old.Quotas.Accounts, Anybody: &old.Quotas.Anybody, entitlements: old.Entitlements,
	})
}

// SealVersion returns the version in the module of a sealed Brain, which it fetches unless the
// store has it. It returns "" for a list, and if the module cannot be read.
func (c *Client) SealVersion(ctx context.Context, s *Seal) string {
	if _, manifest := c.sealedModule(ctx, s); manifest != nil {
		return manifest.Version
	}
	return ""
}

// sealedModule returns the module of a sealed Brain and its manifest. Both are nil for a list, and
// if the module cannot be read.
func (c *Client) sealedModule(ctx context.Context, s *Seal) ([]byte, *abi.Manifest) {
	if s.Kind != SealBrain {
		return nil, nil
	}
	module, err := c.conn.Cached(ctx, s.Subject, abi.ModuleBytesMax)
	if err != nil {
		return nil, nil
	}
	manifest, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, nil
	}
	return module, manifest
}

// findVersion returns the seal under which the author of s offers a module, or nil. Of several, it
// returns the one at which this client has the largest quota, among those that have a required
// signer if any does.
func (c *Client) findVersion(
	ctx context.Context, s *Seal, module abi.Digest, signers members.Signers,
) *Seal {
	seals, _ := c.Seals(ctx) // Without the listing, the module is reported as not offered.
	var offers []*Seal
	for _, other := range seals {
		if other.Kind != SealBrain || other.Subject != module || other.Author != s.Author {
			continue
		}
		found, err := c.Seal(ctx, other.Name, SealOptions{})
		if err == nil && found.Author == s.Author && found.Subject == module {
			offers = append(offers, found)
		}
	}

	lacksSigner := func(offer *Seal) bool { return !signers.Accepts(offer.Members...) }
	if usable := slices.DeleteFunc(slices.Clone(offers), lacksSigner); len(usable) > 0 {
		offers = usable
	}

	var best *Seal
	var most uint64
	for _, offer := range offers {
		if best = cmp.Or(best, offer); len(offers) == 1 {
			break
		}
		if quota := c.Quota(ctx, offer); quota != nil && quota.Left > most {
			best, most = offer, quota.Left
		}
	}
	return best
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
	if c.findVersion(ctx, s, old, nil) != nil {
		// The other name would not have the history of this one's members.
		earlier = fmt.Sprintf("To keep the earlier model, ask %q instead", s.Name+"@"+old.String())
	}
	return base.Explain(fmt.Errorf("%w: %w: %s has a new model, %s; `cerberus seal show %q` names its "+
		"version and price. To use it, retry with --accept-new. %s", ErrRefused, ErrChanged, s.Name,
		s.Subject, s.Name, earlier),
		ProblemBrainChanged, "brain", p.Values["brain"], "old", old.String(), "new", s.Subject.String(),
		"earlier", earlier)
}

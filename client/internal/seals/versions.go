package seals

import (
	"cmp"
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/members"
)

// Module returns the module of a sealed Brain and its manifest. Both are nil for a list, and
// if the module cannot be read.
func Module(ctx context.Context, c *connection.Conn, s *Seal) ([]byte, *abi.Manifest) {
	if s.Kind != KindBrain {
		return nil, nil
	}
	module, err := c.Cached(ctx, s.Subject, abi.ModuleBytesMax)
	if err != nil {
		return nil, nil
	}
	manifest, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, nil
	}
	return module, manifest
}

// FindVersion returns the seal under which the author of s offers a module, or nil. Of several, it
// returns the one at which this client has the largest quota, among those that have a required
// signer if any does.
func FindVersion(
	ctx context.Context, c *connection.Conn, s *Seal, module abi.Digest, signers members.Signers,
) *Seal {
	seals, _ := List(ctx, c) // Without the listing, the module is reported as not offered.
	var offers []*Seal
	for _, other := range seals {
		if other.Kind != KindBrain || other.Subject != module || other.Author != s.Author {
			continue
		}
		found, err := Open(ctx, c, other.Name, Options{})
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
		if quota := AskQuota(ctx, c, offer); quota != nil && quota.Left > most {
			best, most = offer, quota.Left
		}
	}
	return best
}

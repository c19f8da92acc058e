package client

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// ClientOnly returns the parts of an answer that depend on no decrypted value, for some or all
// public arguments. The client computes them alone, so no attestation covers them. It returns nil
// if the Brain's build has recorded none.
func (b *Brain) ClientOnly() *about.ClientOnly {
	var all about.ClientOnly
	for _, args := range b.manifest.Combinations() {
		parts := b.texts.ClientOnlyFor(b.manifest, args)
		all.Label = all.Label || parts.Label

		for _, name := range parts.Numbers {
			if !slices.Contains(all.Numbers, name) {
				all.Numbers = append(all.Numbers, name)
			}
		}
	}
	return nilIfEmpty(all)
}

// ClientOnly returns the parts of an answer that the client computes alone; see [Brain.ClientOnly].
func (d *Description) ClientOnly() *about.ClientOnly { return d.brain.ClientOnly() }

// clientOnlyFor returns [Result.ClientOnly] for a request with the given public arguments.
func (b *Brain) clientOnlyFor(args abi.Args) *about.ClientOnly {
	return nilIfEmpty(b.texts.ClientOnlyFor(b.manifest, args))
}

func nilIfEmpty(parts about.ClientOnly) *about.ClientOnly {
	if !parts.Label && len(parts.Numbers) == 0 {
		return nil
	}
	return &parts
}

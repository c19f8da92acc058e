package client

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/client/internal/ckks"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/garbled"
)

// A GarbledMode says when a client asks sealed exact trees for garbled rows. Those need no keys and
// take milliseconds, but each answer has megabytes. They are experimental.
type GarbledMode string

// The modes of [OpenOptions.Garbled].
const (
	// GarbledAuto, the default, chooses the faster protocol for each call. A vendor can then force
	// CKKS, so results must still be kept from the vendor.
	GarbledAuto GarbledMode = "auto"
	// GarbledAlways generates no CKKS key and sends no ciphertext. It refuses a Brain without garbled
	// rows, a member that declines them, and [Stream.Controls]. A result that reaches the vendor then
	// reveals nothing about other rows.
	GarbledAlways GarbledMode = "always"
	// GarbledNever suits slow links.
	GarbledNever GarbledMode = "never"
)

// The values of [Result.Protocol].
const (
	ProtocolCKKS    = "ckks"
	ProtocolGarbled = "garbled"
)

// Check returns [ErrUsage] unless m is one of the modes, or empty.
func (m GarbledMode) Check() error {
	if !slices.Contains([]GarbledMode{"", GarbledAuto, GarbledAlways, GarbledNever}, m) {
		return fmt.Errorf("%w: garbled must be auto, always or never, not %.40q", ErrUsage, string(m))
	}
	return nil
}

// GarbledBytes returns the length of the answer to a garbled row, or 0 if the Brain's author has
// not allowed those.
func (b *Brain) GarbledBytes() int { return b.traits.garbledBytes }

// GarbledBytes is [Brain.GarbledBytes].
func (d *Description) GarbledBytes() int { return d.garbledBytes }

// OnlyGarbles reports whether the Brain is sealed, and was opened so that it never uses CKKS.
func (b *Brain) OnlyGarbles() bool { return b.traits.onlyGarbles }

// checkGarbled refuses a Brain without garbled rows if its user relies on them.
func (b *Brain) checkGarbled(name string, opts OpenOptions) error {
	switch {
	case b.GarbledBytes() > 0:
		return nil
	case opts.Garbled == GarbledAlways:
		return fmt.Errorf("%w: %s has no garbled rows, which need exact trees that their author has "+
			"imported with --sealed --garbled; ask the author for that, or ask without --garbled=always",
			ErrRefused, b.name)
	case b.sealed != nil && !b.sealed.hasSmallKeys():
		return nil // Accepting a withdrawal would not help: see [Brain.isolate].
	case opts.Garbled == "" && opts.Isolated:
		return b.refuseWithdrawal(name)
	}
	return nil
}

// garbles reports whether new questions may be garbled.
func (s *sealedBrain) garbles() bool { return s.garbled != nil && s.mode != GarbledNever }

// onlyGarbles reports whether no question may use CKKS.
func (s *sealedBrain) onlyGarbles() bool { return s.mode == GarbledAlways }

// protocols returns the protocols of a stream, beginning with its fallback.
func (b *Brain) protocols(keys *ckks.Table, controls []control, quotes bool) []exchange.Protocol {
	s := b.sealed
	p := &garbled.Protocol{
		Env: &b.client.conn.Env, Encoder: sealedGuest{brain: b}, Face: s.garbled,
		Shape: s.plans.Face().Forest, Manifest: b.manifest, Analysis: b.analysis(),
		ResumeOnly: !s.garbles(), Quotes: quotes,
	}

	switch {
	case s.onlyGarbles():
		return []exchange.Protocol{p}
	case s.garbled == nil || controls != nil:
		return keys.Protocols()
	}

	p.Hint = "encrypted rows may work with --garbled=never"
	return append(keys.Protocols(), p)
}

package state

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

// snapshotSeals is the first snapshot version that can have seals.
const snapshotSeals = snapshotClustered + level.Seals

// sealImage is an optional section of a snapshot. It is left out if it is empty and no studies
// follow, because version 8 was in use before there were seals.
type sealImage struct {
	// seals are sorted by name, and removed by the time of their removal.
	seals   []*Seal
	removed []removedSeal
}

func compareSeals(a, b *Seal) int { return strings.Compare(a.Name, b.Name) }

func (im *sealImage) empty() bool { return len(im.seals)+len(im.removed) == 0 }

// code codes the section. followed tells an encoder that another section follows.
func (im *sealImage) code(c *coder, followed bool) {
	if c.version < snapshotSeals || (c.reading && !c.more()) ||
		(!c.reading && im.empty() && !followed) {
		return
	}
	list(c, &im.seals, SealsMax, pointer(codeSeal))
	list(c, &im.removed, RemovedSealsMax, func(c *coder, r *removedSeal) {
		c.str(&r.name, abi.NameBytesMax)
		c.fixed(r.author[:])
		c.u64(&r.serial)
		c.bytes(&r.record, SealRecordBytesMax)
	})
	if c.reading && im.empty() && !c.more() {
		c.failf("the section of seals is empty")
	}
}

// more reports whether a decoder has more to read than the checksum.
func (c *coder) more() bool {
	if c.err != nil {
		return false
	}
	_, err := c.r.Peek(sha256.Size + 1)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		c.err = fmt.Errorf("encode or decode state: %w", err)
	}
	return err == nil
}

func codeSeal(c *coder, x *Seal) {
	c.str(&x.Name, abi.NameBytesMax)
	c.fixed(x.Author[:])
	c.u64(&x.Serial)
	c.bytes(&x.Record, SealRecordBytesMax)
	c.fixed(x.Subject[:])
	c.fixed(x.Envelope[:])
	list(c, &x.Parts, PartsMax, func(c *coder, d *abi.Digest) { c.fixed(d[:]) })
	c.u16((*uint16)(&x.Brain))
	c.time(&x.PublishedMS)
}

// checkSeals returns ErrSnapshot if the seals break an invariant. brains are the names of the slots
// in use.
func (s *State) checkSeals(brains map[string]bool) error {
	for name, x := range s.seals {
		if x.Name != name || !abi.ValidName(name) || brains[name] || s.libraries[name] != nil ||
			x.Author.IsZero() || x.Serial == 0 || len(x.Record) == 0 || x.PublishedMS > s.nowMS {
			return broken("seal %q has invalid fields", name)
		}
		if x.Brain != 0 && (!x.Brain.Valid() || s.inUse(x.Brain) || s.sealSlots[x.Brain] != name ||
			(s.network.terms.Licences && s.network.licences[x.Brain].Owner != x.Author)) {
			return broken("seal %q cannot have slot %d", name, x.Brain)
		}
		for i, d := range x.Blobs() {
			kind, _ := x.kindOf(i)
			if b, ok := s.blobs[d]; !ok || !b.Kinds.Has(kind) {
				return broken("seal %q is missing blob %s", name, d)
			}
			if i > 2 && compareDigests(x.Parts[i-3], d) >= 0 {
				return broken("seal %q has unsorted parts", name)
			}
		}
	}
	type key struct {
		name   string
		author abi.Address
	}
	seen := map[key]bool{}
	for _, r := range s.removedSeals {
		x, k := s.seals[r.name], key{r.name, r.author}
		if !abi.ValidName(r.name) || r.author.IsZero() || r.serial == 0 || len(r.record) == 0 ||
			seen[k] || (x != nil && x.Author == r.author) {
			return broken("the removed seal %q has invalid fields", r.name)
		}
		seen[k] = true
	}
	return nil
}

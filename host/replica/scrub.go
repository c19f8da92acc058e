package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// scrubRest is the time between two passes, and scrubNote how many blobs are checked before
	// the progress is written down.
	scrubRest = time.Hour
	scrubNote = 256
)

// scrub reads every blob of this node again and again, at the configured speed, and replaces
// those that lost their digest, until ctx ends.
func (s *Store) scrub(ctx context.Context) {
	after, err := s.readFile(scrubFile, scrubHeader)
	if err != nil {
		s.cfg.Log.WarnContext(ctx, "reading the scrub position failed; starting from the beginning",
			"error", err)
	}
	var last abi.Digest
	if len(after) == 1 {
		last = after[0]
	}
	for ctx.Err() == nil {
		s.scrubFrom(ctx, last)
		last = abi.Digest{}
		if err := retry.Sleep(ctx, scrubRest); err != nil {
			return
		}
	}
}

// scrubFrom checks the blobs after one, in order, and then notes that the next pass begins at
// the front.
func (s *Store) scrubFrom(ctx context.Context, last abi.Digest) {
	digests := s.local.Digests()
	at, found := slices.BinarySearchFunc(digests, last, compareDigests)
	if found {
		at++
	}
	for i, d := range digests[at:] {
		s.check(ctx, d)
		if ctx.Err() != nil {
			return
		}
		if i%scrubNote == scrubNote-1 {
			s.noteScrub(ctx, d)
		}
	}
	s.noteScrub(ctx, abi.Digest{})
}

func (s *Store) noteScrub(ctx context.Context, last abi.Digest) {
	if err := s.writeFile(scrubFile, scrubHeader, []abi.Digest{last}); err != nil {
		s.cfg.Log.WarnContext(ctx, "saving the scrub position failed", "error", err)
	}
}

// check reads one blob from the disk; a damaged one is replaced by a good copy.
func (s *Store) check(ctx context.Context, d abi.Digest) {
	err := s.local.Check(ctx, d, func(bytes int) error {
		s.counts.checkedBytes.Add(int64(bytes))
		return retry.Sleep(ctx, time.Duration(bytes)*time.Second/time.Duration(s.cfg.ScrubBytesPerSecond))
	})
	switch {
	case err == nil || errors.Is(err, blob.ErrUnknown) || ctx.Err() != nil:
		return
	case !errors.Is(err, blob.ErrDamaged):
		s.complain(ctx, "scrubbing a blob failed", d, err)
		return
	}
	s.damaged(ctx, d, err)
	if err := s.fetch(ctx, d, blob.BytesMax, holdings.Repair); err != nil {
		s.complain(ctx, "repairing a corrupt blob failed", d, err)
	}
}

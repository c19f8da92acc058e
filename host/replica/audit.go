package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2" //nolint:depguard // its global source is ChaCha8 with a secret seed
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// auditBytes is the length of an audited range.
	auditBytes = 16 << 10
	// auditRound is the most audits that share one listing of the store.
	auditRound = 256
	// auditRate, in bytes per second, lengthens the pause after a large blob, because a store hashes
	// the whole blob before its first read.
	auditRate = 4 << 20
	// After a failure, which is seldom alone, auditRound audits are auditHurry times as frequent.
	auditHurry = 10
)

// errMismatch is returned for a copy that is missing or differs from this node's.
var errMismatch = errors.New("the holder failed a storage audit")

// auditAlways compares random ranges of this node's blobs with the other holders' until ctx ends.
func (s *Store) auditAlways(ctx context.Context) {
	for hurried := 0; retry.Sleep(ctx, s.cfg.AuditInterval) == nil; {
		cluster, err := s.cfg.Directory.Cluster()
		if err != nil || len(cluster.Nodes) < 2 {
			continue
		}
		digests, left := s.local.Digests(), auditRound
		//nolint:forbidigo // a holder must not predict its audits
		rand.Shuffle(len(digests), func(i, j int) { digests[i], digests[j] = digests[j], digests[i] })
		for _, d := range digests {
			b, others := s.otherHolders(d)
			if len(others) == 0 {
				continue
			}
			holder := others[rand.IntN(len(others))] //nolint:gosec,forbidigo // see the import
			if errors.Is(s.audit(ctx, b, holder), errMismatch) {
				hurried = auditRound
			}
			pause := s.cfg.AuditInterval + time.Duration(b.Bytes/auditRate)*time.Second
			if hurried > 0 {
				hurried, pause = hurried-1, pause/auditHurry
			}
			if left--; retry.Sleep(ctx, pause) != nil || left == 0 {
				break
			}
		}
	}
}

// otherHolders returns a blob and its live holders besides this node.
func (s *Store) otherHolders(d abi.Digest) (Blob, []abi.Address) {
	b, known, err := s.cfg.Directory.Blob(d)
	if !known || err != nil || len(b.Holders) < 2 {
		return b, nil
	}
	cluster, _ := s.cfg.Directory.Cluster() // it has no nodes after an error
	return b, slices.DeleteFunc(cluster.eligible(b), func(n abi.Address) bool {
		return n == s.cfg.Self || !b.heldBy(n)
	})
}

// audit returns nil if a holder sends a random range correctly. After an [errMismatch] it has the
// holder, or else another node, make a new copy. A holder that does not answer is not accused.
func (s *Store) audit(ctx context.Context, b Blob, holder abi.Address) error {
	// An odd offset tells [Store.ServeRead] that no download follows.
	//nolint:gosec,forbidigo // see the import
	offset := min(rand.Int64N(b.Bytes)/auditBytes*auditBytes+1, b.Bytes-1)
	_, listed := s.local.Has(b.Digest)
	own, _, err := s.local.ReadRange(b.Digest, offset, auditBytes)
	vanished := errors.Is(err, blob.ErrUnknown) && listed && b.heldBy(s.cfg.Self) && !s.has(b.Digest)
	if vanished || errors.Is(err, blob.ErrDamaged) {
		s.damaged(ctx, b.Digest, err)
		s.replaceDamaged(b.Digest)
	}
	if err != nil {
		return err
	}
	if err = s.compare(ctx, b, holder, offset, own); !errors.Is(err, errMismatch) {
		return err
	}
	// The fault may be in this node's copy, or the log may have released the holder's.
	s.check(ctx, b.Digest)
	verified, _, _ := s.local.ReadRange(b.Digest, offset, auditBytes)
	_, stale := s.cfg.Directory.Unknown(ctx, []abi.Digest{b.Digest})
	b, others := s.otherHolders(b.Digest)
	if stale != nil || !bytes.Equal(own, verified) || !slices.Contains(others, holder) {
		return errors.New("the audit is inconclusive")
	}
	s.counts.add(&s.counts.failedAudits, holder)
	s.complain(ctx, "replacing a copy on another node", b.Digest, fmt.Errorf("%s: %w", holder, err))
	if s.offer(ctx, b, holder) == nil && s.compare(ctx, b, holder, offset, own) == nil {
		s.counts.repaired.Add(1)
	} else if v, member, _ := s.survey(waits{}); member && len(b.Holders) <= v.cluster.Copies {
		s.replenish(ctx, v, b, 1)
	}
	return err
}

// compare reads a range from a holder, and returns [errMismatch] if its answer is not want.
func (s *Store) compare(
	ctx context.Context, b Blob, holder abi.Address, offset int64, want []byte,
) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ChunkTimeout)
	defer cancel()
	got, total, err := s.cfg.Peers.ReadBlob(ctx, holder, b.Digest, offset, len(want))
	s.counts.auditedBytes.Add(int64(len(got)))
	switch {
	case errors.Is(err, blob.ErrUnknown), errors.Is(err, blob.ErrDamaged):
		return fmt.Errorf("%w: %w", errMismatch, err)
	case err == nil && (total != b.Bytes || !bytes.Equal(got, want)):
		return fmt.Errorf("%w: the bytes from %d on differ", errMismatch, offset)
	}
	return err
}

// release gives up a surplus copy if the holders that stay pass an audit. A copy that is only in
// the cold store cannot audit them.
func (s *Store) release(ctx context.Context, b Blob, staying []abi.Address) {
	fails := func(n abi.Address) bool { return s.audit(ctx, b, n) != nil }
	if _, here := s.local.Has(b.Digest); !here || !slices.ContainsFunc(staying, fails) {
		s.holds.add(b.Digest, false)
	}
}

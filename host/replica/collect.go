package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/holdings"
)

// collector deletes what the log forgot, one plan at a time. A plan is on the disk before the
// first blob goes: after a crash the next start knows what went on purpose, and goes on.
type collector struct {
	mu sync.Mutex
	// left are the blobs of a plan that a crash interrupted, until the first collection.
	left []abi.Digest
	// planned is the same and stays, for the journal.
	planned []abi.Digest
	// failed are blobs that could not be deleted: every plan names them until a collection
	// has deleted them, so that a restart does not take them for new ones.
	failed []abi.Digest
	// looked is set by the first collection. Before it, nobody knows which of the blobs here
	// the log has known.
	looked bool
}

// Collect deletes the blobs that are here and that the log does not know. One that the log has
// known goes at once; one that an entry may still name stays for [Config.Grace], by the log's
// clock and by the node's own. The node calls it when it has caught up with the log, after it
// missed events, and now and then.
func (s *Store) Collect(ctx context.Context) error {
	// What is stored from now on is not judged.
	here := s.digests()
	unknown, err := s.cfg.Directory.Unknown(ctx, here)
	if err != nil {
		return fmt.Errorf("find unreferenced blobs: %w", err)
	}
	now := s.instant()
	s.collector.mu.Lock()
	defer s.collector.mu.Unlock()
	slices.SortFunc(unknown, compareDigests)
	for _, d := range here {
		if !contains(unknown, d) {
			s.fresh.settle(d)
		}
	}
	var old []abi.Digest
	for _, d := range unknown {
		if !s.collector.looked && !s.fresh.has(d) && !contains(s.collector.left, d) {
			s.fresh.promise(d, now)
		}
		if s.fresh.expired(d, now, s.cfg.Grace) {
			old = append(old, d)
		}
	}
	s.collector.looked, s.collector.left = true, nil
	if err := s.delete(old, now, false); err != nil {
		return err
	}
	s.archive.note(&s.archive.undeleted, false)
	s.fresh.prune(now, s.cfg.Grace)
	s.collector.failed = nil
	return s.removeFile(planFile)
}

// contains reports whether a sorted list has a digest.
func contains(sorted []abi.Digest, d abi.Digest) bool {
	_, found := slices.BinarySearchFunc(sorted, d, compareDigests)
	return found
}

// Recorded notes that the log names a blob. The node calls it for every such event.
func (s *Store) Recorded(d abi.Digest) { s.fresh.settle(d) }

// Forgotten deletes blobs that the log forgot. The node calls it once per batch of events. Blobs
// that cannot be deleted now are left to the next [Store.Collect].
func (s *Store) Forgotten(ctx context.Context, digests ...abi.Digest) error {
	digests = slices.DeleteFunc(slices.Clone(digests), func(d abi.Digest) bool {
		return s.fresh.has(d) || !s.left(d) && s.dropRest(ctx, d)
	})
	if len(digests) == 0 {
		return nil
	}
	// A later entry may know the blob again.
	unknown, err := s.cfg.Directory.Unknown(ctx, digests)
	if err != nil {
		return fmt.Errorf("find unreferenced blobs: %w", err)
	}
	s.collector.mu.Lock()
	defer s.collector.mu.Unlock()
	return s.delete(unknown, s.instant(), s.archive.keeps())
}

// dropRest deletes what is left of a blob that is not here, and returns true.
func (s *Store) dropRest(ctx context.Context, d abi.Digest) bool {
	// One that is gone because it was deleted is not lost: the journal will say so in a moment.
	s.collector.mu.Lock()
	defer s.collector.mu.Unlock()
	done, ok := s.claims.take(d)
	if !ok {
		return true
	}
	defer done()
	err := s.local.DropRest(d, s.cfg.Self)
	if err == nil && s.cfg.Journal.Has(d) {
		err = s.note(d, holdings.Lost)
	}
	if err != nil {
		s.complain(ctx, "deleting part of an unreferenced blob failed", d, err)
	}
	return true
}

// delete plans and executes. A cold store that failed lately is not asked: whoever waits would wait
// for nothing. The caller holds collector.mu.
func (s *Store) delete(digests []abi.Digest, now instant, coldFailed bool) error {
	for part := range slices.Chunk(digests, planMax) {
		plan := slices.Concat(part, slices.DeleteFunc(slices.Clone(s.collector.failed),
			func(d abi.Digest) bool { return slices.Contains(part, d) }))
		plan = plan[:min(len(plan), planMax)]
		if err := s.writeFile(planFile, planHeader, plan); err != nil {
			return fmt.Errorf("write the deletion plan: %w", err)
		}
		if err := s.execute(part, now, coldFailed); err != nil {
			s.collector.failed = plan
			return err
		}
		if len(s.collector.failed) > 0 {
			continue // the plan stays
		}
		if err := s.removeFile(planFile); err != nil {
			return fmt.Errorf("remove the deletion plan: %w", err)
		}
	}
	return nil
}

// execute deletes the blobs of a plan, unless somebody began to need them, and then notes it.
func (s *Store) execute(digests []abi.Digest, now instant, coldFailed bool) error {
	var events []holdings.Event
	var failed error
	for _, d := range digests {
		done, ok := s.claims.take(d)
		if !ok {
			s.discardLater(d)
			continue
		}
		gone, err := s.executeOne(d, now, coldFailed || failed != nil)
		if gone {
			events = append(events, holdings.Event{Blob: d, Why: holdings.Forgotten, At: s.moment()})
		}
		done()
		if err != nil && !errors.Is(err, errCold) {
			failed = errors.Join(failed, err)
			break
		}
		if failed == nil {
			failed = err // once says enough
		}
	}
	return errors.Join(failed, s.cfg.Journal.Add(events...))
}

// executeOne deletes a blob and reports whether nothing of it is left. A cold store that failed
// before is not asked again: what is in it waits for the next collection.
func (s *Store) executeOne(d abi.Digest, now instant, coldFailed bool) (gone bool, err error) {
	if !s.left(d) || !s.fresh.expired(d, now, s.cfg.Grace) {
		return false, nil
	}
	if coldFailed && s.behind(d) {
		s.archive.doubt(d)
		s.cache.drop(d)
		if err := s.local.Delete(d); err != nil {
			return false, err
		}
		return false, errCold
	}
	if err := s.erase(d); err != nil {
		return false, err
	}
	s.fresh.settle(d)
	return true, nil
}

// discardLater deletes a blob when nobody uses it any more.
func (s *Store) discardLater(d abi.Digest) {
	free, first := s.claims.free(d)
	if free != nil && !first {
		return // somebody waits already
	}
	s.background(func() {
		if free != nil {
			select {
			case <-free:
			case <-s.life.Done():
			}
		}
		s.discard(d)
	})
}

// settled notes that nobody will have the log name a blob any more because of what this node
// promised. The log may have forgotten it while the promise kept it.
func (s *Store) settled(d abi.Digest) {
	s.fresh.settle(d)
	if _, known, err := s.cfg.Directory.Blob(d); err == nil && !known {
		s.background(func() { s.discard(d) })
	}
}

// discard deletes a blob that the log refused, unless it has it from somebody else.
func (s *Store) discard(d abi.Digest) {
	if err := s.Forgotten(s.life, d); err != nil && s.life.Err() == nil {
		s.cfg.Log.WarnContext(s.life, "deleting an unreferenced blob failed", "blob", d, "error", err)
	}
}

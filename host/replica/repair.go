package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
)

const (
	// surveyBlobs is how many records of blobs one look at the state gives.
	surveyBlobs = 4096
	// repairsAtOnce bounds the blobs that this node copies at the same time.
	repairsAtOnce = 4
)

// replaceDamaged gets a good copy of a blob that was damaged here, in the background.
func (s *Store) replaceDamaged(d abi.Digest) {
	s.background(func() {
		if err := s.fetch(s.life, d, blob.BytesMax, holdings.Repair); err != nil {
			s.complain(s.life, "repairing a corrupt blob failed", d, err)
		}
	})
}

// complaintsMax is how many messages about single blobs a minute has room for. What is wrong
// with a disk or a network is wrong with many blobs.
const complaintsMax = 20

// complaints counts the messages of the current minute. It is safe for concurrent use.
type complaints struct {
	mu     sync.Mutex
	minute int64
	count  int
}

// next returns the number of the message in its minute, from 1 on.
func (c *complaints) next(now time.Time) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if minute := now.Unix() / 60; minute != c.minute {
		c.minute, c.count = minute, 0
	}
	c.count++
	return c.count
}

// complain logs what went wrong with a blob, unless the store is being closed.
func (s *Store) complain(ctx context.Context, what string, d abi.Digest, err error) {
	if ctx.Err() != nil || s.life.Err() != nil {
		return
	}
	switch n := s.complaints.next(s.cfg.Now()); {
	case n <= complaintsMax:
		s.cfg.Log.WarnContext(ctx, what, "blob", d, "error", err)
	case n == complaintsMax+1:
		s.cfg.Log.WarnContext(ctx, "too many blob errors; suppressing further messages this minute")
	}
}

// heal has a node compare its copy with a good one, after it gave wrong bytes.
func (s *Store) heal(b Blob, node abi.Address) {
	s.background(func() {
		if err := s.offer(s.life, b, node); err != nil {
			s.complain(s.life, "repairing a copy on another node failed", b.Digest,
				fmt.Errorf("%s: %w", node, err))
		}
	})
}

// waits remembers since when something is as it is, from one survey to the next. A node that
// restarts is back before anything is copied because of it; and if the first of a blob's holders
// does not repair it, because it cannot reach the others, the next one does.
type waits struct {
	nodes map[abi.Address]time.Time
	blobs map[abi.Digest]time.Time
}

// lasting returns how long a key has been noted, and notes it for the next time.
func lasting[K comparable](before, next map[K]time.Time, key K, now time.Time) time.Duration {
	first, known := before[key]
	if !known {
		first = now
	}
	next[key] = first
	return now.Sub(first)
}

// survey is one look at who has what.
type survey struct {
	cluster Cluster
	self    Node
	now     time.Time
	// counting are the nodes whose copies count: those that live, and those that have not been
	// away for long.
	counting map[abi.Address]Node
	// before is from the last survey, next for the one to come.
	before, next waits
}

// survey looks at the nodes; false means that this one is no member.
func (s *Store) survey(before waits) (*survey, bool, error) {
	cluster, err := s.cfg.Directory.Cluster()
	if err != nil {
		return nil, false, err
	}
	v := &survey{
		cluster: cluster, now: s.cfg.Now(), counting: make(map[abi.Address]Node), before: before,
		next: waits{make(map[abi.Address]time.Time), make(map[abi.Digest]time.Time)},
	}
	for _, n := range cluster.Nodes {
		if n.Alive || lasting(before.nodes, v.next.nodes, n.Address, v.now) < s.cfg.RepairDelay {
			v.counting[n.Address] = n
		}
	}
	var member bool
	v.self, member = cluster.node(s.cfg.Self)
	return v, member, nil
}

// holders returns those of a blob's holders that count and may have it, and those of them that
// can be reached, in the order of [rank]: the first of these is the one who repairs.
func (v *survey) holders(b Blob) (counting int, living []abi.Address) {
	for _, h := range b.Holders {
		if n, ok := v.counting[h]; ok && b.allowed(n.Region) {
			counting++
			if n.Alive {
				living = append(living, h)
			}
		}
	}
	return counting, rank(b.Digest, living)
}

// Repair makes one pass over the cluster's blobs. It fetches those that this node should hold but
// lacks, and replicates under-replicated blobs of which it is the first holder. [Store.Run] calls
// it periodically.
func (s *Store) Repair(ctx context.Context) error {
	s.repairing.Lock()
	defer s.repairing.Unlock()
	v, member, err := s.survey(s.waits)
	if err != nil || !member {
		return err
	}
	var after abi.Digest
	for {
		blobs, err := s.cfg.Directory.Blobs(after, surveyBlobs)
		if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		if len(blobs) == 0 {
			s.waits = v.next
			return nil
		}
		s.repairAll(ctx, v, blobs)
		after = blobs[len(blobs)-1].Digest
	}
}

// repairAll goes through a list; what takes time is done for several blobs at once.
func (s *Store) repairAll(ctx context.Context, v *survey, blobs []Blob) {
	slots := make(chan struct{}, repairsAtOnce)
	var work sync.WaitGroup
	defer work.Wait()
	for _, b := range blobs {
		todo := s.examine(v, b)
		if todo == nil {
			continue
		}
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		work.Go(func() {
			defer func() { <-slots }()
			todo(ctx)
		})
	}
}

// examine decides what this node does about a blob; nil is nothing, or nothing that takes time.
func (s *Store) examine(v *survey, b Blob) func(context.Context) {
	here := s.has(b.Digest)
	held := b.heldBy(s.cfg.Self)
	counting, living := v.holders(b)
	switch {
	case !held && !s.left(b.Digest):
		return nil
	case !b.allowed(v.self.Region):
		return func(ctx context.Context) { s.moveOut(ctx, v, b, counting) }
	case !here && !held:
		return nil
	case !here:
		return func(ctx context.Context) { s.restore(ctx, b) }
	case !held && counting == 0:
		// Nobody who counts has it: this copy is the one that others will be made from.
		s.holds.add(b.Digest, true)
		return nil
	case !held:
		s.listCached(b)
		return nil
	case s.archive.has(b.Digest):
		s.listCached(b)
	default:
		s.cache.drop(b.Digest)
	}
	rank := slices.Index(living, s.cfg.Self)
	missing := min(v.cluster.Copies, len(v.cluster.eligible(b))) - counting
	if missing > 0 && rank >= 0 && v.repairDue(b.Digest, rank, s.cfg.RepairInterval) {
		return func(ctx context.Context) { s.replenish(ctx, v, b, missing) }
	}
	if rank >= v.cluster.Copies {
		// As many living nodes come before this one. They see the same order and stay.
		return func(ctx context.Context) { s.release(ctx, b, living[:v.cluster.Copies]) }
	}
	return nil
}

// repairDue reports whether the holder of that rank should repair a blob. The first holder does so
// immediately, and each later one after those before it have had time to.
func (v *survey) repairDue(d abi.Digest, rank int, interval time.Duration) bool {
	waited := lasting(v.before.blobs, v.next.blobs, d, v.now)
	return waited >= 2*time.Duration(rank)*interval
}

// listCached lists the copy on the disk as one that may go.
func (s *Store) listCached(b Blob) {
	if _, here := s.local.Has(b.Digest); here {
		s.cache.list(b.Digest, b.Bytes)
	}
}

// restore gets back a blob that this node is believed to have. If nobody can give it, the log
// hears the truth.
func (s *Store) restore(ctx context.Context, b Blob) {
	err := s.fetch(ctx, b.Digest, blob.BytesMax, holdings.Repair)
	switch {
	case err == nil:
		s.counts.repaired.Add(1)
	case errors.Is(err, ErrUnavailable):
		s.lose(ctx, b.Digest, err)
	default:
		s.complain(ctx, "restoring a missing copy failed", b.Digest, err)
	}
}

// replenish has further nodes hold a blob of which there are too few copies. They tell the log
// themselves.
func (s *Store) replenish(ctx context.Context, v *survey, b Blob, missing int) {
	others := slices.DeleteFunc(v.cluster.eligible(b), func(n abi.Address) bool {
		_, counts := v.counting[n]
		return n == s.cfg.Self || (counts && b.heldBy(n))
	})
	done, reasons := s.copyTo(ctx, b, rank(b.Digest, others), missing)
	s.counts.repaired.Add(int64(len(done)))
	if len(done) < missing {
		s.complain(ctx, "a blob is under-replicated", b.Digest, joined(reasons))
	}
}

// moveOut deletes a blob that may not lie here, because the node moved, once somebody who may
// have it does.
func (s *Store) moveOut(ctx context.Context, v *survey, b Blob, holders int) {
	if holders == 0 {
		s.replenish(ctx, v, b, min(v.cluster.Copies, len(v.cluster.eligible(b))))
		return
	}
	s.holds.add(b.Digest, false)
	if _, err := s.remove(b.Digest, holdings.Banned); err != nil {
		s.complain(ctx, "deleting a blob that is outside its regions failed", b.Digest, err)
	}
}

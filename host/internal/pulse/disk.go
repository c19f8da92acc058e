package pulse

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/wording"
	"github.com/cerberus-host/cerberus/raftstore"
)

const (
	// marginShare is the fraction of its floor by which an heir must exceed a threshold, so that a
	// disk that hovers around one does not move the lead back and forth.
	marginShare = 32
	// yieldSilences times SilenceMax is the least time between two transfers by one node. Even one
	// that fails makes the log refuse commands for a moment.
	yieldSilences = 3
)

// A grade says which commands a node would accept as the leader.
type grade int

const (
	acceptsNothing grade = iota
	// acceptsOutcomes covers bookings, but neither sales nor other new work.
	acceptsOutcomes
	acceptsAll
)

func gradeOf(freeBytes, floorBytes int64) grade {
	switch {
	case freeBytes >= floorBytes:
		return acceptsAll
	case freeBytes >= floorBytes/raftstore.HardFloorDivisor:
		return acceptsOutcomes
	}
	return acceptsNothing
}

// yield hands leadership to a voter that would accept more commands than this node does: the
// leader's disk decides for the whole cluster.
func (p *Pulse) yield(ctx context.Context, members []raftstore.MemberStatus) error {
	own := acceptsNothing // The log refuses every command while it cannot measure its disk.
	stats, err := p.Raft.Stats()
	if err == nil {
		own = gradeOf(int64(stats.FreeBytes), int64(stats.FreeBytesFloor))
	}

	heir, ok := p.heir(own, members)
	if !ok {
		return err
	}

	if err != nil {
		p.Log.WarnContext(ctx, "measuring the free disk space failed; transferring leadership",
			"node", heir, "error", err)
	} else {
		p.Log.WarnContext(ctx, "the disk is full; transferring leadership", "node", heir,
			"free_bytes", stats.FreeBytes)
	}
	return p.Raft.Members().Lead(ctx, heir)
}

// heir returns the voter to hand over to in this round, given this node's grade. Its grade is
// strictly higher, so voters that are equally short of space keep their leader.
func (p *Pulse) heir(own grade, members []raftstore.MemberStatus) (heir abi.Address, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	now := p.Now()
	if own != p.grade || p.graded.IsZero() || now.Before(p.graded) {
		p.grade, p.graded = own, now
	}
	if !p.yielded.IsZero() && now.Sub(p.yielded).Abs() < yieldSilences*p.SilenceMax {
		return heir, false
	}

	best, mostBytes := own, int64(0)
	for _, m := range members {
		last := p.heard[m.Address]
		if !m.Voter || !p.isCurrent(last, now) || !last.isReady() || !last.hasMajority(members) {
			continue
		}

		g := last.grade()
		if g > best || ok && g == best && last.freeBytes > mostBytes {
			heir, ok, best, mostBytes = m.Address, true, g, last.freeBytes
		}
	}

	if ok {
		p.yielded = now
	}
	return heir, ok
}

// isCurrent reports whether a heartbeat is recent, and later than the change of this node's grade.
// Nodes that share a disk all fill up at once. p.mu must be held.
func (p *Pulse) isCurrent(s sign, now time.Time) bool {
	return s.at.After(p.graded) && now.Sub(s.at) < p.SilenceMax/2
}

// grade returns the sender's grade with the margin.
func (s sign) grade() grade {
	floorBytes := s.health.GetDiskFloorBytes()
	if floorBytes == 0 { // It cannot measure its disk.
		return acceptsNothing
	}
	return gradeOf(s.freeBytes-floorBytes/marginShare, floorBytes)
}

// isReady reports whether the sender has no fault apart from its disk, and is not stopping.
func (s sign) isReady() bool {
	reason := s.health.GetNotReadyReason()
	return reason == "" || strings.HasPrefix(reason, wording.DiskFull)
}

// hasMajority reports whether the sender has working links to a majority of the voters. Otherwise
// it would soon hand over again; see [Pulse.successor].
func (s sign) hasMajority(members []raftstore.MemberStatus) bool {
	cut := slices.Concat(s.health.GetUnreachableNodes(), s.health.GetUnreachableFrom())

	var voters, linked int
	for _, m := range members {
		if !m.Voter {
			continue
		}

		voters++
		if !slices.ContainsFunc(cut, func(node []byte) bool { return slices.Equal(node, m.Address[:]) }) {
			linked++
		}
	}
	return linked > voters/2
}

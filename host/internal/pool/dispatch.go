package pool

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/validator"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// raceMS bounds the delay of a bonded pool. It is below the head start of such pools.
	raceMS = state.BondedHeadStartMS * 4 / 5
	// drawsMax bounds the draws of one round.
	drawsMax = 1 << 16
	// drawLabel separates the draws of bonded pools from every other digest.
	drawLabel = "cerberus pool draw v1"
)

// A round matches the free polls to the waiting tasks once. It holds Relay.mu.
type round struct {
	*Relay

	v *state.View
	// nextMS is the time at which the next round is due.
	nowMS, nextMS int64
}

// A need has the properties of a task that decide whether a worker can take it.
type need struct {
	// setup is zero unless a proof is made or verified.
	plan, setup abi.Digest
	keyBytes    uint64
	rerun       bool
}

// A group is the free polls of an admitted pool, or of a Brain's bonded pools.
type group struct {
	polls []*poll
	// unmet has the needs that none of them can meet.
	unmet map[need]bool
}

// groups are created on first use.
type groups[K comparable] map[K]*group

func (m groups[K]) add(key K, p *poll) {
	if m[key] == nil {
		m[key] = &group{unmet: map[need]bool{}}
	}
	m[key].polls = append(m[key].polls, p)
}

// dispatch offers tasks to polls, and returns the time until it should run again.
func (r *Relay) dispatch() time.Duration {
	x := round{Relay: r, nowMS: r.LogTime().UnixMilli()}
	x.nextMS = x.nowMS + logbook.LookInterval.Milliseconds()
	_ = r.Raft.ReadStale(func(v *state.View) error { // a closed log has no work
		if c := v.Counts(); c.Queued+c.Proved+v.Promises() == 0 || r.Stopping.Load() {
			return nil
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		x.v = v
		x.match(false)
		x.match(true)
		return nil
	})
	return time.Duration(x.nextMS-x.nowMS) * time.Millisecond
}

// match offers runs and proofs, or verdicts.
func (x *round) match(verdict bool) {
	admitted, bonded, bidders := groups[abi.Address]{}, groups[abi.BrainID]{}, 0
	outsourced := len(x.v.OutsourcedTasks(verdict, func(*state.Task) bool { return true }, 1)) > 0
	for who, polls := range x.polls {
		pool, _ := x.v.Pool(who)
		if pool.Bonded() && (!outsourced || !x.canStake(pool)) {
			continue
		}
		for _, p := range polls {
			switch {
			case !p.free || p.GetValidator() != verdict:
			case pool.Bonded():
				bonded.add(pool.Brain, p)
				bidders = max(bidders, len(bonded[pool.Brain].polls))
			case !p.pool.Bonded(): // otherwise the pool was removed
				admitted.add(who, p)
			}
		}
	}
	if bidders > 0 {
		wanted := func(t *state.Task) bool { return x.wanted(t, bonded[t.Brain]) }
		for _, t := range x.v.OutsourcedTasks(verdict, wanted, min(logbook.LookBatch, drawsMax/bidders)) {
			x.offerBonded(&t, bonded[t.Brain].polls, verdict)
		}
	}
	for who, g := range admitted {
		pool, _ := x.v.Pool(who)
		for _, t := range x.admittedTasks(who, g, verdict) {
			if x.wanted(&t, g) && x.v.MayAssign(&t, pool, verdict) {
				x.offer(&t, x.nearest(&t, g.polls))
			}
		}
	}
}

// canStake reports whether a bonded pool may take another assignment.
func (x *round) canStake(p state.Pool) bool {
	return p.Bond >= p.Frozen()+x.v.Reserved(p)+x.v.PoolStake() && x.v.Obstacle(p) == ""
}

// admittedTasks returns the tasks that the workers of an admitted pool should take, in order.
func (x *round) admittedTasks(who abi.Address, g *group, verdict bool) []state.Task {
	if verdict {
		judges := x.v.Validators()
		return slices.DeleteFunc(x.v.TasksToJudge(who, state.BatchMax), func(t state.Task) bool {
			return !x.due(validator.Turn(x.v, judges, who, &t).UnixMilli()) ||
				!x.rests.Over(restKey(who, &t))
		})
	}
	leave := func(t *state.Task) bool { return !x.due(x.v.LeftToBonded(t)) || !x.wanted(t, g) }
	limit := min(len(g.polls), logbook.LookBatch)
	return append(x.v.LeasableTasks(state.LeaseFilter{Node: who, Leave: leave}, limit),
		x.v.PromisedTasks(who, x.v.Setup().Digest, limit)...)
}

func restKey(who abi.Address, t *state.Task) abi.Digest {
	return abi.LabelledDigest("rest", who[:], t.Attestation.Bundle[:])
}

// offerBonded offers a task to the pool with the lowest draw, after a delay that grows with the
// draw. All voters compute the same delays, so the lowest draw wins on whichever node it polls.
func (x *round) offerBonded(t *state.Task, polls []*poll, verdict bool) {
	var winner abi.Address
	lowest, n := math.Inf(1), x.needOf(t)
	for _, p := range polls {
		if !x.able(p, n) {
			continue
		}
		pool, _ := x.v.Pool(p.pool.Address)
		if d := draw(t, pool); d < lowest && x.v.MayAssign(t, pool, verdict) {
			winner, lowest = pool.Address, d
		}
	}
	if winner.IsZero() {
		return
	}
	// Scaled by all bonds, the lowest draw has the mean 1.
	lowest *= float64(x.v.BrainBonds(t.Brain, verdict))
	if x.due(x.v.LeftToBonded(t) - state.BondedHeadStartMS + int64(raceMS*lowest/(lowest+4))) {
		own := slices.DeleteFunc(slices.Clone(polls), func(p *poll) bool {
			return p.pool.Address != winner
		})
		x.offer(t, x.nearest(t, own))
	}
}

// draw returns an exponentially distributed number whose rate is the pool's unfrozen bond. A pool
// therefore has the lowest draw with a probability that is proportional to that bond.
func draw(t *state.Task, p state.Pool) float64 {
	h := abi.LabelledDigest(drawLabel, t.ID[:], p.Address[:],
		binary.BigEndian.AppendUint64(nil, uint64(t.SubmittedMS)))
	uniform := (float64(binary.BigEndian.Uint64(h[:])>>12) + 0.5) / (1 << 52)
	return -math.Log(uniform) / float64(p.Bond-p.Frozen())
}

// nearest chooses among the able workers by rendezvous hashing, so that few of them download a
// client's keys. There must be one.
func (x *round) nearest(t *state.Task, polls []*poll) (best *poll) {
	client, highest, n := binary.BigEndian.Uint64(t.Client[:]), uint64(0), x.needOf(t)
	for _, p := range polls {
		if hi, lo := bits.Mul64(client, p.GetWorker()); hi^lo >= highest && x.able(p, n) {
			best, highest = p, hi^lo
		}
	}
	return best
}

// wanted reports whether a task is still to be offered, and a worker of a group can take it. The
// group may be nil.
func (x *round) wanted(t *state.Task, g *group) bool {
	if g == nil || x.offered[t.ID] {
		return false
	}
	n := x.needOf(t)
	if !g.unmet[n] && !slices.ContainsFunc(g.polls, func(p *poll) bool { return x.able(p, n) }) {
		g.unmet[n] = true
	}
	return !g.unmet[n]
}

func (x *round) needOf(t *state.Task) need {
	keys, _ := x.v.Blob(t.KeySet)
	n := need{plan: t.Plan, keyBytes: keys.SizeBytes, rerun: t.Attestation.ByRerun}
	if needsProof(t) {
		n.setup = t.Attestation.Setup.Digest
	}
	return n
}

// able reports whether a poll's worker is free and meets a need.
func (x *round) able(p *poll, n need) bool {
	ready, listed := p.plans[n.plan]
	return p.free && (ready || !listed && !p.pool.Bonded()) &&
		(p.GetKeyBytesMax() == 0 || n.keyBytes <= p.GetKeyBytesMax()) &&
		(n.setup.IsZero() || bytes.Equal(p.GetSetup(), n.setup[:])) &&
		(!n.rerun || p.GetRelease() == x.Release) // another release may round differently
}

// needsProof reports whether the next assignment at a task makes or verifies a proof.
func needsProof(t *state.Task) bool {
	return t.Attestation.OfProof() && (!t.ProofLater || t.State == state.TaskDone)
}

// due reports whether a time has come, and otherwise schedules a round for it.
func (x *round) due(ms int64) bool {
	if ms > x.nowMS {
		x.nextMS = min(x.nextMS, ms)
	}
	return ms <= x.nowMS
}

func (x *round) offer(t *state.Task, p *poll) {
	p.free, x.offered[t.ID] = false, true
	p.offers <- t.ID
}

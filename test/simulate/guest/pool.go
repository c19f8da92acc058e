package main

import (
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/pool"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	poolStake = bond / 4
	planWork  = 5000
	// skipStep is shorter than the queue deadline, and than an outage, which would excuse the pools.
	skipStep = 4 * time.Second
)

// A player is a pool and its behavior.
type player struct {
	*person

	account abi.Address
	// A forger mines wrong outputs, a guesser signs them as a validator, and a staller sends only
	// heartbeats.
	admitted, forges, guesses, stalls bool
	// oneAddress is set if each worker knows only the voter that gave it its assignment.
	oneAddress bool
	// Of this many workers, one dies at once and one before its proof. If it is 0, none dies.
	deaths state.Index
}

// honest reports whether the pool's workers keep running and do their work.
func (p *player) honest() bool { return !p.forges && !p.guesses && !p.stalls && p.deaths == 0 }

// hasPools reports whether a seed plays pools. They replace studies and seals, to limit its cost.
func (p plan) hasPools() bool { return p.seed%4 == 2 }

// reruns reports whether validators check a task by running it again.
func (p plan) reruns(task abi.TaskID) bool { return p.hasPools() && task[p.seed%31]%2 == 0 }

// output returns the right output of a lease. All runs of a task that is rerun must agree.
func (p plan) output(task abi.TaskID, fence uint64) abi.Digest {
	if p.reruns(task) {
		fence = 0
	}
	return outputOf(task, fence)
}

func wrongOutput(task abi.TaskID) abi.Digest { return outputOf(task, 1<<63) }

func forged(t *state.Task) bool { return t.Proven().Outputs[0].Digest == wrongOutput(t.ID) }

func (r *run) meetPlayers() {
	r.players = []player{
		{admitted: true, deaths: 8},
		{},
		{deaths: 2},
		{forges: true},
		{guesses: true},
		{stalls: true},
		{oneAddress: true},
	}
	for i := range r.players {
		p, name := &r.players[i], "pool "+string(rune('a'+i))
		p.person, p.account = r.meet(name), r.meet("account of "+name).Address
	}
}

// player returns the pool with an address, or nil.
func (r *run) player(who abi.Address) *player {
	if i := slices.IndexFunc(r.players, func(p player) bool { return p.Address == who }); i >= 0 {
		return &r.players[i]
	}
	return nil
}

// openPools opens the first Brain to pools, adds the players and starts their workers.
func (r *run) openPools() {
	must(r, admin, &raftlogv1.SetPoolStake{Stake: poolStake})
	must(r, admin, &raftlogv1.SetBrainMembers{Brain: 1, Open: true})
	must(r, admin, &raftlogv1.SetBrainMembers{Brain: 1, Open: true, Validators: true})
	var all sync.WaitGroup
	for _, p := range r.players {
		all.Go(func() {
			m := &raftlogv1.SetPool{
				Pool: p.Address[:], Account: p.account[:], Miner: !p.guesses, Validator: !p.forges,
			}
			if p.admitted {
				must(r, admin, m)
			} else if r.issue(p.account, bond) {
				consent := p.sign(pool.Consent(clusterID, p.account))
				m.Brain, m.Bond, m.Consent = 1, bond, consent[:]
				must(r, p.account, m)
			}
		})
	}
	all.Wait()
	go r.dispatch()
	r.startTasks()
}

// leftToBonded reports whether trusted machines still leave a task to bonded pools.
func leftToBonded(v *state.View, t *state.Task, now time.Time) bool {
	return v.LeftToBonded(t) > max(v.NowMS(), now.UnixMilli())
}

// skipWait advances all clocks if the cluster waits only for the deadline of a pool. Simulating
// that idle minute would cost more than the rest of the run.
func (r *run) skipWait() {
	l := r.leader()
	if l == nil || !r.plan.hasPools() {
		return
	}
	waits, works, now := false, false, l.time.Now()
	_ = l.node.ReadStale(func(v *state.View) error {
		for _, t := range v.Tasks(state.TaskFilter{}, taskClients*tasksEach) {
			stuck := false
			for _, p := range r.players {
				if a, ok := p.assignment(v, t.ID); ok {
					idle := p.stalls || p.dead(a, &t) || r.stranded(&p, a)
					stuck, works = stuck || idle, works || !idle
				}
			}
			waits = waits || stuck || leftToBonded(v, &t, now)
			works = works || !stuck && (t.Executing() || t.Attestation.Proving())
		}
		return nil
	})
	if waits && !works {
		r.skipped.Add(int64(skipStep))
		must(r, admin, &raftlogv1.ExpireLeases{Limit: state.BatchMax})
	}
}

package main

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// stakeModel is the assignment of a task's bonded pool, as the log describes it.
type stakeModel struct {
	pool       *player
	fence      uint64
	rejections int
	guessed    bool
}

// visitPool follows an AssignWork or a JudgeTask that took effect.
func (h *history) visitPool(cmd *raftlogv1.Command, resp state.Response) error {
	s := h.tally.stakes[resp.Task]
	if cmd.GetType() == raftlogv1.CommandType_COMMAND_TYPE_JUDGE_TASK {
		m := &raftlogv1.JudgeTask{}
		if err := proto.Unmarshal(cmd.GetBody(), m); err != nil || s == nil {
			return err
		}
		s.guessed = s.guessed || s.pool.guesses && abi.Address(m.GetValidator()) == s.pool.Address
		if !m.GetAccepted() && h.fences[resp.Task] == s.fence {
			s.rejections++
		}
		return nil
	}
	m := &raftlogv1.AssignWork{}
	if err := proto.Unmarshal(cmd.GetBody(), m); err != nil {
		return err
	}
	h.run.count("pool assignments")
	if !m.GetVerdict() {
		h.fences[resp.Task] = uint64(resp.Fence)
	}
	if p := h.run.player(abi.Address(m.GetPool())); !p.admitted {
		if s != nil {
			return fmt.Errorf("task %s got a second bonded pool", resp.Task)
		}
		h.tally.stakes[resp.Task] = &stakeModel{pool: p, fence: uint64(resp.Fence)}
	}
	return nil
}

// payMiner pays the miner's share of a settled task. A bonded validator whose verdict counted gets
// half of it, and a pool that two validators contradict forfeits its stake.
func (t *tally) payMiner(task *state.Task, share uint64) {
	a := &task.Attestation
	for _, v := range a.Verdicts {
		if p := t.run.player(v.Validator); p != nil && !p.admitted {
			share /= 2
			t.move(nil, p.account[:], share)
			t.run.count("pool validators paid")
		}
	}
	payee := a.Lease.Node
	if p := t.run.player(payee); p != nil {
		payee = p.account
		t.run.count("pool miners paid")
	}
	t.worth[payee] += int64(share)
	if s := t.stakes[task.ID]; s != nil && (s.rejections >= 2 || s.guessed && len(a.Verdicts) >= 2) {
		t.move(s.pool.account[:], nil, poolStake)
	}
}

// checkPools checks that only cheats have forfeited, that no cheat or staller was paid, and that no
// honest pool has frozen units.
func (r *run) checkPools(v *state.View) error {
	for _, x := range v.Pools() {
		p := r.player(x.Address)
		if cheat := p.forges || p.guesses; x.Forfeited > 0 && !cheat ||
			x.Earned > 0 && (cheat || p.stalls) {
			return fmt.Errorf("pool %s forfeited %d and earned %d", x.Address, x.Forfeited, x.Earned)
		}
		if p.honest() && x.Frozen() > 0 {
			return fmt.Errorf("the honest pool %s has %d frozen", x.Address, x.Frozen())
		}
	}
	return nil
}

// countStakes counts frozen and forfeited stakes. A long campaign fails if a count stays 0.
func (r *run) countStakes(v *state.View) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, x := range v.Pools() {
		switch p := r.player(x.Address); {
		case p.forges:
			r.counts["pool forfeits for forging"] += x.Forfeited / poolStake
		case p.guesses:
			r.counts["pool forfeits for guessing"] += x.Forfeited / poolStake
		case p.stalls:
			r.counts["pool freezes for stalling"] += x.Frozen() / poolStake
		default:
			r.counts["pool freezes for lost workers"] += x.Frozen() / poolStake
		}
	}
}

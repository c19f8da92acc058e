package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/pool"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// reserved returns the micro-units of a pool's bond that open tasks have at stake.
func (s *State) reserved(p Pool) (sum uint64) {
	if !p.Bonded() {
		return 0
	}
	for _, r := range s.assigned[p.Address] {
		a, _ := s.staked(r.id)
		sum += a.stake
	}
	return sum
}

// locked returns the micro-units of a bond that can be neither withdrawn nor staked.
func (s *State) locked(p Pool) uint64 { return min(p.Bond, s.reserved(p)+p.Frozen()) }

func (t *Task) job() *pool.Job {
	return &pool.Job{
		Task: t.ID, Module: t.Module, Program: t.Program, Plan: t.Plan, KeySet: t.KeySet,
		Setup: t.Attestation.Setup.Digest, Args: t.Args, Inputs: namedDigests(t.Inputs),
		Client: t.Client, ProofVersion: t.ProofVersion,
	}
}

func namedDigests(list []NamedBlob) []attest.NamedDigest {
	out := make([]attest.NamedDigest, len(list))
	for i, b := range list {
		out[i] = attest.NamedDigest(b)
	}
	return out
}

// relays reports whether the signer may report in the name of a pool.
func (c *call) relays(who abi.Address) bool { return c.isPool(who) && c.trusted() }

// bondedMiner returns the assignment of the bonded pool that holds a task's current lease.
func (s *State) bondedMiner(t *Task) (Assignment, bool) {
	a, ok := s.staked(t.ID)
	return a, ok && a.Fence == t.Current().Fence
}

// checkClaim refuses a report that the pool has not signed for exactly this assignment, so that a
// node cannot frame it.
func (s *State) checkClaim(t *Task, a Assignment, sig []byte, reported ...abi.Digest) *Error {
	if !signedBy(a.Pool, t.job().Claim(s.clusterID, uint64(a.Fence), reported...), sig) {
		return refuse(CodeNotSigned, "claim", "pool %s has not signed this report", a.Pool)
	}
	return nil
}

// checkRelayed refuses the verdict of an admitted pool unless its claim shows that it saw the task
// as the state has it. A node could otherwise get a rejection by showing it other inputs.
func (s *State) checkRelayed(t *Task, v *Verdict, claim []byte) *Error {
	if !s.isPool(v.Validator) {
		return nil
	}
	a, ok := s.assignmentOf(t.ID, v.Validator)
	if !ok {
		return refuse(CodeAttestationEnded, "task_id", "task %s awaits no verdict of %s", t.ID,
			v.Validator)
	}
	result, _ := t.rerunDigests()
	lease := t.Attestation.Lease
	return s.checkClaim(t, a, claim, result, pool.Run(v.digest(t), lease.Node, uint64(lease.Fence)))
}

// judgeBlind records the result of a bonded validator, which signs an accepting verdict on its own
// outputs. That counts if they are the miner's. Otherwise trusted validators decide alone.
func (c *call) judgeBlind(m *raftlogv1.JudgeTask, who abi.Address) *Error {
	old, err := c.findTask(m.GetTaskId())
	if err != nil {
		return err
	}
	a, ok := c.assignmentOf(old.ID, who)
	if !ok || !a.Verdict || !m.GetAccepted() {
		return refuse(CodeAttestationEnded, "task_id", "task %s awaits no result of %s", old.ID, who)
	}
	verdict, err := parseVerdict(m)
	if err != nil {
		return err
	}
	if a.claim, err = parseDigest("statement_digest", m.GetStatementDigest()); err != nil {
		return err
	}
	if err := c.checkClaim(old, a, m.GetClaim(), a.claim); err != nil {
		return err
	}
	verdict.Validator, verdict.AtMS = who, c.nowMS
	if a.claim != old.Attestation.Statement || checkVerdict(old, &verdict) != nil ||
		c.mayJudge(old, who) != nil {
		c.takeBack(a, "")
		return nil //nolint:nilerr // the claim is recorded although the verdict does not count
	}
	c.putAssignment(a)
	t := *old
	t.Attestation.Verdicts = append(slices.Clone(t.Attestation.Verdicts), verdict)
	c.decide(t)
	return nil
}

// contests reports whether a bonded validator has signed another result than the task's.
func (a *Assignment) contests(t *Task) bool {
	return a.Verdict && !a.claim.IsZero() && a.claim != t.Attestation.Statement
}

// awaitsBlind reports whether a task needs only the verdict of a bonded validator that is at work.
func (s *State) awaitsBlind(t *Task) bool {
	a, _ := s.staked(t.ID)
	accepting, rejecting := t.Attestation.tally()
	return a.Verdict && !a.ended && rejecting == 0 && accepting+1 >= s.quorumOf(t)
}

// closePools credits the pools that worked on a closed task, and decides about its stake.
func (c *call) closePools(t *Task, paid payment) {
	if t.earned() {
		c.creditPool(t.credited(), paid.miner)
	}
	a, staked := c.staked(t.ID)
	for _, v := range t.Attestation.Verdicts {
		switch {
		case t.Attestation.State != AttestSettled || !v.Accepted:
		case v.Validator == a.Pool:
			c.payRerun(t, c.outside.pools[a.Pool], paid.rerun)
			c.creditPool(a.Pool, paid.rerun)
		default:
			c.creditPool(v.Validator, 0)
		}
	}
	delete(c.outside.outsourced, t.ID)
	if staked {
		c.settleStake(t, a)
	}
}

// settleStake releases, freezes or forfeits the stake in a closed task. Only verdicts count towards
// a forfeit: a trusted miner does not sign its result, so a voter could have forged it.
func (c *call) settleStake(t *Task, a Assignment) {
	p, final := c.outside.pools[a.Pool], &t.Attestation
	accepting, _ := final.tally()
	switch settled := final.State == AttestSettled; {
	case !settled && !a.refuted && (!a.contests(t) || accepting == 0): // the client may be at fault
	case settled && final.ByRerun && a.claim == final.Statement:
	case settled && (a.refuted || a.contests(t) && accepting >= operatorsToForfeit):
		c.network.books.move(a.stake, place{potBonds, p.Account}, place{pot: potFund})
		p.Bond, p.Forfeited = p.Bond-a.stake, p.Forfeited+a.stake
		p.frozenToday, p.frozenBefore = p.Bond, 0
		c.enter(receipt.Receipt{
			Kind: receipt.Forfeit, Brain: t.Brain, Node: p.Address, Amount: a.stake, ToFund: a.stake,
		}, receipt.Names{Payer: p.Account})
	case a.refuted, final.ByRerun && !a.claim.IsZero(), a.failed && !a.excused:
		p.frozenToday = min(p.Bond, p.frozenToday+a.stake)
	}
	c.outside.pools[p.Address] = p
	a.stake = 0
	c.putAssignment(a)
}

func (s *State) creditPool(who abi.Address, earned uint64) {
	if p, ok := s.outside.pools[who]; ok {
		p.Accepted, p.Earned = p.Accepted+1, p.Earned+earned
		s.outside.pools[who] = p
	}
}

// payRerun pays a bonded validator for its run.
func (c *call) payRerun(t *Task, p Pool, amount uint64) {
	if amount == 0 {
		return
	}
	c.network.books.pay(p.Account, amount, place{pot: potValidators}) // the bond keeps it an account
	c.enter(receipt.Receipt{
		Kind: receipt.Validating, Brain: t.Brain, Node: p.Address, Amount: amount, ToValidators: amount,
	}, receipt.Names{Payee: p.Account})
}

// thaw releases the units that were frozen before the day that has ended, or all of them if more
// than one day has.
func (s *State) thaw(oneDay bool) {
	for who, p := range s.outside.pools {
		if p.frozenBefore = 0; oneDay {
			p.frozenBefore = p.frozenToday
		}
		p.frozenToday = 0
		s.outside.pools[who] = p
	}
}

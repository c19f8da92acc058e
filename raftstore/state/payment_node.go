package state

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// Backing holds a node's bond and its record of expired leases, which determine whether it may take
// priced tasks.
type Backing struct {
	// Owner put up Bond, which is in micro-units.
	Owner abi.Address
	Bond  uint64
	// Lapses counts the node's leases of priced tasks that expired since it was last paid. The node
	// is banned from such tasks until BarredMS, in log time.
	Lapses   uint32
	BarredMS int64
}

const (
	// PricedLeaseMaxMS bounds the lease of a task with a price, unless [View.RunMS] is longer.
	PricedLeaseMaxMS = 10 * 60 * 1000
	// lapseMS is how much longer a node waits after each lease that lapses.
	lapseMS = 10 * 60 * 1000
)

// setBond sets the bond that the signer posts for a node.
func (c *call) setBond(m *raftlogv1.SetBond) *Error {
	node, err := parseAddress("node", m.GetNode())
	if err != nil {
		return err
	}
	b := &c.network.books
	old := b.backings[node]
	switch _, member := c.nodes[node]; {
	case c.network.terms.Free():
		return refuse(CodeNoUnits, "", "this cluster has no units")
	case !member:
		return refuse(CodeUnknownNode, "node", "%s is not a member", node)
	case c.operatorOf(node) != c.signer:
		return refuse(CodeNotOperator, "node", "%s works for %s, not for %s", node,
			c.operatorOf(node), c.signer)
	case m.GetAmount() == old.Bond:
		c.resp.Existing = true
		return nil
	case m.GetAmount() > old.Bond:
		if err := c.spend(c.signer, m.GetAmount()-old.Bond, potBonds); err != nil {
			return err
		}
	default:
		if need := c.bondFor(c.taken[node]); m.GetAmount() < need {
			return refuse(CodeBondTooSmall, "amount", "the open tasks of %s need %s units", node,
				typed.Amount(need))
		}
		c.payBack(c.signer, old.Bond-m.GetAmount(), potBonds)
	}
	old.Owner, old.Bond = c.signer, m.GetAmount()
	b.setBacking(node, old)
	c.emit(Event{Kind: EventNode, Node: node})
	return nil
}

func (b *books) setBacking(node abi.Address, x Backing) {
	if x.Bond == 0 {
		x.Owner = abi.Address{}
	}
	if x == (Backing{}) {
		delete(b.backings, node)
		return
	}
	b.backings[node] = x
}

// returnBond refunds the bond of a node that leaves or changes its operator.
func (b *books) returnBond(node abi.Address) {
	x := b.backings[node]
	b.move(x.Bond, place{potBonds, x.Owner}, place{potFree, x.Owner})
	x.Bond = 0
	b.setBacking(node, x)
}

// bondFor returns the bond that tasks with these prices together need.
func (s *State) bondFor(prices uint64) uint64 {
	high, low := bits.Mul64(prices, uint64(s.network.terms.BondPrices))
	if high > 0 {
		return 1<<64 - 1
	}
	return low
}

// mayEarn refuses a node that may not take a task for its price.
func (s *State) mayEarn(t *Task, n *Node) *Error {
	if t.Charge.Price == 0 {
		return nil
	}
	backing, operator := s.network.books.backings[n.Address], s.operatorOf(n.Address)
	need := s.bondFor(s.taken[n.Address] + t.Charge.Price)
	switch {
	case s.banned(t, n):
		return refuse(CodeNodeLapsed, "node", "%s let %d leases expire; it may take the next one at %d",
			n.Address, backing.Lapses, backing.BarredMS)
	case need > backing.Bond && !s.isPool(n.Address):
		return refuse(CodeBondTooSmall, "node", "%s units are bonded for %s, but %s are needed",
			typed.Amount(backing.Bond), n.Address, typed.Amount(need))
	case slices.Contains(t.Charge.Against, operator):
		return refuse(CodeNodeBarred, "node", "%s rejected a proof of task %s", operator, t.ID)
	case t.Charge.PaidOn == ledger.PaidOnProof && !s.canJudge(operator, t.Regions):
		return refuse(CodeNoValidator, "node", "too few operators besides %s validate proofs%s", operator,
			inWords(t.Regions))
	}
	return nil
}

// inWords formats a region constraint for a message, or returns "" if there is none.
func inWords(regions []string) string {
	if len(regions) == 0 {
		return ""
	}
	return " in " + strings.Join(regions, ", ")
}

// lapse records that a node let the lease of a priced task expire. Concurrent leases count as one
// lapse.
func (c *call) lapse(t *Task) {
	node := t.Current().Node
	x := c.network.books.backings[node]
	if _, member := c.nodes[node]; t.Charge.Price == 0 || !member || x.BarredMS > c.nowMS {
		return
	}
	x.Lapses++
	x.BarredMS = c.nowMS + min(int64(x.Lapses)*lapseMS, ledger.DayMS)
	c.network.books.setBacking(node, x)
}

// judgesBeside counts, up to most, the other operators that have a validator in the regions.
func (s *State) judgesBeside(operator abi.Address, regions []string, most int) int {
	return s.countJudges(operator, regions, most, s.operatorOf)
}

// countJudges counts, up to most, the distinct addresses to which the given function maps other
// operators' validators in the regions.
func (s *State) countJudges(
	operator abi.Address, regions []string, most int, what func(abi.Address) abi.Address,
) int {
	var found []abi.Address
	for who := range s.judges {
		x := what(who)
		if s.operatorOf(who) != operator && InRegions(regions, s.regionOf(who)) &&
			!slices.Contains(found, x) {
			if found = append(found, x); len(found) == most {
				break
			}
		}
	}
	return len(found)
}

// canJudge reports whether enough other operators have validators to reach the policy's quorum.
func (s *State) canJudge(beside abi.Address, regions []string) bool {
	need := int(s.policy.VerdictQuorum)
	return s.judgesBeside(beside, regions, need) == need
}

// canBeJudged reports whether the regions have a miner whose proofs enough other operators can
// judge.
func (s *State) canBeJudged(regions []string) bool {
	need := int(s.policy.VerdictQuorum)
	switch all := s.judgesBeside(abi.Address{}, regions, need+1); {
	case all > need:
		return true // for any miner
	case all < need:
		return false
	}
	for n := range s.machines() {
		if n.Miner && InRegions(regions, n.Region) && s.canJudge(n.operator(), regions) {
			return true
		}
	}
	return false
}

// quorumWithOthers is the number of operators that must agree before a price is paid, once there
// are validatorsForTwo validators besides those of the miner's operator. The threshold counts
// validators because each declares its own operator: if it counted operators, a validator could
// name another's account and decide alone.
const (
	validatorsForTwo = 3
	quorumWithOthers = 2
)

// quorumOf is how many validators have to agree about the proof of a task. For a paid proof it is
// at least the policy's quorum, regardless of the Brain's. A Brain's quorum is capped at the number
// of eligible operators, or its answers would never be paid for.
func (s *State) quorumOf(t *Task) uint32 {
	quorum := s.quorum(t.Brain)
	if t.Charge.PaidOn != ledger.PaidOnProof {
		return quorum
	}
	others := s.judgesBeside(t.Charge.Operator, t.Regions, max(int(quorum), quorumWithOthers))
	self := func(who abi.Address) abi.Address { return who }
	if others >= quorumWithOthers &&
		s.countJudges(t.Charge.Operator, t.Regions, validatorsForTwo, self) == validatorsForTwo {
		quorum = max(quorum, quorumWithOthers)
	}
	if a, _ := s.staked(t.ID); a.contests(t) {
		quorum = max(quorum, operatorsToForfeit)
	}
	return max(min(quorum, uint32(others)), s.policy.VerdictQuorum)
}

// mayJudgeForPay refuses a validator whose operator made the proof that a task is paid for, or has
// judged already.
func (s *State) mayJudgeForPay(t *Task, validator abi.Address) *Error {
	operator := s.operatorOf(validator)
	if t.Charge.PaidOn != ledger.PaidOnProof {
		return nil
	}
	if operator == t.Charge.Operator || operator == s.operatorOf(t.Attestation.Lease.Node) {
		return refuse(CodeOwnProof, "validator", "%s and the miner work for %s", validator, operator)
	}
	for i := range t.Attestation.Verdicts {
		if who := t.Attestation.Verdicts[i].Validator; s.operatorOf(who) == operator {
			return refuse(CodeAttestationEnded, "validator", "%s already gave a verdict for %s", who,
				operator)
		}
	}
	return nil
}

// turnAway keeps those who rejected a proof of a copied task from running it themselves.
func (s *State) turnAway(t *Task) {
	if t.Charge.PaidOn != ledger.PaidOnProof {
		return
	}
	against := slices.Clone(t.Charge.Against)
	for _, v := range t.Attestation.Verdicts {
		if !v.Accepted {
			against = append(against, s.operatorOf(v.Validator))
		}
	}
	slices.SortFunc(against, compareAddresses)
	t.Charge.Against = slices.Compact(against)
}

// countPrice adds an open task's price to the total of its node, or subtracts it.
func (s *State) countPrice(t *Task, sign int64) {
	if t == nil || !t.Open() || t.Current().Node.IsZero() {
		return
	}
	node := t.Current().Node
	s.taken[node] += uint64(sign) * t.Charge.Price
	if s.taken[node] == 0 {
		delete(s.taken, node)
	}
}

// checkVerdict refuses a verdict about a price that its validator has not signed: a leader could
// have made it up.
func checkVerdict(t *Task, v *Verdict) *Error {
	if t.Charge.Price > 0 && !signedBy(v.Validator, v.digest(t), v.Signature[:]) {
		return refuse(CodeNotSigned, "signature", "%s has not signed this verdict", v.Validator)
	}
	return nil
}

// digest returns the digest that a validator signs for its verdict on a task.
func (v *Verdict) digest(t *Task) abi.Digest {
	signed := attest.Verdict{
		Task: t.ID, Statement: t.Attestation.Statement, Bundle: t.Attestation.Bundle,
		Validator: v.Validator, Accepted: v.Accepted, Reason: v.Reason,
	}
	return signed.SigningDigest()
}

func codeBacking(c *coder, node *abi.Address, x *Backing) {
	c.fixed(node[:])
	c.fixed(x.Owner[:])
	c.u64(&x.Bond)
	c.u32(&x.Lapses)
	c.time(&x.BarredMS)
}

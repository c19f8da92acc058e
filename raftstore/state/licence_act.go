package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// mintBrain sells the signer a licence for the lowest free slot.
func (c *call) mintBrain(m *raftlogv1.MintBrain) *Error {
	route := Route(m.GetRoute())
	id := c.freeNumber()
	switch {
	case !c.network.terms.Licences:
		return refuse(CodeNoUnits, "", "slots do not require a licence in this cluster")
	case route != RouteBurn && route != RouteStake:
		return refuse(CodeInvalidArgument, "route", "%d is not a valid mint route", m.GetRoute())
	case id == 0:
		return refuse(CodeBrainLimit, "", "all %d licences are taken", abi.BrainsMax)
	}
	cost := c.licenceCost(route)
	if cost > m.GetMaxCost() {
		return refuse(CodePriceRose, "max_cost", "the licence costs %s units", typed.Amount(cost))
	}
	l := Licence{Owner: c.signer, Route: route, Paid: cost, SinceMS: c.nowMS}
	r := receipt.Receipt{Kind: receipt.Burn, Brain: id, Amount: cost}
	names := receipt.Names{Payer: c.signer, Owner: c.signer}
	into := potBurnt
	if route == RouteStake {
		l.LockedUntilMS = c.nowMS + StakeLockMS
		r.Kind, names.Payee, into = receipt.Stake, c.signer, potLocked
	}
	if err := c.spend(c.signer, cost, into); err != nil {
		return err
	}
	c.network.licences[id] = l
	c.book(r, names)
	c.resp.Brain = id
	c.note("mint_brain", "brain", id, "route", route, "paid", typed.Amount(cost))
	c.emit(Event{Kind: EventBrain, Brain: id})
	return nil
}

// transferBrain gives a licence to another owner, with the Brain and its price.
func (c *call) transferBrain(m *raftlogv1.TransferBrain) *Error {
	to, err := parseAddress("to", m.GetTo())
	if err != nil {
		return err
	}
	id, l, err := c.ownLicence(m.GetBrain())
	switch {
	case err != nil:
		return err
	case l.Route == RouteStake:
		return refuse(CodeLicenceLocked, "brain",
			"licence %d is staked: its owner can release it but not transfer it", id)
	case l.Released:
		return refuse(CodeLicenceLocked, "brain", "licence %d was released", id)
	}
	c.resp.Brain = id
	if to == l.Owner {
		c.resp.Existing = true
		return nil
	}
	c.note("transfer_brain", "brain", id, "to", to)
	l.Owner = to
	c.clearMembers(id)
	c.useLicence(id)
	c.network.licences[id] = l
	c.emit(Event{Kind: EventBrain, Brain: id})
	return nil
}

// releaseBrain gives a licence back. The Brain is retired, and the number is free when its last
// task has ended.
func (c *call) releaseBrain(m *raftlogv1.ReleaseBrain) *Error {
	id, l, err := c.ownLicence(m.GetBrain())
	if err != nil {
		return err
	}
	c.resp.Brain = id
	if l.Released {
		c.resp.Existing = true
		return nil
	}
	if l.Route == RouteStake {
		if err := c.checkLockEnded(l.LockedUntilMS, m); err != nil {
			return err
		}
	}
	c.note("release_brain", "brain", id)
	c.surrender(id, l)
	return nil
}

// surrender retires the Brain of a licence, and ends the licence unless tasks are open.
func (c *call) surrender(id abi.BrainID, l Licence) {
	delete(c.standing.usage, id)
	l.Released = true
	c.network.licences[id] = l
	before := c.network.journal.size
	switch b := c.brains[id]; {
	case !c.inUse(id):
		c.endLicence(id)
	case !b.Retired:
		c.retire(b.clone())
	}
	if n := c.network.journal.size; n > before {
		c.resp.Fence = Index(n) // as [call.book] does
	}
}

// checkpointTime returns the time of a checkpoint that more than half of the voters signed. Unlike
// log time, it does not depend on the leader.
func (s *State) checkpointTime(text string, signatures [][]byte) (int64, error) {
	at, err := receipt.ParseCheckpoint(text)
	if err != nil {
		return 0, err
	}
	if at.Cluster != s.clusterID {
		return 0, receipt.ErrVerify
	}
	return at.AtMS, at.Check(signatures, s.voterList())
}

// checkLockEnded requires a checkpoint from after the end of a lock.
func (c *call) checkLockEnded(lockedUntilMS int64, m *raftlogv1.ReleaseBrain) *Error {
	switch atMS, err := c.checkpointTime(string(m.GetCheckpoint()), m.GetSignatures()); {
	case err != nil:
		return refuse(CodeLicenceLocked, "checkpoint",
			"no checkpoint of this cluster shows that the lock has ended: %s", err)
	case atMS < lockedUntilMS:
		return refuse(CodeLicenceLocked, "brain", "the units are still locked")
	}
	return nil
}

// voterList lists the nodes that vote, sorted.
func (s *State) voterList() []abi.Address {
	var list []abi.Address
	for a, n := range s.nodes {
		if n.Voter {
			list = append(list, a)
		}
	}
	slices.SortFunc(list, compareAddresses)
	return list
}

// endLicence frees the number of a licence and returns its stake.
func (c *call) endLicence(id abi.BrainID) {
	l := c.network.licences[id]
	delete(c.network.licences, id)
	delete(c.standing.usage, id)
	if l.Route == RouteStake {
		c.payBack(l.Owner, l.Paid, potLocked)
		c.enter(receipt.Receipt{Kind: receipt.Release, Brain: id, Amount: l.Paid},
			receipt.Names{Payer: l.Owner, Payee: l.Owner, Owner: l.Owner})
	}
	c.emit(Event{Kind: EventBrain, Brain: id})
}

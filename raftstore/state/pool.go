package state

import (
	"iter"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/pool"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const (
	// PoolsMax bounds all pools.
	PoolsMax = 4096
	// AdmittedPoolsMax bounds the admitted pools. Bonded ones cannot take their room.
	AdmittedPoolsMax = 64
)

// A Pool is a key whose workers mine or validate without being members of the cluster. An admitted
// pool is trusted like a member. A bonded pool may be a stranger's, and works for one Brain.
type Pool struct {
	Address abi.Address
	// Account gets the pay and owns the bond.
	Account          abi.Address
	Miner, Validator bool
	// Brain is 0 for an admitted pool.
	Brain abi.BrainID
	// Bond, Earned and Forfeited are in micro-units.
	Bond, Earned, Forfeited uint64
	// Accepted counts the results and verdicts that counted.
	Accepted uint64

	// These parts of the bond were frozen today and yesterday.
	frozenToday, frozenBefore uint64
}

// Bonded reports whether p is a bonded pool.
func (p Pool) Bonded() bool { return p.Brain != 0 }

// Frozen returns the micro-units of the bond that are frozen.
func (p Pool) Frozen() uint64 { return min(p.Bond, p.frozenToday+p.frozenBefore) }

func (p Pool) has(validator bool) bool { return validator && p.Validator || !validator && p.Miner }

// asNode returns the record by which the rules for miners see a pool.
func (p Pool) asNode() *Node {
	return &Node{NodeRecord: NodeRecord{Address: p.Address, Account: p.Account, Miner: p.Miner}}
}

func (s *State) isPool(who abi.Address) bool {
	_, ok := s.outside.pools[who]
	return ok
}

func (s *State) isBonded(who abi.Address) bool { return s.outside.pools[who].Bonded() }

// machine returns the record of a member or an admitted pool.
func (s *State) machine(who abi.Address) (*Node, bool) {
	if p, ok := s.outside.pools[who]; ok && !p.Bonded() {
		return p.asNode(), true
	}
	n, ok := s.nodes[who]
	return n, ok
}

// machines yields the members and the admitted pools in no particular order.
func (s *State) machines() iter.Seq[*Node] {
	return func(yield func(*Node) bool) {
		for _, n := range s.nodes {
			if !yield(n) {
				return
			}
		}
		for _, p := range s.outside.pools {
			if !p.Bonded() && !yield(p.asNode()) {
				return
			}
		}
	}
}

// setPool adds, changes or removes a pool.
func (c *call) setPool(m *raftlogv1.SetPool) (effect, *Error) {
	who, err := parseAddress("pool", m.GetPool())
	if err != nil {
		return nil, err
	}
	if !m.GetMiner() && !m.GetValidator() {
		return c.removePool(who)
	}
	old, known := c.outside.pools[who]
	p := old
	p.Address, p.Miner, p.Validator, p.Bond = who, m.GetMiner(), m.GetValidator(), m.GetBond()
	p.Brain = abi.BrainID(min(m.GetBrain(), abi.BrainsMax+1))
	if p.Account, err = parseAddress("account", m.GetAccount()); err != nil {
		return nil, err
	}
	switch {
	case !known && c.roles[who] != 0, who == p.Account:
		err = refuse(CodeInvalidArgument, "pool", causePoolKey+": %s is an account or a node", who)
	case known && p.Bonded() != old.Bonded():
		err = refuse(CodeInvalidArgument, "pool", causePoolKey+": %s is a pool of the other kind", who)
	case p.Bonded():
		err = c.checkBonded(old, p, m.GetConsent())
	default:
		err = c.checkAdmitted(p)
	}
	if err == nil {
		err = c.checkPoolRoom(p)
	}
	if err != nil || p == old && (p.Bonded() || p.Validator == c.roles[who].Has(RoleValidator)) {
		return nil, err
	}
	return func() { c.putPool(old, p) }, nil
}

func (c *call) checkAdmitted(p Pool) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	switch {
	case p.Bond > 0:
		return refuse(CodeInvalidArgument, "bond", "an admitted pool has no bond")
	case p.Validator && c.roles[p.Address] == 0 && len(c.roles) >= AccountsMax:
		return refuse(CodeAccountTableFull, "", "%d addresses hold roles", len(c.roles))
	}
	return c.needSigned()
}

// checkBonded refuses a bonded pool's new record p. The record old is zero for a new pool.
func (c *call) checkBonded(old, p Pool, consent []byte) *Error {
	switch {
	case c.signer != p.Account || old.Bonded() && old.Account != p.Account:
		return refuse(CodeNotOperator, "account", "pool %s does not work for %s", p.Address, c.signer)
	case !old.Bonded() && !signedBy(p.Address, pool.Consent(c.clusterID, p.Account), consent):
		// Otherwise an account could claim another party's key, and with it that party's pay.
		return refuse(CodeNotSigned, "consent", "%s has not signed that it works for %s", p.Address,
			p.Account)
	}
	if err := c.needSignedAlways(); err != nil {
		return err
	}
	// Closing a Brain or the cluster must not lock the free part of a bond.
	withdrawal := p.Bond < old.Bond && p.Brain == old.Brain && p.Miner == old.Miner &&
		p.Validator == old.Validator
	if err := c.checkOpen(p); err != nil && !withdrawal {
		return err
	}
	switch {
	case p.Bond < c.outside.stake:
		return refuse(CodeBondTooSmall, "bond", causeBelowStake+" of %s units",
			typed.Amount(c.outside.stake))
	case p.Bond > old.Bond && p.Bond-old.Bond > c.network.books.has(place{potFree, p.Account}):
		return c.tooFew(p.Account, p.Bond-old.Bond)
	}
	return c.checkWithdrawal(old, p.Bond)
}

// checkWithdrawal refuses to lower a bond below its reserved and frozen units.
func (s *State) checkWithdrawal(p Pool, bond uint64) *Error {
	if locked := s.locked(p); bond < locked {
		return refuse(CodeBondTooSmall, "bond", causeLocked+": %s units", typed.Amount(locked))
	}
	return nil
}

// checkPoolRoom refuses a pool for which the table, or its Brain, has no room.
func (s *State) checkPoolRoom(p Pool) *Error {
	var alike, miners, validators int
	for who, other := range s.outside.pools {
		if who == p.Address || other.Bonded() != p.Bonded() {
			continue
		}
		alike++
		if other.Brain == p.Brain && other.Miner && p.Miner {
			miners++
		}
		if other.Brain == p.Brain && other.Validator && p.Validator {
			validators++
		}
	}
	if alike >= PoolsMax-AdmittedPoolsMax || !p.Bonded() && alike >= AdmittedPoolsMax ||
		miners >= MinersPerBrainMax || validators >= ValidatorsPerBrainMax {
		return refuse(CodeSeatLimit, "", causePoolLimit+" of this kind")
	}
	return nil
}

// removePool removes a pool and returns its bond.
func (c *call) removePool(who abi.Address) (effect, *Error) {
	old, known := c.outside.pools[who]
	if !known {
		return nil, refuse(CodeInvalidArgument, "pool", causeNoPool+" %s", who)
	}
	if err := c.need(RoleAdmin); err != nil && (!old.Bonded() || c.signer != old.Account) {
		return nil, err
	}
	if err := c.needSigned(); err != nil {
		return nil, err
	}
	return func() {
		if old.Bonded() {
			c.noteFor(old.Account, "remove_pool", "pool", who)
		}
		c.putPool(old, Pool{Address: who, Account: old.Account, Brain: old.Brain})
		delete(c.outside.pools, who)
	}, c.checkWithdrawal(old, 0)
}

// putPool replaces a pool's record, and adjusts its bond, or its role and assignments.
func (c *call) putPool(old, p Pool) {
	c.outside.pools[p.Address] = p
	c.emit(Event{Kind: EventAccess})
	if p.Bonded() { // not audited, so that strangers cannot flush the audit log
		c.payBack(p.Account, old.Bond, potBonds)
		c.network.books.move(p.Bond, place{potFree, p.Account}, place{potBonds, p.Account})
		return
	}
	c.note("set_pool", "pool", p.Address, "account", p.Account, "roles",
		roleWords(false, p.Miner, p.Validator))
	held := c.roles[p.Address] &^ (1 << RoleValidator)
	if p.Validator {
		held |= 1 << RoleValidator
	}
	c.setRoles(p.Address, held)
	c.setValidator(p.Address, p.Validator)
	for _, a := range c.View().Assignments(p.Address) {
		if !p.has(a.Verdict) {
			c.takeBack(a, "the pool that had it was removed")
		}
	}
	c.resp.Task, c.resp.Brain = abi.TaskID{}, 0
}

// signedBy reports whether sig is the signature of a digest by an address.
func signedBy(who abi.Address, digest abi.Digest, sig []byte) bool {
	if len(sig) != attest.SignatureBytes {
		return false
	}
	signer, err := attest.Recover(digest, attest.Signature(sig))
	return err == nil && signer == who
}

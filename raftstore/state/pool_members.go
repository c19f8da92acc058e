package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// operatorsToForfeit is the number of trusted operators that must contradict a bonded pool.
const operatorsToForfeit = 2

// Members are the accounts whose bonded pools may work for a Brain in one role.
type Members struct {
	Anyone bool
	// Accounts are sorted.
	Accounts []abi.Address
}

func (m Members) admit(account abi.Address) bool {
	_, listed := slices.BinarySearchFunc(m.Accounts, account, compareAddresses)
	return m.Anyone || listed
}

func (m Members) empty() bool { return !m.Anyone && len(m.Accounts) == 0 }

// setPoolStake opens or closes the cluster to bonded pools. Open assignments keep their stakes.
func (c *call) setPoolStake(m *raftlogv1.SetPoolStake) (effect, *Error) {
	if err := c.need(RoleAdmin); err != nil {
		return nil, err
	}
	if err := c.needSigned(); err != nil {
		return nil, err
	}
	switch stake := m.GetStake(); {
	case stake > UnitsMax:
		return nil, refuse(CodeInvalidArgument, "stake", "the stake exceeds the limit of units")
	case stake > 0 && c.network.terms.PaidOn != ledger.PaidOnProof:
		return nil, refuse(CodeNoUnits, "", causePoolTerms)
	case stake > 0 && !c.canContradict(abi.Address{}):
		return nil, refuse(CodeNoValidator, "", causePoolJudges)
	case stake > 0 && !c.canTakeOver():
		return nil, refuse(CodeNoValidator, "", causePoolMiner)
	}
	return func() {
		c.note("set_pool_stake", "stake", typed.Amount(m.GetStake()))
		c.outside.stake = m.GetStake()
		c.emit(Event{Kind: EventAccess})
	}, nil
}

// canContradict reports whether enough operators beside an account have trusted validators.
func (s *State) canContradict(account abi.Address) bool {
	return s.judgesBeside(account, nil, operatorsToForfeit) == operatorsToForfeit
}

// canTakeOver reports whether a trusted miner's results can be judged.
func (s *State) canTakeOver() bool {
	for n := range s.machines() {
		if n.Miner && s.canJudge(n.operator(), nil) {
			return true
		}
	}
	return false
}

// checkOpen refuses a bonded pool to which the cluster or its Brain is closed.
func (s *State) checkOpen(p Pool) *Error {
	switch b := s.brains[p.Brain]; {
	case s.outside.stake == 0:
		return refuse(CodePermissionDenied, "", causeNoStake)
	case s.network.terms.PaidOn != ledger.PaidOnProof:
		return refuse(CodeNoUnits, "", causePoolTerms)
	case b == nil || !b.InUse():
		return refuse(CodeUnknownBrain, "brain", "slot %d has no Brain that runs as tasks", p.Brain)
	case !s.canContradict(p.Account):
		return refuse(CodeNoValidator, "", causePoolJudges+" besides %s", p.Account)
	}
	for _, validator := range []bool{false, true} {
		if p.has(validator) && !s.outside.members[seatRow{p.Brain, validator}].admit(p.Account) {
			return refuse(CodePermissionDenied, "brain", causeClosedBrain+": %s is no %s of Brain %d",
				p.Account, roleWords(false, !validator, validator), p.Brain)
		}
	}
	return nil
}

// setBrainMembers changes a Brain's members in one role.
func (c *call) setBrainMembers(m *raftlogv1.SetBrainMembers) (effect, *Error) {
	brain, err := c.ownBrain(m.GetBrain())
	if err != nil {
		return nil, err
	}
	if m.GetOpen() && m.GetClose() {
		return nil, refuse(CodeInvalidArgument, "open", "a role cannot be both opened and closed")
	}
	row := seatRow{brain.ID, m.GetValidators()}
	next := c.outside.members[row]
	next.Anyone = m.GetOpen() || next.Anyone && !m.GetClose()
	next.Accounts = slices.Clone(next.Accounts)
	for n, raw := range slices.Concat(m.GetRemove(), m.GetAdd()) {
		who, err := parseAddress("accounts", raw)
		if err != nil {
			return nil, err
		}
		i, listed := slices.BinarySearchFunc(next.Accounts, who, compareAddresses)
		switch add := n >= len(m.GetRemove()); {
		case add == listed:
		case !add:
			next.Accounts = slices.Delete(next.Accounts, i, i+1)
		case len(next.Accounts) >= row.seats():
			return nil, refuse(CodeSeatLimit, "add", causeMemberLimit+" with %d accounts", row.seats())
		default:
			next.Accounts = slices.Insert(next.Accounts, i, who)
		}
	}
	return func() {
		c.note("set_brain_members", "brain", brain.ID, "role",
			roleWords(false, !row.validators, row.validators), "anyone", next.Anyone,
			"accounts", len(next.Accounts))
		if c.outside.members[row] = next; next.empty() {
			delete(c.outside.members, row)
		}
		c.emit(Event{Kind: EventBrain, Brain: brain.ID})
	}, nil
}

// clearMembers closes a Brain to bonded pools.
func (s *State) clearMembers(id abi.BrainID) {
	delete(s.outside.members, seatRow{id, false})
	delete(s.outside.members, seatRow{id, true})
}

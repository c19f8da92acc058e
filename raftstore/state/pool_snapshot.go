package state

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// snapshotPools is the first snapshot version that can have pools.
const snapshotPools = snapshotClustered + level.Pools

// outside has the tables about workers outside the cluster. Its slices are never changed in place.
type outside struct {
	// stake is 0 while the cluster is closed to bonded pools.
	stake   uint64
	pools   map[abi.Address]Pool
	members map[seatRow]Members
	// outsourced are the open tasks that may still get a bonded pool.
	outsourced map[abi.TaskID]struct{}
	// assignments are sorted by fence. A task has at most one for each pool.
	assignments map[abi.TaskID][]Assignment
}

func newOutside() outside {
	return outside{
		pools: map[abi.Address]Pool{}, members: map[seatRow]Members{},
		outsourced: map[abi.TaskID]struct{}{}, assignments: map[abi.TaskID][]Assignment{},
	}
}

func (o *outside) clone() outside {
	return outside{
		o.stake, maps.Clone(o.pools), maps.Clone(o.members), maps.Clone(o.outsourced),
		maps.Clone(o.assignments),
	}
}

func (o *outside) empty() bool {
	return o.stake == 0 && len(o.pools)+len(o.members)+len(o.outsourced)+len(o.assignments) == 0
}

// code codes the section after that of studies. It is only needed if it or a later section is not
// empty, because version 9 was in use before there were pools.
func (o *outside) code(c *coder, needed bool) {
	if c.version < snapshotPools || (c.reading && !c.more()) || (!c.reading && !needed) {
		return
	}
	byID := func(a, b abi.TaskID) int { return bytes.Compare(a[:], b[:]) }
	c.u64(&o.stake)
	codeTable(c, "pools", &o.pools, PoolsMax, codePool, compareAddresses)
	codeTable(c, "members", &o.members, 2*abi.BrainsMax, codeMembers, compareRoles)
	codeTable(c, "outsourced tasks", &o.outsourced, TasksMax,
		func(c *coder, id *abi.TaskID, _ *struct{}) { c.fixed(id[:]) }, byID)
	codeTable(c, "assignments", &o.assignments, TasksMax, codeAssignments, byID)
	if c.reading && o.empty() && !c.more() {
		c.failf("the section of pools is empty")
	}
}

// compareRoles orders rows by Brain, with the miners first.
func compareRoles(a, b seatRow) int {
	return cmp.Or(cmp.Compare(a.brain, b.brain), cmp.Compare(b.seats(), a.seats()))
}

func codePool(c *coder, who *abi.Address, p *Pool) {
	c.fixed(who[:])
	p.Address = *who
	c.fixed(p.Account[:])
	c.boolean(&p.Miner)
	c.boolean(&p.Validator)
	c.u16((*uint16)(&p.Brain))
	for _, n := range []*uint64{
		&p.Bond, &p.Earned, &p.Forfeited, &p.Accepted, &p.frozenToday, &p.frozenBefore,
	} {
		c.u64(n)
	}
}

func codeMembers(c *coder, row *seatRow, m *Members) {
	c.u16((*uint16)(&row.brain))
	c.boolean(&row.validators)
	c.boolean(&m.Anyone)
	list(c, &m.Accounts, row.seats(), codeAddress)
	ascending(c, "members", m.Accounts, compareAddresses)
}

func codeAssignments(c *coder, id *abi.TaskID, all *[]Assignment) {
	c.fixed(id[:])
	list(c, all, AdmittedPoolsMax+1, func(c *coder, a *Assignment) {
		if c.reading {
			a.Task = *id
		}
		c.index(&a.Fence)
		c.fixed(a.Pool[:])
		c.u64(&a.Worker)
		c.time(&a.HeardMS)
		c.time(&a.deadlineMS)
		c.u64(&a.stake)
		c.fixed(a.claim[:])
		for _, flag := range []*bool{&a.Verdict, &a.ended, &a.failed, &a.refuted, &a.excused} {
			c.boolean(flag)
		}
	})
	ascending(c, "assignments", *all, compareAssignments)
}

// checkPools returns ErrSnapshot if an invariant about pools or their work does not hold.
func (s *State) checkPools() error {
	for who, p := range s.outside.pools {
		if who.IsZero() || p.Account.IsZero() || s.nodes[who] != nil || !p.Miner && !p.Validator ||
			p.Brain > abi.BrainsMax || !p.Bonded() && p.Bond > 0 || p.Bond > UnitsMax ||
			max(s.reserved(p), p.frozenToday, p.frozenBefore) > p.Bond ||
			p.Bonded() && s.roles[who] != 0 || p.Bond > s.network.books.has(place{potBonds, p.Account}) {
			return broken("pool %s has invalid fields", who)
		}
	}
	for row, m := range s.outside.members {
		if b := s.brains[row.brain]; b == nil || !b.InUse() || m.empty() {
			return broken("slot %d has invalid members", row.brain)
		}
	}
	for id := range s.outside.outsourced {
		if _, taken := s.staked(id); taken || !mayOutsource(s.tasks[id]) {
			return broken("task %s cannot be outsourced", id)
		}
	}
	for id, list := range s.outside.assignments {
		t := s.tasks[id]
		if t == nil || !t.Open() || len(t.Regions) > 0 || len(list) == 0 {
			return broken("task %s cannot have assignments", id)
		}
		for i, a := range list {
			clash := func(b Assignment) bool { return b.Pool == a.Pool || b.stake > 0 && a.stake > 0 }
			if !s.validAssignment(t, a) || slices.ContainsFunc(list[:i], clash) {
				return broken("task %s has an invalid assignment", id)
			}
		}
	}
	return nil
}

func (s *State) validAssignment(t *Task, a Assignment) bool {
	p, ok := s.outside.pools[a.Pool]
	return ok && p.Bonded() == (a.stake > 0) && a.stake <= p.Bond && a.Fence <= s.index &&
		a.HeardMS <= s.nowMS && (a.ended && p.Bonded() || !a.ended && a.wanted(t)) &&
		(!p.Bonded() || mayOutsource(t))
}

// mayOutsource reports whether a task is of the kind that its client can leave to a bonded pool.
func mayOutsource(t *Task) bool {
	return t != nil && t.Open() && t.Charge.PaidOn == ledger.PaidOnProof && len(t.Regions) == 0
}

// dropPools removes all pools and their work, and returns the bonds. The stake and members stay.
func (s *State) dropPools() {
	for who, p := range s.outside.pools {
		s.network.books.move(p.Bond, place{potBonds, p.Account}, place{potFree, p.Account})
		s.setRoles(who, s.roles[who]&^(1<<RoleValidator))
	}
	clear(s.outside.pools)
	clear(s.outside.outsourced)
	clear(s.outside.assignments)
}

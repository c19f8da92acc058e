package state

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// ErrSucceed is returned by [State.Succeed] for a cluster that is in use.
var ErrSucceed = errors.New("a backup of another cluster can only be restored into a new cluster")

// Succeed turns s, the backup of a cluster that lost all its machines, into the state of a new
// cluster that has only nodes and admins. Roles, policy, Brains and the audit log come from the
// backup. The old nodes are gone with all their blobs, so tasks are dropped, and the Brains' blobs
// have no holder until they are uploaded again. The name is the new cluster's, so clients can tell
// the two apart, and the level is the higher of their levels. Seals keep their names, slots and
// prices, but their authors have to sign them again for the new cluster. Studies are bound to the
// old cluster, so they are dropped and their pay returns to their owners. So are pools, with their
// bonds.
func (s *State) Succeed(now *Frozen) error {
	if len(now.brains)+len(now.tasks)+len(now.libraries) > 0 {
		return fmt.Errorf("%w: this one already has %d Brains, %d tasks and %d libraries", ErrSucceed,
			len(now.brains), len(now.tasks), len(now.libraries))
	}
	if len(now.seals)+len(now.studies) > 0 {
		return fmt.Errorf("%w: this one already has %d seals and %d studies", ErrSucceed,
			len(now.seals), len(now.studies))
	}
	if n := len(now.outside.pools); n > 0 {
		return fmt.Errorf("%w: this one already has %d pools", ErrSucceed, n)
	}
	s.clusterID, s.level = now.clusterID, max(s.level, now.level)
	s.index, s.nowMS = max(s.index, now.index), max(s.nowMS, now.nowMS)
	s.setup = now.setup
	s.requests = newRequestTable()
	for _, r := range now.requests.all() {
		if r.expiryMS >= s.nowMS {
			s.requests.add(&r)
		}
	}
	s.returnUnits(now)
	s.dropPools()
	s.inheritRoles(now)
	s.tasks, s.served = map[abi.TaskID]*Task{}, map[abi.Address]Index{}
	s.studies, s.contributions = map[abi.Digest]*Study{}, map[abi.Digest][]*Contribution{}
	s.conducts, s.seats = map[abi.Address]*Conduct{}, seatTable{}
	s.challenges = map[[ChallengeIDBytes]byte]*Challenge{}
	s.keepBrains()
	s.keepNewest()
	s.keepBlobs(now)
	s.audit.records = slices.Clone(s.audit.records)
	for _, r := range now.audit.records {
		next := *r
		s.audit.append(&next)
	}
	if len(s.roles) > AccountsMax {
		return fmt.Errorf("%w: %d addresses would hold roles", ErrSucceed, len(s.roles))
	}
	s.rebuild()
	return s.Check()
}

// inheritRoles gives the new cluster's nodes and admins their roles beside those of the backup,
// whose nodes have none any more.
func (s *State) inheritRoles(now *Frozen) {
	for who := range s.nodes {
		s.roles[who] &^= 1<<RoleNode | 1<<RoleValidator
	}
	s.nodes, s.tokens = maps.Clone(now.nodes), maps.Clone(now.tokens)
	for who, held := range now.roles {
		s.roles[who] |= held
	}
	maps.DeleteFunc(s.roles, func(_ abi.Address, held Roles) bool { return held == 0 })
}

// keepBrains removes the draining versions, which were kept only for open tasks.
func (s *State) keepBrains() {
	for id, old := range s.brains {
		b := old.clone()
		for i := range b.Versions {
			if b.Versions[i].State == ModuleDraining {
				b.Versions[i].State = ModuleRemoved
			}
		}
		s.brains[id] = &b
		if !s.occupied(id) {
			s.keepLicence(id)
			s.clearMembers(id)
		}
	}
}

// keepBlobs drops the blobs that no Brain, library or seal needs. The others have the holders that
// the new cluster knows, if any.
func (s *State) keepBlobs(now *Frozen) {
	blobs := maps.Clone(now.blobs)
	keep := func(list []abi.Digest) {
		for _, d := range list {
			if _, there := blobs[d]; !there {
				lost := *s.blobs[d]
				lost.Holders = nil
				blobs[d] = &lost
			}
		}
	}
	for _, b := range s.brains {
		for i := range b.Versions {
			if b.Versions[i].State != ModuleRemoved {
				keep(b.Versions[i].blobs())
			}
		}
	}
	for _, l := range s.libraries {
		keep(l.blobs())
	}
	for _, x := range s.seals {
		keep(x.Blobs())
	}
	for i := range s.network.journal.pages {
		keep(s.network.journal.pages[i].blobs())
	}
	s.blobs = blobs
}

// returnUnits refunds the units reserved for tasks, studies and nodes that no longer exist.
func (s *State) returnUnits(now *Frozen) {
	b := &s.network.books
	for _, t := range s.tasks {
		if payer := t.Charge.Payer; t.Open() {
			b.move(t.Charge.Price, place{potOpen, payer}, place{potFree, payer})
		}
	}
	for _, x := range s.studies {
		b.move(x.Held, place{potOpen, x.Owner}, place{potFree, x.Owner})
	}
	for node, x := range b.backings {
		n, there := now.nodes[node]
		if !there || n.operator() != x.Owner {
			b.returnBond(node)
		}
		if !there {
			delete(b.backings, node)
		}
	}
}

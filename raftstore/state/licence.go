package state

import (
	"cmp"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// StakeLockMS is how long staked units stay locked: 90 days.
const StakeLockMS = 90 * 24 * 60 * 60 * 1000

// Route is how a licence was acquired. The numbers are those of raftlog.v1.MintRoute, plus
// [RouteGranted].
type Route uint8

// The routes. Do not renumber.
const (
	RouteBurn  Route = 1
	RouteStake Route = 2
	// RouteGranted means that the owner held the slot when licences were enabled.
	RouteGranted Route = 3
)

// String returns the route's name.
func (r Route) String() string {
	return [...]string{"", "burn", "stake", "granted"}[min(r, RouteGranted)]
}

// Licence is the right to a slot. If slots need licences, the owner controls the slot's Brain and
// its price. An author who transfers the licence loses that control.
type Licence struct {
	Owner abi.Address
	Route Route
	// Paid is the amount burnt or staked, in micro-units.
	Paid uint64
	// SinceMS is when the number was taken, LockedUntilMS when a staked licence can be given back;
	// it is 0 for the others.
	SinceMS, LockedUntilMS int64
	// Released says that the owner gave it back, and that the slot has open tasks.
	Released bool
}

// licenceCost returns the cost of the next licence.
func (s *State) licenceCost(route Route) uint64 {
	if route == RouteStake {
		return ledger.StakePrice
	}
	burnt := uint32(0)
	for _, l := range s.network.licences {
		if l.Route == RouteBurn {
			burnt++
		}
	}
	return ledger.BurnPrice(burnt)
}

// freeNumber returns the lowest unlicensed slot number, or 0.
func (s *State) freeNumber() abi.BrainID {
	for id := abi.BrainID(1); id <= abi.BrainsMax; id++ {
		if _, taken := s.network.licences[id]; !taken {
			return id
		}
	}
	return 0
}

// inUse reports whether a slot has a Brain.
func (s *State) inUse(id abi.BrainID) bool {
	b, ok := s.brains[id]
	return ok && b.InUse()
}

// needSlot refuses an author who does not own the slot. Admins may register for its owner.
func (s *State) needSlot(author abi.Address, id abi.BrainID) *Error {
	if err := s.refuseSealedSlot(CodeBrainTaken, id); err != nil {
		return err
	}
	admin := s.may(author, RoleAdmin)
	if s.inUse(id) && !admin {
		if owner := s.ownerOf(s.brains[id]); owner != author {
			return refuse(CodeBrainTaken, "brain", "slot %d belongs to %s", id, owner)
		}
	}
	l, ok := s.network.licences[id]
	switch {
	case !s.network.terms.Licences:
		return nil
	case !ok:
		return refuse(CodeLicenceNeeded, "brain", "no account has a licence for slot %d", id)
	case l.Released:
		return refuse(CodeLicenceNeeded, "brain", "the licence for slot %d was released", id)
	case l.Owner != author && !admin:
		return refuse(CodeLicenceNeeded, "brain", "%s has the licence for slot %d", l.Owner, id)
	}
	return nil
}

// emptySlot returns the lowest slot that an account has a licence for and no Brain or seal in.
func (s *State) emptySlot(owner abi.Address) (abi.BrainID, *Error) {
	for id := abi.BrainID(1); id <= abi.BrainsMax; id++ {
		if l, ok := s.network.licences[id]; ok && l.Owner == owner && !s.occupied(id) {
			return id, nil
		}
	}
	return 0, refuse(CodeLicenceNeeded, "brain", "%s has no licence for a free slot", owner)
}

// ownLicence finds a licence that the signer may transfer or release. A seal's author keeps the
// licence of its slot until the seal is removed.
func (c *call) ownLicence(number uint32) (abi.BrainID, Licence, *Error) {
	id := abi.BrainID(min(number, abi.BrainsMax+1))
	l, ok := c.network.licences[id]
	if !ok || l.Owner != c.signer {
		return 0, l, refuse(CodeLicenceNeeded, "brain", "%s does not own licence %d", c.signer, number)
	}
	return id, l, c.refuseSealedSlot(CodeLicenceLocked, id)
}

// useLicences is called when the rules for units change. Enabling licences grants one to the author
// of each occupied slot. Disabling them returns the stakes and makes each licence's owner the
// author of its Brain.
func (c *call) useLicences(on bool) {
	for id := abi.BrainID(1); id <= abi.BrainsMax; id++ {
		b := c.brains[id]
		l, licensed := c.network.licences[id]
		x, sealed := c.sealAt(id)
		switch {
		case on && !licensed && sealed:
			c.network.licences[id] = Licence{Owner: x.Author, Route: RouteGranted, SinceMS: c.nowMS}
		case on && !licensed && c.inUse(id):
			c.network.licences[id] = Licence{
				Owner: b.Author, Route: RouteGranted, SinceMS: c.nowMS, Released: b.Retired,
			}
		case !on && licensed:
			if c.inUse(id) && b.Author != l.Owner {
				brain := b.clone()
				brain.Author = l.Owner
				c.putBrain(brain)
			}
			c.endLicence(id)
		}
	}
}

// keepLicence handles a slot that lost its last tasks with its cluster. Nothing is left to wait
// for, but units move in commands only: an owner who had released the licence gets it back, and can
// release it again.
func (s *State) keepLicence(id abi.BrainID) {
	delete(s.network.prices, id)
	if l := s.network.licences[id]; l.Released {
		l.Released = false
		s.network.licences[id] = l
	}
}

func (s *State) checkLicences() error {
	locked := uint64(0)
	for id, l := range s.network.licences {
		if !id.Valid() || l.Owner.IsZero() || l.Route < RouteBurn || l.Route > RouteGranted ||
			(l.Paid == 0) != (l.Route == RouteGranted) || l.SinceMS > s.nowMS ||
			(l.LockedUntilMS != 0) != (l.Route == RouteStake) ||
			(l.Released && (!s.inUse(id) || !s.brains[id].Retired)) {
			return broken("licence %d has invalid fields", id)
		}
		if l.Route == RouteStake {
			locked += l.Paid
		}
	}
	if n := s.network.books.pots[potLocked]; n != locked {
		return broken("%d micro-units are locked, but %d were staked", n, locked)
	}
	if !s.network.terms.Licences {
		if n := len(s.network.licences); n > 0 {
			return broken("%d licences exist although the terms require none", n)
		}
		return nil
	}
	for id := range s.brains {
		if _, ok := s.network.licences[id]; !ok && s.inUse(id) {
			return broken("slot %d is in use without a licence", id)
		}
	}
	return nil
}

func codeLicence(c *coder, id *abi.BrainID, l *Licence) {
	c.u16((*uint16)(id))
	c.fixed(l.Owner[:])
	c.u8((*uint8)(&l.Route))
	c.u64(&l.Paid)
	c.time(&l.SinceMS)
	c.time(&l.LockedUntilMS)
	c.boolean(&l.Released)
}

func compareBrainIDs(a, b abi.BrainID) int { return cmp.Compare(a, b) }

package state

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// priceOf returns the price of a Brain's run, in micro-units; 0 if it is free.
func (s *State) priceOf(id abi.BrainID) uint64 {
	if s.network.terms.PaidOn == ledger.PaidOnNothing {
		return 0
	}
	return s.network.prices[id]
}

// ownerOf returns the owner of a Brain's licence, or its author if slots need no licence.
func (s *State) ownerOf(b *Brain) abi.Address {
	if l, ok := s.network.licences[b.ID]; ok {
		return l.Owner
	}
	return b.Author
}

// setPrice sets the price of a Brain's future runs. Tasks that are open keep their price.
func (c *call) setPrice(m *raftlogv1.SetPrice) *Error {
	id := abi.BrainID(min(m.GetBrain(), abi.BrainsMax+1))
	name, owner, occupied := c.occupant(id)
	switch {
	case c.network.terms.PaidOn == ledger.PaidOnNothing:
		return refuse(CodeNoUnits, "", "nothing has a price in this cluster")
	case !occupied:
		return refuse(CodeUnknownBrain, "brain", "slot %d is free", m.GetBrain())
	case m.GetPrice() > UnitsMax:
		return refuse(CodeInvalidArgument, "price", "%s units exceed the maximum supply",
			typed.Amount(m.GetPrice()))
	}
	if c.signer != owner && !c.may(c.signer, RoleAdmin) {
		return refuse(CodePermissionDenied, "", "Brain %d belongs to %s, and %s is not an admin", id,
			owner, c.signer)
	}
	c.resp.Brain = id
	if c.network.prices[id] == m.GetPrice() {
		c.resp.Existing = true
		return nil
	}
	c.note("set_price", "brain", id, "name", name, "price", typed.Amount(m.GetPrice()))
	if m.GetPrice() == 0 {
		delete(c.network.prices, id)
	} else {
		c.network.prices[id] = m.GetPrice()
	}
	c.emit(Event{Kind: EventBrain, Brain: id})
	return nil
}

func (s *State) checkPrices() error {
	for id, price := range s.network.prices {
		if !s.occupied(id) || price == 0 || price > UnitsMax {
			return broken("slot %d has an invalid price", id)
		}
	}
	return nil
}

func codePrice(c *coder, id *abi.BrainID, price *uint64) {
	c.u16((*uint16)(id))
	c.u64(price)
}

package state

import "github.com/cerberus-host/cerberus/abi"

// Price returns what a run of a Brain costs, in micro-units; 0 for nothing.
func (v *View) Price(id abi.BrainID) uint64 { return v.s.priceOf(id) }

// Licence returns the licence for a slot, and false if there is none.
func (v *View) Licence(id abi.BrainID) (Licence, bool) {
	l, ok := v.s.network.licences[id]
	return l, ok
}

// EmptySlots lists the slots that are licensed and free, in order.
func (v *View) EmptySlots() []abi.BrainID {
	var list []abi.BrainID
	for id := abi.BrainID(1); id <= abi.BrainsMax; id++ {
		if _, ok := v.s.network.licences[id]; ok && !v.s.occupied(id) {
			list = append(list, id)
		}
	}
	return list
}

// LicenceCost returns what the next licence costs that is burnt or staked for, in micro-units, and
// false where a slot takes none.
func (v *View) LicenceCost(route Route) (uint64, bool) {
	return v.s.licenceCost(route), v.s.network.terms.Licences
}

// MayRegister returns the [*Error] that a registration in a slot is refused with because the slot
// is not the author's, or nil.
func (v *View) MayRegister(author abi.Address, id abi.BrainID) error {
	if refused := v.s.needSlot(author, id); refused != nil {
		return refused
	}
	return nil
}

// WhyUnpaid returns the [*Error] that a node is refused with now when it wants to run a task for
// the lowest price that a Brain has, or nil.
func (v *View) WhyUnpaid(node abi.Address) error {
	n, ok := v.s.nodes[node]
	if !ok || !n.Miner {
		return refuse(CodePermissionDenied, "node", "%s is not a miner", node)
	}
	t := &Task{}
	t.Charge.PaidOn = v.s.network.terms.PaidOn
	for id := range v.s.network.prices {
		if _, sealed := v.s.sealAt(id); sealed {
			continue // it takes no tasks
		}
		if active, _ := v.s.brains[id].Active(); active.IsLanguage() {
			continue // it takes no tasks
		}
		if price := v.s.priceOf(id); t.Charge.Price == 0 || price < t.Charge.Price {
			t.Charge.Price = price
		}
	}
	if t.Charge.Price == 0 {
		return refuse(CodeNoUnits, "", "no Brain has a price")
	}
	if refused := v.s.mayEarn(t, n); refused != nil {
		return refused
	}
	return nil
}

// Owner returns who owns a Brain: who has the licence of its slot, or its author where a slot takes
// none.
func (v *View) Owner(b *Brain) abi.Address { return v.s.ownerOf(b) }

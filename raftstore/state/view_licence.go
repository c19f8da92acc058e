package state

import "github.com/cerberus-host/cerberus/abi"

// Price returns the price of a Brain's run, in micro-units; 0 if it is free.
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

// LicenceCost returns the cost of the next licence by a route, in micro-units, and whether slots
// need licences.
func (v *View) LicenceCost(route Route) (uint64, bool) {
	return v.s.licenceCost(route), v.s.network.terms.Licences
}

// MayRegister returns an [*Error] if the author may not register in a slot because it does not own
// it, and nil otherwise.
func (v *View) MayRegister(author abi.Address, id abi.BrainID) error {
	if refused := v.s.needSlot(author, id); refused != nil {
		return refused
	}
	return nil
}

// MayRegisterName is [View.MayRegister] for the slot that the log would now choose for a name.
func (v *View) MayRegisterName(author abi.Address, name string) error {
	if _, refused := v.s.permittedSlot(author, 0, name); refused != nil {
		return refused
	}
	return nil
}

// WhyUnpaid returns the [*Error] that a node would get now for a task at the lowest price of any
// Brain, or nil.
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

// Owner returns the owner of a Brain's licence, or its author if slots need no licence.
func (v *View) Owner(b *Brain) abi.Address { return v.s.ownerOf(b) }

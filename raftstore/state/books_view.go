package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// Purse holds the balances of an account, in micro-units.
type Purse struct {
	Address abi.Address
	// Free can be spent. Held was earned today or the day before, and can still be taken back.
	Free, Held uint64
	// Bonded is posted as bonds, Locked is staked for licences, and Open is reserved for open tasks
	// and studies.
	Bonded, Locked, Open uint64
	// Earned is the total pay for work since the cluster began.
	Earned uint64
}

// Books holds the cluster's totals, in micro-units. Issued is the sum of the other fields.
type Books struct {
	Issued, Free, Held, Bonded, Locked, Open, Validators, Fund, Burnt uint64
}

// HasUnits reports whether the cluster's terms use units.
func (v *View) HasUnits() bool { return !v.s.network.terms.Free() }

// Terms returns the rules for units.
func (v *View) Terms() ledger.Terms { return v.s.network.terms }

// Books returns the cluster's totals of units.
func (v *View) Books() Books {
	b := &v.s.network.books
	return Books{
		Issued: b.issued, Free: b.pots[potFree], Held: b.pots[potToday] + b.pots[potBefore],
		Bonded: b.pots[potBonds], Locked: b.pots[potLocked], Open: b.pots[potOpen],
		Validators: b.pots[potValidators], Fund: b.pots[potFund], Burnt: b.pots[potBurnt],
	}
}

// Purse returns the balances of an address.
func (v *View) Purse(who abi.Address) Purse {
	x := v.s.network.books.purses[who]
	return Purse{
		Address: who, Free: x.has[potFree], Held: x.has[potToday] + x.has[potBefore],
		Bonded: x.has[potBonds], Locked: x.has[potLocked], Open: x.has[potOpen], Earned: x.earned,
	}
}

// Purses returns at most limit accounts that have a balance or a budget, with addresses greater
// than after, sorted by address.
func (v *View) Purses(after abi.Address, limit int) []Purse {
	n := &v.s.network
	addresses := append(lowest(n.books.purses, after, limit),
		lowest(n.journal.budgets, after, limit)...)
	slices.SortFunc(addresses, compareAddresses)
	addresses = slices.Compact(addresses)
	var list []Purse
	for _, who := range addresses[:min(len(addresses), limit)] {
		list = append(list, v.Purse(who))
	}
	return list
}

// lowest returns the lowest addresses of a table that are greater than after, sorted and at most
// limit. It buffers at most twice that many, regardless of the table's size.
func lowest[V any](table map[abi.Address]V, after abi.Address, limit int) []abi.Address {
	var list []abi.Address
	cut := func() {
		slices.SortFunc(list, compareAddresses)
		list = list[:min(len(list), limit)]
	}
	full := false
	for who := range table {
		if compareAddresses(who, after) <= 0 ||
			(full && compareAddresses(who, list[limit-1]) >= 0) {
			continue
		}
		if list = append(list, who); len(list) == 2*limit {
			cut()
			full = true
		}
	}
	cut()
	return list
}

// PayerAllowance is an allowance with the account that granted it.
type PayerAllowance struct {
	Payer abi.Address
	Allowance
}

// Allowances returns the allowances that an address has granted or received, with this month's
// usage, sorted by payer and spender.
func (v *View) Allowances(who abi.Address) []PayerAllowance {
	var list []PayerAllowance
	for payer, of := range v.s.network.books.allowances {
		for _, a := range of {
			if payer == who || a.Spender == who {
				a.Used = a.usedIn(ledger.Month(v.s.nowMS))
				list = append(list, PayerAllowance{payer, a})
			}
		}
	}
	slices.SortFunc(list, func(a, b PayerAllowance) int {
		return cmp.Or(compareAddresses(a.Payer, b.Payer), compareAddresses(a.Spender, b.Spender))
	})
	return list
}

// NodeBacking is a node's address with its [Backing].
type NodeBacking struct {
	Node abi.Address
	Backing
	// Needed is the part of the bond that open tasks need.
	Needed uint64
}

// Backings returns the backings of the nodes that work for an account, sorted by node.
func (v *View) Backings(operator abi.Address) []NodeBacking {
	var list []NodeBacking
	for _, node := range slices.SortedFunc(maps.Keys(v.s.network.books.backings), compareAddresses) {
		if v.s.operatorOf(node) == operator {
			list = append(list, v.Backing(node))
		}
	}
	return list
}

// Backing returns the bond and the lapses of a node.
func (v *View) Backing(node abi.Address) NodeBacking {
	return NodeBacking{
		node, v.s.network.books.backings[node], v.s.bondFor(v.s.taken[node]),
	}
}

// Operator returns the account that a node works for, or its own address.
func (v *View) Operator(node abi.Address) abi.Address { return v.s.operatorOf(node) }

package state

import (
	"maps"
	"slices"
)

// AllAllowances returns the allowances of all payers, sorted by payer and spender.
func (v *View) AllAllowances() []PayerAllowance {
	var list []PayerAllowance
	all := v.s.network.books.allowances
	for _, payer := range slices.SortedFunc(maps.Keys(all), compareAddresses) {
		for _, a := range all[payer] {
			list = append(list, PayerAllowance{payer, a})
		}
	}
	return list
}

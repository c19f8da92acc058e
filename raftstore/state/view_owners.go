package state

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// FullestOwners returns at most limit owners of blobs, those with the least quota left first.
func (v *View) FullestOwners(limit int) []abi.Address {
	var owners []abi.Address
	for owner := range v.s.owned {
		if n, ok := v.s.nodes[owner]; !ok || !n.Voter {
			owners = append(owners, owner)
		}
	}

	slices.SortFunc(owners, func(a, b abi.Address) int {
		return cmp.Or(cmp.Compare(v.s.owned[b], v.s.owned[a]), bytes.Compare(a[:], b[:]))
	})
	return owners[:min(limit, len(owners))]
}

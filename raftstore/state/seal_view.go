package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// Seal returns the seal of a name.
func (v *View) Seal(name string) (Seal, bool) {
	x, ok := v.s.seals[name]
	if !ok {
		return Seal{}, false
	}
	return x.clone(), true
}

// SealOf returns the seal of a list's header or a Brain's module. If there are several, it returns
// the first by name.
func (v *View) SealOf(subject abi.Digest) (Seal, bool) {
	var first *Seal
	for _, x := range v.s.seals {
		if x.Subject == subject && (first == nil || x.Name < first.Name) {
			first = x
		}
	}
	if first == nil {
		return Seal{}, false
	}
	return first.clone(), true
}

// Seals returns all seals, sorted by name.
func (v *View) Seals() []Seal {
	list := make([]Seal, 0, len(v.s.seals))
	for _, x := range slices.SortedFunc(maps.Values(v.s.seals), compareSeals) {
		list = append(list, x.clone())
	}
	return list
}

// RemovedSeals returns the last record of each author who has removed a seal of this name, and has
// not published it again.
func (v *View) RemovedSeals(name string) [][]byte {
	var records [][]byte
	for _, r := range v.s.removedSeals {
		if r.name == name {
			records = append(records, slices.Clone(r.record))
		}
	}
	return records
}

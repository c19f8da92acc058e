package state

import (
	"encoding/hex"
	"iter"

	"github.com/cerberus-host/cerberus/abi"
)

// Asset is a Brain, library, seal, study or setup, with the blobs that its users need. It is an
// alias, so that packages that must not import this one can declare the same type.
type Asset = struct {
	// Kind is "brain", "library", "seal", "study" or "setup".
	Kind, Name string
	Slot       abi.BrainID
	Author     abi.Address
	Blobs      []abi.Digest
	// Record is the signed record of a seal.
	Record []byte
	// Final is set for a study that can no longer be cancelled.
	Final bool
}

// Assets returns the versions in service of each Brain, the newest collection of each library, the
// seals, and the setup. A kept version has the name NAME@VERSION, since it is repaired on its own.
func (v *View) Assets() []Asset {
	var list []Asset
	for _, b := range v.Brains() {
		for _, version := range b.InService() {
			name := b.Name
			if version.State == ModuleKept {
				name += "@" + version.Name
			}

			blobs := []abi.Digest{version.Module}
			if !version.Model.IsZero() {
				blobs = append(append(blobs, version.Model), version.ModelParts...)
			}
			list = append(list, Asset{
				Kind: "brain", Name: name, Slot: b.ID, Author: v.Owner(&b), Blobs: blobs,
			})
		}
	}
	for _, l := range v.Libraries() {
		newest := l.Newest()
		list = append(list, Asset{Kind: "library", Name: l.Name, Author: l.Author, Blobs: newest.blobs()})
	}
	for _, s := range v.Seals() {
		list = append(list, Asset{
			Kind: "seal", Name: s.Name, Slot: s.Brain, Author: s.Author, Blobs: s.Blobs(), Record: s.Record,
		})
	}
	if setup := v.Setup(); !setup.IsZero() {
		list = append(list, Asset{Kind: "setup", Blobs: []abi.Digest{setup.Key}})
	}
	return list
}

// StudyAssets returns the studies that are open or have a result. The name and the owner of a study
// may be confidential, so each is named by the start of its digest and has no author.
func (v *View) StudyAssets() []Asset {
	var list []Asset
	for _, x := range v.Studies() {
		if x.End.Cause != 0 {
			continue
		}
		blobs := x.blobs()
		for _, n := range v.s.contributions[x.Study] {
			if x.EndedMS == 0 && n.counted() {
				blobs = append(blobs, n.Blob)
			}
		}
		list = append(list, Asset{
			Kind: "study", Name: hex.EncodeToString(x.Study[:8]), Blobs: blobs, Final: x.shares() > 0,
		})
	}
	return list
}

// Holders returns the holders of a blob, and false if it is not committed. The caller must not
// modify them.
func (v *View) Holders(d abi.Digest) ([]abi.Address, bool) {
	if b, ok := v.s.blobs[d]; ok && !b.revoked {
		return b.Holders, true
	}
	return nil, false
}

// Placements yields the holders and the regions of every blob that has not expired, in no
// particular order. The caller must not modify them.
func (v *View) Placements() iter.Seq2[[]abi.Address, []string] {
	return func(yield func([]abi.Address, []string) bool) {
		for d, b := range v.s.blobs {
			expired := b.ExpiresMS != 0 && b.ExpiresMS <= v.s.nowMS && v.s.refs[d].all == 0
			if !b.revoked && !expired && !yield(b.Holders, b.Regions) {
				return
			}
		}
	}
}

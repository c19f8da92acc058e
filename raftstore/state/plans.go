package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

// At [level.MultiplePlans] and above, a module may have up to PlansMax Plans for the same
// arguments, one per compiler version that produces a different Plan. Those of the oldest version
// come first, because older clients read only the first.
const (
	// PlansMax bounds the Plans of a module for the same public arguments.
	PlansMax = 4
)

// variantsMax bounds the variants of a module.
func variantsMax(clusterLevel int) int {
	if clusterLevel < level.MultiplePlans {
		return abi.PublicCombinationsMax
	}
	return abi.PublicCombinationsMax * PlansMax
}

// follows reports whether a variant may come after others: they are sorted by arguments, and no
// Plan is there twice.
func follows(list []Variant, v *Variant, clusterLevel int) bool {
	order := compareArgs(list[len(list)-1].Args, v.Args)
	if order != 0 || clusterLevel < level.MultiplePlans {
		return order < 0
	}
	same := 0
	for _, x := range slices.Backward(list) {
		if !x.Args.Equal(v.Args) {
			break
		}
		if same++; same == PlansMax || x.Plan == v.Plan || x.Program != v.Program {
			return false
		}
	}
	return true
}

func sameVariant(x, y Variant) bool {
	return x.Args.Equal(y.Args) && x.Program == y.Program && x.Plan == y.Plan &&
		slices.Equal(x.Constants, y.Constants) && x.NeedsKeys == y.NeedsKeys
}

// addPlans adds the Plans of a registration to a version that is there already, behind its own. It
// reports false, and changes nothing, if they differ in more than the compiler. It also records the
// work of a Plan that has none.
func (c *call) addPlans(brain *Brain, i int, more *Version) bool {
	old := &brain.Versions[i]
	if !sameModule(old, more) {
		return false
	}
	list := slices.Clone(old.Variants)
	var added Version
	learned := false
	for _, x := range more.Variants {
		if j := slices.IndexFunc(list, func(y Variant) bool { return sameVariant(x, y) }); j >= 0 {
			if list[j].Work == 0 && x.Work > 0 { // it was registered below level.RegisteredWork
				list[j].Work, learned = x.Work, true
			}
			continue
		}
		at, known := slices.BinarySearchFunc(list, x, func(y, x Variant) int {
			return compareArgs(y.Args, x.Args)
		})
		if !known {
			return false
		}
		for at < len(list) && list[at].Args.Equal(x.Args) {
			at++
		}
		if !follows(list[:at], &x, c.level) {
			return false
		}
		list = slices.Insert(list, at, x)
		added.Variants = append(added.Variants, x)
	}
	if len(added.Variants) == 0 && !learned {
		c.resp.Existing = true
		return true
	}
	old.Variants = list
	c.refer(added.planBlobs(), 1)
	c.putBrain(*brain)
	c.emitModule(brain.ID, old)
	return true
}

// variant finds the combination of arguments: the one with a Plan, if it is there, or else the
// first.
func (v *Version) variant(args abi.Args, plan abi.Digest) (*Variant, bool) {
	var first *Variant
	for i := range v.Variants {
		x := &v.Variants[i]
		if !x.Args.Equal(args) {
			continue
		}
		if x.Plan == plan {
			return x, true
		}
		if first == nil {
			first = x
		}
	}
	return first, first != nil
}

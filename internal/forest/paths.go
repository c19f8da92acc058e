package forest

import (
	"cmp"
	"slices"
)

// A Condition restricts the key of one column.
type Condition struct {
	Column int
	// The key must belong to Set, or with Outside must not.
	Set     Set
	Outside bool
}

// Holds reports whether a key meets the condition.
func (c Condition) Holds(key uint64) bool { return c.Set.Contains(key) != c.Outside }

// and returns the condition that holds where both do.
func (c Condition) and(d Condition) Condition {
	out := Condition{Column: c.Column, Outside: c.Outside && d.Outside}
	all := slices.Concat(c.Set, d.Set)
	slices.Sort(all)
	for _, t := range slices.Compact(all) {
		if (c.Holds(t+1) && d.Holds(t+1)) != out.Holds(t+1) {
			out.Set = append(out.Set, t)
		}
	}
	return out
}

// A Path is a leaf with the conditions under which it is reached, one for each column that is
// tested, in the order of the columns.
type Path struct {
	Conditions []Condition
	Values     []int64
}

// Paths yields the paths to the leaves that some row reaches. They share memory, and must not be
// modified.
func (t *Tree) Paths(yield func(Path) bool) { t.paths(nil, yield) }

func (t *Tree) paths(conditions []Condition, yield func(Path) bool) bool {
	if t.IsLeaf() {
		return yield(Path{conditions, t.Values})
	}
	at, tested := slices.BinarySearchFunc(conditions, t.Column, func(c Condition, column int) int {
		return cmp.Compare(c.Column, column)
	})
	for _, side := range []*Tree{t.No, t.Yes} {
		c, rest := Condition{t.Column, t.Set, side == t.No}, conditions[at:]
		if tested {
			c, rest = c.and(rest[0]), rest[1:]
		}
		// Each condition excludes some key, so an empty set means that it excludes all.
		if len(c.Set) > 0 && !side.paths(slices.Concat(conditions[:at], []Condition{c}, rest), yield) {
			return false
		}
	}
	return true
}

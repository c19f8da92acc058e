package fhe

import (
	"fmt"
	"slices"
)

// KeyNeed lists evaluation keys by name.
type KeyNeed struct {
	// Relin asks for the relinearisation key.
	Relin bool
	// Galois lists the Galois elements of rotation keys and the keys of [StepLift], ascending.
	Galois []uint64
	// Levels is the number of levels, from level 0 up, at which the keys are used; 0 stands for
	// all.
	Levels int

	// made is the number of levels that a key set was made for if these are too few.
	made int
}

// KeyNeed returns the keys that a run of the Plan needs.
func (p *Plan) KeyNeed() KeyNeed {
	n := KeyNeed{Relin: p.Relin, Galois: slices.Clone(p.Galois)}
	for _, s := range p.Steps {
		switch s.Op { //nolint:exhaustive // the other kinds use no key
		case StepRelin, StepRotate, StepRotateExtended:
			n.Levels = max(n.Levels, s.Level+1)
		case StepLift:
			n.Levels = p.Params.QCount()
		}
	}
	return n
}

// Level returns the highest level at which the keys are used with that parameter set.
func (n KeyNeed) Level(p *Params) int {
	if n.Levels <= 0 || n.Levels > p.MaxLevel() || slices.ContainsFunc(n.Galois, IsLiftElement) {
		return p.MaxLevel()
	}
	return n.Levels - 1
}

// Bytes returns the length of the blob of a key set that is made for exactly this, 0 if no key is
// needed.
func (n KeyNeed) Bytes(p *Params) int64 {
	if n.IsEmpty() {
		return 0
	}
	size := keySetBytes(p, n.Level(p), 0)
	for _, element := range n.Elements() {
		size += keyBytes(p, element, n.Level(p))
	}
	return size
}

// Elements returns the names of the keys in a new slice, ascending, [RelinElement] first.
func (n KeyNeed) Elements() []uint64 {
	var elements []uint64
	if n.Relin {
		elements = append(elements, RelinElement)
	}
	elements = append(elements, n.Galois...)
	slices.Sort(elements)
	return slices.Compact(elements)
}

// IsEmpty reports whether no key is needed.
func (n KeyNeed) IsEmpty() bool { return !n.Relin && len(n.Galois) == 0 }

// String lists the keys for an error message, the first few of many, or tells the levels that a key
// set lacks.
func (n KeyNeed) String() string {
	if n.made > 0 {
		return fmt.Sprintf("keys for levels up to %d (the available keys go up to %d)", n.Levels-1,
			n.made-1)
	}
	const shown = 8
	text := ""
	if n.Relin {
		text = "relinearisation"
	}
	for i, g := range n.Galois {
		if text != "" {
			text += ", "
		}
		if i == shown {
			return text + fmt.Sprintf("and %d more", len(n.Galois)-shown)
		}
		if IsLiftElement(g) {
			text += fmt.Sprintf("lift %d", g)
			continue
		}
		text += fmt.Sprintf("Galois %d", g)
	}
	return text
}

// Without returns the keys of n that are not there, by a function that tells which are.
func (n KeyNeed) Without(has func(galois uint64) bool) KeyNeed {
	missing := KeyNeed{Relin: n.Relin && !has(RelinElement), Levels: n.Levels}
	for _, g := range n.Galois {
		if !has(g) {
			missing.Galois = append(missing.Galois, g)
		}
	}
	return missing
}

// WithoutUpTo is [KeyNeed.Without] for keys that were made for the levels up to one: if n has
// higher ones, all keys are missing.
func (n KeyNeed) WithoutUpTo(p *Params, level int, has func(galois uint64) bool) KeyNeed {
	if n.IsEmpty() || n.Level(p) <= level {
		return n.Without(has)
	}
	return KeyNeed{
		Relin: n.Relin, Galois: slices.Clone(n.Galois), Levels: n.Level(p) + 1, made: level + 1,
	}
}

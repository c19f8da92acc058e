package sealing

import (
	"math"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// Height returns the height of the highest tree.
func (f Forest) Height() (height int) {
	for _, t := range f.Trees {
		height = max(height, t.Height())
	}
	return height
}

// LongCiphertexts returns the ciphertexts that a long block would upload if the trees had a height.
// It returns [math.MaxInt] if they do not fit.
func (f Forest) LongCiphertexts(height int) (n int) {
	bits, _ := squeeze.VersionLong2.DigitBits()
	layout, err := f.Shape.LongLayout(forest.TreeLevels(height), forest.DigitWidth(bits))
	if err != nil {
		return math.MaxInt
	}

	for _, in := range layout.Inputs() {
		n += in.Ciphertexts
	}
	return n
}

// Pruned returns the forest with a leaf in place of each subtree below a depth. It has other
// scores, and serves only to predict the costs of shallower trees.
func (f Forest) Pruned(depth int) Forest {
	var prune func(t *forest.Tree, depth int) *forest.Tree
	prune = func(t *forest.Tree, depth int) *forest.Tree {
		switch {
		case t.IsLeaf():
			return t
		case depth == 0:
			return prune(t.No, 0)
		}
		return &forest.Tree{
			Column: t.Column, Set: t.Set, No: prune(t.No, depth-1), Yes: prune(t.Yes, depth-1),
		}
	}

	trees := make([]*forest.Tree, len(f.Trees))
	for i, t := range f.Trees {
		trees[i] = prune(t, depth)
	}
	f.Trees = trees
	return f
}

// HasLong reports whether the forest would get a long block, which needs a short one beside it.
func (f Forest) HasLong() (bool, error) {
	f.Shape.Rows = blockSizes()[0].rows
	for _, kind := range []Kind{Long, Block} {
		_, err := f.Preview(kind)
		if BeyondLimits(err) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
	}
	return true, nil
}

// FittingLong returns about the largest number of the first trees that get a long block, for a
// forest that has none. It is 0 if not even a few of them do.
//
// It extrapolates from a sample, which errs on the low side because later trees reuse comparisons.
// The result is then compiled, and lowered until it fits.
func (f Forest) FittingLong() (int, error) {
	all := f.Trees
	f.Trees = all[:max(1, len(all)/sampleShare)]
	sample, err := f.Preview(Long)
	if BeyondLimits(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}

	// A tenth is left as room for other seeds.
	const usable = fhe.PlanStepsMax * 9 / 10
	n := min(len(f.Trees)*usable/len(sample.Compiled.Plan.Steps), len(all)*9/10)
	for ; n > 0; n = n * 2 / 3 {
		f.Trees = all[:n]
		if fits, err := f.HasLong(); fits || err != nil {
			return n, err
		}
	}
	return 0, nil
}

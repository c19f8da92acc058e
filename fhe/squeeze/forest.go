package squeeze

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/level"
)

// VersionForest compiles a Program with [fhe.NodeForest] to the Plan for one row. [VersionBlock]
// makes its Plan for a block. No proof covers these Plans, so they serve only sealed Brains. Their
// inputs are the digits of the keys, not the Program's input. DESIGN.md describes the method.
const VersionForest Version = "cerberus-squeeze/7-forest"

func forestRules() *rules {
	r := rules6()
	r.version, r.level, r.lossy = VersionForest, level.Forests, nil
	return r
}

// forestRulesFor is [Version.rulesFor] for forests. Their parameter set and their version serve no
// other Programs.
func (v Version) forestRulesFor(prog *fhe.Program) (*rules, error) {
	r := forestRules()
	digitBits, long := v.DigitBits()
	switch {
	case !hasForest(prog):
		return nil, fmt.Errorf("%w: %s and %s serve only Programs with a forest", fhe.ErrType,
			abi.ParamsForest, VersionForest)
	case v == VersionBlock:
		r.block = true
	case long:
		r.kept, r.digitWidth = keptComparisons, forest.DigitWidth(digitBits)
	case v != "" && v != VersionForest:
		return nil, fmt.Errorf("%w: a forest needs a sealed Brain and %s, but the compiler is %.80s",
			ErrTooOld, VersionForest, v)
	}
	return r, nil
}

func isForest(n fhe.Node) bool { return n.Op == fhe.NodeForest }

func hasForest(prog *fhe.Program) bool { return slices.ContainsFunc(prog.Nodes, isForest) }

// A forestCompiler compiles the Plan of a forest. The scales of a forest's values are too varied
// for the one scale per level that other Plans have, so it writes steps directly.
type forestCompiler struct {
	*assembler

	shape *forest.Shape
	trees []*forest.Tree
}

// forestPlan compiles a Program whose outputs are scores of one forest.
func forestPlan(prog *fhe.Program, model fhe.Model, r *rules, bounds []int) (*emitter, error) {
	first := prog.Nodes[prog.Outputs[0].Node]
	scores := make([]int, len(prog.Outputs))
	for i, o := range prog.Outputs {
		n := prog.Nodes[o.Node]
		if !isForest(n) || n.A != first.A || !slices.Equal(n.Values, first.Values) || bounds[i] != 1 ||
			prog.Nodes[n.B].Op != fhe.NodeModel || prog.Nodes[n.B].Model != prog.Nodes[first.B].Model {
			return nil, fmt.Errorf("%w: output %q: a Program with a forest must have only that forest's "+
				"scores as outputs, each with the bound 1, and its trees in the model", fhe.ErrType, o.Name)
		}
		scores[i] = n.By
	}
	table, _, err := model.ConstantValues(prog.Nodes[first.B])
	if err != nil {
		return nil, err
	}
	in := *prog
	if r.kept > 0 {
		if in.Params, err = longParams(prog.Params, r.digitWidth); err != nil {
			return nil, err
		}
	}
	c := &forestCompiler{assembler: newAssembler(&in)}
	if c.shape, err = forest.ParseShape(first.Values); err == nil {
		c.trees, err = c.shape.ParseTable(table)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", fhe.ErrRange, err)
	}
	compile, period := c.row, 1
	if r.block {
		compile, period = c.block, c.shape.Rows
	} else if r.kept > 0 {
		compile = func(scores []int) ([]*operand, error) { return compileLong(c, scores, r) }
		period = c.params.Slots()
	}
	results, err := compile(scores)
	if err != nil {
		return nil, err
	}
	for i, x := range results {
		c.plan.Outputs = append(c.plan.Outputs, fhe.PlanOutput{
			Name: prog.Outputs[i].Name, Packing: abi.PackSlots, Length: period, Period: period,
			Scale: x.scale, Reg: x.reg,
		})
	}
	return c.finish()
}

// height returns the height of the highest tree, and at least 1.
func (c *forestCompiler) height() int {
	height := 1
	for _, t := range c.trees {
		height = max(height, t.Height())
	}
	return height
}

// inputs declares the inputs of a layout, so that comparisons end at the given level, and returns
// their ciphertexts.
func (c *forestCompiler) inputs(
	inputs []forest.Input, level int, scale fhe.Scale,
) ([]*operand, error) {
	var all []*operand
	for _, in := range inputs {
		if need := level + in.Levels; need > c.params.MaxLevel() {
			return nil, fmt.Errorf("%w: the trees and their comparisons need %d levels, but %s has %d",
				fhe.ErrDepth, need, c.params, c.params.MaxLevel())
		}
		all = append(all, c.input(in.Name, in.Ciphertexts, level+in.Levels, scale)...)
	}
	return all, nil
}

// outputScale returns the scale at which a score of 1 takes just under 0.47 of the last modulus.
// Blinding would amplify a smaller score, and its noise with it.
func (c *forestCompiler) outputScale() fhe.Scale {
	return fhe.ScaleOfInt(c.params.Q(0)).MulInt(469).DivInt(1000)
}

// A comparison compares a key with a threshold in every slot, digit by digit.
//
// A key is beyond its threshold if the first digit in which they differ is. With the digits split
// into a high and a low half,
//
//	beyond = beyond(high) + equal(high) * beyond(low)
//	equal  = equal(high) * equal(low)
//
// so n digits take log2(n) levels after the level in which single digits are looked up.
type comparison struct {
	*assembler

	// lookup returns, at a level and scale, whether digit d equals that of the threshold or, unless
	// equal is set, whether it is beyond it. The result is nil if it is 0 in all slots.
	lookup func(d int, equal bool, level int, scale fhe.Scale) *operand
	// top is the level of the digits.
	top int
	// known has the partial results that are still valid; see [comparison.forget].
	known map[partialResult]*operand
}

// A partialResult names a value that depends on the count digits of the threshold from first on.
type partialResult struct {
	kind         partialKind
	first, count int
}

type partialKind int

const (
	partialEqual partialKind = iota
	partialBeyond
	// partialLookup and partialProducts are the terms of a partialBeyond with the same first digit.
	partialLookup
	partialProducts
)

func newComparison(a *assembler, top int) *comparison {
	return &comparison{assembler: a, top: top, known: make(map[partialResult]*operand)}
}

// reuse returns a partial result, which it computes unless it is known. Within one comparison, each
// is needed at only one level and scale.
func (c *comparison) reuse(kind partialKind, first, count int, compute func() *operand) *operand {
	key := partialResult{kind, first, count}
	x, ok := c.known[key]
	if !ok {
		x = compute()
		c.known[key] = x
	}
	return x
}

// forget drops the partial results that depend on the digits from d on, before a comparison with a
// threshold that shares only the earlier ones.
func (c *comparison) forget(d int) {
	maps.DeleteFunc(c.known, func(r partialResult, _ *operand) bool { return r.first+r.count > d })
}

// equal returns whether the count digits from first on equal those of the threshold.
func (c *comparison) equal(first, count int) *operand {
	return c.reuse(partialEqual, first, count, func() *operand {
		if count == 1 {
			return c.rescale(c.lookup(first, true, c.top, c.above(c.params.DefaultScale(), c.top)))
		}
		return c.product(c.equal(first, count/2), c.equal(first+count/2, count/2))
	})
}

// beyond returns, at a level and scale, whether the count digits from first on are beyond those of
// the threshold. It expands beyond(high) in the formula above, so that all products of the sum are
// relinearised and rescaled once.
func (c *comparison) beyond(first, count, level int, scale fhe.Scale) *operand {
	return c.reuse(partialBeyond, first, count, func() *operand {
		wide := c.above(scale, level+1)
		var products *operand
		for half := 1; half < count; half *= 2 {
			products = c.reuse(partialProducts, first, 2*half, func() *operand {
				equal := c.equal(first, half)
				if low := c.beyond(first+half, half, level+1, c.over(wide, equal.scale)); low != nil {
					return c.add(products, c.tensor(c.drop(equal, level+1), low))
				}
				return products
			})
		}
		return c.rescale(c.add(c.relin(products), c.reuse(partialLookup, first, 1, func() *operand {
			return c.lookup(first, false, level+1, wide)
		})))
	})
}

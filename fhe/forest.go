package fhe

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// forestScaleBits is the scale of the sets for forests.
const forestScaleBits = 30

// Forest returns one score of a sum of decision trees, a vector of length 1. The input x holds a
// key for each column, the constant table the trees, and shape their public description; see
// Forests in docs/FORMATS.md for the three formats.
//
// Only a sealed Brain can have the node. All its outputs must be scores of one forest, with the
// bound 1. The node needs a set with [Params.Forests].
func (b *Builder) Forest(x, table NodeID, shape []int64, score int) (NodeID, error) {
	t, err := b.slotVector(NodeForest, x)
	if err != nil {
		return 0, err
	}
	if err := b.constant(NodeForest, table, -1); err != nil {
		return 0, err
	}
	s, err := forest.ParseShape(shape)
	switch {
	case err != nil:
		return 0, fmt.Errorf("%w: %w", ErrRange, err)
	case !b.params.Forests():
		return 0, fmt.Errorf("%w: forest needs the parameter set %s in the manifest", ErrType,
			abi.ParamsForest)
	case b.nodes[x].Op != NodeInput || t.Length != s.Length():
		return 0, fmt.Errorf("%w: forest takes an input of length %d", ErrType, s.Length())
	case score < 0 || score >= s.Scores:
		return 0, fmt.Errorf("%w: score %d of a forest with %d scores", ErrRange, score, s.Scores)
	case b.values+len(shape) > abi.InlineValuesMax:
		return 0, fmt.Errorf("%w: more than %d inline values in one Program", ErrLimit,
			abi.InlineValuesMax)
	}
	t.Length = 1
	n := Node{Op: NodeForest, A: x, B: table, Values: slices.Clone(shape), By: score, Type: t}
	id, err := b.append(n, 0)
	if err == nil {
		b.values += len(shape)
	}
	return id, err
}

// clearForest holds the decoded operands of a forest node.
type clearForest struct {
	shape *forest.Shape
	trees []*forest.Tree
}

func newClearForest(prog *Program, model Model, n Node) (*clearForest, error) {
	table, _, err := model.ConstantValues(prog.Nodes[n.B])
	if err != nil {
		return nil, err
	}
	f := new(clearForest)
	if f.shape, err = forest.ParseShape(n.Values); err == nil {
		f.trees, err = f.shape.ParseTable(table)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRange, err)
	}
	return f, nil
}

// forest evaluates a forest node. Unlike other nodes, it takes a time that depends on the input.
// Clients never evaluate it, because they lack the model.
func (t *clearTwin) forest(id NodeID, n Node) ([]float64, error) {
	x, err := t.operand(n.A)
	f := t.forests[id]
	if err == nil && f == nil {
		f, err = newClearForest(t.prog, t.model, n)
	}
	if err != nil {
		return nil, err
	}
	score := forest.Score(f.trees, f.shape.Keys(x), n.By)
	return []float64{math.Ldexp(float64(score), -forest.Frac)}, nil
}

package graph

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// The errors of a [Builder]. Each corresponds to a code of the ABI.
var (
	ErrHandle = errors.New("unknown node")
	ErrType   = errors.New("wrong type")
	ErrRange  = errors.New("out of range")
	ErrName   = errors.New("unknown name")
	ErrLimit  = errors.New("graph too large")
	ErrState  = errors.New("invalid output")
)

// Builder records a graph. A method that fails leaves it unchanged.
type Builder struct {
	manifest *abi.Manifest
	nodes    []Node
	output   *ID

	embeds, heads, products, numbers, inline int
}

// NewBuilder returns a Builder for the checked manifest of a language Brain.
func NewBuilder(m *abi.Manifest) *Builder { return &Builder{manifest: m} }

// Input returns the input [abi.InputTokens] or [abi.InputPositions].
func (b *Builder) Input(name string) (ID, error) {
	switch name {
	case abi.InputTokens:
		return b.append(Node{Op: OpTokens, Kind: KindIndex, Width: 1})
	case abi.InputPositions:
		return b.append(Node{Op: OpPositions, Kind: KindIndex, Width: 1})
	default:
		return 0, fmt.Errorf("%w: a language Brain has the inputs %s and %s, not %q", ErrName,
			abi.InputTokens, abi.InputPositions, name)
	}
}

// Constant returns the vector of the mantissas times 2^-frac.
func (b *Builder) Constant(mantissas []int64, frac int) (ID, error) {
	if len(mantissas) == 0 || frac < 0 || frac > abi.FracBitsMax {
		return 0, fmt.Errorf("%w: a constant needs values, and 0 to %d fractional bits", ErrRange,
			abi.FracBitsMax)
	}
	if b.inline+len(mantissas) > abi.InlineValuesMax {
		return 0, fmt.Errorf("%w: more than %d inline values", ErrLimit, abi.InlineValuesMax)
	}
	values := make([]float64, len(mantissas))
	for i, m := range mantissas {
		values[i] = math.Ldexp(float64(m), -frac)
	}
	return b.append(Node{Op: OpConstant, Kind: KindConstant, Width: len(values), Values: values})
}

// Model returns count numbers of a tensor, starting at offset. A rows8 tensor is taken whole.
func (b *Builder) Model(name string, offset, count int) (ID, error) {
	tensors := b.manifest.Model.Tensors
	i := slices.IndexFunc(tensors, func(t abi.Tensor) bool { return t.Name == name })
	if i < 0 {
		return 0, fmt.Errorf("%w: the model has no tensor %q", ErrName, name)
	}
	t := tensors[i]
	if offset < 0 || count < 1 || count > t.Count()-offset {
		return 0, fmt.Errorf("%w: tensor %q has %d numbers, not %d from offset %d", ErrRange, name,
			t.Count(), count, offset)
	}
	if t.Type != abi.Rows8 {
		return b.append(Node{Op: OpModel, Kind: KindConstant, Width: count, Tensor: i, From: offset})
	}
	if count != t.Count() {
		return 0, fmt.Errorf("%w: tensor %q is a rows8 matrix and must be taken whole, as %d numbers",
			ErrRange, name, t.Count())
	}
	return b.append(Node{Op: OpTable, Kind: KindTable, Width: t.Shape[1], Tensor: i})
}

// Add returns the sum of two values, or of a value and a constant.
func (b *Builder) Add(x, y ID) (ID, error) { return b.elementwise(OpAdd, x, y) }

// Mul returns the product of two values, or of a value and a constant.
func (b *Builder) Mul(x, y ID) (ID, error) { return b.elementwise(OpMul, x, y) }

func (b *Builder) elementwise(op Op, x, y ID) (ID, error) {
	if _, err := b.operand(x, KindConstant); err == nil {
		x, y = y, x
	}
	left, err := b.operand(x, KindSlots, KindPooled)
	if err != nil {
		return 0, err
	}
	right, err := b.operand(y, left.Kind, KindConstant)
	if err != nil {
		return 0, err
	}
	if right.Width != left.Width && (right.Kind != KindConstant || right.Width != 1) {
		return 0, fmt.Errorf("%w: the operands have %d and %d numbers", ErrType, left.Width, right.Width)
	}
	return b.append(Node{Op: op, Kind: left.Kind, Width: left.Width, Args: []ID{x, y}})
}

// MatVec returns the product of a rows8 tensor with each row of a value.
func (b *Builder) MatVec(matrix, x ID, rows, cols int) (ID, error) {
	m, err := b.operand(matrix, KindTable)
	if err != nil {
		return 0, err
	}
	in, err := b.operand(x, KindSlots, KindPooled)
	if err != nil {
		return 0, err
	}
	t := b.manifest.Model.Tensors[m.Tensor]
	if t.Shape[0] != rows || t.Shape[1] != cols || in.Width != cols {
		return 0, fmt.Errorf("%w: a product of %d x %d, but tensor %q is %d x %d and the vector has %d "+
			"numbers", ErrType, rows, cols, t.Name, t.Shape[0], t.Shape[1], in.Width)
	}
	if cols > ColumnsMax {
		return 0, fmt.Errorf("%w: a matrix has at most %d columns", ErrRange, ColumnsMax)
	}
	return b.append(Node{Op: OpMatVec, Kind: in.Kind, Width: rows, Args: []ID{x}, Tensor: m.Tensor})
}

// Embed returns the row of a rows8 tensor that each slot's token or position selects.
func (b *Builder) Embed(table, ids ID) (ID, error) {
	m, err := b.operand(table, KindTable)
	if err != nil {
		return 0, err
	}
	index, err := b.operand(ids, KindIndex)
	if err != nil {
		return 0, err
	}
	t, need := b.manifest.Model.Tensors[m.Tensor], b.manifest.Inputs[0].Bound
	if index.Op == OpPositions {
		need = b.manifest.Inputs[0].Length
	}
	if t.Shape[0] < need {
		return 0, fmt.Errorf("%w: tensor %q has %d rows, but the lookup needs %d", ErrType, t.Name,
			t.Shape[0], need)
	}
	return b.append(Node{
		Op: OpEmbed, Kind: KindSlots, Width: m.Width, Args: []ID{ids}, Tensor: m.Tensor,
	})
}

// Norm normalises each run of group numbers.
func (b *Builder) Norm(x ID, group int, centred bool, epsilon float64) (ID, error) {
	in, err := b.operand(x, KindSlots, KindPooled)
	if err != nil {
		return 0, err
	}
	if group < 1 || in.Width%group != 0 || !(epsilon >= 0 && epsilon <= 1) {
		return 0, fmt.Errorf("%w: the group must divide %d, and epsilon must be between 0 and 1",
			ErrRange, in.Width)
	}
	return b.append(Node{
		Op: OpNorm, Kind: in.Kind, Width: in.Width, Args: []ID{x},
		Group: group, Centred: centred, Epsilon: epsilon,
	})
}

// Rotary applies the rotary position embedding.
func (b *Builder) Rotary(x, positions, frequencies ID) (ID, error) {
	in, err := b.operand(x, KindSlots)
	if err != nil {
		return 0, err
	}
	index, err := b.operand(positions, KindIndex)
	if err != nil {
		return 0, err
	}
	f, err := b.operand(frequencies, KindConstant)
	if err != nil {
		return 0, err
	}
	if index.Op != OpPositions || in.Width%(2*f.Width) != 0 {
		return 0, fmt.Errorf("%w: rotary needs the input positions, and heads of %d numbers in a value "+
			"of %d", ErrType, 2*f.Width, in.Width)
	}
	return b.append(Node{Op: OpRotary, Kind: KindSlots, Width: in.Width, Args: []ID{x, frequencies}})
}

// Attention returns grouped-query attention with heads of headSize numbers.
func (b *Builder) Attention(q, k, v ID, headSize int, causal bool) (ID, error) {
	var width [3]int
	for i, id := range []ID{q, k, v} {
		n, err := b.operand(id, KindSlots)
		if err != nil {
			return 0, err
		}
		width[i] = n.Width
	}
	if headSize < 1 || headSize > HeadSizeMax {
		return 0, fmt.Errorf("%w: a head has 1 to %d numbers", ErrRange, HeadSizeMax)
	}
	if width[1] != width[2] || width[1]%headSize != 0 || width[0]%width[1] != 0 {
		return 0, fmt.Errorf("%w: q, k and v have %d numbers, which do not form groups of heads of %d",
			ErrType, width, headSize)
	}
	if !causal && b.manifest.Task == abi.TaskChat {
		return 0, fmt.Errorf("%w: the attention of a chat Brain must be causal", ErrRange)
	}
	return b.append(Node{
		Op: OpAttention, Kind: KindSlots, Width: width[0], Args: []ID{q, k, v},
		Group: headSize, Causal: causal,
	})
}

// Activation applies a function to every number.
func (b *Builder) Activation(x ID, kind abi.Activation) (ID, error) {
	in, err := b.operand(x, KindSlots, KindPooled)
	if err != nil {
		return 0, err
	}
	if kind < abi.ActivationSiLU || kind > abi.ActivationTanh {
		return 0, fmt.Errorf("%w: unknown activation %d", ErrRange, kind)
	}
	return b.append(Node{
		Op: OpActivation, Kind: in.Kind, Width: in.Width, Args: []ID{x}, Activation: kind,
	})
}

// Slice returns count numbers of each row, starting at from.
func (b *Builder) Slice(x ID, from, count int) (ID, error) {
	in, err := b.operand(x, KindSlots, KindPooled)
	if err != nil {
		return 0, err
	}
	if from < 0 || count < 1 || count > in.Width-from {
		return 0, fmt.Errorf("%w: the value has %d numbers, not %d from offset %d", ErrRange, in.Width,
			count, from)
	}
	return b.append(Node{Op: OpSlice, Kind: in.Kind, Width: count, Args: []ID{x}, From: from})
}

// Pool reduces the rows of the live slots to one.
func (b *Builder) Pool(x ID, kind abi.Pooling) (ID, error) {
	in, err := b.operand(x, KindSlots)
	if err != nil {
		return 0, err
	}
	if kind < abi.PoolFirst || kind > abi.PoolMean {
		return 0, fmt.Errorf("%w: unknown pooling %d", ErrRange, kind)
	}
	return b.append(Node{Op: OpPool, Kind: KindPooled, Width: in.Width, Args: []ID{x}, Pooling: kind})
}

// Output makes a pooled value the output of the graph.
func (b *Builder) Output(name string, x ID) error {
	n, err := b.operand(x, KindPooled)
	switch want := b.manifest.Outputs[0]; {
	case err != nil:
		return err
	case name != want.Name:
		return fmt.Errorf("%w: the manifest has no output %q", ErrName, name)
	case b.output != nil:
		return fmt.Errorf("%w: %q is set twice", ErrState, name)
	case n.Width != want.Length:
		return fmt.Errorf("%w: output %q has %d elements in the manifest, not %d", ErrType, name,
			want.Length, n.Width)
	}
	b.output = &x
	return nil
}

// Finish returns the graph of the nodes that the output depends on.
func (b *Builder) Finish() (*Graph, error) {
	if b.output == nil {
		return nil, fmt.Errorf("%w: %q of the manifest was not set", ErrState, b.manifest.Outputs[0].Name)
	}
	nodes := b.nodes[:*b.output+1]
	used := make([]bool, len(nodes))
	used[*b.output] = true
	for i, n := range slices.Backward(nodes) {
		for _, arg := range n.Args {
			used[arg] = used[arg] || used[i]
		}
	}
	in := b.manifest.Inputs[0]
	g := &Graph{Context: in.Length, Vocabulary: in.Bound, Causal: true}
	renamed := make([]ID, len(nodes))
	for i, n := range nodes {
		if !used[i] {
			continue
		}
		n.Args = slices.Clone(n.Args)
		for j, arg := range n.Args {
			n.Args[j] = renamed[arg]
		}
		if n.Op == OpMatVec {
			n.Matrix = g.countProduct(n, nodes[nodes[i].Args[0]].Width)
		}
		g.Causal = g.Causal && (n.Op != OpAttention || n.Causal)
		renamed[i] = ID(len(g.Nodes))
		g.Nodes = append(g.Nodes, n)
	}
	if len(g.Matrices) == 0 {
		return nil, fmt.Errorf("%w: it depends on no matrix product", ErrState)
	}
	return g, nil
}

// countProduct adds a product to the graph's matrices and returns the index of its matrix.
func (g *Graph) countProduct(n Node, cols int) int {
	i := slices.IndexFunc(g.Matrices, func(m Matrix) bool { return m.Tensor == n.Tensor })
	if i < 0 {
		i = len(g.Matrices)
		g.Matrices = append(g.Matrices, Matrix{Tensor: n.Tensor, Rows: n.Width, Cols: cols})
	}
	if n.Kind == KindSlots {
		g.Matrices[i].PerSlot++
	} else {
		g.Matrices[i].PerOutput++
	}
	return i
}

// operand returns a node if it has one of the kinds.
func (b *Builder) operand(id ID, kinds ...Kind) (Node, error) {
	if uint64(id) >= uint64(len(b.nodes)) {
		return Node{}, ErrHandle
	}
	n := b.nodes[id]
	if !slices.Contains(kinds, n.Kind) {
		return Node{}, fmt.Errorf("%w: an operand is %s, want %s", ErrType, n.Kind, kinds[0])
	}
	return n, nil
}

// append adds a node within the limits.
func (b *Builder) append(n Node) (ID, error) {
	switch {
	case n.Width > abi.VectorLengthMax:
		return 0, fmt.Errorf("%w: a value has at most %d numbers", ErrRange, abi.VectorLengthMax)
	case len(b.nodes) == abi.ProgramNodesMax:
		return 0, fmt.Errorf("%w: more than %d nodes", ErrLimit, abi.ProgramNodesMax)
	case b.numbers+n.Width > NumbersMax:
		return 0, fmt.Errorf("%w: its values have more than %d numbers", ErrLimit, NumbersMax)
	case n.Op == OpEmbed && b.embeds == EmbedsMax:
		return 0, fmt.Errorf("%w: more than %d lookups", ErrLimit, EmbedsMax)
	case n.Op == OpMatVec && b.products == ProductsMax:
		return 0, fmt.Errorf("%w: more than %d matrix products", ErrLimit, ProductsMax)
	case n.Op == OpAttention && b.heads+n.Width/n.Group > HeadsMax:
		return 0, fmt.Errorf("%w: more than %d attention heads", ErrLimit, HeadsMax)
	case n.Op == OpAttention:
		b.heads += n.Width / n.Group
	case n.Op == OpEmbed:
		b.embeds++
	case n.Op == OpMatVec:
		b.products++
	}
	b.numbers += n.Width
	b.inline += len(n.Values)
	b.nodes = append(b.nodes, n)
	return ID(len(b.nodes) - 1), nil
}

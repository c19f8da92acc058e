package graph_test

import (
	"errors"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// The nodes that newBuilder records.
const (
	tokens    graph.ID = iota
	positions          // of a context of 20
	table              // 10 x 8, for a vocabulary of 10
	square             // 8 x 8
	wide               // 1 x 32,769
	gains              // 8 numbers
	pair               // 2 numbers
	x                  // 8 numbers for each slot
	half               // 4 numbers for each slot
	pooled             // 8 numbers
	next
)

func newBuilder(t testing.TB, task string) *graph.Builder {
	b := graph.NewBuilder(&abi.Manifest{
		Task:    task,
		Inputs:  []abi.Input{{Name: abi.InputTokens, Length: 20, Bound: 10}},
		Outputs: []abi.Output{{Name: "y", Length: 8}},
		Model: &abi.Model{Tensors: []abi.Tensor{
			{Name: "table", Type: abi.Rows8, Shape: []int{10, 8}},
			{Name: "square", Type: abi.Rows8, Shape: []int{8, 8}},
			{Name: "wide", Type: abi.Rows8, Shape: []int{1, graph.ColumnsMax + 1}},
			{Name: "numbers", Type: abi.Int32, Shape: []int{2, abi.VectorLengthMax}},
			{Name: "wide.table", Type: abi.Rows8, Shape: []int{10, graph.ColumnsMax + 1}},
		}},
	})
	ok := checker(t)
	ok(b.Input(abi.InputTokens))
	ok(b.Input(abi.InputPositions))
	ok(b.Model("table", 0, 80))
	ok(b.Model("square", 0, 64))
	ok(b.Model("wide", 0, graph.ColumnsMax+1))
	ok(b.Model("numbers", 3, 8))
	ok(b.Constant([]int64{4, -1}, 2))
	ok(b.Embed(table, tokens))
	ok(b.Slice(x, 4, 4))
	ok(b.Pool(x, abi.PoolMean))
	return b
}

func checker(t testing.TB) func(graph.ID, error) graph.ID {
	return func(id graph.ID, err error) graph.ID {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
}

func errorOf(_ graph.ID, err error) error { return err }

func finish(t *testing.T, b *graph.Builder, output graph.ID) *graph.Graph {
	t.Helper()
	if err := b.Output("y", output); err != nil {
		t.Fatal(err)
	}
	g, err := b.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestBuilderRefusesInvalidNodes(t *testing.T) {
	b := newBuilder(t, abi.TaskChat)
	for want, errs := range map[error][]error{
		graph.ErrName:   {errorOf(b.Input("x")), errorOf(b.Model("x", 0, 1)), b.Output("x", pooled)},
		graph.ErrHandle: {errorOf(b.Add(x, next)), errorOf(b.Norm(math.MaxUint32, 1, false, 0))},
		graph.ErrRange: {
			errorOf(b.Constant(nil, 0)), errorOf(b.Constant([]int64{1}, -1)),
			errorOf(b.Constant([]int64{1}, abi.FracBitsMax+1)),
			errorOf(b.Model("numbers", -1, 1)), errorOf(b.Model("numbers", 0, 0)),
			errorOf(b.Model("numbers", 2*abi.VectorLengthMax, 1)),
			errorOf(b.Model("numbers", 0, abi.VectorLengthMax+1)), errorOf(b.Model("table", 8, 72)),
			errorOf(b.Norm(x, 0, false, 0)), errorOf(b.Norm(x, 3, false, 0)),
			errorOf(b.Norm(x, 8, false, -1)), errorOf(b.Norm(x, 8, false, 2)),
			errorOf(b.Norm(x, 8, false, math.NaN())),
			errorOf(b.Attention(x, x, x, 0, true)), errorOf(b.Attention(x, x, x, 513, true)),
			errorOf(b.Attention(x, x, x, 4, false)),
			errorOf(b.Activation(x, -1)), errorOf(b.Activation(x, abi.ActivationTanh+1)),
			errorOf(b.Slice(x, -1, 1)), errorOf(b.Slice(x, 0, 0)), errorOf(b.Slice(x, 5, 4)),
			errorOf(b.Slice(x, math.MaxInt, math.MaxInt)),
			errorOf(b.Pool(x, -1)), errorOf(b.Pool(x, abi.PoolMean+1)),
		},
		graph.ErrType: {
			errorOf(b.Add(x, half)), errorOf(b.Add(x, pair)), errorOf(b.Add(x, pooled)),
			errorOf(b.Mul(gains, gains)), errorOf(b.Mul(x, tokens)), errorOf(b.Mul(table, x)),
			errorOf(b.MatVec(gains, x, 1, 8)), errorOf(b.MatVec(square, gains, 8, 8)),
			errorOf(b.MatVec(square, x, 7, 8)), errorOf(b.MatVec(square, half, 8, 4)),
			errorOf(b.MatVec(square, half, 8, 8)),
			errorOf(b.Embed(table, x)), errorOf(b.Embed(gains, tokens)),
			errorOf(b.Embed(square, tokens)), errorOf(b.Embed(table, positions)),
			errorOf(b.Rotary(x, tokens, pair)), errorOf(b.Rotary(x, positions, gains)),
			errorOf(b.Rotary(x, positions, half)), errorOf(b.Rotary(pooled, positions, pair)),
			errorOf(b.Attention(x, x, half, 4, true)), errorOf(b.Attention(half, x, x, 4, true)),
			errorOf(b.Attention(x, half, half, 8, true)), errorOf(b.Attention(pooled, x, x, 4, true)),
			errorOf(b.Activation(gains, 0)), errorOf(b.Slice(gains, 0, 1)),
			errorOf(b.Pool(pooled, 0)), b.Output("y", x),
		},
	} {
		for i, err := range errs {
			if !errors.Is(err, want) {
				t.Errorf("case %d of %q: %v", i, want, err)
			}
		}
	}
	ok := checker(t)
	if id := ok(b.Model("wide.table", 0, 10*(graph.ColumnsMax+1))); id != next {
		t.Errorf("the refused calls recorded %d nodes", id-next)
	}
	_, err := b.MatVec(wide, ok(b.Embed(next, tokens)), 1, graph.ColumnsMax+1)
	if !errors.Is(err, graph.ErrRange) {
		t.Errorf("too many columns: %v", err)
	}
}

func TestBuilderKeepsItsLimits(t *testing.T) {
	for name, c := range map[string]struct {
		allowed int
		record  func(b *graph.Builder) (graph.ID, error)
	}{
		"lookups": {graph.EmbedsMax - 1, func(b *graph.Builder) (graph.ID, error) {
			return b.Embed(table, tokens)
		}},
		"heads": {graph.HeadsMax / 8, func(b *graph.Builder) (graph.ID, error) {
			return b.Attention(x, x, x, 1, true)
		}},
		"products": {graph.ProductsMax, func(b *graph.Builder) (graph.ID, error) {
			return b.MatVec(square, x, 8, 8)
		}},
		"nodes": {abi.ProgramNodesMax - int(next), func(b *graph.Builder) (graph.ID, error) {
			return b.Add(x, x)
		}},
		"numbers": {graph.NumbersMax/abi.VectorLengthMax - 1, func(b *graph.Builder) (graph.ID, error) {
			return b.Model("numbers", 0, abi.VectorLengthMax)
		}},
		"inline values": {15, func(b *graph.Builder) (graph.ID, error) {
			return b.Constant(make([]int64, abi.InlineValuesMax/16), 0)
		}},
	} {
		b := newBuilder(t, abi.TaskChat)
		for range c.allowed {
			checker(t)(c.record(b))
		}
		if _, err := c.record(b); !errors.Is(err, graph.ErrLimit) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFinishNeedsOneOutputOfAProduct(t *testing.T) {
	b := newBuilder(t, abi.TaskChat)
	checker(t)(b.MatVec(square, x, 8, 8)) // the output does not depend on it
	if _, err := b.Finish(); !errors.Is(err, graph.ErrState) {
		t.Errorf("no output: %v", err)
	}
	if err := b.Output("y", checker(t)(b.Slice(pooled, 0, 7))); !errors.Is(err, graph.ErrType) {
		t.Errorf("a short output: %v", err)
	}
	if first, second := b.Output("y", pooled), b.Output("y", pooled); first != nil ||
		!errors.Is(second, graph.ErrState) {
		t.Errorf("two outputs: %v and %v", first, second)
	}
	if _, err := b.Finish(); !errors.Is(err, graph.ErrState) {
		t.Errorf("no product: %v", err)
	}
}

func TestFinishKeepsTheNodesOfTheOutput(t *testing.T) {
	b, ok := newBuilder(t, abi.TaskEmbed), checker(t)
	ok(b.MatVec(table, x, 10, 8))
	y := ok(b.Mul(gains, ok(b.MatVec(square, x, 8, 8))))
	y = ok(b.Attention(ok(b.Rotary(y, positions, pair)), half, half, 4, false))
	y = ok(b.MatVec(square, ok(b.Pool(y, abi.PoolLast)), 8, 8))
	ok(b.Add(y, y))
	g := finish(t, b, y)
	const slots, constant = graph.KindSlots, graph.KindConstant
	want := &graph.Graph{
		Nodes: []graph.Node{
			{Op: graph.OpTokens, Kind: graph.KindIndex, Width: 1},
			{Op: graph.OpModel, Kind: constant, Width: 8, Tensor: 3, From: 3},
			{Op: graph.OpConstant, Kind: constant, Width: 2, Values: []float64{1, -0.25}},
			{Op: graph.OpEmbed, Kind: slots, Width: 8, Args: []graph.ID{0}},
			{Op: graph.OpSlice, Kind: slots, Width: 4, Args: []graph.ID{3}, From: 4},
			{Op: graph.OpMatVec, Kind: slots, Width: 8, Args: []graph.ID{3}, Tensor: 1},
			{Op: graph.OpMul, Kind: slots, Width: 8, Args: []graph.ID{5, 1}},
			{Op: graph.OpRotary, Kind: slots, Width: 8, Args: []graph.ID{6, 2}},
			{Op: graph.OpAttention, Kind: slots, Width: 8, Args: []graph.ID{7, 4, 4}, Group: 4},
			{Op: graph.OpPool, Kind: graph.KindPooled, Width: 8, Args: []graph.ID{8}, Pooling: 1},
			{Op: graph.OpMatVec, Kind: graph.KindPooled, Width: 8, Args: []graph.ID{9}, Tensor: 1},
		},
		Matrices: []graph.Matrix{{Tensor: 1, Rows: 8, Cols: 8, PerSlot: 1, PerOutput: 1}},
		Context:  20, Vocabulary: 10,
	}
	if !reflect.DeepEqual(g, want) {
		t.Errorf("got  %+v\nwant %+v", g, want)
	}
	if g.Weights() != 128 || g.CacheBytes() != 32 {
		t.Errorf("%d weights and %d bytes of cache", g.Weights(), g.CacheBytes())
	}
	if again, _ := b.Finish(); !reflect.DeepEqual(again, g) {
		t.Error("Finish changed the Builder")
	}
}

func TestDigestCoversEveryField(t *testing.T) {
	g := graph.Graph{Nodes: make([]graph.Node, 1), Matrices: make([]graph.Matrix, 1)}
	digests := []abi.Digest{g.Digest()}
	for _, value := range []any{&g.Nodes[0], &g.Matrices[0], &g} {
		for field, v := range reflect.ValueOf(value).Elem().Fields() {
			switch {
			case value == &g && field.Name == "Causal":
				continue // it follows from the nodes
			case v.Kind() == reflect.Slice:
				v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
			case v.Kind() == reflect.Bool:
				v.SetBool(true)
			default:
				v.Set(reflect.ValueOf(1).Convert(v.Type()))
			}
			if slices.Contains(digests, g.Digest()) {
				t.Errorf("the digest ignores %s of %T", field.Name, value)
			}
			digests = append(digests, g.Digest())
		}
	}
}

// FuzzBuilder makes arbitrary calls, and checks that each graph is ordered and has an output.
func FuzzBuilder(f *testing.F) {
	f.Add([]byte{2, byte(square), byte(pooled), 8, 8, 4, byte(next), 4, 1, 0})
	f.Add([]byte{6, 7, 8, 8, 4, 5, 10, 1, 6, 0, 9, 11, 1, 0, 0, 2, 3, 12, 8, 8})
	f.Fuzz(func(t *testing.T, calls []byte) {
		b, last := newBuilder(t, abi.TaskEmbed), pooled
		for c := range slices.Chunk(calls[:len(calls)/5*5], 5) {
			p, q, r := graph.ID(c[1]), graph.ID(c[2]), graph.ID(c[3])
			i, j, k := int(int8(c[2])), int(int8(c[3])), int(int8(c[4]))
			if id, err := []func() (graph.ID, error){
				func() (graph.ID, error) { return b.Add(p, q) },
				func() (graph.ID, error) { return b.Model("numbers", i, j) },
				func() (graph.ID, error) { return b.MatVec(p, q, j, k) },
				func() (graph.ID, error) { return b.Embed(p, q) },
				func() (graph.ID, error) { return b.Norm(p, i, j > 0, float64(k)) },
				func() (graph.ID, error) { return b.Rotary(p, q, r) },
				func() (graph.ID, error) { return b.Attention(p, q, r, k, true) },
				func() (graph.ID, error) { return b.Activation(p, abi.Activation(i)) },
				func() (graph.ID, error) { return b.Slice(p, i, j) },
				func() (graph.ID, error) { return b.Pool(p, abi.Pooling(i)) },
			}[c[0]%10](); err == nil {
				last = id
			}
		}
		b.Output("y", last)
		g, err := b.Finish()
		if err != nil {
			return
		}
		for id, n := range g.Nodes {
			if n.Width < 1 || len(n.Args) > 0 && int(slices.Max(n.Args)) >= id {
				t.Errorf("node %d is %+v", id, n)
			}
		}
		if n := g.Nodes[len(g.Nodes)-1]; n.Kind != graph.KindPooled || n.Width != 8 {
			t.Errorf("the output is %+v", n)
		}
	})
}

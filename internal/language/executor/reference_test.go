package executor

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// reference evaluates the graph for live slots by the textbook formulas, in float64.
func (n *network) reference(slots []int32) []float64 {
	values := make([][][]float64, len(n.graph.Nodes))
	for id, node := range n.graph.Nodes {
		var args [][][]float64
		for _, arg := range node.Args {
			args = append(args, values[arg])
		}
		rows := len(slots)
		if node.Kind == graph.KindConstant || node.Kind == graph.KindPooled {
			rows = 1
		}
		for row := range rows {
			y := make([]float64, node.Width)
			for i := range y {
				y[i] = n.element(node, args, slots, row, i)
			}
			values[id] = append(values[id], y)
		}
	}
	return values[len(values)-1][0]
}

func (n *network) weight(tensor, row, col int) float64 {
	t := n.manifest.Model.Tensors[tensor]
	data := n.data[t.Offset:]
	scale := math.Float32frombits(binary.LittleEndian.Uint32(data[t.Count()+4*row:]))
	return float64(int8(data[row*t.Shape[1]+col])) * float64(scale)
}

func (n *network) element(node graph.Node, args [][][]float64, slots []int32, row, i int) float64 {
	var a []float64
	if len(args) > 0 {
		a = args[0][row]
	}
	switch node.Op {
	case graph.OpTokens:
		return float64(slots[row] - 1)
	case graph.OpPositions:
		return float64(row)
	case graph.OpConstant:
		return node.Values[i]
	case graph.OpModel:
		data := n.data[n.manifest.Model.Tensors[node.Tensor].Offset:]
		return float64(int64(binary.LittleEndian.Uint64(data[8*(node.From+i):]))) / (1 << 32)
	case graph.OpAdd:
		return a[i] + args[1][row%len(args[1])][i%len(args[1][0])]
	case graph.OpMul:
		return a[i] * args[1][row%len(args[1])][i%len(args[1][0])]
	case graph.OpMatVec:
		return sumOf(len(a), func(j int) float64 { return n.weight(node.Tensor, i, j) * a[j] })
	case graph.OpEmbed:
		return n.weight(node.Tensor, int(a[0]), i)
	case graph.OpNorm:
		run, size, mean := a[i-i%node.Group:], float64(node.Group), 0.0
		if node.Centred {
			mean = sumOf(node.Group, func(j int) float64 { return run[j] }) / size
		}
		square := func(j int) float64 { return (run[j] - mean) * (run[j] - mean) }
		variance := sumOf(node.Group, square) / size
		return (a[i] - mean) / math.Sqrt(variance+node.Epsilon)
	case graph.OpRotary:
		half := len(args[1][0])
		sin, cos := math.Sincos(float64(row) * args[1][0][i%half])
		if i%(2*half) < half {
			return a[i]*cos - a[i+half]*sin
		}
		return a[i]*cos + a[i-half]*sin
	case graph.OpAttention:
		return referenceAttention(node, a, args[1], args[2], row, i)
	case graph.OpActivation:
		return referenceActivation(node.Activation, a[i])
	case graph.OpSlice:
		return a[node.From+i]
	default:
		rows := args[0]
		mean := sumOf(len(rows), func(j int) float64 { return rows[j][i] }) / float64(len(rows))
		return []float64{rows[0][i], rows[len(rows)-1][i], mean}[node.Pooling]
	}
}

func sumOf(n int, term func(i int) float64) float64 {
	sum := 0.0
	for i := range n {
		sum += term(i)
	}
	return sum
}

func referenceAttention(node graph.Node, q []float64, k, v [][]float64, row, i int) float64 {
	size := node.Group
	head, shared := i/size, i/size/(len(q)/len(k[0]))
	if node.Causal {
		k = k[:row+1]
	}
	sum, total := 0.0, 0.0
	for s := range k {
		score := sumOf(size, func(j int) float64 { return q[head*size+j] * k[s][shared*size+j] })
		weight := math.Exp(score / math.Sqrt(float64(size)))
		sum, total = sum+weight*v[s][shared*size+i%size], total+weight
	}
	return sum / total
}

func referenceActivation(kind abi.Activation, x float64) float64 {
	return []float64{
		abi.ActivationSiLU:     x / (1 + math.Exp(-x)),
		abi.ActivationGELU:     x * math.Erfc(-x/math.Sqrt2) / 2,
		abi.ActivationGELUTanh: x * (1 + math.Tanh(math.Sqrt(2/math.Pi)*(x+0.044715*x*x*x))) / 2,
		abi.ActivationReLU:     max(x, 0),
		abi.ActivationTanh:     math.Tanh(x),
	}[kind]
}

// checkReference compares a prompt's output with the reference, relative to its largest number.
func (n *network) checkReference(length int, tolerance float64) {
	n.t.Helper()
	slots := n.prompt(length)
	want := n.reference(slots)
	size := max(slices.Max(want), -slices.Min(want))
	for _, k := range allKernels(n.t) {
		worst := 0.0
		for i, y := range feed(n.t, n.state(k, nil), slots) {
			worst = max(worst, math.Abs(float64(y)-want[i])/size)
		}
		if n.t.Logf("%T: error %.2g", k, worst); !(worst <= tolerance) {
			n.t.Errorf("%T: the relative error is %g, want at most %g", k, worst, tolerance)
		}
	}
}

func TestOperationsMatchReference(t *testing.T) {
	const width = 108 // 64 + 32 + 8 + 4 takes every branch of combine
	type operation func(n *network, x graph.ID) (graph.ID, error)
	attention := func(kv, headSize int, causal bool) operation {
		return func(n *network, x graph.ID) (graph.ID, error) {
			return n.Attention(x, n.embed(kv), n.embed(kv), headSize, causal)
		}
	}
	operations := map[string]operation{
		"embed":      func(_ *network, x graph.ID) (graph.ID, error) { return x, nil },
		"add":        func(n *network, x graph.ID) (graph.ID, error) { return n.Add(x, n.embed(width)) },
		"add vector": func(n *network, x graph.ID) (graph.ID, error) { return n.Add(n.vector(width), x) },
		"add scalar": func(n *network, x graph.ID) (graph.ID, error) { return n.Add(x, n.vector(1)) },
		"square":     func(n *network, x graph.ID) (graph.ID, error) { return n.Mul(x, x) },
		"mul scalar": func(n *network, x graph.ID) (graph.ID, error) {
			return n.Mul(x, n.must(n.Constant([]int64{-3}, 1)))
		},
		"rms norm":   func(n *network, x graph.ID) (graph.ID, error) { return n.Norm(x, width, false, 0.5) },
		"layer norm": func(n *network, x graph.ID) (graph.ID, error) { return n.Norm(x, 36, true, 1e-12) },
		"rotary": func(n *network, x graph.ID) (graph.ID, error) {
			return n.Rotary(n.must(n.Rotary(x, n.positions, n.vector(9))), n.positions, n.vector(27))
		},
		"attention":         attention(width, width, true),
		"grouped attention": attention(12, 4, true),
		"full attention":    attention(36, 12, false),
	}
	for kind := range abi.ActivationTanh + 1 {
		operations[fmt.Sprint("activation ", kind)] = func(n *network, x graph.ID) (graph.ID, error) {
			return n.Activation(x, kind)
		}
	}
	for name, op := range operations {
		t.Run(name, func(t *testing.T) {
			for pooling := range abi.PoolMean + 1 {
				n := newNetwork(t, 1, 50, 80)
				// A graph needs a product, but its rounding would hide smaller errors.
				zero := n.must(n.Mul(n.product(n.embed(1), width, 1), n.must(n.Constant([]int64{0}, 0))))
				x := n.must(op(n, n.must(n.Add(n.embed(width), zero))))
				n.finish(n.must(n.Pool(x, pooling)), width).checkReference(67, 1e-5)
			}
		})
	}
}

func TestTransformersMatchReference(t *testing.T) {
	encoder := small
	encoder.causal, encoder.pooling = false, abi.PoolMean
	for _, s := range []shape{small, encoder} {
		newNetwork(t, 2, 50, 80).transformer(s).checkReference(67, 3e-3)
	}
}

// The input of a product has a fixed length, so its accuracy does not depend on its size.
func TestProductsKeepTheirAccuracy(t *testing.T) {
	for _, size := range []float64{1e-5, 1, 1e6} {
		n := newNetwork(t, 3, 4, 4)
		x := n.must(n.Embed(n.table(4, 1536, size), n.tokens))
		n.finish(n.must(n.Pool(n.product(x, 64, 1536), abi.PoolLast)), 64).checkReference(1, 1e-3)
	}
}

func TestAccuracy(t *testing.T) {
	activation := func(kind abi.Activation) func(x float32) float64 {
		g := gateOf(kind)
		return func(x float32) float64 {
			want := referenceActivation(kind, float64(x))
			return (float64(g.apply(x)) - want) / max(1, math.Abs(want))
		}
	}
	for _, c := range []struct {
		name            string
		from, to, bound float64
		err             func(x float32) float64
	}{
		{"SiLU", -50, 50, 4e-7, activation(abi.ActivationSiLU)},
		{"GELU", -12, 12, 4e-6, activation(abi.ActivationGELU)},
		{"GELU by tanh", -12, 12, 4e-7, activation(abi.ActivationGELUTanh)},
		{"tanh", -12, 12, 3e-7, func(x float32) float64 {
			return float64(tanh(x)) - math.Tanh(float64(x))
		}},
		{"decay", 0, 64, 3e-7, func(x float32) float64 {
			return float64(decay(x))*math.Exp2(float64(x)) - 1
		}},
		{"inverse root", -40, 100, 1e-15, func(x float32) float64 {
			return inverseRoot(math.Exp2(float64(x)))*math.Sqrt(math.Exp2(float64(x))) - 1
		}},
		{"sine and cosine", -4, 4, 1e-7, func(f float32) float64 {
			const position = abi.ContextMax - 1
			sin, cos := sineCosine(turnsOf([]float32{f})[0] * position)
			angle := float64(f) * position
			return math.Hypot(float64(sin)-math.Sin(angle), float64(cos)-math.Cos(angle))
		}},
	} {
		const steps = 100_003
		worst := 0.0
		for i := range steps + 1 {
			worst = max(worst, math.Abs(c.err(float32(c.from+(c.to-c.from)*float64(i)/steps))))
		}
		if t.Logf("%s: error %.2g", c.name, worst); !(worst <= c.bound) {
			t.Errorf("%s: the error is %g, want at most %g", c.name, worst, c.bound)
		}
	}
}

func TestFixedPointReadsEveryType(t *testing.T) {
	data := []byte{9, 9, 9, 9, 9, 9, 9, 9, 0xfd, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff}
	for _, kind := range []abi.NumberType{abi.Int8, abi.Int16, abi.Int32, abi.Int64} {
		got := fixedPoint(abi.Tensor{Type: kind, Frac: 2}, data, 8/kind.Size(), 1)
		if !slices.Equal(got, []float32{-0.75}) {
			t.Errorf("%s: got %v, want -0.75", kind, got)
		}
	}
}

package inputs

import (
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// onNumbers returns the formulas of a node whose inputs are numbers, or nil if it has none.
func (t *frontTracer) onNumbers(n *onnx.Node, in []*symbols) *symbols {
	switch n.Op {
	case "ReduceSum", "ReduceMean", "ReduceProd", "ReduceMax", "ReduceMin", "ArgMax", "ArgMin":
		return t.reduction(n, in)
	case "Normalizer", "LpNormalization":
		return t.normalise(n, in[0])
	case "MatMul":
		return t.project(in[0], in[1])
	case "Imputer":
		return t.impute(n, in[0])
	case "OneHotEncoder", "LabelEncoder":
		return t.encode(n, in[0])
	case "Clip":
		out := in[0]
		for i, op := range []recipe.Operator{recipe.OpMax, recipe.OpMin} {
			if i+1 < len(in) && in[i+1] != nil {
				out = t.each(t.chain(op), out, in[i+1])
			}
		}
		return out
	}
	if f := t.elementwise(n); f != nil {
		return t.each(f, in...)
	}
	return nil
}

// elementwise returns the function that a node applies to each element, or nil.
func (t *frontTracer) elementwise(n *onnx.Node) func(x []*Formula) *Formula {
	switch n.Op {
	case "Add", "Sum":
		return t.chain(recipe.OpAdd)
	case "Sub":
		return t.chain(recipe.OpSub)
	case "Mul":
		return t.chain(recipe.OpMul)
	case "Pow":
		return t.chain(recipe.OpPow)
	case "Min", "And":
		return t.chain(recipe.OpMin)
	case "Max", "Or":
		return t.chain(recipe.OpMax)
	case "Div":
		return func(x []*Formula) *Formula {
			if n.Int("whole", 0) == 1 {
				return t.apply(recipe.OpTrunc, t.apply(recipe.OpDiv, x...))
			}
			return t.apply(recipe.OpDiv, x...)
		}

	case "Where":
		return func(x []*Formula) *Formula { return t.apply(recipe.OpIf, x...) }
	case "Xor":
		return func(x []*Formula) *Formula { return t.not(t.apply(recipe.OpEqual, x...)) }
	case "Less", "LessOrEqual", "Greater", "GreaterOrEqual", "Equal":
		return func(x []*Formula) *Formula { return t.compare(n, x[0], x[1]) }
	}
	if f := t.unary(n); f != nil {
		return func(x []*Formula) *Formula { return f(x[0]) }
	}
	return nil
}

// unary returns the function of a node with one input, or nil.
func (t *frontTracer) unary(n *onnx.Node) func(x *Formula) *Formula {
	zero := t.Constant(0)
	one := t.Constant(1)
	switch n.Op {
	case "Abs", "Sqrt", "Log", "Exp", "Sin", "Cos", "Tanh", "Floor", "Ceil", "Round":
		return func(x *Formula) *Formula { return t.apply(recipe.Operator(strings.ToLower(n.Op)), x) }
	case "IsNaN":
		return func(x *Formula) *Formula { return t.apply(recipe.OpMissing, x) }
	case "Not":
		return t.not
	case "Neg":
		return func(x *Formula) *Formula { return t.apply(recipe.OpSub, zero, x) }
	case "Reciprocal":
		return func(x *Formula) *Formula { return t.apply(recipe.OpDiv, one, x) }
	case "Relu":
		return func(x *Formula) *Formula { return t.apply(recipe.OpMax, x, zero) }
	case "Sign":
		return func(x *Formula) *Formula {
			return t.apply(recipe.OpSub, t.apply(recipe.OpLess, zero, x), t.apply(recipe.OpLess, x, zero))
		}

	case "Sigmoid":
		return func(x *Formula) *Formula {
			falling := t.apply(recipe.OpExp, t.apply(recipe.OpSub, zero, x))
			return t.apply(recipe.OpDiv, one, t.apply(recipe.OpAdd, one, falling))
		}

	case "Cast":
		switch onnx.Type(n.Int("to", int(onnx.Number))) {
		case onnx.Whole:
			return func(x *Formula) *Formula { return t.apply(recipe.OpTrunc, x) }
		case onnx.Truth:
			return func(x *Formula) *Formula { return t.not(t.not(x)) }
		default:
		}
	}

	return nil
}

// inWidth returns a formula in the precision in which a node compares it.
func (t *frontTracer) inWidth(n *onnx.Node, x *Formula) *Formula {
	if n.Int("single", 0) == 1 {
		return t.single(x)
	}
	return x
}

func (t *frontTracer) compare(n *onnx.Node, a, b *Formula) *Formula {
	a, b = t.inWidth(n, a), t.inWidth(n, b)
	if strings.HasPrefix(n.Op, "Greater") {
		a, b = b, a
	}

	switch {
	case n.Op == "Equal":
		return t.apply(recipe.OpEqual, a, b)
	case strings.HasSuffix(n.Op, "OrEqual"):
		return t.apply(recipe.OpAtMost, a, b)
	}

	return t.apply(recipe.OpLess, a, b)
}

// matches returns the formula that tests whether x is a number, which may be NaN.
func (t *frontTracer) matches(n *onnx.Node, x *Formula, v float64) *Formula {
	if math.IsNaN(v) {
		return t.apply(recipe.OpMissing, x)
	}
	if math.IsInf(v, 0) {
		return t.apply(recipe.OpEqual, x, t.Constant(v))
	}
	return t.apply(recipe.OpEqual, t.inWidth(n, x), t.inWidth(n, t.Constant(v)))
}

func (t *frontTracer) impute(n *onnx.Node, in *symbols) *symbols {
	values := n.Floats("values")
	gone := n.Float("missing", math.NaN())
	fills := t.symbolsOf(&onnx.Tensor{Shape: []int{len(values)}, Values: values}, nil)
	return t.each(func(x []*Formula) *Formula {
		if x[0].kind == formulaColumn && num.Finite(gone) && x[1].finite() {
			t.sentinels[x[0].column] = gone
		}
		return t.apply(recipe.OpIf, t.matches(n, x[0], gone), x[1], x[0])
	}, in, fills)
}

func (t *frontTracer) reduction(n *onnx.Node, in []*symbols) *symbols {
	var axes []int
	switch {
	case strings.HasPrefix(n.Op, "Arg"):
		axes = []int{n.Int("axis", 0)}
	case len(in) < 2 || in[1] == nil || in[1].varies() || len(in[1].elements) == 0:
		return nil // It would reduce the batch too.
	default:
		for _, axis := range in[1].elements {
			axes = append(axes, int(max(-symbolsMax, min(axis.number, symbolsMax))))
		}
	}

	out := t.reduce(in[0], axes, func(line []*Formula) *Formula {
		switch n.Op {
		case "ReduceSum":
			return t.chain(recipe.OpAdd)(line)
		case "ReduceMean":
			return t.apply(recipe.OpDiv, t.chain(recipe.OpAdd)(line), t.Constant(float64(len(line))))
		case "ReduceProd":
			return t.chain(recipe.OpMul)(line)
		case "ReduceMax":
			return t.chain(recipe.OpMax)(line)
		case "ReduceMin":
			return t.chain(recipe.OpMin)(line)
		}
		return t.extreme(n, line)
	})

	if out == nil || n.Int("keepdims", 1) == 1 {
		return out
	}

	var shape []int
	for axis, size := range out.shape {
		if !slices.Contains(axes, axis) && !slices.Contains(axes, axis-len(out.shape)) {
			shape = append(shape, size)
		}
	}

	return &symbols{shape, out.elements}
}

// extreme returns the index that an ArgMax or an ArgMin finds in a line.
func (t *frontTracer) extreme(n *onnx.Node, line []*Formula) *Formula {
	beats := recipe.OpLess
	if n.Int("select_last_index", 0) == 1 {
		beats = recipe.OpAtMost
	}

	best := line[0]
	index := t.Constant(0)
	for i := 1; i < len(line) && !t.exhausted(); i++ {
		better := t.apply(beats, best, line[i])
		keep := recipe.OpMax
		if n.Op == "ArgMin" {
			better = t.apply(beats, line[i], best)
			keep = recipe.OpMin
		}
		index = t.apply(recipe.OpIf, better, t.Constant(float64(i)), index)
		best = t.apply(keep, best, line[i])
	}

	return index
}

// normalise divides each line by its norm, unless that is 0.
func (t *frontTracer) normalise(n *onnx.Node, in *symbols) *symbols {
	norm := normOf(n)
	sizes := t.reduce(in, []int{n.Int("axis", -1)}, func(line []*Formula) *Formula {
		terms := make([]*Formula, len(line))
		for i, x := range line {
			terms[i] = t.apply(recipe.OpAbs, x)
			if norm == recipe.NormL2 {
				terms[i] = t.apply(recipe.OpMul, x, x)
			}
		}

		var size *Formula
		switch norm {
		case recipe.NormL1:
			size = t.chain(recipe.OpAdd)(terms)
		case recipe.NormL2:
			size = t.apply(recipe.OpSqrt, t.chain(recipe.OpAdd)(terms))
		default:
			size = t.chain(recipe.OpMax)(terms)
		}

		return t.apply(recipe.OpIf, size, size, t.Constant(1))
	})
	return t.each(t.chain(recipe.OpDiv), in, sizes)
}

// project multiplies a row with a constant matrix.
func (t *frontTracer) project(row, by *symbols) *symbols {
	if by == nil || by.varies() || len(by.shape) != 2 ||
		!slices.Equal(row.shape, []int{1, by.shape[0]}) {
		return nil
	}
	products := t.each(t.chain(recipe.OpMul), &symbols{[]int{by.shape[0], 1}, row.elements}, by)
	if products == nil {
		return nil
	}
	return t.reduce(products, []int{0}, t.chain(recipe.OpAdd))
}

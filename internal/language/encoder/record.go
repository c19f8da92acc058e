package encoder

import (
	"cmp"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// fractionBits is the precision of the guest's constants.
const fractionBits = 52

// record builds the graph that plugins/language records for a sentence encoder. The builder checks
// the spec against the tensors of the manifest.
func record(m *abi.Manifest, s *spec.Spec) (*graph.Graph, error) {
	n := &network{Builder: graph.NewBuilder(m), Spec: s}
	x := n.add(n.lookup(spec.TokenTable, s.Vocabulary, abi.InputTokens),
		n.lookup(spec.PositionTable, s.Positions, abi.InputPositions))
	if s.Encoder.TokenTypes {
		x = n.add(x, n.tensor(spec.TokenType, s.Width))
	}
	x = n.layerNorm(spec.Norm, x)
	for i := range s.Layers {
		layer := spec.Layer(i)
		x = n.layerNorm(layer+spec.AttentionNorm, n.add(x, n.attention(layer, x)))
		x = n.layerNorm(layer+spec.FeedForwardNorm, n.add(x, n.feedForward(layer, x)))
	}
	x = n.keep(n.Pool(x, abi.Pooling(s.Encoder.Pooling)))
	if s.Encoder.Normalise {
		mantissa := math.Round(math.Ldexp(1/math.Sqrt(float64(s.Width)), fractionBits))
		scale := n.keep(n.Constant([]int64{int64(mantissa)}, fractionBits))
		x = n.keep(n.Mul(n.keep(n.Norm(x, s.Width, false, 0)), scale))
	}
	if err := cmp.Or(n.err, n.Output(spec.Output, x)); err != nil {
		return nil, err
	}
	return n.Finish()
}

// A network records the blocks of a BERT, and keeps the first error.
type network struct {
	*graph.Builder
	*spec.Spec

	err error
}

func (n *network) keep(id graph.ID, err error) graph.ID {
	n.err = cmp.Or(n.err, err)
	return id
}

func (n *network) add(x, y graph.ID) graph.ID { return n.keep(n.Add(x, y)) }

func (n *network) tensor(name string, count int) graph.ID { return n.keep(n.Model(name, 0, count)) }

func (n *network) lookup(table string, rows int, input string) graph.ID {
	return n.keep(n.Embed(n.tensor(table, rows*n.Width), n.keep(n.Input(input))))
}

func (n *network) linear(name string, x graph.ID, rows, cols int, bias bool) graph.ID {
	y := n.keep(n.MatVec(n.tensor(name, rows*cols), x, rows, cols))
	if bias {
		y = n.add(y, n.tensor(name+spec.Bias, rows))
	}
	return y
}

func (n *network) layerNorm(name string, x graph.ID) graph.ID {
	y := n.keep(n.Mul(n.keep(n.Norm(x, n.Width, true, n.Epsilon)), n.tensor(name, n.Width)))
	return n.add(y, n.tensor(name+spec.Bias, n.Width))
}

func (n *network) attention(layer string, x graph.ID) graph.ID {
	queries, keys := n.Heads*n.HeadSize, n.KeyHeads*n.HeadSize
	qkv := n.linear(layer+spec.QKV, x, queries+2*keys, n.Width, n.QKVBias)
	q, k := n.keep(n.Slice(qkv, 0, queries)), n.keep(n.Slice(qkv, queries, keys))
	y := n.keep(n.Attention(q, k, n.keep(n.Slice(qkv, queries+keys, keys)), n.HeadSize, false))
	return n.linear(layer+spec.Projection, y, n.Width, queries, n.ProjectionBias)
}

func (n *network) feedForward(layer string, x graph.ID) graph.ID {
	y := n.linear(layer+spec.Up, x, n.Inner, n.Width, n.FeedForwardBias)
	y = n.keep(n.Builder.Activation(y, abi.Activation(n.Spec.Activation)))
	return n.linear(layer+spec.Down, y, n.Width, n.Inner, n.FeedForwardBias)
}

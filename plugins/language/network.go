package main

import (
	"github.com/cerberus-host/cerberus/internal/language/spec"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// fractionBits is the precision of the constants that the guest computes.
const fractionBits = 52

// A network records the building blocks that the architectures share.
type network struct {
	g *brain.Transformer
	*spec.Spec
}

// lookup returns a row of a table for each slot of an input.
func (n network) lookup(table string, rows int, input string) brain.Vector {
	return n.g.Embed(n.g.Model(table, 0, rows*n.Width), n.g.Input(input))
}

// embeddings returns the sum of each token's embedding and that of its position.
func (n network) embeddings() brain.Vector {
	return n.g.Add(n.lookup(spec.TokenTable, n.Vocabulary, "tokens"),
		n.lookup(spec.PositionTable, n.Positions, "positions"))
}

func (n network) linear(name string, x brain.Vector, rows, cols int, bias bool) brain.Vector {
	y := n.g.MatVec(n.g.Model(name, 0, rows*cols), x, rows, cols)
	if bias {
		y = n.g.Add(y, n.g.Model(name+spec.Bias, 0, rows))
	}
	return y
}

func (n network) rmsNorm(name string, x brain.Vector) brain.Vector {
	return n.g.MulPlain(n.g.Norm(x, n.Width, false, n.Epsilon), n.g.Model(name, 0, n.Width))
}

func (n network) headNorm(name string, x brain.Vector, width int) brain.Vector {
	return n.g.MulPlain(n.g.Norm(x, n.HeadSize, false, n.Epsilon), n.g.Model(name, 0, width))
}

func (n network) layerNorm(name string, x brain.Vector) brain.Vector {
	y := n.g.MulPlain(n.g.Norm(x, n.Width, true, n.Epsilon), n.g.Model(name, 0, n.Width))
	return n.g.Add(y, n.g.Model(name+spec.Bias, 0, n.Width))
}

// attention records a layer's attention block. If rotate is not nil, it is applied to the queries
// and the keys.
func (n network) attention(
	layer string, x brain.Vector, rotate func(brain.Vector) brain.Vector,
) brain.Vector {
	queries, keys := n.Heads*n.HeadSize, n.KeyHeads*n.HeadSize
	qkv := n.linear(layer+spec.QKV, x, queries+2*keys, n.Width, n.QKVBias)
	q, k := n.g.Slice(qkv, 0, queries), n.g.Slice(qkv, queries, keys)
	if n.HeadNorm {
		q, k = n.headNorm(layer+spec.QueryNorm, q, queries), n.headNorm(layer+spec.KeyNorm, k, keys)
	}
	if rotate != nil {
		q, k = rotate(q), rotate(k)
	}
	y := n.g.Attention(q, k, n.g.Slice(qkv, queries+keys, keys), n.HeadSize, n.Family != spec.BERT)
	return n.linear(layer+spec.Projection, y, n.Width, queries, n.ProjectionBias)
}

// feedForward records a layer's feed-forward block without a gate.
func (n network) feedForward(layer string, x brain.Vector) brain.Vector {
	y := n.linear(layer+spec.Up, x, n.Inner, n.Width, n.FeedForwardBias)
	y = n.g.Activation(y, brain.Activation(n.Activation))
	return n.linear(layer+spec.Down, y, n.Width, n.Inner, n.FeedForwardBias)
}

package main

import (
	"math"

	"github.com/cerberus-host/cerberus/internal/language/spec"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// llama returns the logits of the next token of a Llama, Mistral, Qwen2 or Qwen3.
func (n network) llama() brain.Vector {
	positions := n.g.Input("positions")
	frequencies := n.g.Fixed(fractionBits, ropeFrequencies(n.Rope, n.HeadSize)...)
	rotate := func(v brain.Vector) brain.Vector { return n.g.Rotary(v, positions, frequencies) }
	x := n.lookup(spec.TokenTable, n.Vocabulary, "tokens")
	for i := range n.Layers {
		layer := spec.Layer(i)
		x = n.g.Add(x, n.attention(layer, n.rmsNorm(layer+spec.AttentionNorm, x), rotate))
		x = n.g.Add(x, n.gatedFeedForward(layer, n.rmsNorm(layer+spec.FeedForwardNorm, x)))
	}
	last := n.rmsNorm(spec.Norm, n.g.Pool(x, brain.PoolLast))
	return n.linear(spec.Head, last, n.Vocabulary, n.Width, false)
}

func (n network) gatedFeedForward(layer string, x brain.Vector) brain.Vector {
	both := n.linear(layer+spec.Up, x, 2*n.Inner, n.Width, n.FeedForwardBias)
	gate := n.g.Activation(n.g.Slice(both, 0, n.Inner), brain.Activation(n.Activation))
	y := n.g.Mul(gate, n.g.Slice(both, n.Inner, n.Inner))
	return n.linear(layer+spec.Down, y, n.Width, n.Inner, n.FeedForwardBias)
}

// ropeFrequencies returns the angle per position for each pair of numbers in a head.
func ropeFrequencies(r spec.Rope, headSize int) []float64 {
	frequencies := make([]float64, headSize/2)
	for i := range frequencies {
		f := math.Pow(r.Theta, -2*float64(i)/float64(headSize))
		unscaled := 0.0
		if r.Context != 0 {
			periods := r.Context * f / (2 * math.Pi)
			unscaled = min(max((periods-r.Low)/(r.High-r.Low), 0), 1)
		}
		frequencies[i] = unscaled*f + (1-unscaled)*f/r.Factor
	}
	return frequencies
}

// gpt2 returns the logits of the next token of a GPT-2.
func (n network) gpt2() brain.Vector {
	x := n.embeddings()
	for i := range n.Layers {
		layer := spec.Layer(i)
		x = n.g.Add(x, n.attention(layer, n.layerNorm(layer+spec.AttentionNorm, x), nil))
		x = n.g.Add(x, n.feedForward(layer, n.layerNorm(layer+spec.FeedForwardNorm, x)))
	}
	last := n.layerNorm(spec.Norm, n.g.Pool(x, brain.PoolLast))
	return n.linear(spec.Head, last, n.Vocabulary, n.Width, false)
}

// bert returns the sentence embedding or the logits of the labels of a BERT or DistilBERT.
func (n network) bert() brain.Vector {
	e, x := n.Encoder, n.embeddings()
	if e.TokenTypes {
		x = n.g.Add(x, n.g.Model(spec.TokenType, 0, n.Width)) // a single text has type 0
	}
	x = n.layerNorm(spec.Norm, x)
	for i := range n.Layers {
		layer := spec.Layer(i)
		x = n.layerNorm(layer+spec.AttentionNorm, n.g.Add(x, n.attention(layer, x, nil)))
		x = n.layerNorm(layer+spec.FeedForwardNorm, n.g.Add(x, n.feedForward(layer, x)))
	}
	x = n.g.Pool(x, brain.Pooling(e.Pooling))
	switch {
	case len(e.Labels) > 0:
		x = n.linear(spec.Pooler, x, n.Width, n.Width, true)
		x = n.g.Activation(x, brain.Activation(e.Activation))
		return n.linear(spec.Head, x, len(e.Labels), n.Width, true)
	case e.Normalise:
		// Norm yields a mean square of 1, which is a length of sqrt(Width).
		scale := n.g.Fixed(fractionBits, 1/math.Sqrt(float64(n.Width)))
		return n.g.MulPlain(n.g.Norm(x, n.Width, false, 0), scale)
	default:
		return x
	}
}

// Command gemma is a language Brain with the architecture of Gemma: scaled embeddings, RMSNorm with
// weights offset by one, grouped-query attention and GeGLU. Its tokens are bytes.
package main

import (
	"math"
	"strconv"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// The sizes of the model.
const (
	layers     = 2
	width      = 32
	hidden     = 48
	headSize   = 16
	queries    = 4 * headSize
	keys       = 2 * headSize
	vocabulary = 259
)

// The special tokens.
const (
	bos = 256 + iota
	startOfTurn
	endOfTurn
)

type gemma struct{}

func (gemma) Encode(req *brain.Request, enc *brain.Encoder) error {
	m := brain.ReadMessage(req)
	var before, after []int32
	if m.First {
		before = []int32{bos}
	}
	switch m.Role {
	case brain.RoleSystem, brain.RoleUser:
		before = tokenise(append(before, startOfTurn), "user\n")
	case brain.RoleAssistant, brain.RoleOpen:
		before = tokenise(append(before, startOfTurn), "model\n")
	}
	if m.Role != brain.RoleOpen {
		after = []int32{endOfTurn, '\n'}
	}
	m.Put(enc, before, tokenise(nil, m.Text), after)
	return nil
}

func tokenise(tokens []int32, text string) []int32 {
	for _, b := range []byte(text) {
		tokens = append(tokens, int32(b))
	}
	return tokens
}

func (gemma) Infer(g *brain.Graph) error {
	t := brain.NewTransformer(g)
	linear := func(name string, x brain.Vector, rows, cols int) brain.Vector {
		return t.MatVec(t.Model(name, 0, rows*cols), x, rows, cols)
	}
	norm := func(name string, x brain.Vector) brain.Vector {
		x = t.Norm(x, width, false, 1e-6)
		return t.Add(x, t.MulPlain(x, t.Model(name, 0, width)))
	}
	angles := make([]float64, headSize/2)
	for i := range angles {
		angles[i] = math.Pow(10000, -2*float64(i)/headSize)
	}
	positions, frequencies := t.Input(brain.InputPositions), t.Fixed(30, angles...)

	x := t.Embed(t.Model("embedding", 0, vocabulary*width), t.Input(brain.InputTokens))
	x = t.MulPlain(x, t.Fixed(30, math.Sqrt(width)))
	for i := range layers {
		layer := strconv.Itoa(i) + "."
		qkv := linear(layer+"qkv", norm(layer+"norm1", x), queries+2*keys, width)
		q := t.Rotary(t.Slice(qkv, 0, queries), positions, frequencies)
		k := t.Rotary(t.Slice(qkv, queries, keys), positions, frequencies)
		attended := t.Attention(q, k, t.Slice(qkv, queries+keys, keys), headSize, true)
		x = t.Add(x, linear(layer+"out", attended, width, queries))

		up := linear(layer+"up", norm(layer+"norm2", x), 2*hidden, width)
		gate := t.Activation(t.Slice(up, 0, hidden), brain.GELUTanh)
		x = t.Add(x, linear(layer+"down", t.Mul(gate, t.Slice(up, hidden, hidden)), width, hidden))
	}
	t.Output("logits", linear("embedding", norm("norm", t.Pool(x, brain.PoolLast)), vocabulary, width))
	return nil
}

// Decode is not called for a chat Brain.
func (gemma) Decode(*brain.Result, *brain.Answer) error { return nil }

func init() { brain.Serve(gemma{}) }

func main() {}

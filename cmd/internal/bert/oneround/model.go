package oneround

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/internal/bert"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// Model is a BERT classifier in floating point.
type Model struct {
	source *convert.BERT
	// first and last are the tokens around a text.
	first, last  int
	activation   func(float64) float64
	norm         layerNorm
	layers       []layer
	pooler, head dense
}

type layer struct {
	query, key, value, projection, up, down dense
	attentionNorm, feedForwardNorm          layerNorm
}

type layerNorm struct{ gain, bias []float64 }

// dense is an affine map.
type dense struct {
	rows [][]float64
	bias []float64
}

func (d dense) apply(x []float64) []float64 {
	y := slices.Clone(d.bias)
	for i, row := range d.rows {
		y[i] += dot(row, x)
	}
	return y
}

// refusef returns an error that wraps [convert.ErrModel].
func refusef(format string, args ...any) error {
	return fmt.Errorf("%w: %w", convert.ErrModel, fmt.Errorf(format, args...))
}

// accept refuses a model that does not fit into the ciphertexts of ckks-16b, or into a module.
func accept(s *spec.Spec) error {
	for _, size := range []struct {
		key         string
		have, limit int
	}{
		{"hidden_size", s.Width, 128},
		{"intermediate_size", s.Inner, 512},
		{"num_attention_heads", s.Heads, 8},
		{"num_hidden_layers", s.Layers, 4},
		{"vocab_size", s.Vocabulary, bert.BytesMax / s.Width},
		{"max_position_embeddings", s.Positions, 1 << 16},
	} {
		if size.have > size.limit {
			return refusef("it is too large for one round: %s in %s is %d, and the limit is %d; %s",
				size.key, convert.ConfigFile, size.have, size.limit, Alternative)
		}
	}
	if activationOf(s.Activation) == nil {
		return refusef("hidden_act in %s must be gelu, gelu_new or silu for one round; %s",
			convert.ConfigFile, Alternative)
	}
	return nil
}

// ReadModel reads the classifier in dir.
func ReadModel(dir string) (*Model, error) {
	b, err := convert.ReadBERT(dir, accept)
	if err != nil {
		return nil, err
	}
	before, after := b.Tokeniser.Around()
	if len(before) != 1 || len(after) != 1 || max(before[0], after[0]) >= b.Vocabulary {
		return nil, refusef("the tokeniser must put one of the model's tokens on each side of a text, " +
			"such as [CLS] and [SEP]")
	}
	norm := func(name string) layerNorm {
		return layerNorm{b.Tensors[name], b.Tensors[name+spec.Bias]}
	}
	affine := func(name string) dense {
		weights, bias := b.Tensors[name], b.Tensors[name+spec.Bias]
		return dense{slices.Collect(slices.Chunk(weights, len(weights)/len(bias))), bias}
	}
	m := &Model{
		source: b, first: before[0], last: after[0], activation: activationOf(b.Activation),
		norm: norm(spec.Norm), pooler: affine(spec.Pooler), head: affine(spec.Head),
	}
	for i := range b.Layers {
		at, w := spec.Layer(i), b.Width
		qkv := affine(at + spec.QKV)
		m.layers = append(m.layers, layer{
			query: dense{qkv.rows[:w], qkv.bias[:w]}, value: dense{qkv.rows[2*w:], qkv.bias[2*w:]},
			// The keys' bias shifts all scores of a query equally, which the softmax ignores.
			key:        dense{qkv.rows[w : 2*w], make([]float64, w)},
			projection: affine(at + spec.Projection), up: affine(at + spec.Up), down: affine(at + spec.Down),
			attentionNorm: norm(at + spec.AttentionNorm), feedForwardNorm: norm(at + spec.FeedForwardNorm),
		})
	}
	return m, nil
}

// Tokens returns the tokens of a text, with the two that surround it.
func (m *Model) Tokens(text string) []int32 {
	return slices.Concat([]int32{int32(m.first)}, m.source.Tokeniser.Encode(text),
		[]int32{int32(m.last)})
}

// Pooled returns the input of the classifier's last matrix. Each token needs a position.
func (m *Model) Pooled(ids []int32) []float64 { return m.forward(ids, newRanges(m)) }

func (m *Model) logits(ids []int32) []float64 { return m.head.apply(m.Pooled(ids)) }

// embedding returns a copy of a table's row.
func (m *Model) embedding(table string, row int) []float64 {
	return slices.Clone(m.source.Tensors[table][row*m.source.Width:][:m.source.Width])
}

func (m *Model) position(t int) []float64 {
	return addScaled(m.embedding(spec.PositionTable, t), 1, m.embedding(spec.TokenType, 0))
}

// forward is [Model.Pooled], and extends seen by the arguments of all functions.
func (m *Model) forward(ids []int32, seen *ranges) []float64 {
	x := make([][]float64, len(ids))
	for t, id := range ids {
		x[t] = m.normalise(m.norm, m.embedding(spec.TokenTable, int(id)), m.position(t), new(interval))
	}
	for i, l := range m.layers {
		var keys, values [][]float64
		for _, token := range x {
			keys, values = append(keys, l.key.apply(token)), append(values, l.value.apply(token))
		}
		if i == len(m.layers)-1 {
			x = x[:1]
		}
		r := &seen.layers[i]
		for t, y := range x {
			context := m.attend(l.query.apply(y), keys, values, r)
			y = m.normalise(l.attentionNorm, l.projection.apply(context), y, &r.attentionNorm)
			hidden := activate(m.activation, l.up.apply(y), &r.activation)
			x[t] = m.normalise(l.feedForwardNorm, l.down.apply(hidden), y, &r.feedForwardNorm)
		}
	}
	return activate(tanh, m.pooler.apply(x[0]), &seen.pooler)
}

func (m *Model) attend(query []float64, keys, values [][]float64, seen *layerRanges) []float64 {
	size := m.source.HeadSize
	context, roots := make([]float64, len(query)), make([]float64, len(keys))
	for at := 0; at < len(query); at += size {
		sum := 0.0
		for t, key := range keys {
			score := dot(query[at:][:size], key[at:]) / math.Sqrt(float64(size))
			seen.score.include(score)
			roots[t] = exp(score / 2)
			sum += roots[t]
		}
		seen.sum.include(sum)
		total := dot(roots, roots)
		for t, value := range values {
			addScaled(context[at:][:size], roots[t]*roots[t]/total, value[at:])
		}
	}
	return context
}

// normalise replaces x with the LayerNorm of x + residual.
func (m *Model) normalise(n layerNorm, x, residual []float64, seen *interval) []float64 {
	variance := bert.Centre(addScaled(x, 1, residual))
	seen.include(variance)
	deviation := math.Sqrt(variance + m.source.Epsilon)
	for i, v := range x {
		x[i] = v*n.gain[i]/deviation + n.bias[i]
	}
	return x
}

func activate(f func(float64) float64, x []float64, seen *interval) []float64 {
	for i, v := range x {
		seen.include(v)
		x[i] = f(v)
	}
	return x
}

// addScaled adds a multiple of y to x, and returns x.
func addScaled(x []float64, by float64, y []float64) []float64 {
	for i := range x {
		x[i] += float64(by * y[i])
	}
	return x
}

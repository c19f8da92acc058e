package convert

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// A tensorList collects the tensors of a source manifest, and checks the shapes of their sources.
type tensorList struct {
	*model

	set     *safetensors.Set
	tensors []abi.Tensor
	used    map[string]bool
	// err is the first problem.
	err error
}

// tensors returns the tensors that the guest expects, each with its sources in set.
func (m *model) tensors(set *safetensors.Set) ([]abi.Tensor, error) {
	l := &tensorList{model: m, set: set, used: make(map[string]bool)}
	m.repeat = make(map[string]int)
	names := m.layout
	table := l.source(names.tokens+".weight", m.Vocabulary, m.Width)
	l.add(spec.TokenTable, abi.Rows8, table)
	if names.positions != "" {
		l.add(spec.PositionTable, abi.Rows8, l.source(names.positions+".weight", m.Positions, m.Width))
	}
	if names.tokenType != "" {
		l.add(spec.TokenType, abi.Int32, l.source(names.tokenType+".weight", names.tokenTypes, m.Width))
	}
	l.norm(spec.Norm, names.norm)
	for i := range m.Layers {
		l.layer(spec.Layer(i), names.layers+strconv.Itoa(i)+".")
	}
	switch m.task {
	case abi.TaskChat:
		head := table
		// Like transformers, prefer a stored head even if the configuration ties it.
		if _, stored := set.Shape(names.head + ".weight"); stored || !m.tied {
			head = l.source(names.head+".weight", m.Vocabulary, m.Width)
		}
		// Sampling ignores a common shift of the logits, and centred rows are quantised more finely.
		l.add(spec.Head, abi.Rows8, head).Centre = true
	case abi.TaskClassify:
		l.linear(spec.Pooler, "", []string{names.pooler}, []int{m.Width}, m.Width, true)
		l.linear(spec.Head, "", []string{names.head}, []int{len(m.Encoder.Labels)}, m.Width, true)
	}
	if l.err != nil {
		return nil, l.err
	}
	return l.tensors, l.checkAllUsed()
}

func (l *tensorList) layer(to, from string) {
	names := l.layout
	queries, keys := l.Heads*l.HeadSize, l.KeyHeads*l.HeadSize
	qkv := []int{queries, keys, keys}
	if len(names.qkv) == 1 {
		qkv = []int{queries + 2*keys}
	}
	l.norm(to+spec.AttentionNorm, from+names.attentionNorm)
	l.linear(to+spec.QKV, from, names.qkv, qkv, l.Width, l.QKVBias)
	if l.HeadNorm {
		l.headNorm(to+spec.QueryNorm, from+"self_attn.q_norm", l.Heads)
		l.headNorm(to+spec.KeyNorm, from+"self_attn.k_norm", l.KeyHeads)
	}
	l.linear(to+spec.Projection, from, []string{names.projection}, []int{l.Width}, queries,
		l.ProjectionBias)
	l.norm(to+spec.FeedForwardNorm, from+names.feedForwardNorm)
	l.linear(to+spec.Up, from, names.up, []int{l.Inner, l.Inner}, l.Width, l.FeedForwardBias)
	l.linear(to+spec.Down, from, []string{names.down}, []int{l.Width}, l.Inner, l.FeedForwardBias)
}

func (l *tensorList) norm(name, module string) {
	l.add(name, abi.Int32, l.source(module+".weight", l.Width))
	if l.Family != spec.Llama {
		l.add(name+spec.Bias, abi.Int32, l.source(module+".bias", l.Width))
	}
}

func (l *tensorList) headNorm(name, module string, heads int) {
	l.add(name, abi.Int32, l.source(module+".weight", l.HeadSize))
	l.repeat[name] = heads
}

// linear stacks the matrices of several modules, of which number i has rows[i] rows.
func (l *tensorList) linear(
	name, prefix string, modules []string, rows []int, cols int, bias bool,
) {
	var matrices, biases []string
	for i, module := range modules {
		shape := []int{rows[i], cols}
		if l.layout.transposed {
			slices.Reverse(shape)
		}
		matrices = append(matrices, l.source(prefix+module+".weight", shape...))
		if bias {
			biases = append(biases, l.source(prefix+module+".bias", rows[i]))
		}
	}
	l.add(name, abi.Rows8, matrices...).Transpose = l.layout.transposed
	if bias {
		l.add(name+spec.Bias, abi.Int32, biases...)
	}
}

func (l *tensorList) add(name string, kind abi.NumberType, from ...string) *abi.Tensor {
	l.tensors = append(l.tensors, abi.Tensor{Name: name, Type: kind, From: from})
	return &l.tensors[len(l.tensors)-1]
}

// source returns the name under which the weights store a tensor of the given shape.
func (l *tensorList) source(name string, shape ...int) string {
	// Checkpoints that were converted from TensorFlow keep its names for LayerNorm.
	legacy := strings.Replace(name, "LayerNorm.weight", "LayerNorm.gamma", 1)
	legacy = strings.Replace(legacy, "LayerNorm.bias", "LayerNorm.beta", 1)
	for _, stored := range []string{l.layout.base + name, name, l.layout.base + legacy, legacy} {
		got, ok := l.set.Shape(stored)
		if !ok {
			continue
		}
		if l.err == nil && !slices.Equal(got, shape) {
			l.err = refusef("the tensor %s has the shape %v, but %s implies %v", stored, got, ConfigFile,
				shape)
		}
		l.used[stored] = true
		return stored
	}
	if l.err == nil {
		l.err = refusef("the weights lack the tensor %s, which %s implies", name, ConfigFile)
	}
	return name
}

// checkAllUsed refuses weights with further tensors, which belong to a computation that the Brain
// would omit.
func (l *tensorList) checkAllUsed() error {
	for _, name := range l.set.Names() {
		if !l.used[name] && !matches(l.layout.unused, strings.TrimPrefix(name, l.layout.base)) {
			return refusef("the weights have the tensor %.120q, which is not part of the %s that %s "+
				"describes", name, l.architecture, ConfigFile)
		}
	}
	return nil
}

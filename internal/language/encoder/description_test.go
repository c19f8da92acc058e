package encoder

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// declare describes a BERT of another size in the manifest. The model does not follow.
func declare(p *encodertest.Parts, layers, width, inner, vocabulary int) {
	s, m := p.Spec, p.Manifest
	s.Layers, s.Width, s.Inner, s.Vocabulary = layers, width, inner, vocabulary
	s.Heads, s.KeyHeads, s.HeadSize, s.Positions = 16, 16, width/16, 4096
	m.Inputs[0].Length, m.Inputs[0].Bound, m.Outputs[0].Length = s.Positions, vocabulary, width
	m.Model = new(abi.Model)
	size := int64(0)
	add := func(name string, kind abi.NumberType, shape ...int) {
		t := abi.Tensor{Name: name, Type: kind, Offset: size, Shape: shape}
		m.Model.Tensors, size = append(m.Model.Tensors, t), size+t.Bytes()
	}
	norm := func(name string) {
		add(name, abi.Int8, width)
		add(name+spec.Bias, abi.Int8, width)
	}
	add(spec.TokenTable, abi.Rows8, vocabulary, width)
	add(spec.PositionTable, abi.Rows8, s.Positions, width)
	norm(spec.Norm)
	for i := range layers {
		layer := spec.Layer(i)
		norm(layer + spec.AttentionNorm)
		norm(layer + spec.FeedForwardNorm)
		add(layer+spec.QKV, abi.Rows8, 3*width, width)
		add(layer+spec.Projection, abi.Rows8, width, width)
		add(layer+spec.Up, abi.Rows8, inner, width)
		add(layer+spec.Down, abi.Rows8, width, inner)
	}
	m.Model.Bytes = min(size, ModelBytesMax)
	if size > ModelBytesMax {
		m.Model.Parts = []abi.Part{{Digest: abi.SumDigest(nil), Bytes: size - ModelBytesMax}}
	}
}

func TestLimits(t *testing.T) {
	t.Parallel()
	type parts = *encodertest.Parts
	for want, change := range map[string]func(parts){
		"does not embed": func(p parts) {
			p.Manifest.Task, p.Manifest.Outputs[0].Length = abi.TaskClassify, 2
			p.Manifest.Answer.Labels = []string{"no", "yes"}
		},
		"not a BERT":             func(p parts) { p.Spec.Family = spec.GPT2 },
		"without a head":         func(p parts) { p.Spec.Template.FirstUser = nil },
		"25 layers":              func(p parts) { declare(p, 25, 32, 32, 100) },
		"1040 dimensions, and":   func(p parts) { declare(p, 1, 1040, 32, 100) },
		"in a feed-forward":      func(p parts) { declare(p, 1, 32, 4097, 100) },
		"weights for each token": func(p parts) { declare(p, 9, 1024, 4096, 100) },
		"bytes in its model":     func(p parts) { declare(p, 1, 1024, 32, 1<<18) },
		"32 attention heads":     func(p parts) { p.Spec.Heads, p.Spec.HeadSize = 32, 1 },
		"in attention":           func(p parts) { p.Spec.Heads, p.Spec.HeadSize = 4, 512 },
		"special tokens":         func(p parts) { p.Spec.Template.FirstUser.Before = make([]int32, 63) },
		"has no tensor":          func(p parts) { p.Spec.Layers = 2 },
		"unknown pooling":        func(p parts) { p.Spec.Encoder.Pooling = 9 },
	} {
		p := encodertest.NewParts(t, 1)
		change(p)
		_, err := Inspect(p.Module(t))
		if !errors.Is(err, ErrEncoder) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestLargestEncoder(t *testing.T) {
	t.Parallel()
	p := encodertest.NewParts(t, 1)
	declare(p, 8, DimensionsMax, innerMax, 1<<17)
	d, err := describe(p.Module(t))
	if err != nil {
		t.Fatal(err)
	}
	if size := executor.StateBytes(nil, d.graph, d.graph.Context); size > 33<<20 {
		t.Errorf("each core needs %d bytes", size)
	}
}

func TestOpenRefusesOtherFiles(t *testing.T) {
	t.Parallel()
	p := encodertest.NewParts(t, 1)
	module := p.Module(t)
	p.Table = p.Table[1:]
	for name, files := range map[string][2][]byte{
		"no module":       {nil, p.Model},
		"a longer model":  {module, append(p.Model, 0)},
		"a damaged table": {p.Module(t), p.Model},
	} {
		if _, err := Open(files[0], files[1]); !errors.Is(err, ErrEncoder) {
			t.Errorf("%s: got %v, want ErrEncoder", name, err)
		}
	}
}

func FuzzOpen(f *testing.F) {
	p := encodertest.NewParts(f, 1)
	f.Add(spec.Pack(p.Spec, nil), "Restore the backup.")
	f.Fuzz(func(t *testing.T, packed []byte, text string) {
		changed := *p
		var err error
		if changed.Spec, _, err = spec.Unpack(packed); err != nil {
			return
		}
		if e, err := Open(changed.Module(t), p.Model); err == nil {
			passages(t, e, text)
		}
	})
}

func FuzzInspect(f *testing.F) {
	p := encodertest.NewParts(f, 1)
	p.Table = nil
	f.Add(p.Module(f))
	f.Fuzz(func(t *testing.T, module []byte) {
		if _, err := Inspect(module); err != nil && !errors.Is(err, ErrEncoder) {
			t.Fatal(err)
		}
	})
}

// Package encodertest builds a tiny sentence encoder with random weights for tests.
//
// Its tokens are one or two Latin letters, or one digit, punctuation mark or kana. Its one layer
// changes their embeddings only a little, so texts that share words have similar vectors. The
// module has no code: package encoder opens it, but a cluster does not admit it as a Brain.
package encodertest

import (
	"crypto/sha3"
	"encoding/binary"
	"math"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
)

// The sizes of the encoder that [Build] returns.
const (
	Dimensions = 384
	Context    = 256
	inner      = 32
)

// Build returns the module and the model of an encoder named "tiny-encoder". The seed determines
// the weights.
func Build(t testing.TB, seed uint64) (module, model []byte) {
	t.Helper()
	p := NewParts(t, seed)
	return p.Module(t), p.Model
}

// Parts are the contents of an encoder, which a test may change before it calls [Parts.Module].
type Parts struct {
	Spec     *spec.Spec
	Table    []byte
	Manifest *abi.Manifest
	Model    []byte

	random *sha3.SHAKE
}

// NewParts returns the parts of the encoder that [Build] returns.
func NewParts(t testing.TB, seed uint64) *Parts {
	t.Helper()
	v, err := vocabulary.Load(fstest.MapFS{
		"vocab.txt":             {Data: []byte(pieces())},
		"tokenizer_config.json": {Data: []byte(`{"do_lower_case": true}`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	before, after := v.Around()
	p := &Parts{Table: v.Table(), random: sha3.NewSHAKE128()}
	_, _ = p.random.Write(binary.LittleEndian.AppendUint64(nil, seed))
	p.Spec = &spec.Spec{
		Family: spec.BERT, Layers: 1, Width: Dimensions, Inner: inner, Heads: 1, KeyHeads: 1,
		HeadSize: inner, Vocabulary: v.Size(), Positions: Context, Epsilon: 1e-12,
		Activation: int(abi.ActivationGELU),
		Encoder:    spec.Encoder{Pooling: int(abi.PoolMean), Normalise: true},
		Template: spec.Template{
			FirstUser: &spec.Part{Before: []int32{int32(before[0])}, After: []int32{int32(after[0])}},
		},
	}
	p.Manifest = &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Params: abi.ParamsMasked,
		Name: "tiny-encoder", Version: "1", Task: abi.TaskEmbed, IntendedUse: "Tests.",
		Request: []abi.Field{{Name: abi.MessageText, Type: abi.FieldText, MaxBytes: 1 << 16}},
		Inputs: []abi.Input{{
			Name: abi.InputTokens, Packing: abi.PackTokens, Length: Context, Bound: v.Size(),
		}},
		Outputs: []abi.Output{{Name: spec.Output, Length: Dimensions, Bound: 1 << 20}},
		Model:   new(abi.Model),
	}
	layer := spec.Layer(0)
	p.matrix(spec.TokenTable, v.Size(), Dimensions, 0x1p-4)
	p.matrix(spec.PositionTable, Context, Dimensions, 0x1p-8)
	p.matrix(layer+spec.QKV, 3*inner, Dimensions, 0x1p-9)
	p.matrix(layer+spec.Projection, Dimensions, inner, 0x1p-9)
	p.matrix(layer+spec.Up, inner, Dimensions, 0x1p-9)
	p.matrix(layer+spec.Down, Dimensions, inner, 0x1p-12)
	norms := []string{spec.Norm, layer + spec.AttentionNorm, layer + spec.FeedForwardNorm}
	for _, name := range norms {
		gains := p.add(name, abi.Int8, Dimensions)
		for i := range gains {
			gains[i] = 1
		}
		p.add(name+spec.Bias, abi.Int8, Dimensions)
	}
	return p
}

// pieces returns the vocabulary, one token a line.
func pieces() string {
	var words []string
	for _, span := range [][2]rune{{'!', '@'}, {'[', '~'}, {'ぁ', 'ー'}} {
		for r := span[0]; r <= span[1]; r++ {
			words = append(words, string(r))
		}
	}
	for i := range rune(26 * 26) {
		words = append(words, string([]rune{'a' + i/26, 'a' + i%26}))
	}
	return "[PAD]\n[UNK]\n[CLS]\n[SEP]\n[MASK]\n" + strings.Join(words, "\n") + "\n##" +
		strings.Join(words, "\n##") + "\n"
}

// add appends a tensor of zeros and returns its bytes, which are valid until the next call.
func (p *Parts) add(name string, kind abi.NumberType, shape ...int) []byte {
	t := abi.Tensor{Name: name, Type: kind, Offset: int64(len(p.Model)), Shape: shape}
	p.Manifest.Model.Tensors = append(p.Manifest.Model.Tensors, t)
	p.Model = append(p.Model, make([]byte, t.Bytes())...)
	p.Manifest.Model.Bytes = int64(len(p.Model))
	return p.Model[t.Offset:]
}

// matrix appends a matrix of random integers from -32 to 31, times a scale.
func (p *Parts) matrix(name string, rows, cols int, scale float32) {
	data := p.add(name, abi.Rows8, rows, cols)
	numbers, scales := data[:rows*cols], data[rows*cols:]
	_, _ = p.random.Read(numbers)
	for i, b := range numbers {
		numbers[i] = byte(int8(b) >> 2)
	}
	for row := range rows {
		binary.LittleEndian.PutUint32(scales[4*row:], math.Float32bits(scale))
	}
}

// Module returns a module with one data segment, and a manifest that pins the model.
func (p *Parts) Module(t testing.TB) []byte {
	t.Helper()
	const header, dataSection, onePassiveSegment = "\x00asm\x01\x00\x00\x00", "\x0b", "\x01\x01"
	packed := spec.Pack(p.Spec, p.Table)
	body := append(binary.AppendUvarint([]byte(onePassiveSegment), uint64(len(packed))), packed...)
	code := append(binary.AppendUvarint([]byte(header+dataSection), uint64(len(body))), body...)
	p.Manifest.Model.Digest = abi.SumDigest(p.Model)
	module, err := abi.AttachManifest(code, p.Manifest)
	if err != nil {
		t.Fatal(err)
	}
	return module
}

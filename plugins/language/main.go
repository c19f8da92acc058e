// Command language is the guest of every imported language model. It records Llama, Mistral,
// Qwen2, Qwen3, GPT-2, BERT and DistilBERT, and turns messages into tokens.
//
// It is not a Brain by itself: `cerberus brain import` embeds a prebuilt copy, and adds a manifest
// and the model's description and tokeniser. `make brains` rebuilds that copy.
package main

import (
	"errors"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/language/tokens"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// buffer receives the result of spec.Pack from a data segment that the importer adds.
var buffer [spec.BytesMax]byte //nolint:gochecknoglobals // part of the module's initial memory

// locator lets the importer find the buffer: spec.Mark, then the address that the linker fills in.
var locator = struct { //nolint:gochecknoglobals // as buffer
	mark   [len(spec.Mark)]byte
	buffer *[spec.BytesMax]byte
}{
	[...]byte{0xce, 'c', 'e', 'r', 'b', 'e', 'r', 'u', 's', ' ', 't', 'o', 'k', 'e', 'n', 's'},
	&buffer,
}

type model struct{}

func init() { brain.Serve(model{}) }

func main() {}

// Encode puts the tokens of one message. One more token after the message's slots signals that the
// text was truncated.
func (model) Encode(req *brain.Request, enc *brain.Encoder) error {
	s, table, err := spec.Unpack(locator.buffer[:])
	if err != nil {
		return err
	}
	tokeniser, err := tokens.Open(table)
	if err != nil {
		return err
	}
	text, _ := req.Text("text")
	role, _ := req.Text("role")
	first, _ := req.Number("first")
	slots, _ := req.Number("slots")
	if err := req.Err(); err != nil {
		return err
	}
	part, err := s.Template.Part(role, first != 0)
	if err != nil {
		return err
	}
	limit := max(int(slots), 0)
	ids, truncated := part.Tokens(tokeniser, s.Template.Text(role, text), limit)
	values := make([]float64, len(ids))
	for i, id := range ids {
		values[i] = float64(id + 1)
	}
	if len(values) > 0 {
		enc.Put("tokens", 0, values)
	}
	if truncated {
		enc.Put("tokens", limit, []float64{1})
	}
	return nil
}

// Infer records the model's graph.
func (model) Infer(g *brain.Graph) error {
	s, _, err := spec.Unpack(locator.buffer[:])
	if err != nil {
		return err
	}
	n := network{brain.NewTransformer(g), s}
	switch s.Family {
	case spec.Llama:
		g.Output(spec.Output, n.llama())
	case spec.GPT2:
		g.Output(spec.Output, n.gpt2())
	case spec.BERT:
		g.Output(spec.Output, n.bert())
	default:
		return spec.ErrDamaged
	}
	return nil
}

// Decode answers a classifier's most likely label, with its probability as the confidence.
func (model) Decode(res *brain.Result, ans *brain.Answer) error {
	s, _, err := spec.Unpack(locator.buffer[:])
	if err != nil {
		return err
	}
	labels, logits := s.Encoder.Labels, res.Values(spec.Output)
	if len(labels) == 0 || len(labels) != len(logits) {
		return errors.New("the output is not that of a classifier")
	}
	highest, sum := slices.Max(logits), 0.0
	for _, logit := range logits {
		sum += math.Exp(logit - highest)
	}
	ans.Label(labels[slices.Index(logits, highest)])
	ans.Number("confidence", 1/sum)
	return nil
}

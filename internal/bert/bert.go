// Package bert is the Brain of a BERT classifier that answers in one round. Encode tokenises a text
// and looks up its embeddings, Infer replays the steps that the importer chose, and Decode applies
// the softmax.
//
// The importer stores a packed [Classifier] in the guest's memory. Both are built from the same
// sources, so the encoding has no version. The package is compiled into the guest and must not
// import fmt or abi.
package bert

import (
	"errors"
	"math"
	"slices"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// The names in the manifest.
const (
	// Field is the request's text.
	Field = "text"
	// InputText has feature f of token t at f*Lanes + t, normalised but without gain and bias. Copies
	// of the first token pad the text.
	InputText = "text"
	// InputMask is 1 in the lanes of the text's tokens, and 0 in those of the padding.
	InputMask = "mask"
	// InputSkewedMask is that mask for attention scores: in row d, lane t belongs to token t-d.
	InputSkewedMask = "skewed_mask"
	// Output has the logits, divided by [Classifier.LogitScale].
	Output = "logits"
)

// Layout places a text in the slots of a ciphertext. All its numbers are powers of two.
type Layout struct {
	// Lanes is the number of consecutive slots that hold one feature of all tokens.
	Lanes int
	// Attention has feature d of head h at (d*Heads + h)*Lanes, for d below Rows.
	Heads, Rows int
	Slots       int
}

// AttentionSlots returns the length of one copy of the queries, keys, values or scores.
func (l Layout) AttentionSlots() int { return l.Rows * l.Heads * l.Lanes }

// Classifier is an imported model. It implements [brain.Brain].
type Classifier struct {
	Layout

	Width, Layers int
	// TokensMax bounds the tokens of a text, including First and Last, which surround it.
	TokensMax, First, Last int
	Epsilon                float64
	// Tokeniser is a table of package tokens.
	Tokeniser []byte
	// Words has a row for each token, as [AppendEmbedding] writes it.
	Words []byte
	// Positions has the embedding of each position, plus that of the first token type. Position 0
	// includes the embedding of First, whose rounding would bias every answer.
	Positions  []float64
	Steps      []Step
	Labels     []string
	LogitScale float64
}

// Decode answers the most likely label, with its probability as the confidence.
func (c *Classifier) Decode(res *brain.Result, ans *brain.Answer) error {
	logits := res.Values(Output)
	if len(logits) == 0 || len(logits) != len(c.Labels) {
		return errors.New("the output does not have one logit for each label")
	}
	p := Softmax(logits, c.LogitScale)
	best := max(slices.Index(p, slices.Max(p)), 0)
	ans.Label(c.Labels[best])
	ans.Number("confidence", p[best])
	return nil
}

// Softmax returns the probabilities for the logits times a positive scale.
func Softmax(logits []float64, scale float64) []float64 {
	p, highest, sum := make([]float64, len(logits)), slices.Max(logits), 0.0
	for i, logit := range logits {
		p[i] = math.Exp((logit - highest) * scale)
		sum += p[i]
	}
	for i := range p {
		p[i] /= sum
	}
	return p
}

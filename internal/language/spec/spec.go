package spec

import "strconv"

const (
	// Mark precedes the address of the guest's buffer; see package wasmdata.
	Mark = "\xcecerberus tokens"
	// BytesMax is the size of that buffer. With the guest's code it fits into a module.
	BytesMax = 6 << 20
)

// Output is the name of the Brain's only output.
const Output = "output"

// Family selects the layers of a transformer.
type Family int

// The families.
const (
	// Llama has RMSNorm before each block, rotary positions and a gated feed-forward block. Qwen2 is
	// a Llama with biases for queries, keys and values.
	Llama Family = iota
	// GPT2 has LayerNorm before each block and learnt positions.
	GPT2
	// BERT has LayerNorm after each block, learnt positions and bidirectional attention. DistilBERT
	// is a BERT without token types.
	BERT
)

// Spec describes a model.
type Spec struct {
	Family Family
	// Width is the size of a hidden state, and Inner that of a feed-forward block.
	Layers, Width, Inner int
	// Heads and KeyHeads count the attention heads for queries, and for keys and values.
	Heads, KeyHeads, HeadSize int
	// Vocabulary and Positions are the rows of the two lookup tables.
	Vocabulary, Positions int
	// Activation is the abi.Activation of the feed-forward blocks.
	Activation int
	// Epsilon is added to the variance in every normalisation.
	Epsilon float64
	// The biases that the layers have: of [QKV], of [Projection], and of [Up] and [Down].
	QKVBias, ProjectionBias, FeedForwardBias bool
	// HeadNorm applies RMSNorm to each head of the queries and the keys, as Qwen3 does.
	HeadNorm bool
	// Rope applies to the family Llama.
	Rope Rope
	// Encoder applies to the family BERT.
	Encoder  Encoder
	Template Template
}

// Rope describes the frequencies of a rotary position embedding.
type Rope struct {
	// Theta is the base of the frequencies.
	Theta float64
	// Factor divides the frequencies; it is 1 without scaling.
	Factor float64
	// If Context is not zero, the scaling is that of Llama 3: frequencies with fewer than Low
	// periods in Context positions are divided by Factor, those with more than High are unchanged,
	// and the others are interpolated.
	Context, Low, High float64
}

// Encoder describes the parts of a BERT outside its layers.
type Encoder struct {
	// TokenTypes reports whether the model has the tensor [TokenType].
	TokenTypes bool
	// Pooling is the abi.Pooling that reduces a text to one vector.
	Pooling int
	// Normalise scales that vector to length 1.
	Normalise bool
	// Labels are the classes of a classifier. A sentence encoder has none.
	Labels []string
	// Activation is the abi.Activation between a classifier's [Pooler] and its [Head].
	Activation int
}

// The names of the tensors. Matrices and normalisations may have a bias, whose name ends in [Bias].
const (
	TokenTable    = "token_table"
	PositionTable = "position_table"
	TokenType     = "token_type"
	// Norm follows the last layer of a decoder, and precedes the first layer of a BERT.
	Norm   = "norm"
	Pooler = "pooler"
	Head   = "head"

	Bias = ".bias"
)

// The names of a layer's tensors, without the prefix that [Layer] returns.
const (
	AttentionNorm = "attention_norm"
	// QKV stacks the matrices for queries, keys and values.
	QKV             = "qkv"
	Projection      = "projection"
	FeedForwardNorm = "feed_forward_norm"
	// QueryNorm and KeyNorm repeat their weights for each head.
	QueryNorm = "query_norm"
	KeyNorm   = "key_norm"
	// Up is the first matrix of the feed-forward block. A Llama stacks its gate on top of it.
	Up   = "up"
	Down = "down"
)

// Layer returns the prefix of the tensors of layer i.
func Layer(i int) string { return strconv.Itoa(i) + "." }

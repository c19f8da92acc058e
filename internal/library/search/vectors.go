package search

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
)

const (
	// passageLength leaves room for elements of up to a quarter of a vector's length in a byte.
	passageLength = 500
	// questionFactor brings a question close to the length that a search allows.
	questionFactor = 48
)

// Scale describes the scores of a search with one kind of embedding.
type Scale struct {
	// Unit is the score for a cosine of 1.
	Unit int32
	// spaced and unspaced are for questions in scripts with and without spaces between words. All
	// embeddings are weaker in the latter.
	spaced, unspaced tuning
}

type tuning struct {
	// words is the weight of BM25 relative to the cosine.
	words float64
	// threshold is that of [Query.Fits].
	threshold float64
}

// EncoderScale returns the scale of sentence encoders.
func EncoderScale() Scale {
	return Scale{passageLength * questionFactor * encoder.Length, tuning{0.4, 0.36}, tuning{1.2, 0.36}}
}

// BuiltinScale returns the scale of the built-in embedding.
func BuiltinScale() Scale { return Scale{462_000_000, tuning{1, 0.3}, tuning{1.5, 0.1}} }

// Embedding identifies how a sentence encoder's output becomes the vectors of a search. It is the
// same for all encoders, so that an author cannot influence the seeds that derive from it.
func Embedding() abi.Digest {
	return abi.LabelledDigest("cerberus embedding 2", []byte{encoder.Version})
}

// PassageVector rounds an encoder's vector to bytes.
func PassageVector(v []int16) []int8 {
	out := make([]int8, len(v))
	for i, n := range v {
		// The offset makes the dividend positive, so that the division rounds down.
		const offset = 2 * passageLength
		scaled := (int(n)*passageLength+encoder.Length/2+offset*encoder.Length)/encoder.Length - offset
		out[i] = int8(min(max(scaled, -127), 127))
	}
	return out
}

// QuestionVector scales an encoder's vector for a search.
func QuestionVector(v []int16) []int32 {
	out := make([]int32, len(v))
	for i, n := range v {
		out[i] = int32(n) * questionFactor
	}
	return out
}

package embed

import (
	"math/bits"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// Numbers is how many a passage and a question have: half of them for the meaning, half
	// for the exact words.
	Numbers = 256
	// PassageLength bounds the Euclidean length of the numbers of a passage.
	PassageLength = 640
	// QuestionLength bounds that of the numbers of a question.
	QuestionLength = 800_000
	// MaxText is how many bytes of a text are read. The rest is ignored.
	MaxText = 1 << 14
)

// half is where the numbers of the exact words begin.
const half = Numbers / 2

// contents is the digest of the tables and of the numbers that they give to the texts of the
// tests. A test says what it has to be.
const contents = "sha256:8ef820bcb32d9e7744aeabd9231e8be402db19ff95b1ea86bcabecfbb2a5c116"

// Digest identifies the embedding: its tables, weights and code. Vectors are comparable only under
// the same digest, which changes whenever any text gets a different vector. A collection therefore
// records its digest, and a client with a different one rejects it.
func Digest() abi.Digest { return abi.LabelledDigest("cerberus embedding 1", []byte(contents)) }

// The lengths of both halves of a passage leave room for rounding. Exact words are shorter,
// since a short passage has few of them and each number ends at 127.
const (
	passageMeaning = 500
	passageWords   = 300
	// Which half of a question counts how much was tuned; their squares and room for rounding
	// make up the square of QuestionLength.
	questionMeaning = 660_000
	questionWords   = 440_000
)

// Passage returns the embedding of a passage, at most [PassageLength] long.
func Passage(text string) [Numbers]int8 {
	var numbers [Numbers]int8
	fill := func(numbers []int8, v [half]int64, length int64) {
		for i, n := range v {
			numbers[i] = int8(max(-127, min(127, round(n*length))))
		}
	}
	fill(numbers[:half], meaning(text), passageMeaning)
	fill(numbers[half:], exactWords(text, passageWeight), passageWords)
	return numbers
}

// Question returns the embedding of a question, at most [QuestionLength] long.
func Question(text string) [Numbers]int32 {
	var numbers [Numbers]int32
	sense, exact := meaning(text), exactWords(text, questionWeight)
	for i := range half {
		numbers[i] = int32(round(sense[i] * questionMeaning))
		numbers[half+i] = int32(round(exact[i] * questionWords))
	}
	return numbers
}

// unitBits is the precision of a vector of length 1.
const unitBits = 24

// round divides by 2^unitBits, to the nearest.
func round(n int64) int64 { return (n + 1<<(unitBits-1)) >> unitBits }

// unit returns v with the length 1, or zeros if v has none.
func unit(v [half]int64) [half]int64 {
	var largest uint64
	for _, n := range v {
		largest = max(largest, uint64(max(n, -n)))
	}
	if largest == 0 {
		return v
	}
	// With 24 bits for the largest, squares add up to less than 2^56.
	shift := unitBits - bits.Len64(largest)
	var sum uint64
	for i, n := range v {
		if shift < 0 {
			n >>= -shift
		} else {
			n <<= shift
		}
		v[i] = n
		sum += uint64(n * n)
	}
	// Four more bits of the length make its rounding harmless.
	length := int64(squareRoot(sum << 8))
	for i, n := range v {
		v[i] = n << (unitBits + 4) / length
	}
	return v
}

// squareRoot returns the largest number whose square is at most n.
func squareRoot(n uint64) uint64 {
	var root uint64
	for bit := uint64(1) << 31; bit > 0; bit >>= 1 {
		if (root+bit)*(root+bit) <= n {
			root += bit
		}
	}
	return root
}

package forest

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"
)

// The limits of a forest, and the units of its numbers.
const (
	// Frac is the number of fractional bits of leaf values and of [Shape.Noise]. Every score must lie
	// in [-1, 1].
	Frac = 28
	// ColumnsMax and ScoresMax bound the columns and scores of a forest.
	ColumnsMax = 1024
	ScoresMax  = 16
	// LanesMin and LanesMax bound [Shape.Lanes].
	LanesMin = 16
	LanesMax = 1024
	// RowsMin and RowsMax bound [Shape.Rows].
	RowsMin = 16
	RowsMax = 4096
	// ElementBits is the largest part of a key that one element of the input vector holds.
	ElementBits = 32

	weightMax = 10
	copiesMax = 1 << 24
	// An encoded Shape has headerWords integers, and then columnWords for each column.
	headerWords, columnWords = 6, 3
	// ShapeWordsMax bounds the length of an encoded Shape.
	ShapeWordsMax = headerWords + columnWords*ColumnsMax
)

// ErrInvalid is wrapped by all errors about a malformed shape or table.
var ErrInvalid = errors.New("invalid forest")

// A Shape is the public description of a forest.
type Shape struct {
	// Scores is the number of values in a leaf.
	Scores int
	// Lanes is the number of lanes of the Plan for one row, and Rows the size of a block. Both are
	// powers of two.
	Lanes, Rows int
	// Noise is the author's bound on the error that encryption, and any approximation of lines and
	// curves, add to a score. Its unit is 2^-Frac.
	Noise int
	// Copies is 0 unless the trees are a sum of tables, as in a scorecard. About Copies answers then
	// determine the model, as for a linear one.
	Copies int
	// Approximate is set if a row can take another branch in the trained model than in the trees, for
	// example because the client clamps it.
	Approximate bool
	Columns     []Column
}

// A Column is the public description of one key.
type Column struct {
	// Bits is the width of the key, from 1 to 64.
	Bits int
	// Lanes is the fewest lanes that the column gets in the Plan for one row.
	Lanes int
	// Weight is the base-4 logarithm of the number of the column's thresholds, rounded up.
	Weight int
}

// KeyMax returns the column's largest key.
func (c Column) KeyMax() uint64 { return math.MaxUint64 >> (64 - c.Bits) }

// Elements returns the number of elements of the input vector that hold the key. An element is up
// to [ElementBits] bits of the key times 2^-ElementBits; the low bits come first.
func (c Column) Elements() int { return (c.Bits + ElementBits - 1) / ElementBits }

// Length returns the length of the input vector.
func (s *Shape) Length() (n int) {
	for _, c := range s.Columns {
		n += c.Elements()
	}
	return n
}

// Keys returns the keys in an input vector of [Shape.Length] elements. Elements and keys that are
// out of range are clamped.
func (s *Shape) Keys(vector []float64) []uint64 {
	keys := make([]uint64, len(s.Columns))
	for i, c := range s.Columns {
		for k, v := range vector[:c.Elements()] {
			keys[i] |= uint64(min(max(v*(1<<ElementBits), 0), 1<<ElementBits-1)) << (k * ElementBits)
		}
		keys[i], vector = min(keys[i], c.KeyMax()), vector[c.Elements():]
	}
	return keys
}

// CheckKeys returns an error if a key in an input vector is negative, which [Shape.Keys] would take
// for a missing value. It also reports whether one has a fraction, which Keys drops.
func CheckKeys(vector []float64) (fractional bool, _ error) {
	for i, v := range vector {
		key := v * (1 << ElementBits)
		if key < 0 {
			return false, fmt.Errorf("the Brain has encoded a value as the negative key %g, in element %d; "+
				"its trees do not cover that value", key, i)
		}
		fractional = fractional || key != math.Floor(key)
	}
	return fractional, nil
}

// Encode returns the shape as integers: Scores, Lanes, Rows, Noise, Copies and Approximate as 0 or
// 1, followed by Bits, Lanes and Weight of each column.
func (s *Shape) Encode() []int64 {
	out := []int64{
		int64(s.Scores), int64(s.Lanes), int64(s.Rows), int64(s.Noise), int64(s.Copies),
		int64(bit(s.Approximate)),
	}
	for _, c := range s.Columns {
		out = append(out, int64(c.Bits), int64(c.Lanes), int64(c.Weight))
	}
	return out
}

// ParseShape decodes and checks the result of [Shape.Encode].
func ParseShape(words []int64) (*Shape, error) {
	if n := len(words); n <= headerWords || n > ShapeWordsMax || (n-headerWords)%columnWords != 0 {
		return nil, fmt.Errorf("%w: a shape has %d integers and then %d for each of 1 to %d columns, not "+
			"%d in all", ErrInvalid, headerWords, columnWords, ColumnsMax, n)
	}
	var err error
	field := func(name string, v, least, most int64) int {
		if err == nil && (v < least || v > most) {
			err = fmt.Errorf("%w: %s is %d, outside %d to %d", ErrInvalid, name, v, least, most)
		}
		return int(v)
	}
	s := &Shape{
		Scores: field("the number of scores", words[0], 1, ScoresMax),
		Lanes:  field("the number of lanes", words[1], LanesMin, LanesMax),
		Rows:   field("the size of a block", words[2], RowsMin, RowsMax),
		Noise:  field("the noise", words[3], 0, 1<<Frac),
		Copies: field("the number of answers for a copy", words[4], 0, copiesMax),
	}
	s.Approximate = field("the flag for approximate trees", words[5], 0, 1) == 1
	for c := range slices.Chunk(words[headerWords:], columnWords) {
		s.Columns = append(s.Columns, Column{
			Bits:   field("the width of a key", c[0], 1, 64),
			Lanes:  field("a column's number of lanes", c[1], 1, LanesMax),
			Weight: field("a column's weight", c[2], 0, weightMax),
		})
	}
	if err != nil {
		return nil, err
	}
	if bits.OnesCount(uint(s.Lanes)) != 1 || bits.OnesCount(uint(s.Rows)) != 1 {
		return nil, fmt.Errorf("%w: %d lanes and %d rows must both be powers of two", ErrInvalid, s.Lanes,
			s.Rows)
	}
	return s, nil
}

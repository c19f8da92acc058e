package parquet

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	pq "github.com/parquet-go/parquet-go"
	meta "github.com/parquet-go/parquet-go/format"
)

// A summary has the statistics of the values that were decoded from a column chunk. Comparing them
// with those that the writer recorded reveals damage without a checksum, and faults of the decoder.
type summary struct {
	// recorded is from the file's footer.
	recorded *meta.Statistics
	kind     pq.Kind
	// compare is nil if the recorded bounds cannot be used.
	compare func(a, b pq.Value) int

	// inList reports that the values are elements of lists, whose nulls writers count differently.
	inList bool

	nulls     int64
	low, high pq.Value
	// last is the latest 32-bit integer, and leap the largest distance between two that are adjacent.
	last pq.Value
	leap uint32
}

// newSummary returns an empty summary. ordered reports that the file defines the order of its
// bounds. The deprecated fields min and max are not used, since writers disagreed on their order.
func newSummary(c *pq.Column, recorded *meta.Statistics, ordered bool) *summary {
	s := &summary{recorded: recorded, kind: c.Type().Kind(), inList: c.MaxRepetitionLevel() > 0}
	if ordered {
		s.compare = orderOf(c)
	}
	return s
}

// orderOf returns the order of a column's values, or nil for a type whose bounds are undefined or
// were written wrongly by common libraries.
func orderOf(c *pq.Column) func(a, b pq.Value) int {
	t, isInt := logicalType(c).(*meta.IntType)
	_, isDecimal := logicalType(c).(*meta.DecimalType)
	switch kind := c.Type().Kind(); {
	case isInt && !t.IsSigned:
		return func(a, b pq.Value) int { return cmp.Compare(uint64(integer(a)), uint64(integer(b))) }
	case kind == pq.Boolean, kind == pq.Int32, kind == pq.Int64:
		return func(a, b pq.Value) int { return cmp.Compare(integer(a), integer(b)) }
	case kind == pq.Float, kind == pq.Double:
		return func(a, b pq.Value) int { return cmp.Compare(float(a), float(b)) }
	case kind == pq.ByteArray && !isDecimal:
		return func(a, b pq.Value) int { return bytes.Compare(a.ByteArray(), b.ByteArray()) }
	}
	return nil
}

// float returns a floating-point value, or 0 for any other.
func float(v pq.Value) float64 {
	switch v.Kind() { //nolint:exhaustive // The others are not floating-point.
	case pq.Float:
		return float64(v.Float())
	case pq.Double:
		return v.Double()
	}
	return 0
}

func (s *summary) add(v pq.Value) {
	if s.kind == pq.Int32 && s.compare != nil && !v.IsNull() {
		if !s.last.IsNull() {
			s.leap = max(s.leap, (v.Uint32()-s.last.Uint32())*uint32(s.compare(v, s.last)))
		}
		s.last = v
	}
	switch {
	case v.IsNull():
		s.nulls++
	case s.compare == nil || math.IsNaN(float(v)):
	case s.low.IsNull():
		s.low, s.high = v.Clone(), v.Clone()
	case s.compare(v, s.low) < 0:
		s.low = v.Clone()
	case s.compare(v, s.high) > 0:
		s.high = v.Clone()
	}
}

// check compares the summary with the recorded statistics. whole reports that it has all values of
// the chunk. A bound that is not marked as exact need not be a value.
func (s *summary) check(whole bool) error {
	r := s.recorded
	// An absent count is decoded as 0, but a writer that records bounds also counts nulls.
	if counted := r.NullCount > 0 || r.MinValue != nil; counted && !s.inList &&
		(s.nulls > r.NullCount || whole && s.nulls < r.NullCount) {
		return fmt.Errorf("%d nulls instead of %d", s.nulls, r.NullCount)
	}
	for _, end := range []struct {
		name     string
		decoded  pq.Value
		recorded []byte
		exact    bool
		outward  int
	}{
		{"minimum", s.low, r.MinValue, r.IsMinValueExact.V, -1},
		{"maximum", s.high, r.MaxValue, r.IsMaxValueExact.V, 1},
	} {
		if end.decoded.IsNull() || len(end.recorded) == 0 ||
			s.kind != pq.ByteArray && len(end.recorded) != len(end.decoded.Bytes()) {
			continue
		}
		bound := s.kind.Value(end.recorded)
		if order := s.compare(end.decoded, bound); !math.IsNaN(float(bound)) &&
			(order == end.outward || order != 0 && whole && end.exact) {
			return fmt.Errorf("the %s %.40q instead of %.40q", end.name, end.decoded, bound)
		}
	}
	return nil
}

// overflows reports whether a chunk may have differences of 33 bits between its 32-bit integers.
// DuckDB writes those, against the specification. pyarrow rejects them, but our library decodes
// other values, which may even lie within the recorded bounds.
func (s *summary) overflows(writer string, chunk *meta.ColumnMetaData) bool {
	if s.leap < 1<<30 || !strings.HasPrefix(writer, "DuckDB") ||
		!slices.Contains(chunk.Encoding, meta.DeltaBinaryPacked) {
		return false
	}
	low, high := s.recorded.MinValue, s.recorded.MaxValue
	return s.leap == math.MaxUint32 || len(low) != 4 || len(high) != 4 ||
		binary.LittleEndian.Uint32(high)-binary.LittleEndian.Uint32(low) >= 1<<31
}

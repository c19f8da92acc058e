package native

import (
	"slices"
	"testing"
)

// TestAllocate covers sizes below, at and between multiples of a huge page. A run relies on zeros.
func TestAllocate(t *testing.T) {
	for _, words := range []int{0, 1, 1<<19 - 1, 1 << 19, 3<<18 + limbPadding} {
		v := allocate(words)
		if len(v) != words || slices.ContainsFunc(v, func(x uint64) bool { return x != 0 }) {
			t.Errorf("allocate(%d) returned %d words, or some that are not zero", words, len(v))
		}
	}
}

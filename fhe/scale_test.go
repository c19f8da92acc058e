package fhe_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
)

// TestSqrtOfScales: a root is the number whose square was taken, and to the last bits that of other
// numbers.
func TestSqrtOfScales(t *testing.T) {
	for _, q := range []uint64{1, 2, 3, 67043329, 1099511922689, 1<<61 - 1} {
		for _, bits := range []int{0, 1, 40, 171} {
			s := fhe.ScaleOfBits(bits).MulInt(q)
			if got := s.Mul(s).Sqrt(); !got.Near(s, 126) {
				t.Errorf("the root of %s squared is %s", s, got)
			}
			if root := s.Sqrt(); !root.Mul(root).Near(s, 125) {
				t.Errorf("the root of %s is %s", s, root)
			}
		}
	}
	if got := fhe.ScaleOfBits(52).Sqrt(); got != fhe.ScaleOfBits(26) {
		t.Errorf("the root of 2^52 is %s", got)
	}
}

func TestScaleCmp(t *testing.T) {
	third := fhe.ScaleOfBits(2).DivInt(3)
	scales := []fhe.Scale{
		{},
		fhe.ScaleOfBits(-5), fhe.ScaleOfBits(0), fhe.ScaleOfBits(200), third,
		third.MulInt(1<<40 + 1).MulInt(1<<40 - 1).Div(fhe.ScaleOfBits(80)),
	}
	for _, a := range scales {
		for _, b := range scales {
			if got, want := a.Cmp(b), a.Float().Cmp(b.Float()); got != want {
				t.Errorf("%s.Cmp(%s) = %d, want %d", a, b, got, want)
			}
		}
	}
}

package integral

import (
	"math"
	"testing"
)

func TestSum(t *testing.T) {
	for name, c := range map[string]struct {
		terms [][]float64
		want  bool
	}{
		"integers":              {[][]float64{{500}, {10, -40}, {0, 35}}, true},
		"fractions that cancel": {[][]float64{{0.1, 7.1}, {-0.3, 2.7}, {0.2}}, true},
		"a fractional constant": {[][]float64{{0.5}, {1, 2}}, false},
		"one fractional value":  {[][]float64{{1, 2.000001, 3}}, false},
		"tiny rates":            {[][]float64{{1e-12, 3e-12}}, false},
		"huge numbers":          {[][]float64{{1e17}, {0, 64}}, false},
		"not a number":          {[][]float64{{0, 1, math.NaN()}}, false},
	} {
		var s Sum
		for _, term := range c.terms {
			s.Add(term...)
		}
		if got := s.Integers(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestProduct(t *testing.T) {
	for base, want := range map[float64]bool{40: true, 1000: true, 20: false, 8: false, 0.4: false} {
		var p Product
		p.Multiply(base)
		p.Multiply(1, 1.1)
		p.Multiply(3, 0.25)
		if got := p.Integers(); got != want {
			t.Errorf("base %v: got %v, want %v", base, got, want)
		}
	}
}

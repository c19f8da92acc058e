package exact

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
)

func TestCutsOnIntegers(t *testing.T) {
	s := stepFunction{cuts: []float64{
		-3e6, -2.5, -2, -1e-35, 0, 0.5, 2.9999999999, 3, 7.5, 1<<20 - 1, 3e9,
	}}
	moved := s.onIntegers()
	for _, cut := range s.cuts {
		for v := math.Floor(cut) - 2; v < cut+2; v++ {
			if moved.at(v) != s.at(v) {
				t.Errorf("the answer for %v has changed", v)
			}
		}
	}
	k := &keyColumn{col: new(inputs.Column), cuts: moved.cuts[3:9], values: []float64{0, 9}}
	if k.chooseLattice(); k.lattice.Bits != 4 {
		t.Errorf("ten codes have the lattice %+v", k.lattice)
	}
}

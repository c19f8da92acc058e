package native

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/bootstrap/chain"
)

// TestDistinctBytesMax loads a Plan's constants again with a budget that is almost used up.
func TestDistinctBytesMax(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	p, err := fhe.ParamsByName("insecure-10b")
	check(err)
	c, err := chain.Compile(p, 1, 1)
	check(err)
	engine, err := New(Options{})
	check(err)
	loaded, err := engine.LoadPlan(t.Context(), c)
	check(err)
	l := loaded.(*loadedPlan)
	cached := func() int {
		return len(slices.DeleteFunc(slices.Clone(l.constants.narrow),
			func(n *narrowLimb) bool { return n == nil || len(n.distinct) < 2 }))
	}
	before := cached()
	l.constants.distinctBytes = distinctBytesMax - 1
	for i, k := range c.Plan.Constants {
		if k.Narrow {
			l.loadNarrow(i, c.Encoded[i].Limbs[0], make([]uint64, p.N()*narrowScratch(p, 1)))
		}
	}
	if limbs := len(p.ModuliQP()); before <= limbs || cached() == 0 || cached() > limbs {
		t.Errorf("%d of %d limbs stay transformed, want those of one constant", cached(), before)
	}
}

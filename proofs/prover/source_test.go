package prover

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// sourceValues returns the full vector that an evaluator makes of a source.
func sourceValues(t *testing.T, w *word, s source, coset int) []uint64 {
	t.Helper()
	j := &job{
		degree: 1 << w.logDegree, sources: []source{s}, terms: &terms{factors: make([]factorKey, 1)},
	}
	e := evaluator{job: j, free: make(map[int][][]uint64)}
	e.moveTo(w, coset, nil)
	l, err := e.takeFull(1)
	if err != nil {
		t.Fatal(err)
	}
	w.elements().Residues(l.v, l.v)
	return l.v
}

// plainValues reduces all coefficients, multiplies them by the powers of the coset's shift and
// transforms them at full length.
func plainValues(w *word, coeffs []int64, coset int) []uint64 {
	out := make([]uint64, len(coeffs))
	for i, c := range coeffs {
		out[i] = residue(c, w.m)
	}
	if coset != noCoset {
		w.Mul(out, out, w.powers(uint64(coset+1), len(out)))
		w.Forward(out, out)
	}
	return out
}

// TestPublicSource checks the values of public factors, shared or copied, for gaps below, at and
// above the run of a repeated vector. Each has the residues around half of its prime, where the
// lift changes its sign.
func TestPublicSource(t *testing.T) {
	const logN, n, narrow, wide = 15, 1 << 15, 1<<40 - 87, 1<<60 - 93
	w := testWords(t, 40, logN, 2).words[0]
	r := rand.New(rand.NewPCG(7, 8))
	for _, c := range []struct {
		prime, galois    uint64
		gap, stray, size int
	}{
		{narrow, 1, 1, 0, n},
		{wide, 1, 1, 0, n},
		{narrow, 2*n - 1, 1, 0, n},
		{narrow, 5, 8, 0, n / 8},
		{narrow, 1, 16, 0, n / 16},
		{wide, 25, 256, 0, kernel.ShortMin},
		{narrow, 1, 256, n - 1, n},
		{narrow, 5, 256, n - 8, n / 8},
	} {
		residues, lifted, want := make([]uint64, n), make([]int64, n), make([]int64, n)
		for i := 0; i < n; i += c.gap {
			residues[i] = r.Uint64N(c.prime)
		}
		for i, x := range []uint64{c.prime/2 - 1, c.prime / 2, c.prime/2 + 1, c.prime - 1} {
			residues[(i+1)*c.gap] = x
		}
		residues[c.stray] = 1
		for i, x := range residues {
			lifted[i] = identity.Lift(x, c.prime)
		}
		identity.Rotate(want, lifted, c.galois)
		s := publicSource(residues, c.prime, identity.Factor{Galois: c.galois, Scale: 1}, n)
		if s.size() != c.size {
			t.Errorf("%+v: %d coefficients", c, s.size())
		}
		for coset := noCoset; coset < len(w.cosets); coset++ {
			if !slices.Equal(sourceValues(t, w, s, coset), plainValues(w, want, coset)) {
				t.Errorf("%+v: wrong values on coset %d", c, coset)
			}
		}
	}
}

// TestWideSource checks coefficients around half of a word and at the bound of a wire.
func TestWideSource(t *testing.T) {
	prooftest.EachPath(t, func(t *testing.T) {
		t.Helper()
		w := testWords(t, 40, logDegreeMin, 2).words[0]
		for _, x := range []int64{1<<49 - 1, 1 << 49, 1<<60 - 1} {
			coeffs := slices.Repeat([]int64{x, -x, -x, x}, 1<<logDegreeMin/4)
			for coset := noCoset; coset < len(w.cosets); coset++ {
				got := sourceValues(t, w, source{coeffs: coeffs}, coset)
				if !slices.Equal(got, plainValues(w, coeffs, coset)) {
					t.Errorf("%d: wrong values on coset %d", x, coset)
				}
			}
		}
	})
}

// TestSourcesKeepMemory checks that copied factors and the room for transforms stay within
// MemoryMax together, and that a limit too small for all copies still keeps some.
func TestSourcesKeepMemory(t *testing.T) {
	params, setup := prooftest.Params(t, 5, 4, 1), prooftest.Clear(t, 32)
	r := execute(t, masked(t, params), setup, 1, identity.Options{})
	const memory = 20 * 8 << logDegreeMin
	j, err := newProver(t, Config{Setup: setup, MemoryMax: memory}).newJob(t.Context(), r, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := j.prepare(); err != nil {
		t.Fatal(err)
	}
	copied := int64(0)
	for _, s := range j.sources {
		copied += 8 * int64(s.size())
	}
	if copied != memory/2 || copied+8*j.room != memory {
		t.Errorf("%d bytes of copies and %d of room, limit %d", copied, 8*j.room, memory)
	}
}

// TestWordsSuffice uses factors whose coefficients are all equal, for which the bound of a product
// is exact. On both sides of the size that needs another word, the chosen words restore the
// largest coefficient, and one word fewer does not.
func TestWordsSuffice(t *testing.T) {
	const n, weight = 1 << logDegreeMin, 3
	list := &terms{factors: make([]factorKey, 3)}
	inner := list.add([]summand{{1, 1, 2}, {1, 2, 1}})
	list.identities = [][]part{list.parts([]summand{{-5, 3, inner}})}
	// The largest coefficient is 30*n^2*x^2*last, which reaches 2^199 for last = x+x/15.
	const x = 1 << 58
	for last, want := range map[int64]int{x: 4, x + x/16: 4, x + x/14: 5, 2 * x: 5} {
		var factors []norms
		largest := big.NewInt(weight * 5 * 2 * n * n)
		for _, c := range []int64{x, -x, last} {
			factors = append(factors, source{coeffs: slices.Repeat([]int64{c}, n)}.norms())
			largest.Mul(largest, big.NewInt(c))
		}
		width := list.width(list.bounds(factors), []int{0}, [][]uint64{{1}, {weight}})
		c := testWords(t, width, logDegreeMin, 1)
		name := fmt.Sprintf("%d bits in %d words", largest.BitLen(), len(c.words))
		if len(c.words) != want || !restores(c, largest) {
			t.Errorf("%s: want %d words that restore the integer", name, want)
		}
		if restores(c.first(len(c.words)-1), largest) {
			t.Errorf("%s: one fewer would suffice", name)
		}
	}
}

// restores reports whether an integer comes back from its residues.
func restores(c *chinese, x *big.Int) bool {
	var residues [][]uint64
	for _, w := range c.words {
		r := new(big.Int).Mod(x, new(big.Int).SetUint64(w.m.Value()))
		residues = append(residues, []uint64{r.Uint64()})
	}
	sum := new(big.Int)
	for i, digit := range c.digits(residues, 0, 1) {
		sum.Add(sum, new(big.Int).Mul(c.Weight(i), big.NewInt(digit[0])))
	}
	return sum.Cmp(x) == 0
}

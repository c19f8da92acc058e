package prover

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// edges are coefficients at which signs, words and bounds change.
func edges(r *rand.Rand, n int) []int64 {
	out := []int64{0, 1, -1, 1 << 48, -1 << 48, 1<<60 - 1, 1 - 1<<60, 1<<61 - 1, -1 << 61}
	for len(out) < n {
		out = append(out, r.Int64()>>3*(1-2*r.Int64N(2)))
	}
	return out[:n]
}

// testWords returns the words for integers of that many bits.
func testWords(t *testing.T, width, logDegree, cosets int) *chinese {
	t.Helper()
	path, err := kernel.Detect()
	if err != nil {
		t.Fatal(err)
	}
	primes, err := wordPrimes(width, logDegree, nil)
	if err != nil {
		t.Fatal(err)
	}
	words := make([]*word, len(primes))
	for i, q := range primes {
		if words[i], err = newWord(path, q, logDegree, cosets); err != nil {
			t.Fatal(err)
		}
	}
	c, err := newChinese(words)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestWordPrimes: a prime that will be divided by is none of the words.
func TestWordPrimes(t *testing.T) {
	all, err := wordPrimes(200, 13, nil)
	if err != nil {
		t.Fatal(err)
	}
	rest, err := wordPrimes(140, 13, all[1:2])
	if err != nil {
		t.Fatal(err)
	}
	if want := []uint64{all[0], all[2], all[3]}; !slices.Equal(rest, want) {
		t.Errorf("%v without %d: %v", all, all[1], rest)
	}
	if _, err := wordPrimes(50*wordsMax, 6, nil); err == nil {
		t.Error("sums of 300 bits are accepted")
	}
}

// TestWord: a product comes back from its values on cosets, and so do quotient and remainder by
// X^n+1, for coefficients beyond the primes, too.
func TestWord(t *testing.T) {
	for _, c := range []struct{ n, factors, cosets int }{
		{16, 2, 1}, {512, 2, 1}, {512, 3, 2}, {1024, 2, 2}, {1024, 3, 3}, {1024, 4, 4},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			w := testWords(t, 40, logDegreeMin, c.cosets).words[0]
			r := rand.New(rand.NewPCG(3, 4))
			want := make([]uint64, 1<<logDegreeMin*c.cosets)
			want[0] = 1
			values := make([][]uint64, c.cosets)
			for k := range c.factors {
				// Products with polynomials of few coefficients are quick to check.
				a := make([]int64, c.n)
				if k == 0 {
					a = edges(r, c.n)
				} else {
					a[c.n-1], a[r.IntN(c.n-1)] = r.Int64()>>20, -r.Int64()>>20
				}
				want = multiply(w.m, want, a)
				s := source{coeffs: make([]int64, 1<<logDegreeMin)}
				copy(s.coeffs, a)
				for at := range values {
					v := make([]uint64, 1<<logDegreeMin)
					if w.values(v, s, at); k > 0 {
						w.cosets[at].Dot(v, [][]uint64{v}, values[at:at+1])
					}
					values[at] = v
				}
			}
			got := make([]uint64, len(want))
			for at, v := range values {
				w.inverse(v, at)
				w.interpolate(got, v, at, c.cosets)
			}
			if !slices.Equal(got, want) {
				t.Fatal("another product")
			}
			w.divide(got, c.n)
			back := slices.Clone(got)
			for i := c.n; i < len(got); i++ { // (X^n+1) times the quotient, plus the remainder
				back[i-c.n] = w.m.Add(back[i-c.n], got[i])
			}
			if !slices.Equal(back, want) {
				t.Error("quotient and remainder make another polynomial")
			}
		})
	}
}

// multiply multiplies by an integer polynomial; the last coefficients of a are 0.
func multiply(m rns.Modulus, a []uint64, b []int64) []uint64 {
	out := make([]uint64, len(a))
	for i, x := range a {
		for k, c := range b {
			if x != 0 && c != 0 {
				out[i+k] = m.Add(out[i+k], m.Mul(x, residue(c, m)))
			}
		}
	}
	return out
}

// TestTerms: what terms have in common is written down once, and nothing is lost: multiplied out,
// sums are the identities.
func TestTerms(t *testing.T) {
	params := prooftest.Params(t, 6, 5, 2)
	for _, plan := range namedPlans() {
		s, err := identity.Build(plan.plan(t, params).Plan, identity.Options{})
		if err != nil {
			t.Fatal(err)
		}
		list, err := newTerms(s)
		if err != nil {
			t.Fatal(err)
		}
		for i, id := range s.Identities {
			want := make(map[product8]int64)
			for _, term := range id.Terms {
				var p product8
				for k, f := range term.Factors {
					p[k] = int32(slices.Index(list.factors, keyOf(id.Prime, f)) + 1)
				}
				slices.Sort(p[:])
				want[p] += term.Coef
			}
			got := make(map[product8]int64)
			for _, p := range list.identities[i] {
				maps.Copy(got, list.expand(p.sum))
			}
			if !maps.Equal(got, want) {
				t.Errorf("%s, identity %d: %v instead of %v", plan.name, i, got, want)
			}
		}
	}
}

// product8 names factors in ascending order.
type product8 = [factorsMax]int32

// expand multiplies out what a number stands for.
func (t *terms) expand(number int32) map[product8]int64 {
	switch {
	case number > 0:
		return map[product8]int64{{factorsMax - 1: number}: 1}
	case number == 0:
		return map[product8]int64{{}: 1}
	}
	out := make(map[product8]int64)
	for _, s := range t.sums[-number-1] {
		for a, x := range t.expand(s.a) {
			for b, y := range t.expand(s.b) {
				// Factors stand at the end, behind zeros.
				p := slices.Concat(a[:], b[:])
				slices.Sort(p)
				out[product8(p[factorsMax:])] += s.coef * x * y
			}
		}
	}
	return out
}

// TestFold: sums of weighed polynomials are those of the field, in more than one stretch.
func TestFold(t *testing.T) {
	const n = foldStretch + 7
	r := rand.New(rand.NewPCG(5, 6))
	f := newFolder()
	var list []weighed
	want := make([]fr.Element, n)
	for k := range 9 {
		p := weighed{w: append(edges(r, n+3), -1<<63, 1<<63-1)}
		p.weight.MustSetRandom()
		if k == 0 {
			p.weight.SetInt64(-1) // the largest
		}
		list = append(list, p)
		for i := range want {
			var x fr.Element
			x.SetInt64(p.w[i+5])
			x.Mul(&x, &p.weight)
			want[i].Add(&want[i], &x)
		}
	}
	out := make([]fr.Element, n)
	f.fold(out, list, 5)
	if !slices.Equal(out, want) {
		t.Error("another sum")
	}
}

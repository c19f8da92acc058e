package kernel

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// cosetShift is the shift of the cosets under test.
const cosetShift = 3

// overCosets runs a test with a coset on every path.
func overCosets(t *testing.T, logN int, test func(t *testing.T, p *Prime, c *Coset)) {
	t.Helper()
	for _, path := range Paths() {
		t.Run(fmt.Sprintf("%s/%d", path, logN), func(t *testing.T) {
			p := primeOn(t, path, testPrimes(t, logN)[0], logN)
			c, err := NewCoset(p, cosetShift)
			if err != nil {
				t.Fatal(err)
			}
			test(t, p, c)
		})
	}
}

// signedWords returns the words at which a sign, a half or a multiple of the prime changes, each
// with both signs, and then random words of all sizes.
func signedWords(n int, q int64, rng *rand.Rand) []int64 {
	out := []int64{math.MinInt64}
	for _, x := range []int64{
		0, 1, 1<<32 - 1, 1 << 32, q / 2, q/2 + 1, 1<<49 - 1, 1 << 49, q - 1, q, q + 1, 1 << 52,
		1<<60 - 1, math.MaxInt64,
	} {
		out = append(out, x, -x)
	}
	for len(out) < n {
		out = append(out, int64(rng.Uint64())>>rng.IntN(64))
	}
	return out
}

// onCoset returns the values of a polynomial in X^gap, one for each run. It reduces with math/big
// and transforms with package rns.
func onCoset(t *testing.T, p *Prime, coeffs []int64) []uint64 {
	t.Helper()
	table, err := rns.NewTable(p.modulus, p.logN)
	if err != nil {
		t.Fatal(err)
	}
	m, all, gap := p.modulus, make([]uint64, table.Degree()), table.Degree()/len(coeffs)
	power, step := uint64(1), m.Pow(cosetShift, uint64(gap))
	for i, c := range coeffs {
		all[i*gap], power = m.Mul(residue(big.NewInt(c), m), power), m.Mul(power, step)
	}
	if err := table.Forward(all); err != nil {
		t.Fatal(err)
	}
	out := make([]uint64, len(coeffs))
	for i := range out {
		out[i] = all[i*gap]
	}
	return out
}

func TestCosetTransforms(t *testing.T) {
	overCosets(t, 14, func(t *testing.T, p *Prime, c *Coset) {
		t.Helper()
		rng := rand.New(rand.NewPCG(1, 2))
		for n := ShortMin; n <= 1<<p.logN; n *= 2 {
			got, intact := vector(n)
			words := signedWords(n, int64(p.modulus.Value()), rng)
			if c.Forward(got, words); !slices.Equal(got, onCoset(t, p, words)) {
				t.Errorf("wrong values of %d signed words", n)
			}
			for _, from := range []uint64{12289, 1<<PrimeBits - 1} {
				residues := fill(make([]uint64, n), from, rng)
				residues[0] = from/2 - 1
				for i, r := range residues {
					if words[i] = int64(r); r >= from/2 {
						words[i] -= int64(from)
					}
				}
				if c.ForwardLifted(got, residues, from); !slices.Equal(got, onCoset(t, p, words)) {
					t.Errorf("wrong values of %d residues modulo %d", n, from)
				}
			}
			if !intact() {
				t.Errorf("a transform of %d words wrote outside its destination", n)
			}
		}
	})
}

func TestCosetReduce(t *testing.T) {
	overCosets(t, minLogDegree, func(t *testing.T, p *Prime, c *Coset) {
		t.Helper()
		words := signedWords(ShortMin, int64(p.modulus.Value()), rand.New(rand.NewPCG(3, 4)))
		got := make([]uint64, len(words))
		c.Reduce(got, words)
		for i, x := range words {
			if want := residue(big.NewInt(x), p.modulus); got[i] != want {
				t.Errorf("%d reduces to %d, want %d", x, got[i], want)
			}
		}
	})
}

func TestCosetDotRepeated(t *testing.T) {
	overCosets(t, minLogDegree, func(t *testing.T, p *Prime, c *Coset) {
		t.Helper()
		const n = 2 * Lanes
		rng, m := rand.New(rand.NewPCG(5, 6)), p.modulus
		var a, b [][]uint64
		got, want := make([]uint64, n), make([]uint64, n)
		for k := range TermsMax {
			a = append(a, fill(make([]uint64, n/Repeats), m.Value(), rng))
			b = append(b, fill(make([]uint64, n), m.Value(), rng))
			for i := range want {
				want[i] = m.Add(want[i], m.Mul(a[k][i/Repeats], b[k][i]))
			}
			if c.DotRepeated(got, a, b); !slices.Equal(got, want) {
				t.Errorf("wrong sum of %d products", k+1)
			}
		}
	})
}

// TestCosetRejects checks the conditions on which the assembly relies.
func TestCosetRejects(t *testing.T) {
	const logN, n = 12, 1 << 12
	narrow := testPrimes(t, logN)[1]
	if _, err := NewCoset(primeOn(t, Portable, narrow, logN), 1); !errors.Is(err, ErrPrime) {
		t.Errorf("a prime of %d bits: error %v", bits.Len64(narrow), err)
	}
	overCosets(t, logN, func(t *testing.T, _ *Prime, c *Coset) {
		t.Helper()
		v, w := make([]uint64, 2*n), make([]int64, 2*n)
		for name, call := range map[string]func(){
			"too long":           func() { c.Forward(v, w) },
			"too short":          func() { c.Forward(v[:ShortMin/2], w[:ShortMin/2]) },
			"not a power of two": func() { c.Forward(v[:3*ShortMin], w[:3*ShortMin]) },
			"a short source":     func() { c.ForwardLifted(v[:n], v[:n/2], 17) },
			"a wide modulus":     func() { c.ForwardLifted(v[:n], v[:n], 1<<PrimeBits) },
			"too few integers":   func() { c.Reduce(v[:n], w[:n/2]) },
			"a full left vector": func() { c.DotRepeated(v, [][]uint64{v}, [][]uint64{v}) },
		} {
			func() {
				defer func() {
					if _, ok := recover().(string); !ok {
						t.Errorf("%s: not rejected", name)
					}
				}()
				call()
			}()
		}
	})
}

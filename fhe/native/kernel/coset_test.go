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

func residuesOf(c *Coset, elements []uint64) []uint64 {
	out := make([]uint64, len(elements))
	c.Residues(out, elements)
	return out
}

// holds reports whether elements stand for the given integers.
func holds(p *Prime, c *Coset, elements []uint64, integers []int64) bool {
	return slices.EqualFunc(residuesOf(c, elements), integers, func(r uint64, x int64) bool {
		return r == residue(big.NewInt(x), p.modulus)
	})
}

func TestCosetTransforms(t *testing.T) {
	overCosets(t, 14, func(t *testing.T, p *Prime, c *Coset) {
		t.Helper()
		rng := rand.New(rand.NewPCG(1, 2))
		for n := ShortMin; n <= 1<<p.logN; n *= 2 {
			got, intact := vector(n)
			words := signedWords(n, int64(p.modulus.Value()), rng)
			if c.Forward(got, words); !slices.Equal(residuesOf(c, got), onCoset(t, p, words)) {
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
				if c.ReduceLifted(got, residues, from); !holds(p, c, got, words) {
					t.Errorf("wrong elements of %d residues modulo %d", n, from)
				}
				c.ForwardLifted(got, residues, from)
				if !slices.Equal(residuesOf(c, got), onCoset(t, p, words)) {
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
		if c.Reduce(got, words); !holds(p, c, got, words) {
			t.Error("wrong elements")
		}
	})
}

// TestCosetSums checks sums of every length. The first positions hold the integers near q/2 with
// which all products are as large as they can be and have the same sign.
func TestCosetSums(t *testing.T) {
	overCosets(t, minLogDegree, func(t *testing.T, p *Prime, c *Coset) {
		t.Helper()
		const n = Lanes * Repeats
		rng, m := rand.New(rand.NewPCG(5, 6)), p.modulus
		half := int64(m.Value() / 2)
		operand := func(length, positive, negative int) (elements, residues []uint64) {
			words := make([]int64, length)
			for i := range words {
				switch words[i] = int64(rng.Uint64()); {
				case i < positive:
					words[i] = half - rng.Int64N(1<<30)
				case i < positive+negative:
					words[i] = rng.Int64N(1<<30) - half
				}
			}
			elements = make([]uint64, length)
			c.Reduce(elements, words)
			return elements, residuesOf(c, elements)
		}
		var full, short, right [][]uint64
		var by []uint64
		got, want := make([]uint64, n), [3][n]uint64{}
		for k := range TermsMax {
			a, x := operand(n, 2*Lanes, 0)
			r, y := operand(n/Repeats, 2*Lanes/Repeats, 0)
			b, z := operand(n, Lanes, Lanes)
			full, short, right, by = append(full, a), append(short, r), append(right, b), append(by, x[0])
			for i := range n {
				for kind, left := range [3]uint64{x[i], y[i/Repeats], x[0]} {
					want[kind][i] = m.Add(want[kind][i], m.Mul(left, z[i]))
				}
			}
			if c.Dot(got, full, right); !slices.Equal(residuesOf(c, got), want[0][:]) {
				t.Errorf("wrong sum of %d products", k+1)
			}
			if c.DotRepeated(got, short, right); !slices.Equal(residuesOf(c, got), want[1][:]) {
				t.Errorf("wrong sum of %d products with repeated vectors", k+1)
			}
			if k >= BasisMax {
				continue
			}
			if c.Combine(got, right, by); !slices.Equal(residuesOf(c, got), want[2][:]) {
				t.Errorf("wrong sum of %d products with constants", k+1)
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

//go:build amd64 || arm64

package kernel

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// TestAVX2Registers looks for registers that only AVX-512 has: the generator may choose them, and
// this machine may have them. They belong only in the bodies for that extension.
func TestAVX2Registers(t *testing.T) {
	text, err := os.ReadFile("avx2_amd64.s")
	if err != nil {
		t.Fatal(err)
	}
	text = regexp.MustCompile(`(?s)\nwide:.*?\tRET\n`).ReplaceAll(text, nil)
	if found := regexp.MustCompile(`\b([XY](1[6-9]|[23]\d)|Z\d+|K\d)\b`).Find(text); found != nil {
		t.Errorf("avx2_amd64.s uses %s", found)
	}
}

// floatPath returns the path of this architecture that computes with floats.
func floatPath() Path {
	if NEON.Check() == nil {
		return NEON
	}
	return AVX2
}

// floatPair returns a prime on [floatPath] and with plain arithmetic.
func floatPair(t *testing.T, q uint64, logN int) (got, want *Prime) {
	t.Helper()
	if err := floatPath().Check(); err != nil {
		t.Skip(err)
	}
	return primeOn(t, floatPath(), q, logN), primeOn(t, byHand, q, logN)
}

// floatPairs runs a test for the smallest and the widest primes that suit a ring degree.
func floatPairs(t *testing.T, logN int, test func(t *testing.T, got, want *Prime)) {
	t.Helper()
	smallest := uint64(2<<logN + 1)
	for !rns.IsNTTPrime(smallest, logN) {
		smallest += 2 << logN
	}
	for _, q := range append(widestPrimes(logN, 2), smallest) {
		t.Run(fmt.Sprintf("%d/%d", logN, q), func(t *testing.T) {
			got, want := floatPair(t, q, logN)
			test(t, got, want)
		})
	}
}

// TestFloatTransformsOfExtremes transforms vectors that make sums grow as fast as they can: of
// residues about 0, q/2 and q, in runs of every length, and those whose transforms are such.
func TestFloatTransformsOfExtremes(t *testing.T) {
	for _, logN := range []int{10, 11, 13, 16} {
		floatPairs(t, logN, func(t *testing.T, got, want *Prime) {
			n, q := 1<<logN, want.modulus.Value()
			src, dst, expected := make([]uint64, n), make([]uint64, n), make([]uint64, n)
			for run := 0; run <= logN; run++ {
				for _, levels := range [][2]uint64{{0, q - 1}, {q / 2, q/2 + 1}, {q - 1, q / 2}} {
					for i := range src {
						src[i] = levels[i>>run&1]
					}
					got.Forward(dst, src)
					want.Forward(expected, src)
					equal(t, "Forward", dst, expected)
					got.Inverse(dst, src)
					want.Inverse(expected, src)
					equal(t, "Inverse", dst, expected)
					got.Forward(dst, dst)
					equal(t, "Forward of the inverse", dst, src)
				}
			}
		})
	}
}

// TestFloatInnerProductsOfExtremes sums the greatest products for every number of terms, because
// sums are reduced after some.
func TestFloatInnerProductsOfExtremes(t *testing.T) {
	floatPairs(t, 10, func(t *testing.T, got, want *Prime) {
		q := want.modulus.Value()
		all := func(x uint64) [][]uint64 {
			return slices.Repeat([][]uint64{slices.Repeat([]uint64{x}, Lanes)}, TermsMax)
		}
		a, b0, b1 := all(1<<LazyBits-1), all(q-1), all(q/2+1)
		var dst, expected [2][]uint64
		for i := range dst {
			dst[i], expected[i] = make([]uint64, Lanes), make([]uint64, Lanes)
		}
		for terms := 1; terms <= TermsMax; terms++ {
			got.DotTwo(dst[0], dst[1], a[:terms], b0[:terms], b1[:terms])
			want.DotTwo(expected[0], expected[1], a[:terms], b0[:terms], b1[:terms])
			equal(t, fmt.Sprint("first sum of ", terms), dst[0], expected[0])
			equal(t, fmt.Sprint("second sum of ", terms), dst[1], expected[1])
			got.Dot(dst[0], a[:terms], b0[:terms])
			equal(t, fmt.Sprint("sum of ", terms), dst[0], expected[0])
		}
	})
}

// TestFloatConversionOfExtremes carries integers from bases of every size, with constants that make
// products as great and as small as they can be.
func TestFloatConversionOfExtremes(t *testing.T) {
	const logN = 10
	sources := widestPrimes(logN, BasisMax)
	rng := rand.New(rand.NewPCG(3, 4))
	floatPairs(t, logN, func(t *testing.T, got, want *Prime) {
		q := want.modulus.Value()
		dst, expected := make([]uint64, Lanes), make([]uint64, Lanes)
		for count := 1; count <= BasisMax; count++ {
			y := slices.Repeat([][]uint64{slices.Repeat([]uint64{1<<PrimeBits - 1}, Lanes)}, count)
			v := slices.Repeat([]uint64{uint64(count)}, Lanes)
			for _, by := range []uint64{q / 2, q/2 + 1, q - 1} {
				factors := slices.Repeat([]uint64{by}, count)
				got.do.combine(dst, y, v, factors, by, q-1)
				want.do.combine(expected, y, v, factors, by, q-1)
				equal(t, fmt.Sprint("combination of ", count), dst, expected)
			}
		}
	})
	for _, count := range []int{1, 2, BasisMax} {
		var results [2][][]uint64
		x := make([][]uint64, count)
		for i := range x {
			x[i] = fill(make([]uint64, 64*Lanes), sources[i], rng)
		}
		for side, path := range []Path{floatPath(), byHand} {
			results[side] = splitWith(t, path, sources[:count], x)
		}
		for i := range results[0] {
			equal(t, fmt.Sprintf("vector %d of %d", i, count), results[0][i], results[1][i])
		}
	}
}

// splitWith returns what Split gives, v last.
func splitWith(t *testing.T, path Path, primes []uint64, x [][]uint64) [][]uint64 {
	t.Helper()
	var of []*Prime
	var y [][]uint64
	for _, q := range primes {
		of, y = append(of, primeOn(t, path, q, 10)), append(y, make([]uint64, len(x[0])))
	}
	b, err := NewBasis(of)
	if err != nil {
		t.Fatal(err)
	}
	v := make([]uint64, len(x[0]))
	b.Split(y, v, x)
	return append(y, v)
}

// TestFloatInPlace writes over each operand in turn.
func TestFloatInPlace(t *testing.T) {
	floatPairs(t, 10, func(t *testing.T, got, want *Prime) {
		q, rng := want.modulus.Value(), rand.New(rand.NewPCG(5, 6))
		for name, do := range map[string]func(p *Prime, dst []uint64, v [][]uint64){
			"Add":         func(p *Prime, dst []uint64, v [][]uint64) { p.Add(dst, v[0], v[1]) },
			"Sub":         func(p *Prime, dst []uint64, v [][]uint64) { p.Sub(dst, v[0], v[1]) },
			"Mul":         func(p *Prime, dst []uint64, v [][]uint64) { p.Mul(dst, v[0], v[1]) },
			"Scale":       func(p *Prime, dst []uint64, v [][]uint64) { p.Scale(dst, v[0], q/3) },
			"SubScale":    func(p *Prime, dst []uint64, v [][]uint64) { p.SubScale(dst, v[0], v[1], 1) },
			"SubScaleAdd": func(p *Prime, dst []uint64, v [][]uint64) { p.SubScaleAdd(dst, v[0], v[1], 2, v[2]) },
			"Dot":         func(p *Prime, dst []uint64, v [][]uint64) { p.Dot(dst, v[:5], v[5:]) },
			"Centre":      func(p *Prime, dst []uint64, v [][]uint64) { p.Centre(dst, v[0], q, q/2) },
		} {
			for over := range 10 {
				v := make([][]uint64, 10)
				for i := range v {
					v[i] = fill(make([]uint64, 2*Lanes), q, rng)
				}
				expected := make([]uint64, 2*Lanes)
				do(want, expected, v)
				do(got, v[over], v)
				equal(t, fmt.Sprintf("%s over operand %d", name, over), v[over], expected)
			}
		}
	})
}

// primeBelow returns the largest prime below a bound that suits a ring degree.
func primeBelow(bound uint64, logN int) uint64 {
	q := (bound-2)>>(logN+1)<<(logN+1) + 1
	for !rns.IsNTTPrime(q, logN) {
		q -= 2 << logN
	}
	return q
}

// TestBiasedCombinationAtItsLimits uses the largest prime that each number of terms allows, and a
// far larger one, for which the other kernel must be chosen. Results of 0 and q-1 are the closest
// to a wrong rounding.
func TestBiasedCombinationAtItsLimits(t *testing.T) {
	const logN, n = minLogDegree, 16 * Lanes
	rng := rand.New(rand.NewPCG(9, 10))
	for _, terms := range []int{1, 2, 3, 6, BasisMax} {
		limit := uint64(1) << PrimeBits
		for !biasedCombines(limit, terms) {
			limit -= limit / 64
		}
		for _, bound := range []uint64{limit, 1 << PrimeBits} {
			q := primeBelow(bound, logN)
			got, want := floatPair(t, q, logN)
			by, v := fill(make([]uint64, terms), q, rng), fill(make([]uint64, n), uint64(terms+1), rng)
			y := make([][]uint64, terms)
			for i := range y {
				y[i] = fill(make([]uint64, n), 1<<PrimeBits, rng)
			}
			dst, expected := make([]uint64, n), make([]uint64, n)
			want.do.combine(expected, y, v, by, q/2, 0)
			for _, x := range slices.Clone(expected[:8]) {
				for _, plus := range []uint64{want.modulus.Neg(x), q - 1 - x} {
					got.do.combine(dst, y, v, by, q/2, plus)
					want.do.combine(expected, y, v, by, q/2, plus)
					equal(t, fmt.Sprintf("%d terms modulo %d", terms, q), dst, expected)
				}
			}
		}
	}
}

// TestConvertedTransform covers both first passes, with primes on either side of the limits.
func TestConvertedTransform(t *testing.T) {
	for _, logN := range []int{10, 11} {
		overPaths(t, logN, func(t *testing.T, got, want *Prime, rng *rand.Rand) {
			const n = 3 * Lanes
			q, applied := want.modulus.Value(), make([]uint64, n)
			var y [][]uint64
			for terms := 1; terms <= 6; terms++ {
				y = append(y, fill(make([]uint64, n), 1<<PrimeBits, rng))
				v, by := fill(make([]uint64, n), uint64(terms+1), rng), fill(make([]uint64, terms), q, rng)
				c := &Conversion{to: got, by: by, byD: q / 2, plus: q - 1}
				want.do.combine(applied, y, v, c.by, c.byD, c.plus)
				checkConvertedTransform(t, fmt.Sprint(terms, " terms"), c, y, v, applied)
			}
		})
	}
}

// TestFloatInnerProductsOfEveryWidth sums the largest products modulo the largest prime of each
// width, because the length of a group of terms depends on the width.
func TestFloatInnerProductsOfEveryWidth(t *testing.T) {
	const logN = minLogDegree
	rng := rand.New(rand.NewPCG(11, 12))
	for width := 36; width <= PrimeBits; width++ {
		q := primeBelow(1<<width, logN)
		got, want := floatPair(t, q, logN)
		// Equal terms have equal rounding errors, which add up fastest.
		near := func(bound uint64) [][]uint64 {
			v := make([]uint64, Lanes)
			for i := range v {
				v[i] = bound - 1 - rng.Uint64N(bound>>10)
			}
			return slices.Repeat([][]uint64{v}, TermsMax)
		}
		a, b := near(1<<LazyBits), near(q)
		dst, expected := make([]uint64, Lanes), make([]uint64, Lanes)
		for terms := 1; terms <= TermsMax; terms++ {
			got.Dot(dst, a[:terms], b[:terms])
			want.Dot(expected, a[:terms], b[:terms])
			equal(t, fmt.Sprintf("%d terms modulo %d", terms, q), dst, expected)
		}
	}
}

package kernel

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// margin is how many words behind every vector must stay as they were.
const margin = 16

// poison is what they hold.
const poison = 0xdead_beef_dead_beef

// vector returns a vector with poisoned words before and behind it, and a check that they are
// still there.
func vector(n int) (v []uint64, intact func() bool) {
	all := make([]uint64, n+2*margin)
	for i := range all {
		all[i] = poison
	}
	return all[margin : margin+n : margin+n], func() bool {
		return !slices.ContainsFunc(slices.Concat(all[:margin], all[margin+n:]),
			func(x uint64) bool { return x != poison })
	}
}

// fill writes numbers below a bound: the edges first, so that every lane sees some, then random
// ones.
func fill(v []uint64, bound uint64, rng *rand.Rand) []uint64 {
	edges := []uint64{0, 1, bound - 1, bound / 2, bound/2 + 1, bound - 2, 2 % bound}
	for i := range v {
		if rng.Uint32()&3 == 0 {
			v[i] = edges[rng.IntN(len(edges))]
		} else {
			v[i] = rng.Uint64N(bound)
		}
	}
	return v
}

// testPrimes returns primes of several sizes for a ring degree: the widest that there may be, and
// some of those that parameter sets have.
func testPrimes(t testing.TB, logN int) []uint64 {
	t.Helper()
	var primes []uint64
	for _, bits := range []int{50, 49, 47, 46, 45, 40, 34} {
		for q := uint64(1)<<bits - 2<<logN + 1; ; q -= 2 << logN {
			if rns.IsNTTPrime(q, logN) {
				primes = append(primes, q)
				break
			}
		}
	}
	return primes
}

// overPaths runs a test on every path, for several primes, beside [plain] arithmetic.
func overPaths(t *testing.T, logN int, test func(t *testing.T, got, want *Prime, rng *rand.Rand)) {
	t.Helper()
	for _, path := range Paths() {
		for _, q := range testPrimes(t, logN) {
			t.Run(fmt.Sprintf("%s/%d/%d", path, logN, q), func(t *testing.T) {
				test(t, primeOn(t, path, q, logN), primeOn(t, byHand, q, logN),
					rand.New(rand.NewPCG(q, uint64(logN))))
			})
		}
	}
}

// equal fails the test where two vectors differ.
func equal(t *testing.T, what string, got, want []uint64) {
	t.Helper()
	for i := range want {
		if got[i] != want[i] {
			t.Fatalf("%s: entry %d is %d instead of %d", what, i, got[i], want[i])
		}
	}
}

// equalLazy reduces got, and fails the test unless it was lazy and now equals want.
func equalLazy(t *testing.T, what string, p *Prime, got, want []uint64) {
	t.Helper()
	for i, x := range got {
		if x>>LazyBits != 0 {
			t.Fatalf("%s: entry %d is %d, which is not lazy", what, i, x)
		}
		got[i] = p.modulus.Reduce(x)
	}
	equal(t, what, got, want)
}

func TestTransforms(t *testing.T) {
	for logN := minLogDegree; logN <= maxLogDegree; logN++ {
		overPaths(t, logN, func(t *testing.T, got, want *Prime, rng *rand.Rand) {
			n := 1 << logN
			src := fill(make([]uint64, n), want.modulus.Value(), rng)
			for _, all := range []uint64{0, want.modulus.Value() - 1} {
				if rng.Uint32()&1 == 0 {
					for i := range src {
						src[i] = all
					}
				}
			}
			dst, intact := vector(n)
			expected := make([]uint64, n)
			got.Forward(dst, src)
			want.Forward(expected, src)
			equal(t, "Forward", dst, expected)
			got.ForwardLazy(dst, src)
			equalLazy(t, "ForwardLazy", want, dst, expected)
			got.Inverse(dst, dst)
			equal(t, "Inverse", dst, src)
			copy(dst, src)
			got.Forward(dst, dst)
			equal(t, "Forward in place", dst, expected)
			if !intact() {
				t.Error("words beside the vector were changed")
			}
		})
	}
}

func TestElementWise(t *testing.T) {
	const logN, terms = 10, 9
	overPaths(t, logN, func(t *testing.T, got, want *Prime, rng *rand.Rand) {
		n, q := 3*Lanes, want.modulus.Value()
		var a, b, b1, lazy, repeated [][]uint64
		for range terms {
			a = append(a, fill(make([]uint64, n), q, rng))
			b = append(b, fill(make([]uint64, n), q, rng))
			b1 = append(b1, fill(make([]uint64, n), q, rng))
			lazy = append(lazy, fill(make([]uint64, n), 1<<LazyBits, rng))
			repeated = append(repeated, fill(make([]uint64, n/Repeats), 1<<LazyBits, rng))
		}
		c := fill(make([]uint64, 1), q, rng)[0]
		dst, intact := vector(n)
		second, intactToo := vector(n)
		expected, expectedToo := make([]uint64, n), make([]uint64, n)
		for name, do := range map[string]func(p *Prime, dst, dst1 []uint64){
			"Add":      func(p *Prime, dst, _ []uint64) { p.Add(dst, a[0], b[0]) },
			"Sub":      func(p *Prime, dst, _ []uint64) { p.Sub(dst, a[0], b[0]) },
			"Mul":      func(p *Prime, dst, _ []uint64) { p.Mul(dst, a[0], b[0]) },
			"Scale":    func(p *Prime, dst, _ []uint64) { p.Scale(dst, a[0], c) },
			"Dot of 1": func(p *Prime, dst, _ []uint64) { p.Dot(dst, lazy[:1], b[:1]) },
			"Dot":      func(p *Prime, dst, _ []uint64) { p.Dot(dst, lazy, b) },
			"DotTwo":   func(p *Prime, dst, dst1 []uint64) { p.DotTwo(dst, dst1, lazy, b, b1) },
			"DotTwoRepeated": func(p *Prime, dst, dst1 []uint64) {
				p.DotTwoRepeated(dst, dst1, repeated, b, b1)
			},
			"Combine": func(p *Prime, dst, _ []uint64) {
				by := []uint64{1, c, q - 1, 0, q - 1, q - 2, c, q - 1, q - 1}
				p.Combine(dst, a, by)
				p.Combine(dst, [][]uint64{a[1], dst}, by[1:3])
			},
			"SubScale":    func(p *Prime, dst, _ []uint64) { p.SubScale(dst, a[0], lazy[0], c) },
			"SubScaleAdd": func(p *Prime, dst, _ []uint64) { p.SubScaleAdd(dst, a[0], lazy[0], c, b[0]) },
		} {
			do(got, dst, second)
			do(want, expected, expectedToo)
			equal(t, name, dst, expected)
			if strings.HasPrefix(name, "DotTwo") {
				equal(t, name, second, expectedToo)
			}
		}
		if !intact() || !intactToo() {
			t.Error("words beside the vector were changed")
		}
	})
}

// TestChangeOfBasis carries integers from bases of one and more primes to each prime.
func TestChangeOfBasis(t *testing.T) {
	const logN = 10
	sources := testPrimes(t, logN)
	overPaths(t, logN, func(t *testing.T, got, want *Prime, rng *rand.Rand) {
		n := 5 * Lanes
		for _, from := range sources {
			src := fill(make([]uint64, n), from, rng)
			dst, expected := make([]uint64, n), make([]uint64, n)
			for _, edge := range []uint64{from / 2, from/2 + 1, 0, from} {
				got.Centre(dst, src, from, edge)
				want.Centre(expected, src, from, edge)
				equal(t, "Centre", dst, expected)
			}
		}
		for count := 1; count <= len(sources); count++ {
			var results [2][]uint64
			x := make([][]uint64, count)
			for i := range x {
				x[i] = fill(make([]uint64, n), sources[i], rng)
			}
			for side, p := range []*Prime{got, want} {
				path := []Path{pathOf(got), byHand}[side]
				var primes []*Prime
				for _, q := range sources[:count] {
					primes = append(primes, primeOn(t, path, q, logN))
				}
				basis, err := NewBasis(primes)
				if err != nil {
					t.Fatal(err)
				}
				y, v := make([][]uint64, count), make([]uint64, n)
				for i := range y {
					y[i] = make([]uint64, n)
				}
				basis.Split(y, v, x)
				results[side] = make([]uint64, n)
				basis.To(p).Apply(results[side], y, v)
				results[side] = append(results[side], v...)
			}
			equal(t, fmt.Sprintf("basis of %d", count), results[0], results[1])
		}
	})
}

// pathOf tells which path a prime was made for.
func pathOf(p *Prime) Path {
	for _, path := range Paths() {
		if fmt.Sprintf("%T", p.do) == "*kernel."+string(path) {
			return path
		}
	}
	return Portable
}

func TestAutomorphism(t *testing.T) {
	const logN = 10
	q := testPrimes(t, logN)[0]
	p, err := NewPrime(Portable, q, logN)
	if err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for _, g := range []uint64{1, 5, 25, 2<<logN - 1, rns.GaloisElement(logN, -1), 3, 7} {
		a, err := NewAutomorphism(logN, g)
		if err != nil {
			t.Fatal(err)
		}
		src := fill(make([]uint64, 1<<logN), q, rng)
		want, err := p.modulus.Automorphism(src, g)
		if err != nil {
			t.Fatal(err)
		}
		got := make([]uint64, len(src))
		p.Forward(src, src)
		a.Apply(got, src)
		p.Inverse(got, got)
		equal(t, fmt.Sprint("automorphism ", g), got, want)
	}
}

// widestPrimes returns the greatest primes that there may be.
func widestPrimes(logN, count int) []uint64 {
	var primes []uint64
	for q := uint64(1)<<PrimeBits + 1; len(primes) < count; {
		if q -= 2 << logN; rns.IsNTTPrime(q, logN) {
			primes = append(primes, q)
		}
	}
	return primes
}

func TestDetect(t *testing.T) {
	neon := Portable
	if runtime.GOARCH == "arm64" {
		neon = NEON
	}
	for limit, want := range map[Path]Path{
		"": Paths()[0], IFMA: Paths()[0], NEON: neon, Portable: Portable, "sve": "",
	} {
		t.Setenv(PathVariable, string(limit))
		if got, err := Detect(); got != want || (err != nil) != (want == "") {
			t.Errorf("%s=%s: got %q, %v; want %q", PathVariable, limit, got, err, want)
		}
	}
}

package kernel

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// The fuzz targets hold every path, the portable one too, to integers of package math/big. Plain
// test runs take the seeds, in which edge values are frequent.

// fuzzLogN is the ring degree of the targets, the least there is.
const fuzzLogN = minLogDegree

// fuzzWords is the length of element-wise vectors: an odd number of blocks.
const fuzzWords = 3 * Lanes

// source reads numbers from fuzz data, over and over again.
type source struct {
	data []byte
	at   int
}

func (s *source) byte() byte {
	if len(s.data) == 0 {
		return 0
	}
	b := s.data[s.at%len(s.data)]
	s.at++
	return b
}

// below returns a number below a bound. A small first byte picks one of the edges, so that a few
// bytes of data reach them.
func (s *source) below(bound uint64) uint64 {
	edges := []uint64{
		0, 1, bound - 1, bound - 2, bound / 2, bound/2 + 1, bound/2 - 1, bound / 4,
		1 << 26, 1<<26 - 1, 1 << 32, 1<<32 - 1, 1<<bits.Len64(bound-1)>>1 - 1,
		1 << bits.Len64(bound-1) >> 1,
	}
	first := s.byte()
	if int(first) < len(edges) {
		return edges[first] % bound
	}
	word := [8]byte{first}
	for i := 1; i < len(word); i++ {
		word[i] = s.byte()
	}
	return binary.LittleEndian.Uint64(word[:]) % bound
}

func (s *source) vector(n int, bound uint64) []uint64 {
	v := make([]uint64, n)
	for i := range v {
		v[i] = s.below(bound)
	}
	return v
}

func (s *source) vectors(count int, bound uint64) [][]uint64 {
	v := make([][]uint64, count)
	for i := range v {
		v[i] = s.vector(fuzzWords, bound)
	}
	return v
}

// seeds are data that show every edge next to every other, and random ones.
func seeds() [][]byte {
	var edges, mixed []byte
	for step := range byte(13) {
		for i := range byte(14) {
			edges = append(edges, (i*(step+1))%14)
		}
	}
	rng := rand.New(rand.NewPCG(3, 4))
	for range 997 {
		mixed = append(mixed, byte(rng.Uint32()))
	}
	return [][]byte{{0}, {2}, {2, 0, 5}, {3, 2}, edges, append(slices.Clone(edges), mixed...), mixed}
}

// fuzzModuli are the primes of the targets: also small ones, which no parameter set has. Operands
// hold large multiples of those.
func fuzzModuli(f *testing.F) []uint64 {
	f.Helper()
	moduli := testPrimes(f, fuzzLogN)
	for _, width := range []int{14, 21, 27} {
		some, err := rns.PrimesBelow(width, fuzzLogN, 1)
		if err != nil {
			f.Fatal(err)
		}
		moduli = append(moduli, some...)
	}
	return moduli
}

// fuzzPrimes runs a target on every path for a prime that the fuzzer picks.
func fuzzPrimes(f *testing.F, test func(t *testing.T, p *Prime, in *source)) {
	f.Helper()
	moduli := fuzzModuli(f)
	primes := map[Path][]*Prime{}
	for _, path := range Paths() {
		for _, q := range moduli {
			p, err := NewPrime(path, q, fuzzLogN)
			if err != nil {
				f.Fatal(err)
			}
			primes[path] = append(primes[path], p)
		}
	}
	for i := range moduli {
		for _, data := range seeds() {
			f.Add(uint8(i), data)
		}
	}
	f.Fuzz(func(t *testing.T, pick uint8, data []byte) {
		for _, path := range Paths() {
			test(t, primes[path][int(pick)%len(moduli)], &source{data: data})
		}
	})
}

func integer(x uint64) *big.Int { return new(big.Int).SetUint64(x) }

func product(x, y uint64) *big.Int { return new(big.Int).Mul(integer(x), integer(y)) }

// agree fails the test unless every entry is what want returns, reduced.
func agree(t *testing.T, what string, p *Prime, got []uint64, want func(i int) *big.Int) {
	t.Helper()
	q := integer(p.modulus.Value())
	for i, x := range got {
		if w := want(i); w.Mod(w, q).Uint64() != x {
			t.Fatalf("%s on path %s modulo %d: entry %d is %d instead of %d", what, pathOf(p), q, i, x, w)
		}
	}
}

// fuzzSum is the target of Add and Sub, which differ in what they do with the second operand.
func fuzzSum(f *testing.F, what string, do func(p *Prime, dst, a, b []uint64),
	want func(z, x, y *big.Int) *big.Int,
) {
	f.Helper()
	fuzzPrimes(f, func(t *testing.T, p *Prime, in *source) {
		q := p.modulus.Value()
		a, b := in.vector(fuzzWords, q), in.vector(fuzzWords, q)
		dst := make([]uint64, fuzzWords)
		expected := func(i int) *big.Int { return want(new(big.Int), integer(a[i]), integer(b[i])) }
		do(p, dst, a, b)
		agree(t, what, p, dst, expected)
		copy(dst, a)
		do(p, dst, dst, b)
		agree(t, what+" to the first operand", p, dst, expected)
		copy(dst, b)
		do(p, dst, a, dst)
		agree(t, what+" to the second operand", p, dst, expected)
	})
}

func FuzzAdd(f *testing.F) { fuzzSum(f, "Add", (*Prime).Add, (*big.Int).Add) }

func FuzzSub(f *testing.F) { fuzzSum(f, "Sub", (*Prime).Sub, (*big.Int).Sub) }

func FuzzMul(f *testing.F) { fuzzSum(f, "Mul", (*Prime).Mul, (*big.Int).Mul) }

func FuzzScale(f *testing.F) {
	fuzzPrimes(f, func(t *testing.T, p *Prime, in *source) {
		q := p.modulus.Value()
		c, a := in.below(q), in.vector(fuzzWords, q)
		dst := make([]uint64, fuzzWords)
		p.Scale(dst, a, c)
		agree(t, "Scale", p, dst, func(i int) *big.Int { return product(a[i], c) })
		p.Scale(dst, dst, c)
		agree(t, "Scale in place", p, dst, func(i int) *big.Int {
			return new(big.Int).Mul(product(a[i], c), integer(c))
		})
	})
}

// inner is the inner product at one position.
func inner(a, b [][]uint64, i int) *big.Int {
	sum := new(big.Int)
	for k := range a {
		sum.Add(sum, product(a[k][i], b[k][i]))
	}
	return sum
}

func FuzzDot(f *testing.F) {
	fuzzPrimes(f, func(t *testing.T, p *Prime, in *source) {
		terms := 1 + int(in.below(TermsMax))
		a, b := in.vectors(terms, 1<<LazyBits), in.vectors(terms, p.modulus.Value())
		want := make([]*big.Int, fuzzWords)
		for i := range want {
			want[i] = inner(a, b, i)
		}
		expected := func(i int) *big.Int { return new(big.Int).Set(want[i]) }
		dst, what := make([]uint64, fuzzWords), fmt.Sprintf("Dot of %d", terms)
		p.Dot(dst, a, b)
		agree(t, what, p, dst, expected)
		// The destination may be any of the operands.
		own := slices.Clone(a)
		last := int(in.below(uint64(terms)))
		own[last] = slices.Clone(a[last])
		p.Dot(own[last], own, b)
		agree(t, fmt.Sprintf("%s to left operand %d", what, last), p, own[last], expected)
		p.Dot(b[last], a, b)
		agree(t, fmt.Sprintf("%s to right operand %d", what, last), p, b[last], expected)
	})
}

func FuzzDotTwo(f *testing.F) {
	fuzzPrimes(f, func(t *testing.T, p *Prime, in *source) {
		terms, q := 1+int(in.below(TermsMax)), p.modulus.Value()
		a, b0, b1 := in.vectors(terms, 1<<LazyBits), in.vectors(terms, q), in.vectors(terms, q)
		dst0, dst1 := make([]uint64, fuzzWords), make([]uint64, fuzzWords)
		p.DotTwo(dst0, dst1, a, b0, b1)
		what := fmt.Sprintf("DotTwo of %d", terms)
		agree(t, what+", first", p, dst0, func(i int) *big.Int { return inner(a, b0, i) })
		agree(t, what+", second", p, dst1, func(i int) *big.Int { return inner(a, b1, i) })
		repeated := make([][]uint64, terms)
		for k, v := range a {
			repeated[k], a[k] = v[:fuzzWords/Repeats], make([]uint64, fuzzWords)
			for i := range a[k] {
				a[k][i] = repeated[k][i/Repeats]
			}
		}
		p.DotTwoRepeated(dst0, dst1, repeated, b0, b1)
		agree(t, what+" repeated, first", p, dst0, func(i int) *big.Int { return inner(a, b0, i) })
		agree(t, what+" repeated, second", p, dst1, func(i int) *big.Int { return inner(a, b1, i) })
	})
}

// fuzzDifference is the target of SubScale and SubScaleAdd, which with d = 0 are the same.
func fuzzDifference(f *testing.F, what string, do func(p *Prime, dst, a, b []uint64, c uint64,
	d []uint64), withTerm bool,
) {
	f.Helper()
	fuzzPrimes(f, func(t *testing.T, p *Prime, in *source) {
		q := p.modulus.Value()
		c, a := in.below(q), in.vector(fuzzWords, q)
		b, d := in.vector(fuzzWords, 1<<LazyBits), make([]uint64, fuzzWords)
		if withTerm {
			d = in.vector(fuzzWords, q)
		}
		want := func(i int) *big.Int {
			x := new(big.Int).Sub(integer(a[i]), integer(b[i]))
			return x.Mul(x, integer(c)).Add(x, integer(d[i]))
		}
		dst := make([]uint64, fuzzWords)
		do(p, dst, a, b, c, d)
		agree(t, what, p, dst, want)
		copy(dst, b)
		do(p, dst, a, dst, c, d)
		agree(t, what+" to the second operand", p, dst, want)
		copy(dst, d)
		do(p, dst, a, b, c, dst)
		agree(t, what+" to the term", p, dst, want)
		copy(dst, a)
		do(p, dst, dst, b, c, d)
		agree(t, what+" to the first operand", p, dst, want)
	})
}

func FuzzSubScale(f *testing.F) {
	fuzzDifference(f, "SubScale", func(p *Prime, dst, a, b []uint64, c uint64, _ []uint64) {
		p.SubScale(dst, a, b, c)
	}, false)
}

func FuzzSubScaleAdd(f *testing.F) { fuzzDifference(f, "SubScaleAdd", (*Prime).SubScaleAdd, true) }

func FuzzCentre(f *testing.F) {
	fuzzPrimes(f, func(t *testing.T, p *Prime, in *source) {
		from := 1 + in.below(1<<PrimeBits-1)
		edge, src := in.below(from+1), in.vector(fuzzWords, from)
		copy(src, []uint64{edge % from, (edge + from - 1) % from, (edge + 1) % from})
		dst := make([]uint64, fuzzWords)
		p.Centre(dst, src, from, edge)
		what := fmt.Sprintf("Centre from %d at %d", from, edge)
		want := func(i int) *big.Int {
			x := integer(src[i])
			if src[i] >= edge {
				x.Sub(x, integer(from))
			}
			return x
		}
		agree(t, what, p, dst, want)
		copy(dst, src)
		p.Centre(dst, dst, from, edge)
		agree(t, what+" in place", p, dst, want)
	})
}

// FuzzForwardCentred compares the fused call with its two steps, which have targets of their own.
func FuzzForwardCentred(f *testing.F) {
	const n = 1 << fuzzLogN
	fuzzPrimes(f, func(t *testing.T, p *Prime, in *source) {
		from := 1 + in.below(1<<PrimeBits-1)
		edge, src := in.below(from+1), in.vector(n, from)
		copy(src, []uint64{edge % from, (edge + from - 1) % from, (edge + 1) % from})
		want := make([]uint64, n)
		p.Centre(want, src, from, edge)
		p.Forward(want, want)
		p.ForwardCentred(src, src, from, edge, want[:in.below(n)])
		equalLazy(t, fmt.Sprintf("from %d at %d on path %s", from, edge, pathOf(p)), p, src, want)
	})
}

// rootPowers returns the powers 0 to 2N-1 of the root that transforms evaluate at.
func rootPowers(t testing.TB, q uint64) (*rns.Table, []*big.Int) {
	t.Helper()
	m, err := rns.NewModulus(q)
	if err != nil {
		t.Fatal(err)
	}
	table, err := rns.NewTable(m, fuzzLogN)
	if err != nil {
		t.Fatal(err)
	}
	powers := []*big.Int{big.NewInt(1)}
	for i := range 2<<fuzzLogN - 1 {
		next := new(big.Int).Mul(powers[i], integer(table.Psi()))
		powers = append(powers, next.Mod(next, integer(q)))
	}
	return table, powers
}

// evaluate returns the sum of coefficients times powers of psi^exponent.
func evaluate(coeffs []uint64, exponent int, powers []*big.Int) *big.Int {
	sum, term := new(big.Int), new(big.Int)
	for k, c := range coeffs {
		if c != 0 {
			sum.Add(sum, term.Mul(integer(c), powers[exponent*k%len(powers)]))
		}
	}
	return sum
}

// FuzzTransforms compares all values of a polynomial of few terms and some values of one of many
// with sums of powers; both must come back from Inverse.
func FuzzTransforms(f *testing.F) {
	const n = 1 << fuzzLogN
	powers, tables := map[uint64][]*big.Int{}, map[uint64]*rns.Table{}
	for _, q := range fuzzModuli(f) {
		tables[q], powers[q] = rootPowers(f, q)
	}
	fuzzPrimes(f, func(t *testing.T, p *Prime, in *source) {
		q := p.modulus.Value()
		sparse := make([]uint64, n)
		for range 3 {
			sparse[in.below(n)] = in.below(q)
		}
		for what, src := range map[string][]uint64{"sparse": sparse, "dense": in.vector(n, q)} {
			dst, lazy, back := make([]uint64, n), slices.Clone(src), make([]uint64, n)
			p.Forward(dst, src)
			p.ForwardLazy(lazy, lazy)
			p.Inverse(back, dst)
			equal(t, fmt.Sprintf("Inverse of Forward, %s, on path %s", what, pathOf(p)), back, src)
			for i, x := range lazy {
				if x>>LazyBits != 0 || x%q != dst[i] {
					t.Fatalf("ForwardLazy of %s on path %s: entry %d is %d, Forward's %d", what,
						pathOf(p), i, x, dst[i])
				}
			}
			for i := 0; i < n; i++ {
				if what == "dense" {
					i += int(in.below(n / 4))
				}
				if i >= n {
					break
				}
				want := evaluate(src, tables[q].Exponent(i), powers[q])
				if want.Mod(want, integer(q)).Uint64() != dst[i] {
					t.Fatalf("Forward of %s on path %s modulo %d: entry %d is %d instead of %d", what,
						pathOf(p), q, i, dst[i], want)
				}
			}
		}
	})
}

// FuzzAutomorphism holds the permutation to its definition: what was the value at psi^(e*g) becomes
// the value at psi^e.
func FuzzAutomorphism(f *testing.F) {
	for logN := range uint8(maxLogDegree - minLogDegree + 1) {
		for _, g := range []uint32{0, 1, 2, 12, 1<<16 - 1, 1<<17 - 1} {
			f.Add(logN, g)
		}
	}
	f.Fuzz(func(t *testing.T, degree uint8, half uint32) {
		logN := minLogDegree + int(degree)%(maxLogDegree-minLogDegree+1)
		g := (2*uint64(half) + 1) & (2<<logN - 1)
		a, err := NewAutomorphism(logN, g)
		if err != nil {
			t.Fatal(err)
		}
		src, dst := make([]uint64, 1<<logN), make([]uint64, 1<<logN)
		exponent := func(i int) uint64 { return 2*(bits.Reverse64(uint64(i))>>(64-logN)) + 1 }
		for i := range src {
			src[i] = exponent(i)<<33 | exponent(i) // both halves must move
		}
		for _, a.path = range Paths() {
			clear(dst)
			a.Apply(dst, src)
			for i, x := range dst {
				if want := exponent(i) * g & (2<<logN - 1); x != want<<33|want {
					t.Fatalf("X -> X^%d, degree 2^%d, path %s: position %d holds %#x instead of power %d",
						g, logN, a.path, i, x, want)
				}
			}
		}
	})
}

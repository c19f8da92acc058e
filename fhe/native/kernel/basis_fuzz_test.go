package kernel

import (
	"fmt"
	"math/big"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// basisPrimes returns as many primes as a basis may have, of two widths in turn.
func basisPrimes(f *testing.F) []uint64 {
	f.Helper()
	var primes []uint64
	for _, width := range []int{PrimeBits, 41} {
		some, err := rns.PrimesBelow(width, fuzzLogN, BasisMax/2)
		if err != nil {
			f.Fatal(err)
		}
		for i, q := range some {
			primes = slices.Insert(primes, min(2*i, len(primes)), q)
		}
	}
	return primes
}

// nearMultiple returns an integer in [0, d) that is next to 0 or to d: by how much, as a power of
// two, the source decides. Up to 2^-53 of d the estimate can miss, up to 2^-40 a path may have to
// look twice.
func nearMultiple(d *big.Int, in *source) *big.Int {
	shift := uint(33 + in.below(25))
	x := new(big.Int).Mul(d, integer(in.below(1<<50)))
	x.Rsh(x, 50+shift)
	if in.byte()&1 == 0 {
		x.Sub(d, x).Sub(x, big.NewInt(1))
	}
	return x
}

// quotient is the estimate by the recipe in software floats of 53 bits, which round as float64 does
// and which no compiler fuses.
func quotient(y, q []uint64) uint64 {
	float := func(x uint64) *big.Float { return new(big.Float).SetPrec(53).SetUint64(x) }
	sum := float(0)
	for i := range y {
		part := new(big.Float).SetPrec(53).Quo(float(y[i]), float(q[i]))
		sum.Add(sum, part)
	}
	v, _ := sum.Uint64()
	return v
}

// FuzzBasis carries integers, many of them next to where the estimate of the quotient jumps, from
// up to [BasisMax] primes to another one.
func FuzzBasis(f *testing.F) {
	sources := basisPrimes(f)
	target := fuzzModuli(f)
	primes := map[Path][]*Prime{}
	for _, path := range Paths() {
		for _, q := range slices.Concat(sources, target) {
			p, err := NewPrime(path, q, fuzzLogN)
			if err != nil {
				f.Fatal(err)
			}
			primes[path] = append(primes[path], p)
		}
	}
	for _, count := range []uint8{1, 2, 3, 4, 6, 7, 17, BasisMax} {
		for _, data := range seeds() {
			f.Add(count-1, count, data)
		}
	}
	f.Fuzz(func(t *testing.T, count, to uint8, data []byte) {
		from := 1 + int(count)%BasisMax
		for path, all := range primes {
			p := all[BasisMax+int(to)%len(target)]
			in := &source{data: data}
			checkBasis(t, fmt.Sprintf("%d primes on path %s", from, path), all[:from], p, in)
		}
	})
}

// fillBasis changes two of three coefficients: one becomes an integer next to where the estimate
// jumps, the other one whose parts y are edge values.
func fillBasis(x [][]uint64, moduli []uint64, d *big.Int, in *source) {
	half := new(big.Int).Rsh(d, 1)
	for j := range x[0] {
		var shifted *big.Int
		switch j % 3 {
		case 0:
			shifted = nearMultiple(d, in)
		case 1:
			shifted = new(big.Int)
			for _, q := range moduli {
				part := new(big.Int).Div(d, integer(q))
				shifted.Add(shifted, part.Mul(part, integer(in.below(q))))
			}
		default:
			continue
		}
		shifted.Sub(shifted, half)
		for i, q := range moduli {
			x[i][j] = new(big.Int).Mod(shifted, integer(q)).Uint64()
		}
	}
}

func checkBasis(t *testing.T, what string, from []*Prime, to *Prime, in *source) {
	t.Helper()
	d, moduli := big.NewInt(1), make([]uint64, len(from))
	x, y := make([][]uint64, len(from)), make([][]uint64, len(from))
	for i, p := range from {
		moduli[i] = p.modulus.Value()
		d.Mul(d, integer(moduli[i]))
		x[i], y[i] = in.vector(fuzzWords, moduli[i]), make([]uint64, fuzzWords)
	}
	half := new(big.Int).Rsh(d, 1)
	fillBasis(x, moduli, d, in)
	basis, err := NewBasis(from)
	if err != nil {
		t.Fatal(err)
	}
	v, dst := make([]uint64, fuzzWords), make([]uint64, fuzzWords)
	basis.Split(y, v, x)
	basis.To(to).Apply(dst, y, v)
	parts := make([]*big.Int, len(from))
	for i, q := range moduli {
		parts[i] = new(big.Int).Div(d, integer(q))
		inverse := new(big.Int).ModInverse(parts[i], integer(q))
		agree(t, fmt.Sprintf("Split of %s, limb %d", what, i), from[i], y[i], func(j int) *big.Int {
			shifted := new(big.Int).Add(integer(x[i][j]), half)
			return shifted.Mul(shifted, inverse)
		})
	}
	at := make([]uint64, len(from))
	for j, got := range v {
		for i := range y {
			at[i] = y[i][j]
		}
		if want := quotient(at, moduli); got != want {
			t.Fatalf("Split of %s: quotient %d is %d instead of %d", what, j, got, want)
		}
	}
	agree(t, "Apply of "+what, to, dst, func(j int) *big.Int {
		sum := new(big.Int).Neg(half)
		for i := range y {
			sum.Add(sum, new(big.Int).Mul(integer(y[i][j]), parts[i]))
		}
		return sum.Sub(sum, new(big.Int).Mul(integer(v[j]), d))
	})
	checkConvertedTransform(t, what, basis.To(to), y, v, dst)
	// Results may take the place of operands.
	basis.Split(x, v, x)
	for i := range x {
		equal(t, "Split in place of "+what, x[i], y[i])
	}
	last := len(y) - 1
	basis.To(to).Apply(x[last], x, v)
	equal(t, "Apply of "+what+" in place", x[last], dst)
	basis.To(to).Apply(v, y, v)
	equal(t, "Apply of "+what+" to the quotients", v, dst)
}

// checkConvertedTransform repeats the operands and the result of Apply up to the ring degree, and
// compares Conversion.Forward with the transform of that result.
func checkConvertedTransform(t *testing.T, what string, c *Conversion, y [][]uint64,
	v, applied []uint64,
) {
	t.Helper()
	n := 1 << c.to.logN
	long := func(x []uint64) []uint64 { return slices.Repeat(x, n/len(x)+1)[:n] }
	var parts [][]uint64
	for _, part := range y {
		parts = append(parts, long(part))
	}
	want := long(applied)
	c.to.Forward(want, want)
	c.Forward(parts[0], parts, long(v), want)
	equalLazy(t, "Forward of "+what, c.to, parts[0], want)
}

package rns_test

import (
	"errors"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// randomRadix returns up to seven primes of mixed sizes, as a Radix and as the reference.
func randomRadix(t *testing.T, random *rand.Rand) (*rns.Radix, *rns.Basis) {
	t.Helper()
	var primes []uint64
	var moduli []rns.Modulus
	for _, size := range random.Perm(45)[:1+random.IntN(7)] {
		q := 1<<(size+16) + random.Uint64N(1<<(size+15)) | 1
		for !rns.IsPrime(q) {
			q += 2
		}
		m, err := rns.NewModulus(q)
		if err != nil {
			t.Fatal(err)
		}
		primes, moduli = append(primes, q), append(moduli, m)
	}

	radix, err := rns.NewRadix(moduli)
	if err != nil {
		t.Fatal(err)
	}
	basis, err := rns.NewBasis(primes)
	if err != nil {
		t.Fatal(err)
	}
	return radix, basis
}

// centredIntegers returns the extremes of a basis, powers of two with their neighbours, and random
// integers of all lengths.
func centredIntegers(random *rand.Rand, product *big.Int) []*big.Int {
	half := new(big.Int).Rsh(product, 1)
	list := []*big.Int{half}
	for length := range half.BitLen() {
		power, x := new(big.Int).Lsh(big.NewInt(1), uint(length)), new(big.Int)
		for bit := range length {
			x.SetBit(x, bit, random.UintN(2))
		}
		list = append(list, x, power, new(big.Int).Sub(power, big.NewInt(1)))
	}

	for _, x := range list {
		list = append(list, new(big.Int).Neg(x))
	}
	return list
}

func polynomials(count, n int) [][]int64 {
	out := make([][]int64, count)
	for i := range out {
		out[i] = make([]int64, n)
	}
	return out
}

func TestRadixDigits(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 40 {
		radix, basis := randomRadix(t, random)
		want := centredIntegers(random, radix.Weight(basis.Len()))
		digits := polynomials(basis.Len(), len(want))
		radix.Digits(digits, basis.DecomposePoly(want))

		for at, x := range want {
			sum := new(big.Int)
			for i, q := range basis.Primes() {
				digit := digits[i][at]
				if uint64(max(digit, -digit)) > q/2 {
					t.Fatalf("%v has the digit %d for the prime %d", x, digit, q)
				}
				sum.Add(sum, new(big.Int).Mul(big.NewInt(digit), radix.Weight(i)))
			}
			if sum.Cmp(x) != 0 {
				t.Fatalf("modulo %v, the digits of %v make %v", basis.Primes(), x, sum)
			}
		}
	}
}

// balancedParts cuts an integer with big arithmetic, and reports whether the last part fits.
func balancedParts(x *big.Int, count, width int) (parts []int64, fits bool) {
	rest, half := new(big.Int).Set(x), big.NewInt(1<<(width-1))
	for range count - 1 {
		var part big.Int
		rest.DivMod(rest.Add(rest, half), big.NewInt(1<<width), &part)
		parts = append(parts, part.Int64()-half.Int64())
	}
	return append(parts, rest.Int64()), rest.IsInt64()
}

func TestRadixParts(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 40 {
		radix, basis := randomRadix(t, random)
		count, width := 1+random.IntN(8), []int{48, 32, 7}[random.IntN(3)]

		var fitting []*big.Int
		for _, x := range centredIntegers(random, radix.Weight(basis.Len())) {
			if _, fits := balancedParts(x, count, width); fits {
				fitting = append(fitting, x)
			} else if radix.Parts(polynomials(count, 1), basis.DecomposePoly([]*big.Int{x}), width) {
				t.Fatalf("%v fits %d parts of %d bits", x, count, width)
			}
		}

		got := polynomials(count, len(fitting))
		if !radix.Parts(got, basis.DecomposePoly(fitting), width) {
			t.Fatalf("modulo %v, integers do not fit %d parts of %d bits", basis.Primes(), count, width)
		}
		for at, x := range fitting {
			want, _ := balancedParts(x, count, width)
			for k := range want {
				if got[k][at] != want[k] {
					t.Fatalf("part %d of %v is %d, want %d", k, x, got[k][at], want[k])
				}
			}
		}
	}
}

func TestRadixNeedsDistinctPrimes(t *testing.T) {
	m, err := rns.NewModulus(12289)
	if err != nil {
		t.Fatal(err)
	}
	for _, moduli := range [][]rns.Modulus{nil, {m, m}} {
		if _, err := rns.NewRadix(moduli); !errors.Is(err, rns.ErrBasis) {
			t.Errorf("%d moduli: %v", len(moduli), err)
		}
	}
}

package kernel

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestInvariantTransforms compares every path with the plain transform of twice the degree.
func TestInvariantTransforms(t *testing.T) {
	for _, logN := range []int{10, 11, 14} {
		primes := append(testPrimes(t, logN+1), 17592182833153, 2147352577)
		if logN == 14 {
			primes = slices.Delete(primes, 1, len(primes)-2)
		}
		for _, q := range primes {
			whole := primeOn(t, byHand, q, logN+1)
			for _, path := range Paths() {
				t.Run(fmt.Sprintf("%s/%d/%d", path, logN, q), func(t *testing.T) {
					p, err := NewInvariantPrime(path, q, logN)
					if err != nil {
						t.Fatal(err)
					}
					compareInvariant(t, p, whole, slices.Repeat([]uint64{q - 1}, 1<<logN))
					compareInvariant(t, p, whole, fill(make([]uint64, 1<<logN), q, rand.New(rand.NewPCG(q, 1))))
				})
			}
		}
	}
}

func compareInvariant(t *testing.T, p, whole *Prime, src []uint64) {
	t.Helper()
	n, q := len(src), p.modulus.Value()
	want := slices.Concat(src, make([]uint64, n))
	for j := 1; j < n; j++ {
		want[2*n-j] = p.modulus.Neg(src[j])
	}
	whole.Forward(want, want)
	want = want[:n]
	got, intact := vector(n)
	p.Forward(got, src)
	equal(t, "Forward", got, want)
	p.Inverse(got, got)
	equal(t, "Inverse in place", got, src)
	p.ForwardLazy(got, got)
	equalLazy(t, "ForwardLazy in place", p, got, want)
	p.ForwardCentred(got, src, q, q/2, want)
	equalLazy(t, "ForwardCentred", p, got, want)
	clear(got)
	p.Inverse(got, want)
	equal(t, "Inverse", got, src)
	if !intact() {
		t.Error("words beside the vector were changed")
	}
}

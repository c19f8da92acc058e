package opening

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
	"golang.org/x/sys/cpu"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// arithmetics returns the constructors of the arithmetics that this processor has.
func arithmetics() map[string]constructor {
	all := map[string]constructor{"portable": newPortableArithmetic}
	if hasIFMA() {
		all["ifma"] = newIFMAArithmetic
	}
	if cpu.X86.HasAVX2 {
		all["avx2"] = func(inputs []bn254.G1Affine) arithmetic {
			return newAVX2Arithmetic(limbPointsOf(inputs))
		}
	}
	return all
}

func (n *narrow) integer() *big.Int {
	x := new(big.Int)
	for i, limb := range n {
		x.Add(x, new(big.Int).Lsh(big.NewInt(int64(limb)), uint(i*narrowBits)))
	}
	return x
}

// topRange returns the least and the greatest highest limb of a number between -p/8 and 5p/4.
func topRange() (least, greatest int32) {
	top := int32(new(big.Int).Rsh(fp.Modulus(), (narrowLimbs-1)*narrowBits).Int64())
	return -top / 8, top + top/4 - 1
}

// extremeLimbs returns a number each of whose limbs is at one of its bounds. In half of the numbers
// all lower limbs are equal.
func extremeLimbs(r *rand.Rand) (n narrow) {
	pattern := []uint32{0, ^uint32(0), r.Uint32(), r.Uint32()}[r.IntN(4)]
	for i := range n {
		n[i] = int32(pattern>>i&1) * narrowMask
	}
	least, greatest := topRange()
	n[narrowLimbs-1] = []int32{least, -1, 0, greatest}[r.IntN(4)]
	return n
}

func TestNarrowIsMontgomeryForm(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		n := extremeLimbs(r)
		e := n.element()
		want := e.BigInt(new(big.Int))
		want.Lsh(want, narrowLimbs*narrowBits).Mod(want, fp.Modulus())
		back := narrowOf(e)
		if got := n.integer(); got.Mod(got, fp.Modulus()).Cmp(want) != 0 {
			t.Fatalf("%x is read as %v", n, &e)
		}
		if back.integer().Cmp(want) != 0 {
			t.Fatalf("%v is written as %x", &e, back)
		}
	}
}

// TestAVX2LimbsAtBounds adds operands that are not the least residues, as earlier sums may be, and
// checks that the sums are within the same bounds.
func TestAVX2LimbsAtBounds(t *testing.T) {
	if !cpu.X86.HasAVX2 {
		t.Skip("the processor has no AVX2")
	}
	r := rand.New(rand.NewPCG(3, 4))
	inputs := make([]limbPoint, 256)
	for i := range inputs {
		inputs[i] = joinLimbs(extremeLimbs(r), extremeLimbs(r))
	}
	a := newAVX2Arithmetic(inputs)
	a.reserve(additionsMax)
	least, greatest := topRange()
	for range 4 {
		checkSums(t, a, 0, randomPairs(r, a, len(inputs), additionsMax))
		for _, sum := range a.sums[:additionsMax] {
			x, y := sum.split()
			for _, n := range []narrow{x, y} {
				for i, limb := range n {
					top := i == narrowLimbs-1
					if top && (limb < least || limb > greatest) || !top && limb&^narrowMask != 0 {
						t.Fatalf("limb %d of %x is out of bounds", i, n)
					}
				}
			}
		}
	}
}

// TestAVX2SeesEveryFormOfZero adds points whose abscissas differ by p.
func TestAVX2SeesEveryFormOfZero(t *testing.T) {
	if !cpu.X86.HasAVX2 {
		t.Skip("the processor has no AVX2")
	}
	var prime narrow
	for i := range prime {
		prime[i] = int32(new(big.Int).Rsh(fp.Modulus(), uint(i*narrowBits)).Uint64() & narrowMask)
	}
	a := newAVX2Arithmetic([]limbPoint{joinLimbs(narrow{}, narrow{1}), joinLimbs(prime, narrow{2})})
	a.reserve(1)
	for i := range 2 {
		if a.add(0, withSpare([]pair{{inputPlace(i), inputPlace(1 - i)}})) {
			t.Errorf("order %d: a multiple of p was inverted", i)
		}
	}
}

// TestAVX2KernelsNeedNoAVX512 guards against avo's allocator, which takes the sixteen registers of
// AVX-512 when it runs out of others.
func TestAVX2KernelsNeedNoAVX512(t *testing.T) {
	source, err := os.ReadFile("kernels_amd64.s")
	if err != nil {
		t.Fatal(err)
	}
	_, kernels, found := strings.Cut(string(source), "TEXT ·avx2")
	wide := regexp.MustCompile(`\b([XY](1[6-9]|[23]\d)|[ZK]\d+)\b`).FindString(kernels)
	if !found || wide != "" {
		t.Errorf("kernels found: %t; register of AVX-512: %q", found, wide)
	}
}

func TestPathVariable(t *testing.T) {
	for _, path := range kernel.Paths() {
		t.Setenv(kernel.PathVariable, string(path))
		got := fmt.Sprintf("%T", tableArithmetic(nil)())
		if !strings.Contains(got, string(path)) {
			t.Errorf("%s=%s selects %s", kernel.PathVariable, path, got)
		}
	}
}

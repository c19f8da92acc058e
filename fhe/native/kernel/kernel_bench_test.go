package kernel

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// BenchmarkTransform times one limb on every path.
func BenchmarkTransform(b *testing.B) {
	for _, logN := range []int{12, 13, 14, 15, 16} {
		for _, path := range Paths() {
			for _, bits := range []int{0, 2, 5} { // primes of 50, 47 and 40 bits
				q := testPrimes(b, logN)[bits]
				p, err := NewPrime(path, q, logN)
				if err != nil {
					b.Fatal(err)
				}
				v := fill(make([]uint64, 1<<logN), q, rand.New(rand.NewPCG(1, 1)))
				for name, do := range map[string]func(dst, src []uint64){
					"forward": p.Forward, "lazy": p.ForwardLazy, "inverse": p.Inverse,
				} {
					out := make([]uint64, len(v))
					b.Run(fmt.Sprintf("%s/%s/%d/%d", name, path, logN, q), func(b *testing.B) {
						for b.Loop() {
							do(out, v)
						}
					})
				}
			}
		}
	}
}

// BenchmarkKernels times each kernel of the path that [Detect] chooses, for the widest primes and
// for usual ones.
func BenchmarkKernels(b *testing.B) {
	const logN, terms = 13, 4
	path, err := Detect()
	if err != nil {
		b.Fatal(err)
	}
	run := func(name string, do func()) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				do()
			}
		})
	}
	primes := testPrimes(b, logN)
	wide, p := primeOn(b, path, primes[0], logN), primeOn(b, path, primes[5], logN)
	q := p.modulus.Value()
	x := fill(make([]uint64, 1<<logN), q, rand.New(rand.NewPCG(1, 1)))
	v, dst, dst1 := slices.Repeat([][]uint64{x}, terms), slices.Clone(x), slices.Clone(x)
	basis, err := NewBasis([]*Prime{wide, p})
	if err != nil {
		b.Fatal(err)
	}
	for i, p := range []*Prime{p, wide} {
		bits, conversion := []string{"/40", "/50"}[i], basis.To(p)
		run("Forward"+bits, func() { p.Forward(dst, x) })
		run("ForwardCentred"+bits, func() { p.ForwardCentred(dst, x, q, q/2, nil) })
		run("Inverse"+bits, func() { p.Inverse(dst, x) })
		run("DotTwo"+bits, func() { p.DotTwo(dst, dst1, v, v, v) })
		run("Convert"+bits, func() { conversion.Apply(dst, v[:2], x) })
	}
	repeated, y := slices.Repeat([][]uint64{x[:len(x)/Repeats]}, terms), [][]uint64{dst, dst}
	run("DotTwoRepeated", func() { p.DotTwoRepeated(dst, dst1, repeated, v, v) })
	run("Split", func() { basis.Split(y, dst1, v[:2]) })
	run("Add", func() { p.Add(dst, x, x) })
	run("Mul", func() { p.Mul(dst, x, x) })
	run("Scale", func() { p.Scale(dst, x, q/3) })
	run("SubScaleAdd", func() { p.SubScaleAdd(dst, x, x, q/3, x) })
	run("Centre", func() { p.Centre(dst, x, q, q/2) })
	narrow, err := NewNarrow(path, 1<<NarrowBits-35)
	if err != nil {
		b.Fatal(err)
	}
	w := make([]uint32, 1<<logN)
	run("Narrow/1", func() { narrow.Dot(dst[:NarrowLanes], w, w) })
	run("Narrow/4", func() { narrow.Dot(dst[:4*NarrowLanes], w, w, w, w, w) })
}

package mask

import (
	"bytes"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// extremes returns canonical residues, most of which lie at the edges and the middle of the range.
func extremes(n int, rng *rand.Rand) []uint64 {
	edges := []uint64{0, 1, 2, q/2 - 1, q / 2, q/2 + 1, q - 2, q - 1, q - 1, q - 1}
	v := make([]uint64, n)
	for i := range v {
		if v[i] = rng.Uint64N(q); rng.IntN(4) > 0 {
			v[i] = edges[rng.IntN(len(edges))]
		}
	}
	return v
}

// bigMulAdd returns sum+x*y modulo q.
func bigMulAdd(sum uint64, x, y int64) uint64 {
	z := big.NewInt(x)
	z.Mul(z, big.NewInt(y)).Add(z, big.NewInt(int64(sum)))
	return z.Mod(z, big.NewInt(q)).Uint64()
}

func loaded(e *engine, x []uint64) []uint64 {
	x = slices.Clone(x)
	e.load(x)
	return x
}

func stored(e *engine, x []uint64) []uint64 {
	x = slices.Clone(x)
	e.store(x)
	return x
}

func TestParameters(tb *testing.T) {
	if !rns.IsNTTPrime(q, logDegree) || !rns.IsPrime(t) || qBits > must(rns.MaxLogQP(logDegree)) {
		tb.Error("a modulus is not prime, or is too wide for the ring")
	}
}

func TestScalarArithmetic(tb *testing.T) {
	rng := seeded(14)
	for v := range slices.Chunk(extremes(4000, rng), 2) {
		if got, want := mulQ(v[0], v[1]), bigMulAdd(0, int64(v[0]), int64(v[1])); got != want {
			tb.Fatalf("%d * %d = %d, want %d", v[0], v[1], got, want)
		}
		hi, lo := v[0], v[1]<<20|v[0]
		if got, want := reduceQ(hi, lo), bits.Rem64(hi, lo, q); got != want {
			tb.Fatalf("reduceQ(%d, %d) = %d, want %d", hi, lo, got, want)
		}
	}
	for _, r := range []uint32{0, 1, t / 2, t/2 + 1, t - 1} {
		for _, noise := range []int64{0, q/t/2 - 1, 1 - q/t/2} {
			if got := decode(addQ(encode(r), liftQ(noise))); got != r {
				tb.Errorf("%d with the noise %d decodes to %d", r, noise, got)
			}
		}
	}
	if centreT(t/2) != t/2 || centreT(t/2+1) != -t/2 {
		tb.Error("the middle of the range is centred wrongly")
	}
}

func TestPacking(tb *testing.T) {
	eachPath(tb, func(tb testing.TB, e *engine) {
		residues := extremes(Batch, seeded(15))
		want := append(must(rns.AppendPacked(nil, residues, q)), "untouched"...)
		got := append(make([]byte, wideBytes(Batch)), "untouched"...)
		if e.pack(got, residues); !bytes.Equal(got, want) {
			tb.Errorf("packed %x, want %x", got, want)
		}
		back := make([]uint64, Batch)
		if e.unpack(back, got) != 0 || !slices.Equal(back, residues) {
			tb.Errorf("unpacked %d, want %d", back, residues)
		}
		for at := range 2 * Batch {
			invalid := bytes.Clone(got)
			changeField(invalid, at/2, qBits, func(uint64) uint64 { return q + uint64(at%2)*(qGap-1) })
			if e.unpack(back, invalid) == 0 {
				tb.Errorf("residue %d is not canonical, and passed", at/2)
			}
		}
	})
}

func TestAddNoise(tb *testing.T) {
	eachPath(tb, func(tb testing.TB, e *engine) {
		rng := seeded(16)
		x, coins := extremes(degree, rng), extremes(degree, rng)
		got := slices.Clone(x)
		e.addNoise(got, must(rns.AppendPacked(nil, coins, q)))
		for i := range x {
			if want := bigMulAdd(x[i], 1, int64(bits.OnesCount64(coins[i]%(1<<42))-21)); got[i] != want {
				tb.Fatalf("%d with the coins %x is %d, want %d", x[i], coins[i], got[i], want)
			}
		}
	})
}

// A polynomial in Z has the same value in each run of Batch positions of the ring's transform.
func TestTransforms(tb *testing.T) {
	table := must(rns.NewTable(must(rns.NewModulus(q)), logDegree))
	eachPath(tb, func(tb testing.TB, e *engine) {
		for points := 1; points <= tileSize; points *= 2 {
			x := extremes(points*Batch, seeded(points))
			values := loaded(e, x)
			e.forward(values, points)
			got := stored(e, values)
			for _, lane := range []int{0, 5, Batch - 1} {
				poly := make([]uint64, degree)
				for i := range points {
					poly[i*degree/points] = x[i*Batch+lane]
				}
				must(0, table.Forward(poly))
				for i := range points {
					if got[i*Batch+lane] != poly[i*degree/points] {
						tb.Fatalf("value %d of %d differs", i, points)
					}
				}
			}
			if e.inverse(values, points); !slices.Equal(stored(e, values), x) {
				tb.Errorf("the inverse of %d points differs", points)
			}
		}
	})
}

func TestMulAdd(tb *testing.T) {
	eachPath(tb, func(tb testing.TB, e *engine) {
		rng := seeded(17)
		sum, want := make([]uint64, 128), make([]uint64, 128)
		for range 100 {
			x, factors := extremes(len(sum), rng), extremes(4, rng)
			e.mulAdd(sum, loaded(e, x), factors)
			for i := range want {
				want[i] = bigMulAdd(want[i], int64(x[i]), int64(factors[i/32]))
			}
		}
		if !slices.Equal(stored(e, sum), want) {
			tb.Error("the sums differ")
		}
	})
}

// TestAccumulateAtItsBounds repeats one term, so that products and rounding errors all have one
// sign. Its weights have the greatest size that five levels of split can give them.
func TestAccumulateAtItsBounds(tb *testing.T) {
	eachPath(tb, func(tb testing.TB, e *engine) {
		rng := seeded(18)
		const n = accumulateRows * termsMax
		for trial := range 200 {
			w, y := make([]uint64, n), make([]uint64, n)
			near := []uint64{q/2 - rng.Uint64N(1<<30), q/2 + 1 + rng.Uint64N(1<<30), rng.Uint64N(q)}
			for range 5 {
				for i := range y {
					y[i] = near[i/termsMax]
				}
				e.split(w, loaded(e, y), 1)
			}
			lanes, before := extremes(accumulateLanes, rng), extremes(32, rng)
			terms := termsMax - trial%2*blockCols
			sums := loaded(e, before)
			e.accumulate(sums, 10, w, termsMax, loaded(e, slices.Repeat(lanes, terms)))
			for at, got := range stored(e, sums) {
				want := before[at]
				if row, lane := at/10, at%10; row < accumulateRows && lane < accumulateLanes {
					want = bigMulAdd(want, int64(5*terms)*int64(near[row]), int64(lanes[lane]))
				}
				if got != want {
					tb.Fatalf("trial %d: sum %d is %d, want %d", trial, at, got, want)
				}
			}
		}
	})
}

func TestDotWrapsAlike(tb *testing.T) {
	eachPath(tb, func(tb testing.TB, e *engine) {
		rng := seeded(19)
		const stride, cols = 4160, 4128 // more than a panel
		for _, vectors := range []int{2, 4, 6, 8, 16} {
			block, x := bytes.Repeat([]byte{0x80}, blockRows*stride), make([]int16, vectors*stride)
			for i := range block[stride:] {
				block[stride+i] = byte(rng.Uint32())
			}
			for i := range x {
				x[i] = []int16{-1 << 15, 1<<15 - 1, int16(rng.Uint32())}[i/stride%3]
			}
			sums := make([]int32, vectors*blockRows)
			e.dot(sums, block, x, stride, cols, new(panel))
			for at, got := range sums {
				want := int64(0)
				for j := range cols {
					want += int64(int8(block[at%blockRows*stride+j])) * int64(x[at/blockRows*stride+j])
				}
				if got != int32(want) {
					tb.Fatalf("%d vectors: sum %d is %d, want %d", vectors, at, got, int32(want))
				}
			}
		}
	})
}

func TestNarrowAndSquare(tb *testing.T) {
	eachPath(tb, func(tb testing.TB, e *engine) {
		rng := seeded(20)
		for _, n := range []int{0, 15, 16, 53, colsMax} {
			x, got, row := make([]int32, n), make([]int16, n+1), bytes.Repeat([]byte{0x80}, n)
			for i := range x {
				x[i] = int32(rng.Uint32())
			}
			e.narrow(got[:n], x)
			for i, entry := range slices.Concat(x, []int32{0}) {
				if got[i] != int16(entry) {
					tb.Fatalf("entry %d of %d is %d, want %d", i, n, got[i], int16(entry))
				}
			}
			for i := range min(n, 100) {
				row[i] = byte(x[i])
			}
			if got, want := e.square(row), rowSquare(row); got != want {
				tb.Errorf("the square of %d weights is %d, want %d", n, got, want)
			}
		}
	})
}

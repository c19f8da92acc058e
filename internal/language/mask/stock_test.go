package mask

import (
	"bytes"
	"errors"
	"math"
	"math/big"
	"slices"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

var errLost = errors.New("the connection was lost")

// TestNoMaskServesTwice sends zeros, so that every request shows its masks. Two stocks share a key,
// and several goroutines share each stock; calls fail, are answered wrongly, or succeed.
func TestNoMaskServesTwice(tb *testing.T) {
	s := Shape{5, 12}
	first := newPair(s, longRows(s, seeded(9)))
	second := *first
	second.Stock = NewStock(first.key)
	var seen sync.Map
	var group sync.WaitGroup
	for worker := range 6 {
		p := []*pair{first, &second}[worker%2]
		group.Go(func() {
			for turn := 0; turn < 60; {
				vectors, want := 1+turn%7, []error{nil, errLost, ErrCheck}[turn%3]
				y := make([]int32, vectors*s.Rows)
				err := p.Multiply(y, make([]int32, vectors*s.Cols), func(request, response []byte) error {
					for mask := range slices.Chunk(request, vectorBytes(s.Cols)) {
						if _, again := seen.LoadOrStore(string(mask), true); again {
							tb.Error("a mask served twice")
						}
					}
					clear(response)
					if want == nil {
						return p.answerMultiply(request, response)
					}
					return []error{errLost, nil}[turn%3-1]
				})
				if errors.Is(err, ErrEmpty) {
					must(0, p.Prepare(p.answerPrepare))
					continue
				}
				if turn++; !errors.Is(err, want) || !isZero(y) {
					tb.Errorf("products %d and error %v, want zeros and %v", y, err, want)
				}
			}
		})
	}
	group.Wait()
}

func isZero[T comparable](s []T) bool { return slices.Equal(s, make([]T, len(s))) }

func TestMasksAreTakenFirst(tb *testing.T) {
	p := newPair(Shape{1, 1}, []byte{3})
	p.fill(tb, Batch)
	err := p.Multiply(make([]int32, 5), make([]int32, 5), func(_, _ []byte) error {
		if p.Len() != Batch-5 {
			tb.Errorf("%d masks during the call", p.Len())
		}
		return errLost
	})
	if !errors.Is(err, errLost) || p.Len() != Batch-5 {
		tb.Errorf("%d masks after %v", p.Len(), err)
	}
	err = p.Multiply(make([]int32, Batch-4), make([]int32, Batch-4), nil)
	if !errors.Is(err, ErrEmpty) || p.Len() != Batch-5 {
		tb.Errorf("%d masks after %v", p.Len(), err)
	}
	if err := p.Prepare(func(_, _, _ []byte) error { return errLost }); !errors.Is(err, errLost) {
		tb.Error(err)
	}
	p.expectExact(tb, p.alongRows(Batch-5))
	if p.Len() != 0 {
		tb.Errorf("%d masks are left", p.Len())
	}
}

func TestClearDropsAPrepareInFlight(tb *testing.T) {
	p := newPair(Shape{1, 1}, []byte{3})
	p.fill(tb, Batch)
	err := p.Prepare(func(request, result, hint []byte) error {
		p.Clear()
		return p.answerPrepare(request, result, hint)
	})
	if err != nil || p.Len() != 0 {
		tb.Errorf("%d masks after %v", p.Len(), err)
	}
	p.expectExact(tb, p.alongRows(1))
}

func TestSecretsAreErased(tb *testing.T) {
	s := Shape{40, 40}
	p := newPair(s, longRows(s, seeded(10)))
	public := NewPublic(testPublic.model)
	p.key.public = public
	for _, call := range []func(_, _, _ []byte) error{
		p.answerPrepare, func(_, _, _ []byte) error { return errLost },
	} {
		_ = p.Prepare(call)
		left := public.preparations.free[0]
		if left.polys != (preparationPolys{}) || !isZero(left.masks) || !isZero(left.random) {
			tb.Error("Prepare left secrets behind")
		}
	}
	products := p.batches[0].products
	p.expectExact(tb, p.alongRows(3))
	if !isZero(products[:3*s.Rows]) || isZero(products[3*s.Rows:]) {
		tb.Error("exactly the products of the used masks must be erased")
	}
	if left := public.exchanges.get(); !isZero(left.products) || !isZero(left.random) {
		tb.Error("Multiply left secrets behind")
	}
	if p.Clear(); !isZero(products) {
		tb.Error("Clear left products behind")
	}
}

func TestSpentBatchIsReused(tb *testing.T) {
	p := newPair(Shape{3, 1}, []byte{1, 2, 3})
	p.fill(tb, Batch)
	memory := &p.batches[0].products[0]
	p.expectExact(tb, p.alongRows(Batch))
	if p.fill(tb, Batch); &p.batches[0].products[0] != memory {
		tb.Error("the second batch has new memory")
	}
}

// TestEveryInputIsMaskedUniformly uses a matrix of zeros, for which no length limits the inputs.
func TestEveryInputIsMaskedUniformly(tb *testing.T) {
	s := Shape{1, 512}
	p := newPair(s, make([]byte, s.Cols))
	for _, entry := range []int32{0, 1, -1, t / 2, t, -t - 1, 3 * t, math.MaxInt32, math.MinInt32} {
		// A twin of the batch's stream predicts the masks.
		seed := [32]byte(NewSecret())
		p.add(batch{masks: must(newStream(&seed)), products: make([]uint32, Batch)}, 0)
		twin, mask := must(newStream(&seed)), make([]uint32, s.Cols)
		var buckets [2][16]float64
		x := slices.Repeat([]int32{entry}, Batch*s.Cols)
		must(0, p.Multiply(make([]int32, Batch), x, func(request, response []byte) error {
			masked := make([]uint64, s.Cols)
			for vector := range slices.Chunk(request, vectorBytes(s.Cols)) {
				must(0, rns.Unpack(vector, masked, t))
				twin.mask(mask, make([]byte, 4*s.Cols))
				for j, u := range masked {
					want := big.NewInt(int64(entry) + int64(mask[j]))
					if want.Mod(want, big.NewInt(t)).Uint64() != u {
						tb.Fatalf("%d under the mask %d is %d", entry, mask[j], u)
					}
					buckets[0][u%16]++
					buckets[1][u>>(tBits-4)]++
				}
			}
			return p.answerMultiply(request, response)
		}))
		for _, counts := range buckets {
			expectUniform(tb, counts[:])
		}
	}
}

// expectUniform fails if a count is more than eight deviations from the mean.
func expectUniform(tb testing.TB, counts []float64) {
	tb.Helper()
	mean := 0.0
	for _, count := range counts {
		mean += count / float64(len(counts))
	}
	if max(slices.Max(counts)-mean, mean-slices.Min(counts)) > 8*math.Sqrt(mean) {
		tb.Errorf("the counts %v are not uniform", counts)
	}
}

// script is a cipher whose key stream is given.
type script struct{ *bytes.Reader }

func (s script) XORKeyStream(dst, _ []byte) { must(s.Read(dst)) }

func TestSamplersRejectWithoutBias(tb *testing.T) {
	mask := make([]uint32, 2)
	stream{script{bytes.NewReader([]byte{
		0xfb, 0xff, 0xff, 0x03, 0xfa, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 7, 0, 0, 0,
	})}}.mask(mask, make([]byte, 8))
	if !slices.Equal(mask, []uint32{7, t - 1}) {
		tb.Errorf("mask %d", mask)
	}
	secret := make([]uint64, 3)
	stream{script{bytes.NewReader([]byte{255, 0, 254, 255, 1})}}.ternary(secret, make([]byte, 3))
	if !slices.Equal(secret, []uint64{0, q - 1, 1}) {
		tb.Errorf("secret %d", secret)
	}
}

func TestStreamsOfBothCiphers(tb *testing.T) {
	// The first bytes for a key of zeros, from the test vectors of AES-256 and of RFC 8439.
	for hasAES, want := range map[bool]string{true: "\xdc\x95\xc0\x78", false: "\x76\xb8\xe0\xad"} {
		got := []byte{1, 2, 3, 4}
		must(newCipherStream(&[32]byte{}, hasAES)).read(got)
		if string(got) != want {
			tb.Errorf("AES %t: %x", hasAES, got)
		}
	}
}

func centreQ(x uint64) float64 {
	if x > q/2 {
		return -float64(q - x)
	}
	return float64(x)
}

// openRequest encrypts masks, and recovers the secret and the errors with the arithmetic of rns.
func openRequest(key *Key) (secret []uint64, noise [][]float64, masks []uint32) {
	g, m, cols := key.tiling, must(rns.NewModulus(q)), key.shape.Cols
	table := must(rns.NewTable(m, logDegree))
	p, request := &preparation{key: key}, make([]byte, g.ins*polyBytes)
	must(p.encryptFresh(request))
	for in, a := range testPublic.first(g.ins) {
		c, pad := make([]uint64, degree), make([]uint64, degree)
		must(0, rns.Unpack(request[in*polyBytes:][:polyBytes], c, q))
		key.engine.load(c)
		key.engine.inverse(c, g.high)
		key.engine.store(c)
		for i := range pad {
			pad[i] = m.Mul(a[i], p.polys.secret[i])
		}
		must(0, table.Inverse(pad))
		errs := make([]float64, degree)
		for i := range c {
			x := m.Sub(c[i], pad[i])
			if col := in*g.wide + i/Batch; i/Batch < g.wide && col < cols {
				scaled := new(big.Int).Mul(big.NewInt(q), big.NewInt(int64(p.masks[i%Batch*cols+col])))
				x = m.Sub(x, rns.DivRound(scaled, big.NewInt(t)).Uint64())
			}
			errs[i] = centreQ(x)
		}
		noise = append(noise, errs)
	}
	must(0, table.Inverse(p.polys.secret[:]))
	return p.polys.secret[:], noise, p.masks
}

func TestEncryptionIsFreshAndNoisy(tb *testing.T) {
	s := Shape{100, 90}
	eachPath(tb, func(tb testing.TB, e *engine) {
		key := newPairOn(e, s, make([]byte, s.Rows*s.Cols)).key
		secret, noise, masks := openRequest(key)
		otherSecret, otherNoise, otherMasks := openRequest(key)
		if slices.Equal(secret, otherSecret) || slices.Equal(masks, otherMasks) {
			tb.Error("two requests share their secret or their masks")
		}
		counts := make([]float64, 3)
		for _, x := range secret {
			counts[int(centreQ(x))+1]++
		}
		expectUniform(tb, counts)

		noise = append(noise, otherNoise...)
		var sum, squares, neighbours float64
		for in, errs := range noise {
			for i, x := range errs {
				sum, squares = sum+x, squares+x*x
				neighbours += x * noise[(in+1)%len(noise)][i]
			}
		}
		// The bounds are about ten deviations wide.
		n := float64(len(noise) * degree)
		if math.Abs(sum/n) > 0.12 || math.Abs(squares/n-10.5) > 0.5 || math.Abs(neighbours/n) > 0.4 {
			tb.Errorf("%g errors have the mean %.3f, the variance %.3f and the covariance %.3f",
				n, sum/n, squares/n, neighbours/n)
		}
	})
}

// noise returns the deviation and the worst value of the noise of some decryptions, in units of the
// plaintext. A decryption fails at 0.5.
func (p *pair) noise(prepares int) (deviation, worst float64) {
	requestBytes, resultBytes, hintBytes := p.shape.PrepareBytes()
	request, result := make([]byte, requestBytes), make([]byte, resultBytes)
	hint := make([]byte, hintBytes)
	g, squares := p.shape.tiling(), 0.0
	for range prepares {
		encrypted := &preparation{key: p.key}
		must(encrypted.encryptFresh(request))
		must(0, p.answerPrepare(request, result, hint))
		for out := range g.outs {
			for _, phase := range encrypted.phases(result, hint, out) {
				units := float64(phase) * t / q
				off := math.Abs(units - math.Round(units))
				squares, worst = squares+off*off, max(worst, off)
			}
		}
	}
	return math.Sqrt(squares / float64(prepares*g.outs*g.high*Batch)), worst
}

// TestNoiseAtTheBound uses rows at their bound, in shapes that need padding. Half a unit must be
// nine deviations.
func TestNoiseAtTheBound(tb *testing.T) {
	padded := []Shape{{30, 2001}, {95, 1001}, {287, 555}, {575, 301}, {1101, 170}, {2001, 70}}
	for _, s := range padded {
		deviation, worst := newPair(s, longRows(s, seeded(11))).noise(max(1, 600/s.Rows))
		tb.Logf("%v, height %d: deviation %.4f, worst %.3f", s, s.tiling().high, deviation, worst)
		if deviation < 0.85/18 || deviation > 1.06/18 {
			tb.Errorf("%v: the deviation is %.4f, want %.4f", s, deviation, 1.0/18)
		}
	}
}

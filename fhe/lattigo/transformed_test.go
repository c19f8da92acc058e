package lattigo_test

import (
	"bytes"
	"errors"
	"io"
	"math"
	"math/bits"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// correlation returns the mean of the products of two lists with the variance 10.5, in deviations
// of that mean.
func correlation(a, b []float64) float64 {
	sum := 0.0
	for i := range a {
		sum += a[i] * b[i]
	}
	return math.Abs(sum) / 10.5 / math.Sqrt(float64(len(a)))
}

// The errors must be centred binomial, independent of each other and of the public seed, and no
// two limbs may share a mask.
func TestTransformedInputErrors(t *testing.T) {
	p := named(t, "insecure-10r31d")
	s, in := sure(lattigo.GenerateSecret(p, stream(1))), fullInput(p, 64, 9)

	var errs [][]float64
	masks := make(map[uint64]bool)
	for last := range byte(2) { // The public seed is the same, and the secret one differs.
		random := bytes.NewReader(append(make([]byte, 63), last))
		blob := sure(lattigo.EncryptInput(t.Context(), nil, s, in, func(int, []float64) {}, random))
		for _, ct := range sure(fhe.ParseInput(p, in, blob)) {
			errs = append(errs, decryptAs(s, ct, abi.PackCoeffs))
			for _, limb := range ct.C[1].Limbs {
				masks[limb[0]%(1<<30)] = true // Primes of one width would cut a shared stream alike.
			}
		}
	}
	if want := in.Count * (in.Level + 1); len(masks) != want {
		t.Errorf("%d different masks, want %d", len(masks), want)
	}

	all := slices.Concat(errs...)
	counts := make(map[float64]float64)
	for _, e := range all {
		counts[e]++
	}
	share := 0x1p-42 // The distribution has the mean 0 and the variance 10.5.
	for ones := 0.0; ones <= 42; ones++ {
		want := share * float64(len(all))
		if got := counts[ones-21]; math.Abs(got-want) > 4*math.Sqrt(want)+1 {
			t.Errorf("the error %g occurs %g times, want %.0f", ones-21, got, want)
		}
		share *= (42 - ones) / (ones + 1)
	}

	worst := correlation(all[1:], all)
	for i, a := range errs {
		for _, b := range errs[:i] {
			worst = max(worst, correlation(a, b))
		}
	}
	if worst > 5 {
		t.Errorf("some errors are correlated by %.1f deviations", worst)
	}
}

// This evaluates the definition of the transform in docs/FORMATS.md, without any of its code.
func TestTransformDefinition(t *testing.T) {
	p := named(t, "insecure-10r31d")
	s, in := sure(lattigo.GenerateSecret(p, stream(1))), fullInput(p, 1, 9)
	blob := sure(lattigo.EncryptInput(t.Context(), nil, s, in, fillSlots, stream(2)))
	ct := sure(fhe.ParseInput(p, in, blob))[0]

	// A Plan without steps returns its input as coefficients.
	m, e := newPlan(p), lattigo.New()
	m.Output(m.Input(in.Level, p.ScaleBits()))
	plan := sure(e.LoadPlan(t.Context(), m.Compiled()))
	out := sure(fhe.Execute(t.Context(), plan, nil, []fhe.Ciphertext{ct}, fhe.RunOptions{}))[0]

	for l, coeffs := range out.C[0].Limbs {
		q := sure(rns.NewModulus(p.Q(l)))
		psi := sure(q.RootOfUnity(p.LogN() + 1))

		for _, k := range []uint64{0, 1, 2, 3, 700, 1023} {
			exponent := 1 + 4*(bits.Reverse64(k)>>(64-p.LogN()))
			x, inverse := q.Pow(psi, exponent), q.Pow(psi, 4*uint64(p.N())-exponent)

			want := coeffs[0]
			for j, a := range coeffs[1:] {
				power := uint64(j + 1)
				want = q.Add(want, q.Mul(a, q.Add(q.Pow(x, power), q.Pow(inverse, power))))
			}
			if got := ct.C[0].Limbs[l][k]; got != want {
				t.Errorf("limb %d, residue %d: got %d, want %d", l, k, got, want)
			}
		}
	}
}

// A failingWriter accepts a number of writes.
type failingWriter struct{ writes, largest int }

func (w *failingWriter) Write(p []byte) (int, error) {
	w.largest = max(w.largest, len(p))
	w.writes--
	if w.writes < 0 {
		return 0, io.ErrClosedPipe
	}
	return len(p), nil
}

func TestWriteInputStreams(t *testing.T) {
	p := named(t, "insecure-10r31d")
	s, in := sure(lattigo.GenerateSecret(p, stream(1))), fullInput(p, 2048, 0)
	whole := fhe.CiphertextBytes(p, in.Packing, in.Length, in.Level, true)

	w := &failingWriter{writes: 2}
	err := lattigo.WriteInput(t.Context(), w, s, in, fillSlots, stream(2))
	if !errors.Is(err, io.ErrClosedPipe) || w.writes != -1 || int64(w.largest) > whole/2 {
		t.Errorf("got %v with %+v, for %d bytes", err, w, whole)
	}

	err = lattigo.WriteInput(t.Context(), io.Discard, s, fullInput(p, 2049, 0), fillSlots, stream(2))
	if !errors.Is(err, fhe.ErrFormat) {
		t.Errorf("2,049 ciphertexts: got %v", err)
	}
}

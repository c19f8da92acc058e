package lattigo_test

import (
	"bytes"
	"context"
	"errors"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func fullInput(p *fhe.Params, count, level int) fhe.PlanInput {
	return fhe.PlanInput{
		Name: "x", Packing: abi.PackSlots, Length: count * p.N(), Period: p.N(), Count: count, Bound: 1,
		Level: level, Scale: p.DefaultScale(),
	}
}

func fillSlots(i int, slots []float64) {
	for r := range slots {
		slots[r] = float64((r*r+i)%257-128) / 128
	}
}

// decryptAs returns all slots of a ciphertext, or its coefficients as integers.
func decryptAs(s *lattigo.SecretKey, ct fhe.Ciphertext, packing abi.Packing) []float64 {
	if ct.Packing, ct.Length = packing, s.Params().N(); packing == abi.PackCoeffs {
		ct.Period, ct.Scale = 0, fhe.ScaleOfBits(0)
	}
	return sure(lattigo.DecryptVector(s, fhe.PlanOutput{
		Packing: packing, Length: ct.Length, Period: ct.Period, Level: ct.Level, Scale: ct.Scale,
	}, ct))
}

// TestEncryptInput compares with Lattigo's decoder, and with the definition of a slot.
func TestEncryptInput(t *testing.T) {
	for name, level := range map[string]int{
		"insecure-10r31": 7, "ckks-14r31": 0, "insecure-10r31d": 9, "ckks-14r31d": 2,
	} {
		p := named(t, name)
		s, in, n := sure(lattigo.GenerateSecret(p, stream(1))), fullInput(p, 3, level), float64(p.N())
		blob := sure(lattigo.EncryptInput(t.Context(), []byte("ab"), s, in, fillSlots, stream(2)))
		cts := sure(fhe.ParseInput(p, in, blob[2:]))
		if string(blob) != "ab"+string(sure(fhe.EncodeCiphertexts(p, cts))) {
			t.Errorf("%s: the blob is not canonical", name)
		}
		want, squares := make([]float64, p.N()), 0.0
		for i, ct := range cts {
			fillSlots(i, want)
			for r, v := range decryptAs(s, ct, abi.PackSlots) {
				squares += (v - want[r]) * (v - want[r])
			}
		}
		// A slot has 2N times the variance of a coefficient.
		if deviation := math.Sqrt(squares/(3*n)/(2*n)) * 0x1p31; math.Abs(deviation-3.23) > 0.15 {
			t.Errorf("%s: the errors have the deviation %g", name, deviation)
		}
		a := decryptAs(s, cts[2], abi.PackCoeffs)
		slot := -a[0]
		for j, v := range a {
			slot += 2 * v * math.Cos(math.Pi*125*float64(j)/(2*n))
		}
		if math.Abs(slot*0x1p-31-want[3]) > 1e-5 {
			t.Errorf("%s: slot 3 is %g, want %g", name, slot*0x1p-31, want[3])
		}
	}
}

// TestEncryptInputErrors checks the distribution of the errors, and that no ciphertext repeats the
// errors or the mask of another.
func TestEncryptInputErrors(t *testing.T) {
	p := named(t, "insecure-10r31")
	s, in := sure(lattigo.GenerateSecret(p, stream(1))), fullInput(p, 256, 0)
	counts, seen := map[float64]float64{}, map[any]bool{}
	for last := range byte(2) { // The public seed is the same, and the secret one differs.
		random := bytes.NewReader(append(make([]byte, 63), last))
		blob := sure(lattigo.EncryptInput(t.Context(), nil, s, in, func(int, []float64) {}, random))
		for _, ct := range sure(fhe.ParseInput(p, in, blob)) {
			errs := decryptAs(s, ct, abi.PackCoeffs)
			seen[[32]float64(errs)], seen[ct.C[1].Limbs[0][0]] = true, true
			for _, e := range errs {
				counts[e]++
			}
		}
	}
	if len(seen) != 3*in.Count {
		t.Errorf("%d different errors and masks, want %d", len(seen), 3*in.Count)
	}
	for e := -20.0; e <= 20; e++ {
		const width = 3.2 * math.Sqrt2
		want := float64(in.Length) * (math.Erf((e+0.5)/width) - math.Erf((e-0.5)/width))
		if math.Abs(counts[e]-want) > 4*math.Sqrt(want)+1 {
			t.Errorf("the error %g occurs %g times, want %.0f", e, counts[e], want)
		}
	}
}

// TestEncryptInputGolden pins the bytes, which a journal must reproduce on any machine. At this
// scale, the last bits of the cosine transform reach the coefficients.
func TestEncryptInputGolden(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for name, want := range map[string]string{
		"insecure-10r31":  "sha256:09bacf5857b89fdb76825d33732a10e80b7e1b2f64728c7b1c20ea5640709a30",
		"insecure-10r31d": "sha256:f87277c2049100e148ee9207dfa457316290ba67ea2e6fbf0ab01a66d6779db5",
	} {
		p := named(t, name)
		in := fullInput(p, 20, 2)
		in.Scale = fhe.ScaleOfBits(47)
		for i, path := range kernel.Paths() {
			t.Setenv(kernel.PathVariable, string(path))
			runtime.GOMAXPROCS(1 + 2*i)
			s := sure(lattigo.GenerateSecret(p, stream(1)))
			blob := sure(lattigo.EncryptInput(t.Context(), nil, s, in, fillSlots, stream(2)))
			if got := abi.SumDigest(blob).String(); got != want {
				t.Errorf("%s on %s: the blob has the digest %s", name, path, got)
			}
		}
	}
}

func TestEncryptInputRefusals(t *testing.T) {
	p := named(t, "insecure-10r31")
	s, good := sure(lattigo.GenerateSecret(p, stream(1))), fullInput(p, 2, 1)
	ctx, cancel := context.WithCancel(t.Context())
	refuses := func(in fhe.PlanInput, v float64, want error) {
		t.Helper()
		_, err := lattigo.EncryptInput(ctx, nil, s, in, func(_ int, z []float64) { z[5] = v }, stream(2))
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	large := good
	large.Bound = 1 << 17
	refuses(large, 0, fhe.ErrRange)
	refuses(good, -1.5, fhe.ErrRange)
	refuses(good, math.NaN(), fhe.ErrRange)
	refuses(fullInput(p, 257, 1), 0, fhe.ErrFormat)
	refuses(fullInput(p, 1, 8), 0, fhe.ErrFormat)
	refuses(coeffInput(p, p.N(), 0), 0, fhe.ErrOperand)
	cancel()
	refuses(good, 0, context.Canceled)
	s.Wipe()
	refuses(good, 0, lattigo.ErrSecret)
}

// TestInvariantVectors encrypts and decrypts both packings, and squares slots with generated keys.
func TestInvariantVectors(t *testing.T) {
	for _, name := range []string{"insecure-10r31", "insecure-10r31d"} {
		t.Run(name, func(t *testing.T) { testInvariantVectors(t, named(t, name)) })
	}
}

func testInvariantVectors(t *testing.T, p *fhe.Params) {
	t.Helper()
	ctx := t.Context()
	s, values := sure(lattigo.GenerateSecret(p, stream(1))), make([]float64, p.N())
	fillSlots(0, values)
	for _, n := range []int{1, 2, 5, p.N()} {
		for _, in := range []fhe.PlanInput{slotInput(p, n, 0), slotInput(p, n, 2), coeffInput(p, n, 0)} {
			ct := sure(lattigo.EncryptVector(s, in, values[:n], stream(2)))[0]
			if d := far(sure(lattigo.DecryptVector(s, output(in), ct)), values[:n]); d > 1e-5 {
				t.Errorf("%d %s at level %d are off by %g", n, in.Packing, in.Level, d)
			}
		}
	}
	m, e, want := newPlan(p), lattigo.New(), slices.Clone(values)
	x := m.Input(4, 31)
	m.Output(m.Unary(fhe.StepRescale, m.Unary(fhe.StepRelin, m.Binary(fhe.StepTensor, x, x))))
	keys := sure(lattigo.GenerateKeysFor(ctx, s, m.Plan.KeyNeed(), stream(3), nil))
	out := sure(fhe.Execute(ctx, sure(e.LoadPlan(ctx, m.Compiled())), sure(e.LoadKeys(ctx, keys)),
		sure(lattigo.EncryptVector(s, m.Plan.Inputs[0], values, stream(4))), fhe.RunOptions{}))
	for i := range want {
		want[i] *= want[i]
	}
	if d := far(decryptAs(s, out[0], abi.PackSlots), want); d > 1e-5 {
		t.Errorf("the squares are off by %g", d)
	}
	_, err := lattigo.GenerateKeys(ctx, s, true, []uint64{5}, stream(3), nil)
	if !errors.Is(err, fhe.ErrRange) {
		t.Errorf("a rotation key: %v", err)
	}
}

func BenchmarkInvariant(b *testing.B) {
	p := named(b, "ckks-14r31d")
	s := sure(lattigo.GenerateSecret(p, stream(1)))
	ct := sure(lattigo.EncryptVector(s, coeffInput(p, 1, 0), []float64{0}, stream(2)))[0]
	decryptAs(s, ct, abi.PackCoeffs)
	b.Run("encrypt 50 of 7 limbs", func(b *testing.B) {
		in, blob := fullInput(p, 50, 6), []byte(nil)
		for b.Loop() {
			blob = sure(lattigo.EncryptInput(b.Context(), blob[:0], s, in, fillSlots, stream(2)))
		}
	})
	b.Run("decrypt coefficients", func(b *testing.B) {
		for b.Loop() {
			decryptAs(s, ct, abi.PackCoeffs)
		}
	})
}

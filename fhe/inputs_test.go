package fhe_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// storedInput returns a Plan that reads the first of three ciphertexts, and their blob.
func storedInput(t testing.TB) (*known.PlanBuilder, []byte) {
	p := params(t, "insecure-10r31")
	m := known.NewPlanBuilder(p, abi.PackSlots)
	m.Output(m.Unary(fhe.StepNeg, m.Vector(3*p.N(), 2, 31)))
	blob, err := fhe.AppendInputHeader(nil, p, m.Plan.Inputs[0], [32]byte{1})
	for k := uint64(0); k < 3 && err == nil; k++ {
		blob, err = fhe.AppendPoly(blob, uniformPoly(t, p.N(), p.Moduli(2), k), p.Moduli(2))
	}
	if err != nil {
		t.Fatal(err)
	}
	return m, blob
}

func section(blob []byte, size int) []*io.SectionReader {
	return []*io.SectionReader{io.NewSectionReader(bytes.NewReader(blob), 0, int64(size))}
}

func isFormatError(err error) bool { return errors.As(err, new(*fhe.FormatError)) }

// FuzzInputReader checks that the reader accepts exactly the seeded blobs that ParseInput accepts,
// and returns the same limbs. The blob is a valid one with a patch, and with a changed length.
func FuzzInputReader(f *testing.F) {
	m, valid := storedInput(f)
	for at := range uint16(60) {
		f.Add(at, []byte{valid[at] ^ 1}, uint16(len(valid)))
	}
	for _, size := range []int{0, 30, len(valid) - 1, len(valid), len(valid) + 1} {
		f.Add(uint16(0), []byte{}, uint16(size))
	}
	for _, at := range []int{100, len(valid) / 2, len(valid) - 16} { // No step reads the last two.
		f.Add(uint16(at), bytes.Repeat([]byte{0xff}, 16), uint16(len(valid)))
	}
	f.Fuzz(func(t *testing.T, at uint16, patch []byte, size uint16) {
		blob := make([]byte, size)
		copy(blob, valid)
		copy(blob[min(at, size):], patch)
		want, refusal := fhe.ParseInput(m.Plan.Params, m.Plan.Inputs[0], blob)
		r, err := fhe.NewInputReader(t.Context(), m.Plan, section(blob, len(blob)))
		if (err == nil) != (refusal == nil) || err != nil && !isFormatError(err) {
			t.Fatalf("the reader returns %v, and the parser %v", err, refusal)
		}
		got := make([]uint64, m.Plan.Params.N())
		for k, ct := range want {
			for i, limb := range slices.Concat(ct.C[0].Limbs, ct.C[1].Limbs) {
				if err := r.ReadLimb(got, fhe.Reg(k), i/3, i%3); err != nil || !slices.Equal(got, limb) {
					t.Fatalf("limb %d of ciphertext %d differs, error %v", i, k, err)
				}
			}
		}
	})
}

func TestInputReaderErrors(t *testing.T) {
	m, blob := storedInput(t)
	for _, kept := range []int{10, len(blob) - 1} {
		_, err := fhe.NewInputReader(t.Context(), m.Plan, section(blob[:kept], len(blob)))
		if err == nil || isFormatError(err) {
			t.Errorf("a file that ends after %d bytes: %v", kept, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := fhe.NewInputReader(ctx, m.Plan, section(blob, len(blob)))
	if !errors.Is(err, ctx.Err()) {
		t.Errorf("a cancelled check: %v", err)
	}
	if _, err := fhe.NewInputReader(t.Context(), m.Plan, nil); !isFormatError(err) {
		t.Errorf("no blobs: %v", err)
	}
	const flagsAt, seedAt = 21, 57
	blob[flagsAt] = 0
	clear(blob[seedAt:])
	_, err = fhe.NewInputReader(t.Context(), m.Plan, section(blob, len(blob)))
	if !isFormatError(err) {
		t.Errorf("a blob without a seed: %v", err)
	}
}

// TestInvariantExpansion has values that were computed with Python and OpenSSL.
func TestInvariantExpansion(t *testing.T) {
	c1, err := fhe.ExpandCiphertext(params(t, "ckks-14r31"), [32]byte{7}, 3, 7)
	if err != nil {
		t.Fatal(err)
	}
	if a, b := c1.Limbs[0][16383], c1.Limbs[7][16383]; a != 566437654041946 || b != 208478841 {
		t.Errorf("the last residues are %d and %d", a, b)
	}
}

func TestInvariantParams(t *testing.T) {
	p, twin := params(t, "ckks-14r31"), params(t, "insecure-10r31")
	var primes []uint64
	for _, shape := range [][2]int{{50, 2}, {31, 6}, {44, 3}} {
		found, _ := rns.PrimesBelow(shape[0], 15, shape[1])
		primes = append(primes, found...)
	}
	if !slices.Equal(p.ModuliQP(), primes) || !slices.Equal(twin.ModuliQP(), primes) ||
		!p.Secure() || twin.Secure() || p.LogQP() != 418 || p.Slots() != 1<<14 || p.Forests() {
		t.Errorf("the set has %d bits and the primes %v, want %v", p.LogQP(), p.ModuliQP(), primes)
	}
	in := abi.Input{Name: "x", Packing: abi.PackSlots, Length: 1, Bound: 1}
	_, err := fhe.NewBuilder(p).Input(in)
	if !errors.Is(err, fhe.ErrType) || slices.Contains(fhe.ParamsNames(), p.Name()) {
		t.Errorf("the set is available to Programs, error %v", err)
	}
	for _, narrow := range []bool{false, true} {
		c := fhe.PlanConstant{
			Arrangement: fhe.ArrangeSlots, Period: 2, Scale: p.DefaultScale(), Narrow: narrow,
		}
		if _, err := encode.New().EncodeConstant(p, c, []int64{1, 2}); !errors.Is(err, fhe.ErrRange) {
			t.Errorf("a constant of period 2: %v", err)
		}
	}
	set, _ := rns.NamedPrimes(p.Name())
	set.Invariant = false
	if _, err := fhe.NewParams(set); !errors.Is(err, fhe.ErrParams) {
		t.Errorf("the same name for another ring: %v", err)
	}
}

func TestInvariantPlanCheck(t *testing.T) {
	type builder = *known.PlanBuilder
	for name, change := range map[string]func(m builder){
		"valid":    func(m builder) { m.Vector(256<<10, 0, 31) },
		"long":     func(m builder) { m.Vector(257<<10, 0, 31) },
		"rotation": func(m builder) { m.Rotate(0, fhe.NoReg, 5) },
		"extended": func(m builder) { m.Unary(fhe.StepExtend, 0) },
		"integer":  func(m builder) { m.Do(fhe.Step{Op: fhe.StepMulInt, Int: 1 << 62}) },
		"period":   func(m builder) { m.Plan.Constants[0].Period = 2 },
		"limbs":    func(m builder) { m.Plan.Constants[0].Narrow = false },
		"complex":  func(m builder) { m.Plan.Constants[0].Arrangement = fhe.ArrangeComplex },
	} {
		m, _ := storedInput(t)
		m.Plan.Constants = []fhe.PlanConstant{{
			Arrangement: fhe.ArrangeSlots, Period: 1, Narrow: true, Level: 2, Scale: m.Scale(0),
			Values: m.Plan.Program, Encoded: m.Plan.Program,
		}}
		m.Do(fhe.Step{Op: fhe.StepAddConst})
		change(m)
		if _, err := fhe.ParsePlan(m.Plan.Text()); (err == nil) != (name == "valid") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

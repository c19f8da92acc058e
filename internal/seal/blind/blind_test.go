package blind

import (
	"bytes"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

const testParams = "insecure-10-4"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func seeded(n byte) *rand.ChaCha8 { return rand.NewChaCha8([32]byte{n}) }

// shape returns an output of the given period, or a dot product for the period 0.
func shape(name string, length, period int) fhe.PlanOutput {
	o := fhe.PlanOutput{
		Name: name, Packing: abi.PackSlots, Length: length, Period: period, Scale: fhe.ScaleOfBits(40),
	}
	if period == 0 {
		o.Packing = abi.PackCoeffs
	}
	return o
}

// scheme returns the Scheme for outputs with the bound 8.
func scheme(params string, bits int, outputs ...fhe.PlanOutput) (*Scheme, error) {
	var declared []abi.Output
	for _, o := range outputs {
		declared = append(declared, abi.Output{Name: o.Name, Length: o.Length, Bound: 8})
	}
	p := must(fhe.ParamsByName(params))
	return New(&face.Face{Params: p, Outputs: outputs, AnswerBits: bits}, declared)
}

// encrypted returns a ciphertext of values that could be the output o.
func encrypted(
	s *lattigo.SecretKey, o fhe.PlanOutput, values []float64, r *rand.ChaCha8,
) fhe.Ciphertext {
	in := fhe.PlanInput{
		Packing: o.Packing, Length: o.Length, Period: o.Period, Bound: 8, Scale: o.Scale, Count: 1,
	}
	ct := must(lattigo.EncryptVector(s, in, values, r))[0]
	ct.Seeded = false
	return ct
}

func encoded(p *fhe.Params, cts ...fhe.Ciphertext) (blobs [][]byte) {
	for _, ct := range cts {
		blobs = append(blobs, must(fhe.EncodeCiphertexts(p, []fhe.Ciphertext{ct})))
	}
	return blobs
}

func distance(a, b []float64) (most float64) {
	for i := range a {
		most = max(most, math.Abs(a[i]-b[i]))
	}
	return most
}

// TestOpenAgreesWithLattigo compares opened answers with Lattigo's decryption of the same outputs,
// and their errors with the stated bound and with those that Simulate draws.
func TestOpenAgreesWithLattigo(t *testing.T) {
	source := seeded(1)
	rng := rand.New(source)
	for _, c := range []struct {
		params               string
		length, period, bits int
	}{
		{testParams, 1, 0, 12},
		{testParams, 1, 1, 16},
		{testParams, 2, 2, 8},
		{testParams, 3, 4, 12},
		{testParams, 10, 16, 16},
		{testParams, 32, 32, 8},
	} {
		o := shape("y", c.length, c.period)
		s := must(scheme(c.params, c.bits, o))
		b := must(NewBlinder(s, [KeyBytes]byte{1}))
		secret := must(lattigo.GenerateSecret(s.params, source))
		var worst, squares, simulated float64
		for round := range 60 {
			values := make([]float64, c.length)
			for i := range values {
				values[i] = []float64{8, -8, 16*rng.Float64() - 8}[min(round, 2)]
			}
			ct := encrypted(secret, o, values, source)
			want := must(lattigo.DecryptVector(secret, o, ct))
			q := &Question{Zero: must(s.EncryptZero(secret, source))}
			got := must(s.Open(secret, must(s.Parse(must(b.Blind(q, encoded(s.params, ct)))))))["y"]
			drawn := s.Simulate(map[string][]float64{"y": want}, rng)["y"]
			worst = max(worst, distance(got, want), distance(drawn, want))
			for i := range want {
				squares += (got[i] - want[i]) * (got[i] - want[i])
				simulated += (drawn[i] - want[i]) * (drawn[i] - want[i])
			}
		}
		if bound := s.Errors()["y"]; worst > bound || worst < bound/4 {
			t.Errorf("%+v: the largest error is %g, the bound %g", c, worst, bound)
		}
		if ratio := squares / simulated; ratio < 0.5 || ratio > 2 {
			t.Errorf("%+v: the errors have %.2f times the simulated variance", c, ratio)
		}
	}
}

// TestGainAndBounds pins the figures for one score and for three, with the bound 8.
func TestGainAndBounds(t *testing.T) {
	for period, want := range map[int]float64{1: -11.6, 4: -9.25} {
		s := must(scheme("ckks-14", 12, shape("y", period, period)))
		got := math.Log2(s.Errors()["y"] / 8)
		if s.outputs[0].gain != 3 || s.Bits() != 12*period || math.Abs(got-want) > 0.06 {
			t.Errorf("period %d: gain %d, %d bits, error 2^%.2f", period, s.outputs[0].gain, s.Bits(), got)
		}
	}
	// The product of a coefficient and 2^16 exceeds a word with this modulus.
	const q = 1125899903827969
	if got := rescale(q-q/4, q, 1<<16); got != 3<<14 || rescale(q-1, q, 1<<16) != 0 {
		t.Errorf("three quarters of the modulus round to %d", got)
	}
}

// uniform returns a ciphertext that does not depend on Lattigo's samplers.
func uniform(p *fhe.Params, o fhe.PlanOutput, seed byte) fhe.Ciphertext {
	ct := fhe.Ciphertext{
		Packing: o.Packing, Length: o.Length, Period: o.Period, Scale: o.Scale, Seed: [32]byte{seed},
	}
	ct.C[0] = must(fhe.ExpandCiphertext(p, ct.Seed, 1, 0))
	ct.C[1] = must(fhe.ExpandCiphertext(p, ct.Seed, 0, 0))
	return ct
}

func uniformZero(p *fhe.Params, seed byte, isSeeded bool) []byte {
	in := zeroInput()
	ct := uniform(p, fhe.PlanOutput{Packing: in.Packing, Length: in.Length, Scale: in.Scale}, seed)
	ct.Seeded = isSeeded
	return encoded(p, ct)[0]
}

// TestKnownAnswer pins the bytes, on which members of different releases must agree.
func TestKnownAnswer(t *testing.T) {
	y, z := shape("y", 3, 4), shape("z", 1, 0)
	s := must(scheme(testParams, 12, y, z))
	q := &Question{
		Module: abi.Digest{1}, KeySet: abi.Digest{2}, Inputs: []abi.Digest{{3}, {4}},
		Zero: uniformZero(s.params, 5, true),
	}
	outputs := encoded(s.params, uniform(s.params, y, 6), uniform(s.params, z, 7))
	answer := must(must(NewBlinder(s, [KeyBytes]byte{8})).Blind(q, outputs))
	const want = "sha256:c8003305a74fc91b2b7566033053f21be3b1d439b360222e23eeeb78f284fac3"
	if got := q.Statement(abi.Digest{9}, answer).String(); got != want {
		t.Errorf("the statement is %s, want %s", got, want)
	}
}

// TestMasksAreNeverShared changes one thing at a time that determines an answer. If two answers
// shared u and e, the difference of their c1 would be that of the outputs.
func TestMasksAreNeverShared(t *testing.T) {
	y, z := shape("y", 4, 4), shape("z", 4, 4)
	s := must(scheme(testParams, 12, y, z))
	p := s.params
	type run struct {
		Question

		secret [KeyBytes]byte
		c      fhe.Ciphertext
	}
	// All runs have the same c1 and the same a, so equal masks give equal results.
	blinded := func(change func(*run)) [][]uint64 {
		r := run{c: uniform(p, y, 1)}
		r.Inputs, r.Zero = []abi.Digest{{1}, {2}}, uniformZero(p, 2, true)
		change(&r)
		b := must(NewBlinder(s, r.secret))
		return must(s.Parse(must(b.Blind(&r.Question, encoded(p, r.c, r.c))))).c1
	}
	first := blinded(func(*run) {})
	if again := blinded(func(*run) {}); !slices.Equal(first[0], again[0]) {
		t.Error("two members blind the same run differently")
	}
	if slices.Equal(first[0], first[1]) {
		t.Error("two outputs share their mask")
	}
	for name, change := range map[string]func(*run){
		"model":        func(r *run) { r.secret[KeyBytes-1]++ },
		"module":       func(r *run) { r.Module[0]++ },
		"key set":      func(r *run) { r.KeySet[0]++ },
		"first input":  func(r *run) { r.Inputs[0][1]++ },
		"second input": func(r *run) { r.Inputs[1][1]++ },
		"b of zero":    func(r *run) { r.Zero[len(r.Zero)-fhe.PolyBytes(p.N(), p.Moduli(0))] ^= 1 },
		"faulty run":   func(r *run) { r.c.C[0].Limbs[0][1] ^= 1 },
	} {
		if slices.Equal(blinded(change)[0], first[0]) {
			t.Errorf("the mask does not depend on: %s", name)
		}
	}
}

func TestZeroMustBeSeeded(t *testing.T) {
	y := shape("y", 1, 1)
	s := must(scheme(testParams, 12, y))
	b, outputs := must(NewBlinder(s, [KeyBytes]byte{})), encoded(s.params, uniform(s.params, y, 1))
	good := uniformZero(s.params, 2, true)
	for name, zero := range map[string][]byte{
		"unseeded": uniformZero(s.params, 2, false), "missing": nil, "short": good[:len(good)-1],
		"an output": outputs[0],
	} {
		q := &Question{Zero: zero}
		_, err := b.Blind(q, outputs)
		if !errors.Is(err, ErrZero) || !errors.Is(b.CheckZero(q), ErrZero) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNewRefuses(t *testing.T) {
	changed := func(change func(*fhe.PlanOutput)) []fhe.PlanOutput {
		o := shape("y", 3, 4)
		change(&o)
		return []fhe.PlanOutput{o}
	}
	for name, c := range map[string]struct {
		bits    int
		outputs []fhe.PlanOutput
		want    error
	}{
		"256 bits":   {16, []fhe.PlanOutput{shape("y", 9, 16)}, nil},
		"264 bits":   {8, []fhe.PlanOutput{shape("y", 17, 32), shape("z", 1, 0)}, ErrLength},
		"7 bits":     {7, []fhe.PlanOutput{shape("y", 1, 1)}, ErrLength},
		"17 bits":    {17, []fhe.PlanOutput{shape("y", 1, 1)}, ErrLength},
		"none":       {12, nil, ErrShape},
		"twice":      {12, []fhe.PlanOutput{shape("y", 1, 1), shape("y", 1, 1)}, ErrShape},
		"long dot":   {12, []fhe.PlanOutput{shape("y", 2, 0)}, ErrShape},
		"period 3":   {12, []fhe.PlanOutput{shape("y", 3, 3)}, ErrShape},
		"level 1":    {12, changed(func(o *fhe.PlanOutput) { o.Level = 1 }), ErrShape},
		"no scale":   {12, changed(func(o *fhe.PlanOutput) { o.Scale = fhe.Scale{} }), ErrShape},
		"tiny scale": {12, changed(func(o *fhe.PlanOutput) { o.Scale = fhe.ScaleOfBits(-99) }), ErrShape},
		"huge scale": {12, changed(func(o *fhe.PlanOutput) { o.Scale = fhe.ScaleOfBits(43) }), ErrShape},
	} {
		if _, err := scheme(testParams, c.bits, c.outputs...); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

// FuzzOpen checks that every answer that parses can be opened, and gives finite values.
func FuzzOpen(f *testing.F) {
	s := must(scheme(testParams, 9, shape("y", 3, 4), shape("z", 1, 0)))
	secret := must(lattigo.GenerateSecret(s.params, seeded(1)))
	for _, fill := range []byte{0, 1, 0xff} {
		f.Add(bytes.Repeat([]byte{fill}, s.AnswerBytes()))
	}
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, data []byte) {
		a, err := s.Parse(data)
		if err != nil {
			if !errors.Is(err, ErrAnswer) {
				t.Fatal(err)
			}
			return
		}
		for _, v := range must(s.Open(secret, a))["y"] {
			if !(math.Abs(v) < 1e3) {
				t.Fatalf("opened %v", v)
			}
		}
	})
}

package blind

import (
	"context"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// weightFrac is the number of fractional bits of the victim's weights.
const weightFrac = 24

// victim is a member whose Plan multiplies x by four secret weights, and returns the product as y
// and the rotated product as z.
type victim struct {
	*Blinder

	compiled *fhe.Compiled
	weights  []float64
}

func newVictim(t *testing.T, mantissas ...int64) *victim {
	t.Helper()
	b := fhe.NewBuilder(must(fhe.ParamsByName(testParams)))
	x := must(b.Input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: 4, Bound: 1}))
	y := must(b.MulPlain(x, must(b.Constant(mantissas, weightFrac))))
	for _, err := range []error{b.Output("y", y), b.Output("z", must(b.Rotate(y, 1)))} {
		if err != nil {
			t.Fatal(err)
		}
	}
	declared := []abi.Output{{Name: "y", Length: 4, Bound: 8}, {Name: "z", Length: 4, Bound: 8}}
	v := &victim{compiled: must(squeeze.CompileWith(must(b.Finish()), fhe.Model{}, encode.New(),
		squeeze.Options{Outputs: declared}))}
	plan := v.compiled.Plan
	f := &face.Face{Params: plan.Params, Outputs: plan.Outputs, AnswerBits: 12}
	v.Blinder = must(NewBlinder(must(New(f, declared)), [KeyBytes]byte{1}))
	for _, m := range mantissas {
		v.weights = append(v.weights, math.Ldexp(float64(m), -weightFrac))
	}
	return v
}

// ask returns the plain outputs and the answer.
func (v *victim) ask(e fhe.Engine, a *attacker, x fhe.Ciphertext) ([]fhe.Ciphertext, []byte) {
	ctx := context.Background()
	outputs := must(fhe.Execute(ctx, must(e.LoadPlan(ctx, v.compiled)), must(e.LoadKeys(ctx, a.keys)),
		[]fhe.Ciphertext{x}, fhe.RunOptions{}))
	q := &Question{Zero: encoded(v.params, a.zero)[0]}
	return outputs, must(v.Blind(q, encoded(v.params, outputs...)))
}

// attacker has chosen the secret key 0, so that c0 alone is the plaintext, and b = 0, so that no
// mask covers c0.
type attacker struct {
	secret *lattigo.SecretKey
	keys   *fhe.KeySet
	// ones encrypts a vector of ones.
	ones, zero fhe.Ciphertext
}

func newAttacker(v *victim) *attacker {
	p, plan, source := v.params, v.compiled.Plan, seeded(2)
	raw := must(lattigo.GenerateSecret(p, source)).Bytes()
	clear(raw[len(raw)-p.N()/4:])
	a := &attacker{secret: must(lattigo.ParseSecret(p, raw))}
	ctx := context.Background()
	a.keys = must(lattigo.GenerateKeysFor(ctx, a.secret, plan.KeyNeed(), source, nil))
	a.ones = must(lattigo.EncryptVector(a.secret, plan.Inputs[0], []float64{1, 1, 1, 1}, source))[0]
	a.zero = must(v.parseZero(must(v.EncryptZero(a.secret, source))))
	clear(a.zero.C[0].Limbs[0])
	return a
}

// read decodes a polynomial as the plaintext of the output o, at a multiple of its scale.
func (a *attacker) read(o fhe.PlanOutput, plaintext []uint64, gain uint64) []float64 {
	o.Scale = o.Scale.MulInt(gain)
	ct := fhe.Ciphertext{Packing: o.Packing, Length: o.Length, Period: o.Period, Scale: o.Scale}
	ct.C = [2]fhe.Poly{{Limbs: [][]uint64{plaintext}}, fhe.NewPoly(len(plaintext), 1)}
	return must(lattigo.DecryptVector(a.secret, o, ct))
}

// TestChosenPolynomialReadsNoWeights puts a plaintext where c1 belongs. The plain output then has
// the weights in its c1, which is not rounded.
func TestChosenPolynomialReadsNoWeights(t *testing.T) {
	v := newVictim(t, 0x1234567, -0x2345678, 0x3456789, 0x0456789)
	a, y := newAttacker(v), v.outputs[0]
	x := a.ones
	x.C, x.Seeded = [2]fhe.Poly{x.C[1], x.C[0]}, false
	outputs, answer := v.ask(lattigo.New(), a, x)
	plain, c1 := outputs[0].C[1].Limbs[0], must(v.Parse(answer)).c1[0]
	if d := distance(a.read(y.PlanOutput, plain, 1), v.weights); d > 1e-7 {
		t.Fatalf("the attack misses the weights of a plain output by %g", d)
	}
	if d := distance(a.read(y.PlanOutput, c1, y.gain), v.weights); d < 1 {
		t.Errorf("the attack finds the weights of a blinded output within %g", d)
	}

	// Without e, a client could test a guess of the output by dividing the mask by a.
	m, divisor := v.prime.Modulus(), slices.Clone(a.zero.C[1].Limbs[0])
	for i := range c1 {
		c1[i] = m.Sub(c1[i], m.Mul(y.gain, plain[i]))
	}
	v.prime.Forward(c1, c1)
	v.prime.Forward(divisor, divisor)
	for i := range c1 {
		c1[i] = m.Mul(c1[i], must(m.Inv(divisor[i])))
	}
	v.prime.Inverse(c1, c1)
	if slices.ContainsFunc(c1, func(c uint64) bool { return m.Add(c, 1<<10) < 1<<11 }) {
		t.Error("the mask divided by a has small coefficients")
	}
}

// TestChosenKeysGetOnlyTheStatedBits asks two models that differ in the low bits of a weight. Plain
// outputs tell them apart, while the numbers of the answers are the same.
func TestChosenKeysGetOnlyTheStatedBits(t *testing.T) {
	var kept [2][][]uint64
	for i, low := range []int64{0, 0x10} {
		v := newVictim(t, 0x1234567+low, -0x2345678, 0x3456789, 0x0456789)
		a := newAttacker(v)
		outputs, answer := v.ask(lattigo.New(), a, a.ones)
		rotated := slices.Concat(v.weights[1:], v.weights[:1])
		got := a.read(v.outputs[1].PlanOutput, outputs[1].C[0].Limbs[0], 1)
		if d := distance(got, rotated); d > 1e-7 {
			t.Fatalf("the attack misses the weights of a plain output by %g", d)
		}
		if rest := len(answer) - 2*rns.PackedBytes(v.params.N(), v.params.Q(0)); 8*rest != 2*4*12 {
			t.Fatalf("the answer has %d bits beside c1", 8*rest)
		}
		kept[i] = must(v.Parse(answer)).kept
		_, other := v.ask(must(native.New(native.Options{})), a, a.ones)
		if !slices.Equal(answer, other) {
			t.Error("the engines give different answers")
		}
	}
	if !slices.EqualFunc(kept[0], kept[1], slices.Equal) {
		t.Errorf("the answers differ: %v and %v", kept[0], kept[1])
	}
}

// TestSamples checks the distributions of u and e.
func TestSamples(t *testing.T) {
	b := must(NewBlinder(must(scheme("ckks-14", 12, shape("y", 1, 1))), [KeyBytes]byte{}))
	u, e := make([]uint64, b.params.N()), make([]uint64, b.params.N())
	b.sample(u, e, []byte("seed"))
	m, n := b.prime.Modulus(), float64(len(u))
	var trits [3]float64
	var sum, squares float64
	for i := range u {
		trits[m.Add(u[i], 1)]++
		v := float64(m.Add(e[i], errorCoins)) - errorCoins
		sum, squares = sum+v, squares+v*v
	}
	if slices.Min(trits[:]) < 0.32*n || math.Abs(sum/n) > 0.1 || math.Abs(squares/n-10.5) > 0.5 {
		t.Errorf("u has the counts %v; e has the mean %g and the variance %g", trits, sum/n, squares/n)
	}
}

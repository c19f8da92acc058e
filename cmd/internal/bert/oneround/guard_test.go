package oneround

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/bert"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

const testSlots = 512

var testFitter = fitter{guardCount(tiny.layers), testLanes, tiny.heads, testSlots}

type inputs = map[string][]float64

// flagOf returns a function that reports whether the guards of c raise the flag, either in clear or
// encrypted and blinded.
func flagOf(t *testing.T, c *circuit, encrypted bool) func(inputs) bool {
	for i, s := range c.steps {
		if s.Op == bert.OpOutput {
			c.steps[i] = c.steps[0]
		}
	}
	c.output(face.Flag, c.flag(guardWeight(testFitter.guards)))
	m := c.manifest(Options{Name: "flag"}, testSet, testLanes)
	m.Outputs = []abi.Output{face.FlagOutput()}
	for _, in := range m.Inputs { // a Program must use all its inputs
		c.output(in.Name, c.input(in.Name, in.Length, in.Bound))
		m.Outputs = append(m.Outputs, abi.Output{Name: in.Name, Length: in.Length, Bound: 1})
	}
	prog := must(nativerun.Infer(&bert.Classifier{Steps: c.steps}, abi.Digest{}, m, nil))
	prog.Outputs, m.Outputs = prog.Outputs[:1], m.Outputs[:1]
	if !encrypted {
		return func(all inputs) bool {
			flag := must(fhe.EvalClear(prog, fhe.ReadModel(c.blob), all))[face.Flag]
			return !(slices.Max(flag) < face.FlagAlarm-face.FlagQuiet)
		}
	}
	ctx, random, p := t.Context(), rand.NewChaCha8([32]byte{1}), prog.Params
	compiled := must(squeeze.CompileWith(prog, fhe.ReadModel(c.blob), encode.New(),
		squeeze.OptionsFor(m, nil)))
	secret, engine := must(lattigo.GenerateSecret(p, random)), must(native.New(native.Options{}))
	set := must(lattigo.GenerateKeysFor(ctx, secret, compiled.Plan.KeyNeed(), random, nil))
	keys, plan := must(engine.LoadKeys(ctx, set)), must(engine.LoadPlan(ctx, compiled))
	f := &face.Face{Params: p, Outputs: compiled.Plan.Outputs, AnswerBits: face.FlagBits}
	b := must(blind.NewBlinder(must(blind.New(f, m.Outputs)), [blind.KeyBytes]byte{}))
	if passes := 2 * (face.FlagQuiet + b.Errors()[face.Flag]); passes >= face.FlagAlarm {
		t.Fatalf("a guard of %g can pass", passes)
	}
	return func(all inputs) bool {
		var in []fhe.Ciphertext
		for _, input := range compiled.Plan.Inputs {
			in = append(in, must(lattigo.EncryptVector(secret, input, all[input.Name], random))...)
		}
		out := must(fhe.EncodeCiphertexts(p, must(fhe.Execute(ctx, plan, keys, in, fhe.RunOptions{}))))
		answer := must(b.Blind(&blind.Question{Zero: must(b.EncryptZero(secret, random))}, [][]byte{out}))
		return b.FlagRaised(must(b.Open(secret, must(b.Parse(answer)))))
	}
}

// TestGuardEnds runs a guard of each degree under encryption, beside others at their worst values.
func TestGuardEnds(t *testing.T) {
	const low = 3
	m := must(ReadModel(newFixture(tiny).write(t)))
	for _, degree := range []int{16, stageDegree, sharpDegree} {
		c := &circuit{model: m, recorder: recorder{sealed: true}}
		c.guard("x", c.input("x", testSlots, 64), low, degree)
		others := guard{vector: c.input("others", 16, 1)}
		c.guards = append(c.guards, slices.Repeat([]guard{others}, testFitter.guards-1)...)
		raised, reach := flagOf(t, c, true), testFitter.reach(degree, testSlots)
		for _, v := range []float64{1, -1, reach, -reach, 2, -2, 50, -50} {
			for _, slots := range []int{1, testSlots} {
				x := slices.Repeat([]float64{low + 1 + math.Cos(math.Pi/float64(degree))}, testSlots)
				copy(x, slices.Repeat([]float64{low + 1 + v}, slots))
				want := math.Abs(v) > 1
				rest := slices.Repeat([]float64{float64(1 - 2*count(want))}, 16)
				if raised(inputs{"x": x, "others": rest}) != want {
					t.Errorf("degree %d at %g in %d slots: the flag is %t", degree, v, slots, !want)
				}
			}
		}
	}
}

func TestEveryGuard(t *testing.T) { testEveryGuard(t, false) }

// testEveryGuard moves each end of each series past a text's values. The guard of that end must
// raise the flag on its own.
func testEveryGuard(t *testing.T, encrypted bool) {
	const text = "f a c a d e"
	f := newFixture(tiny)
	m, d, _ := f.build(t, testLanes)
	seen, in := newRanges(m), must(d.encode(text))
	m.forward(m.Tokens(text), seen)
	a := must(approximate(m, seen, testLanes, testFitter))
	whole := must(newCircuit(m, a, testLanes, testSlots))
	if len(whole.guards) != a.guards || flagOf(t, whole, encrypted)(in) {
		t.Errorf("a good text raises the flag, or there are %d guards", len(whole.guards))
	}
	try := func(s *Series, suffix string, moved Series) {
		defer func(old Series) { *s = old }(*s)
		*s = moved
		c := must(newCircuit(m, a, testLanes, testSlots))
		c.guards = slices.DeleteFunc(c.guards, func(g guard) bool { return g.name != s.Name+suffix })
		if len(c.guards) != 1 || !flagOf(t, c, encrypted)(in) {
			t.Errorf("%s from %.3g to %.3g: the flag is not raised", s.Name+suffix, s.Low, s.High)
		}
	}
	sharp := func(s *Series, v interval) {
		for _, ends := range [][2]float64{{-0.9, 2}, {-2, 0.9}, {-0.3, 0.3}} {
			try(s, "", testFitter.fit(s.Name, s.Degree, interval{v.at(ends[0]), v.at(ends[1]), true},
				tanh, math.Abs))
		}
	}
	inverse := func(s *Series, v interval, root bool, distinct int) {
		fit := func(low, high float64) Series {
			moved, _ := testFitter.fitInverse(s.Name, s.Degree, interval{low, high, true},
				func(x float64) float64 { return math.Pow(x, float64(count(root))/2-1) }, root, distinct)
			return moved
		}
		try(s, " norm", fit(v.low*1.1, v.low*float64(s.Degree*s.Degree)))
		try(s, "", fit(v.low/2, v.high*0.98))
		try(s, "", fit(v.low/8, v.high/4))
	}
	for i, lanes := range []int{testLanes, 1} {
		s, r := &a.layers[i], seen.layers[i]
		sharp(&s.exp, r.score)
		sharp(&s.activation, r.activation)
		inverse(&s.rough, r.sum, false, lanes*tiny.heads)
		inverse(&s.attentionNorm, r.attentionNorm, true, lanes)
		inverse(&s.feedForwardNorm, r.feedForwardNorm, true, lanes)
		for _, v := range []interval{{0.9, 2, true}, {0, 1.0 / testLanes, true}} {
			try(&s.fine, "", testFitter.fit(s.fine.Name, s.fine.Degree, v, tanh, math.Abs))
		}
	}
	sharp(&a.pooler, seen.pooler)
}

// TestInverseError checks the stated error wherever the two guards of an inverse can pass.
func TestInverseError(t *testing.T) {
	for _, high := range []float64{4, 50, 300} {
		s, _ := testFitter.fitInverse("", 15, interval{1, high, true},
			func(x float64) float64 { return 1 / math.Sqrt(x) }, true, testLanes)
		least := s.normMin + 1 - testFitter.reach(sharpDegree, testSlots)
		for x := 1e-3; x*s.gain()-1 < testFitter.reach(s.guardDegree, testLanes); x *= 1.002 {
			y := s.at(x) * math.Sqrt(x)
			if y > 1+s.Error || y*y >= least && y < 1-s.Error || x >= 1 && y*y < s.normMin {
				t.Fatalf("%s, but the norm at %g is %g", s.describe(), x, y)
			}
		}
	}
}

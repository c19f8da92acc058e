package sealing

import (
	"crypto/rand"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// encrypt returns the ciphertexts of some rows.
func encrypt(
	t *testing.T, f *face.Face, secret *lattigo.SecretKey, vectors [][]float64,
) (inputs []fhe.Ciphertext) {
	t.Helper()
	if !f.IsLong() {
		spread := sure(f.Spread(vectors))
		for _, in := range f.Inputs {
			inputs = append(inputs, sure(lattigo.EncryptVector(secret, in, spread[in.Name], rand.Reader))...)
		}
		return inputs
	}
	var keys [][]uint64
	for _, v := range vectors {
		keys = append(keys, f.Forest.Keys(v))
	}
	fill := sure(f.LongLayout()).Spread(keys)
	for _, in := range f.Inputs {
		data := sure(lattigo.EncryptInput(t.Context(), nil, secret, in,
			func(i int, slots []float64) { fill(len(inputs)+i, slots) }, rand.Reader))
		inputs = append(inputs, sure(fhe.ParseInput(f.Params, in, data))...)
	}
	return inputs
}

func forestManifest(f *foresttest.Forest) *abi.Manifest {
	return &abi.Manifest{
		Params: abi.ParamsForest, Inputs: []abi.Input{{Length: f.Shape.Length()}},
		Outputs: []abi.Output{{Name: "0", Length: 1, Bound: 1}},
		Model:   &abi.Model{Sealed: &abi.Sealed{AnswerBits: 12}},
	}
}

// worstErrors asks a forest under so many keys, and returns the largest error of a blinded score as
// a share of the stated one, for 12 and 16 bits.
func worstErrors(
	t *testing.T, f *foresttest.Forest, version squeeze.Version, keys, calls int,
) (worst [2]float64) {
	t.Helper()
	depth := 0
	for _, tree := range f.Trees {
		for path := range tree.Paths {
			depth = max(depth, len(path.Conditions))
		}
	}
	f.Shape.Noise = noiseBound(f.Trees, 1, depth)
	p := sure(fhe.ParamsByName(abi.ParamsForest))
	prog, model, _ := f.Program(p)
	c := sure(squeeze.CompileWith(prog, model, encode.New(), squeeze.Options{Version: version}))
	m := forestManifest(f)
	engine, made := sure(native.New(native.Options{})), sure(Brain{m, prog, model}.Describe(c)).Face
	p = made.Params
	plan := sure(engine.LoadPlan(t.Context(), c))
	for range keys {
		secret := sure(lattigo.GenerateSecret(p, rand.Reader))
		set := sure(lattigo.GenerateKeysFor(t.Context(), secret, made.Keys, rand.Reader, nil))
		loaded := sure(engine.LoadKeys(t.Context(), set))
		for range calls {
			vectors := make([][]float64, max(1, min(made.Block.Rows, 1024)))
			for i := range vectors {
				vectors[i] = f.Vector(f.Row())
			}
			inputs := encrypt(t, made, secret, vectors)
			results := sure(fhe.Execute(t.Context(), plan, loaded, inputs, fhe.RunOptions{}))
			output := sure(fhe.EncodeCiphertexts(p, results))
			for k, bits := range []int{12, 16} {
				made.AnswerBits = bits
				scheme := sure(sure(blind.New(made, m.Outputs)).First(min(made.Block.Rows, 1024)))
				q := &blind.Question{Zero: sure(scheme.EncryptZero(secret, rand.Reader)), Rows: scheme.Rows()}
				blinder := sure(blind.NewBlinder(scheme, [blind.KeyBytes]byte{}))
				answer := sure(blinder.Blind(q, [][]byte{output}))
				for i, got := range sure(scheme.Open(secret, sure(scheme.Parse(answer))))["0"] {
					want := math.Ldexp(float64(forest.Score(f.Trees, f.Shape.Keys(vectors[i]), 0)), -forest.Frac)
					worst[k] = max(worst[k], math.Abs(got-want)/scheme.Errors()["0"])
				}
			}
		}
	}
	return worst
}

// TestStatedError checks blinded answers against the error that the face states. A forest with few,
// large leaves has the most noise, which exceeds the rounding to 16 bits.
func TestStatedError(t *testing.T) {
	slowtest.Heavy(t)
	keys, all := 1, []foresttest.Options{
		{Trees: 2, Leaves: 8, Height: 4, Columns: 4, Bits: []int{8}, Rows: 256},
	}
	if slowtest.Asked() {
		keys, all[0].Rows = 20, 1024
		all = append(all,
			foresttest.Options{Trees: 1, Leaves: 2, Height: 1, Columns: 1, Bits: []int{64}, Rows: 256},
			foresttest.Options{
				Trees: 1, Leaves: 2, Height: 1, Columns: 1, Bits: []int{10}, Rows: 256, Members: 300,
			},
			foresttest.Options{Trees: 1, Leaves: 32, Height: 31, Columns: 24, Bits: []int{12}, Rows: 256})
	}
	for i, o := range all {
		o.Scores, o.Lanes = 1, powerOfTwo(max(16, (4+o.Members)*o.Columns))
		for version, calls := range map[squeeze.Version]int{
			squeeze.VersionForest: 3, squeeze.VersionBlock: 1, squeeze.VersionLong2: 1,
		} {
			t.Run(fmt.Sprint(i, "/", version), func(t *testing.T) {
				worst := worstErrors(t, foresttest.New(o, 1), version, keys, calls)
				if t.Logf("errors of %.2f times the stated ones", worst); !(max(worst[0], worst[1]) <= 1) {
					t.Fail()
				}
			})
		}
	}
}

// A row on a threshold of 32 digits collects the roundings of 31 products. The bound must be about
// 21 deviations of its noise, so that rarer errors than this test can see stay within it.
func TestLongNoiseOfManyDigits(t *testing.T) {
	slowtest.Heavy(t)
	f := foresttest.New(foresttest.Options{
		Trees: 1, Leaves: 2, Scores: 1, Height: 1, Columns: 1, Bits: []int{64}, Lanes: 16, Rows: 256,
	}, 1)
	const threshold, leaf = 0x5555555555555555, 1<<forest.Frac - 1
	f.Trees[0].Set = forest.Set{threshold}
	f.Trees[0].No.Values[0], f.Trees[0].Yes.Values[0] = -leaf, leaf

	prog, model, _ := f.Program(sure(fhe.ParamsByName(abi.ParamsForest)))
	made := sure(Brain{forestManifest(f), prog, model}.Compile(Long))
	plan, engine := made.Compiled.Plan, sure(native.New(native.Options{}))

	secret := sure(lattigo.GenerateSecret(plan.Params, rand.Reader))
	keys := sure(lattigo.GenerateKeysFor(t.Context(), secret, made.Face.Keys, rand.Reader, nil))
	rows := slices.Repeat([][]float64{f.Vector([]uint64{threshold})}, forest.LongRows)
	out := sure(fhe.Execute(t.Context(), sure(engine.LoadPlan(t.Context(), made.Compiled)),
		sure(engine.LoadKeys(t.Context(), keys)), encrypt(t, made.Face, secret, rows), fhe.RunOptions{}))

	squares := 0.0
	for _, score := range sure(lattigo.DecryptVector(secret, plan.Outputs[0], out[0])) {
		squares += (score + 1) * (score + 1)
	}
	deviation := math.Sqrt(squares / forest.LongRows)
	if ratio := math.Ldexp(float64(made.Face.Noise), -forest.Frac) / deviation; !(ratio >= 20) {
		t.Errorf("the bound is %.1f deviations", ratio)
	}
}

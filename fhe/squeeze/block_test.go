package squeeze_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// blockBuilder builds Programs with pseudorandom constants that are the same on every machine.
type blockBuilder struct {
	*fhe.Builder

	rng *rand.Rand
}

const blockFrac = 40

func newBlockBuilder(params string, seed uint64) blockBuilder {
	return blockBuilder{
		fhe.NewBuilder(sure(fhe.ParamsByName(params))), rand.New(rand.NewPCG(seed, 7)),
	}
}

func (b blockBuilder) input(packing abi.Packing, length int) fhe.NodeID {
	return sure(b.Input(abi.Input{Name: "x", Packing: packing, Length: length, Bound: 1}))
}

// random returns a constant whose elements are at most 1/divisor.
func (b blockBuilder) random(length, divisor int) fhe.NodeID {
	values := make([]int64, length)
	for i := range values {
		values[i] = (b.rng.Int64N(2<<blockFrac) - 1<<blockFrac) / int64(divisor)
	}
	return sure(b.Constant(values, blockFrac))
}

func (b blockBuilder) finish(out fhe.NodeID) *fhe.Program {
	if err := b.Output("y", out); err != nil {
		panic(err)
	}
	return sure(b.Finish())
}

// forestShape describes the Program of sealed trees.
type forestShape struct{ inputs, leaves, columns, scores int }

// forestProgram has a matrix of 0 and ±w whose neighbouring rows are similar, a polynomial with the
// degree of the longest path, and the values of the leaves.
func forestProgram(s forestShape, seed uint64) *fhe.Program {
	b := newBlockBuilder("insecure-10-8", seed)
	weights, path := make([]int64, s.leaves*s.inputs), make([][2]int, s.columns)
	for leaf := range s.leaves {
		for k := b.rng.IntN(s.columns) * min(leaf, 1); k < s.columns; k++ {
			path[k] = [2]int{b.rng.IntN(s.inputs), 2*b.rng.IntN(2) - 1}
		}
		for _, p := range path {
			weights[leaf*s.inputs+p[0]] = int64(p[1]) * (1 << blockFrac / int64(s.columns+1))
		}
	}
	counts := sure(b.MatVec(sure(b.Constant(weights, blockFrac)), b.input(abi.PackSlots, s.inputs),
		s.leaves, s.inputs))
	counts = sure(b.Add(counts, b.random(s.leaves, s.columns+1)))
	var found fhe.NodeID
	if d := s.columns; d == 2 || d == 4 || d == 8 {
		found = sure(b.Curves(counts, b.random((d-1)*s.leaves, d), d))
	} else {
		found = sure(b.Chebyshev(counts, b.random(d+1, d), -1, 1, 0))
	}
	return b.finish(sure(b.MatVec(b.random(s.scores*s.leaves, s.leaves), found, s.scores, s.leaves)))
}

func compileBlock(prog *fhe.Program) (*fhe.Compiled, error) {
	return squeeze.CompileWith(prog, fhe.Model{}, encode.New(),
		squeeze.Options{Version: squeeze.VersionBlock})
}

// checkBlock answers a full block under encryption, and compares each row with the clear twin. All
// engines must give the same bytes.
func checkBlock(t *testing.T, prog *fhe.Program, engines ...fhe.Engine) *fhe.Plan {
	t.Helper()
	ctx, c, source := t.Context(), sure(compileBlock(prog)), rand.NewChaCha8([32]byte{1})
	plan, block := c.Plan, squeeze.BlockOf(prog, c.Plan)
	secret := sure(lattigo.GenerateSecret(plan.Params, source))
	keys := sure(lattigo.GenerateKeys(ctx, secret, plan.Relin, plan.Galois, source, nil))
	rows := make([]map[string][]float64, block.Rows)
	for r := range rows {
		rows[r] = randomQuestion(prog, uint64(r))
	}
	var inputs []fhe.Ciphertext
	for _, in := range plan.Inputs {
		var vectors [][]float64
		for _, row := range rows {
			vectors = append(vectors, row[in.Name])
		}
		values, filled := block.Pack(in, vectors), in
		filled.Length = len(values)
		cts := sure(lattigo.EncryptVector(secret, filled, values, source))
		cts[0].Length = in.Length
		encoded := sure(fhe.EncodeCiphertexts(plan.Params, cts))
		inputs = append(inputs, sure(fhe.ParseInput(plan.Params, in, encoded))...)
	}
	var results []fhe.Ciphertext
	for _, e := range append(engines, sure(native.New(native.Options{}))) {
		got := sure(fhe.Execute(ctx, sure(e.LoadPlan(ctx, c)), sure(e.LoadKeys(ctx, keys)), inputs,
			fhe.RunOptions{}))
		if results != nil && !reflect.DeepEqual(got, results) {
			t.Error("the engines give different results")
		}
		results = got
	}
	for i, o := range plan.Outputs {
		all := fhe.PlanOutput{Packing: abi.PackCoeffs, Length: plan.Params.N(), Scale: o.Scale}
		results[i].Packing, results[i].Length, results[i].Period = all.Packing, all.Length, 0
		coeffs := sure(lattigo.DecryptVector(secret, all, results[i]))
		for r, row := range rows {
			for k, want := range sure(fhe.EvalClear(prog, fhe.Model{}, row))[o.Name] {
				if got := coeffs[block.Coefficient(plan.Params, o, r, k)]; !(math.Abs(got-want) < 0x1p-17) {
					t.Fatalf("output %s, row %d, score %d: got %g, want %g", o.Name, r, k, got, want)
				}
			}
		}
	}
	return plan
}

func TestBlockOfForest(t *testing.T) {
	slowtest.Heavy(t)
	for columns := 1; columns <= 31; columns++ {
		s := forestShape{20 + 9*columns, 3 + 31*(columns%5), columns, 1 + columns%3}
		t.Run(fmt.Sprint(s), func(t *testing.T) {
			var engines []fhe.Engine
			if columns%6 == 1 {
				engines = append(engines, lattigo.New())
			}
			checkBlock(t, forestProgram(s, uint64(columns)), engines...)
		})
	}
}

// TestBlockSavesALevel checks that paths of 16 to 23 columns fit the 7 levels of ckks-14.
func TestBlockSavesALevel(t *testing.T) {
	for columns, want := range map[int]int{8: 6, 15: 7, 16: 7, 23: 7, 24: 8} {
		plan := checkBlock(t, forestProgram(forestShape{70, 70, columns, 3}, 1))
		if got := plan.Inputs[0].Level; got != want {
			t.Errorf("%d columns take %d levels, want %d", columns, got, want)
		}
	}
}

// TestBlockKeysHideTheForest includes forests so small that they need few of the rotations.
func TestBlockKeysHideTheForest(t *testing.T) {
	for _, s := range []forestShape{{200, 2, 1, 1}, {200, 33, 3, 1}, {64, 100, 6, 3}} {
		want := sure(compileBlock(forestProgram(s, 0))).Plan
		for seed := range uint64(8) {
			got := sure(compileBlock(forestProgram(s, seed))).Plan
			if !reflect.DeepEqual(got.KeyNeed(), want.KeyNeed()) || !slices.Equal(got.Inputs, want.Inputs) {
				t.Errorf("%v, seed %d: the keys are %v, not %v", s, seed, got.KeyNeed(), want.KeyNeed())
			}
		}
	}
}

func networkProgram(widths ...int) *fhe.Program {
	b := newBlockBuilder("insecure-10-4", 1)
	x := b.input(abi.PackSlots, widths[0])
	for i, width := range widths[1:] {
		if i > 0 {
			x = sure(b.Add(sure(b.Mul(x, x)), sure(b.MulPlain(x, b.random(widths[i], 1)))))
		}
		x = sure(b.MatVec(b.random(width*widths[i], widths[i]), x, width, widths[i]))
		x = sure(b.Sub(b.random(width, 4), x))
	}
	return b.finish(x)
}

func linearProgram(length int) *fhe.Program {
	b := newBlockBuilder("insecure-10-4", 1)
	x := sure(b.Add(b.input(abi.PackCoeffs, length), b.random(length, 2)))
	return b.finish(sure(b.Add(sure(b.Dot(x, b.random(length, length))), b.random(1, 4))))
}

func TestBlockOfOtherPrograms(t *testing.T) {
	slowtest.Heavy(t)
	for _, widths := range [][]int{{5, 3}, {57, 100, 1}, {3, 40, 10}, {130, 7, 2}, {150, 60, 3}} {
		plan := checkBlock(t, networkProgram(widths...))
		if deeper := len(widths) > 2; (plan.Params.Name() == "insecure-10-8") != deeper {
			t.Errorf("%v takes %s", widths, plan.Params.Name())
		}
	}
	for _, length := range []int{1, 57, 512} {
		checkBlock(t, linearProgram(length))
	}
	for seed := range uint64(12) {
		prog := randomProgram(t, seed)
		if _, err := compileBlock(prog); err == nil {
			checkBlock(t, prog)
		} else if !errors.Is(err, fhe.ErrDepth) && !errors.Is(err, fhe.ErrLimit) {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

func TestBlockRefuses(t *testing.T) {
	b := newBlockBuilder("insecure-10-4", 1)
	wideSum := b.finish(sure(b.Sum(b.input(abi.PackSlots, 512))))
	for name, prog := range map[string]*fhe.Program{"sum": wideSum, "linear": linearProgram(513)} {
		if _, err := compileBlock(prog); !errors.Is(err, fhe.ErrLimit) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestFrozenBlockPlans pins the Plans, on which the members of different releases must agree.
func TestFrozenBlockPlans(t *testing.T) {
	var text strings.Builder
	progs := []*fhe.Program{networkProgram(57, 100, 1), networkProgram(5, 3), linearProgram(57)}
	for _, columns := range []int{1, 4, 6, 8, 10, 19, 31} {
		progs = append(progs, forestProgram(forestShape{100, 70, columns, 1 + columns%3}, 1))
	}
	for i, prog := range progs {
		fmt.Fprintf(&text, "%d: Plan %x\n", i, short(sure(compileBlock(prog)).Plan.Digest()))
	}
	frozen(t, squeeze.VersionBlock, "blocks", text.String())
}

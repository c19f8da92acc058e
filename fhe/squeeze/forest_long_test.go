package squeeze_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// checkLong is checkLongOf for the default version.
func checkLong(t *testing.T, f *foresttest.Forest, kept int, engines ...fhe.Engine) *fhe.Plan {
	t.Helper()
	return checkLongOf(t, squeeze.VersionLong2, f, kept, engines...)
}

// checkLongOf runs a long block of rows on and beside a forest's thresholds, with room for so many
// comparisons, and returns its Plan.
func checkLongOf(
	t *testing.T, v squeeze.Version, f *foresttest.Forest, kept int, engines ...fhe.Engine,
) *fhe.Plan {
	t.Helper()
	prog, model, _ := f.Program(forestParams(10))
	compiled, err := squeeze.CompileLong(prog, model, v, kept)
	if err != nil {
		t.Fatal(err)
	}
	plan, ctx := compiled.Plan, t.Context()
	p, rows := plan.Params, randomRows(f, 1000)
	secret := sure(lattigo.GenerateSecret(p, rand.Reader))
	keys := sure(lattigo.GenerateKeysFor(ctx, secret, plan.KeyNeed(), rand.Reader, nil))
	bits, _ := v.DigitBits()
	treeLevels := forest.TreeLevels(f.Trees[0].Height())
	fill := sure(f.Shape.LongLayout(treeLevels, forest.DigitWidth(bits))).Spread(rows)
	var inputs, outputs []fhe.Ciphertext
	for _, in := range plan.Inputs {
		data := sure(lattigo.EncryptInput(ctx, nil, secret, in,
			func(i int, slots []float64) { fill(len(inputs)+i, slots) }, rand.Reader))
		inputs = append(inputs, sure(fhe.ParseInput(p, in, data))...)
	}
	for _, e := range append(engines, sure(native.New(native.Options{}))) {
		got := sure(fhe.Execute(ctx, sure(e.LoadPlan(ctx, compiled)), sure(e.LoadKeys(ctx, keys)), inputs,
			fhe.RunOptions{}))
		if outputs != nil && !reflect.DeepEqual(got, outputs) {
			t.Error("the engines return different ciphertexts")
		}
		outputs = got
	}
	rows = append(rows, make([]uint64, len(f.Shape.Columns))) // a spare slot
	for k, ct := range outputs {
		for i, got := range sure(lattigo.DecryptVector(secret, plan.Outputs[k], ct))[:len(rows)] {
			want := math.Ldexp(float64(forest.Score(f.Trees, rows[i], k)), -forest.Frac)
			if !(math.Abs(got-want) < 3e-5) {
				t.Fatalf("score %d of row %d is %.6f, want %.6f; keys %v", k, i, got, want, rows[i])
			}
		}
	}
	return plan
}

func longOptions() foresttest.Options {
	return foresttest.Options{
		Trees: 6, Leaves: 9, Scores: 1, Height: 5, Columns: 5, Bits: []int{9, 6, 3, 12},
		Lanes: 64, Rows: 64,
	}
}

func TestLongBlock(t *testing.T) {
	for name, change := range map[string]func(*foresttest.Options){
		"single leaves": func(o *foresttest.Options) { o.Leaves = 1 },
		"three scores":  func(o *foresttest.Options) { o.Scores = 3 },
		"categories":    func(o *foresttest.Options) { o.Members, o.Trees = 4, 3 },
		"wide keys":     func(o *foresttest.Options) { o.Bits, o.Trees = []int{1, 21, 64, 2, 32}, 2 },
	} {
		t.Run(name, func(t *testing.T) {
			o := longOptions()
			change(&o)
			checkLong(t, foresttest.New(o, 1), 1200)
		})
	}
}

func TestLongBlockVersions(t *testing.T) {
	for version, want := range map[squeeze.Version]string{
		squeeze.VersionLong:  "d0552e49ff26",
		squeeze.VersionLong2: "84d867bb4fc1",
		squeeze.VersionLong4: "f4bb65a47403",
	} {
		t.Run(string(version)+"/reference engine", func(t *testing.T) {
			checkLongOf(t, version, foresttest.New(longOptions(), 2), 1200, lattigo.New())
		})
		t.Run(string(version)+"/room for two comparisons", func(t *testing.T) {
			o := longOptions()
			o.Trees, o.Columns, o.Bits = 20, 2, []int{10, 6}
			f := foresttest.New(o, 1)
			plan := checkLongOf(t, version, f, 2)
			if got := plan.Digest().Short(); got != want { // Members must evict alike.
				t.Errorf("got the Plan %s", got)
			}

			small := plan.Cost()
			large := sure(previewForest(f, forestParams(10), version)).Cost()
			if small.Relins <= large.Relins || small.Peak >= large.Peak {
				t.Errorf("got the cost %+v, and %+v with room for all", small, large)
			}
		})
	}
}

// Seven levels are too few for these forests, which are those of LightGBM and of a random forest on
// unrounded columns.
func TestLongBlockOfDeepTreesOnWideKeys(t *testing.T) {
	for bits, height := range map[int]int{64: 31, 32: 63} {
		o := longOptions()
		o.Trees, o.Leaves, o.Height, o.Columns, o.Bits = 1, 1, height, 3, []int{bits}
		f := foresttest.New(o, 1)
		if got := f.Trees[0].Height(); got != height {
			t.Fatalf("the tree has the height %d, want %d", got, height)
		}

		checkLong(t, f, 1200)
		_, err := previewForest(f, forestParams(10), squeeze.VersionLong)
		if !errors.Is(err, fhe.ErrLimit) {
			t.Errorf("%d bits in seven levels: got %v", bits, err)
		}
	}
}

func TestLongBlockOfEveryHeight(t *testing.T) {
	for height := 1; height <= forest.HeightMax; height++ {
		if !slowtest.Asked() && !slices.Contains([]int{1, 2, 8, 9, 63}, height) {
			continue
		}
		t.Run(fmt.Sprint(height), func(t *testing.T) {
			o := longOptions()
			o.Trees, o.Leaves, o.Height, o.Columns, o.Bits = 2, 20, height, 24, []int{5, 2}
			checkLong(t, foresttest.New(o, uint64(height)), 1200)
		})
	}
}

// All branches at one depth of an oblivious tree have the same test.
func TestLongBlockOfObliviousTrees(t *testing.T) {
	for _, height := range []int{3, 6, 10} {
		o := longOptions()
		o.Trees, o.Height, o.Leaves, o.Columns, o.Bits = 1, height, 1, 16, []int{2}
		f, leaves := foresttest.New(o, 1), 0.0
		tests := slices.DeleteFunc(slices.Collect(f.Trees[0].All), (*forest.Tree).IsLeaf)
		var grow func(depth int) *forest.Tree
		grow = func(depth int) *forest.Tree {
			if leaves++; depth == height {
				return &forest.Tree{Values: []int64{int64(math.Sin(leaves*leaves) * (1 << forest.Frac) / 8)}}
			}
			no, yes := grow(depth+1), grow(depth+1)
			return &forest.Tree{Column: depth, Set: tests[depth].Set, No: no, Yes: yes}
		}
		f.Trees[0] = grow(0)
		if n := checkLong(t, f, 1200).Cost().Relins; n > 2<<(height/2) {
			t.Errorf("a tree of height %d takes %d relinearisations", height, n)
		}
	}
}

func TestLongBlockHidesTheTrees(t *testing.T) {
	o := longOptions()
	large := foresttest.New(o, 1)
	o.Trees, o.Columns, o.Height = 1, 1, 7
	small := foresttest.New(o, 2)
	for n := range small.Trees[0].All { // Its products are all below the inputs' level.
		if n.Column = 2; !n.IsLeaf() {
			n.Set = forest.Set{3}
		}
	}
	small.Shape = large.Shape
	a := sure(previewForest(large, forestParams(10), squeeze.VersionLong2))
	b := sure(previewForest(small, forestParams(10), squeeze.VersionLong2))
	if !reflect.DeepEqual(a.KeyNeed(), b.KeyNeed()) || !slices.Equal(a.Inputs, b.Inputs) ||
		a.Outputs[0].Scale != b.Outputs[0].Scale {
		t.Errorf("forests of one shape need the keys %+v and %+v", a.KeyNeed(), b.KeyNeed())
	}
}

func TestLongBlockRefused(t *testing.T) {
	wide, high := longOptions(), longOptions()
	wide.Columns, wide.Bits, wide.Height = 137, []int{64}, 17
	high.Columns, high.Bits, high.Height = 17, []int{64}, 33
	for _, o := range []foresttest.Options{wide, high} {
		o.Lanes = 1024
		_, err := previewForest(foresttest.New(o, 1), forestParams(10), squeeze.VersionLong2)
		if !errors.Is(err, fhe.ErrLimit) || !errors.Is(err, forest.ErrLayout) {
			t.Errorf("%+v: got %v", o, err)
		}
	}
}

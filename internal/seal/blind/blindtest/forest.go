package blindtest

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// Forest returns the trees of [WithForest], which test one key of 6 bits.
func Forest() *foresttest.Forest {
	return foresttest.New(foresttest.Options{
		Trees: 2, Leaves: 3, Scores: 1, Height: 2, Columns: 1, Bits: []int{6}, Lanes: 16, Rows: 1024,
	}, 1)
}

// WithForest returns the change that makes the Brain compute [Forest], with all three Plans. The
// request's x is then the key times 2^-32, and a long block has at least 16 rows.
func WithForest(tb testing.TB) func(*Brain) {
	tb.Helper()
	return WithTrees(tb, Forest(), squeeze.VersionLong2)
}

// WithTrees is [WithForest] for other trees on one key, and for a compiler of the long block.
func WithTrees(tb testing.TB, f *foresttest.Forest, long squeeze.Version) func(*Brain) {
	tb.Helper()
	return func(b *Brain) {
		m := b.Manifest
		table := forest.Table(f.Trees)
		b.Model, b.shape = slices.Concat(words(table), b.Model), f.Shape.Encode()
		m.Params, m.CheckedBy, m.ToleranceBits = abi.ParamsForest, abi.CheckRerun, 0
		m.Inputs[0].Length, m.Outputs[0] = 1, abi.Output{Name: "y", Length: 1, Bound: 1}
		m.Model = &abi.Model{
			Digest: abi.SumDigest(b.Model), Bytes: int64(len(b.Model)), Sealed: &abi.Sealed{AnswerBits: 16},
			Tensors: []abi.Tensor{{Name: "w", Type: abi.Int64, Shape: []int{len(table)}}},
		}
		prog, model, err := f.Program(check[*fhe.Params](tb)(fhe.ParamsByName(m.Params)))
		check[*fhe.Program](tb)(prog, err).Outputs[0].Name = "y"
		faceOf := func(v squeeze.Version, steps int64) *face.Face {
			plan := check[*fhe.Plan](tb)(squeeze.Preview(prog, model, squeeze.Options{Version: v}))
			made := check[*face.Face](tb)(face.New(m, prog, &fhe.Compiled{Plan: plan, Squeezer: string(v)}))
			made.Cost.Steps = steps
			return made
		}
		b.Face, b.BlockFace = faceOf(squeeze.VersionForest, 1e5), faceOf(squeeze.VersionBlock, 2e5)
		b.LongFace = faceOf(long, 1e5)
		b.LongFace.Noise = 1 << 16
	}
}

// WithGarbled is [WithForest] with the author's consent to garbled rows. The column gets a weight
// of at least 2, which sets the size of an answer; with 7 it has two parts.
func WithGarbled(tb testing.TB, weight int) func(*Brain) {
	tb.Helper()
	return func(b *Brain) {
		f := Forest()
		f.Shape.Columns[0].Weight = weight
		WithTrees(tb, f, squeeze.VersionLong2)(b)

		program := check[*garble.Program](tb)(garble.Compile(f.Shape, f.Trees, []int{0}))
		b.Garbled = face.GarbledOffer(program.Sizes)
	}
}

package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// A forestPlan is a Plan of an exact Brain whose constants are not encoded.
type forestPlan struct {
	plan   *fhe.Plan
	face   *face.Face
	scheme *blind.Scheme
	cost   fhe.PlanCost
	// work is that of one row.
	work float64
}

// blockSizes lists the sizes of a block, each with the most bytes that it may upload and the most
// --memory-bytes that it may need.
func blockSizes() []blockSize {
	return []blockSize{{256, 1024e6, 32e9}, {1024, 256e6, 32e9}, {4096, 128e6, 6e9}}
}

type blockSize struct {
	rows           int
	upload, memory int64
}

// blockGain is the factor by which a larger block must be cheaper for each row. Short tables pay
// for a whole block.
const blockGain = 1.3

// choosePlans chooses the number of lanes of the Plan for one row and the number of rows of a
// block, and returns that shape and previews of the two Plans. One of them is nil if no setting
// fits it. If neither fits, the error is an [inexactError], after which the caller may try a grid.
//
// The cost of a Plan depends on how the leaves and thresholds happen to pack, so each candidate
// is compiled, without encoding its constants. The lanes begin at the least power of two that
// gives every column its minimum. More lanes can let more leaves share a round but make each
// round dearer, so they are doubled until the work stops falling. A number that exceeds a limit
// is skipped, since a larger one may fit. Blocks are tried in the order of [blockSizes]. The
// search ends at the first size that exceeds a limit, whose answer has no room for all rows, or
// that is not [blockGain] times cheaper for each row than the previous one.
//
// The two searches are independent because the Plan for one row does not read Shape.Rows, and
// that for a block does not read Shape.Lanes. The faces of the previews may nevertheless hold a
// stale value of the other field, which [search.finishForest] replaces.
func (s *search) choosePlans(
	ctx context.Context, f *exactForest, d *draft,
) (chosen forest.Shape, row, block *forestPlan, err error) {
	s.options.Progress("compiling for one row")
	chosen, needed := f.shape, 0
	chosen.Lanes, chosen.Rows = forest.LanesMin, blockSizes()[0].rows
	for _, c := range f.shape.Columns {
		needed += c.Lanes
	}
	var refusal error
	shape := chosen
	shape.Lanes = max(shape.Lanes, period(needed))
	for ; shape.Lanes <= forest.LanesMax; shape.Lanes *= 2 {
		p, err := previewForest(ctx, *d, shape, false)
		if beyondLimits(err) {
			refusal = err
			continue
		}
		if err != nil {
			return chosen, nil, nil, err
		}
		if row != nil && p.work >= row.work {
			break
		}
		row, chosen = p, shape
	}
	shape = chosen
	for _, size := range blockSizes() {
		s.options.Progress(fmt.Sprintf("compiling for blocks of %d rows", size.rows))
		shape.Rows = size.rows
		p, err := previewForest(ctx, *d, shape, true)
		if beyondLimits(err) {
			refusal = err
			break
		}
		if err != nil {
			return chosen, nil, nil, err
		}
		if p.cost.InputBytes > size.upload || p.face.Cost.MemberMegabytes()*1e6 > size.memory ||
			p.scheme.Rows() < size.rows || block != nil && p.work*blockGain > block.work {
			break
		}
		block, chosen = p, shape
	}
	switch {
	case row != nil || block != nil:
		return chosen, row, block, nil
	case errors.Is(refusal, fhe.ErrDepth):
		return chosen, nil, nil, tooHigh(f.height())
	}
	return chosen, nil, nil, f.tooLarge()
}

func beyondLimits(err error) bool {
	return errors.Is(err, fhe.ErrLimit) || errors.Is(err, fhe.ErrDepth)
}

func (f *exactForest) height() (height int) {
	for _, t := range f.trees {
		height = max(height, t.Height())
	}
	return height
}

// leaves returns the number of the model's leaves. The last tree only centres the scores.
func (f *exactForest) leaves() (n int) {
	for _, t := range f.trees[:len(f.trees)-1] {
		for node := range t.All {
			n += btoi(node.IsLeaf())
		}
	}
	return n
}

// fastLeaves is about the number of leaves that one row takes a second for.
const fastLeaves = 4000

// fewerLeaves returns the settings that make a forest fast.
func (f *exactForest) fewerLeaves() string {
	trees := min(len(f.trees)-1, fastLeaves/16)
	return fmt.Sprintf("train at most %d trees with max_leaf_nodes=%d (max_leaves in XGBoost, num_leaves "+
		"in LightGBM, depth=%d in CatBoost), or raise min_samples_leaf", trees, fastLeaves/trees,
		shiftFor(float64(fastLeaves/trees+1))-1)
}

func (f *exactForest) tooLarge() inexactError {
	p := Problem{
		fmt.Sprintf("%d leaves on %s are too many to evaluate exactly", f.leaves(),
			some(len(f.columns), "column")), f.fewerLeaves(),
	}
	if f.leaves() <= fastLeaves {
		p.Try = "train on fewer columns, or round them to a few decimals"
	}
	return inexactError{p}
}

// forestRecipe returns a copy of the draft's recipe with the infer section for a shape.
func (d *draft) forestRecipe(shape forest.Shape) *recipe.Recipe {
	r := *d.recipe
	r.Infer = []recipe.Line{&recipe.Input{Result: "x", Vector: inputVector}}
	for k, o := range d.manifest.Outputs {
		result := fmt.Sprint("r", k+1)
		r.Infer = append(r.Infer, &recipe.Forest{
			Result: result, Weights: recipe.Weights{Tensor: tableTensor},
			Count: d.manifest.Model.Tensors[0].Count(), Score: k, A: "x", Shape: shape.Encode(),
		}, &recipe.Output{Output: o.Name, A: result})
	}
	return &r
}

// previewForest compiles the Plan for one row or for a block with a candidate shape.
func previewForest(
	ctx context.Context, d draft, shape forest.Shape, block bool,
) (*forestPlan, error) {
	d.recipe, d.block = d.forestRecipe(shape), block
	return interruptible(ctx, func() (*forestPlan, error) {
		prog, model, options, err := d.program()
		if err != nil {
			return nil, err
		}
		p := new(forestPlan)
		if p.plan, err = squeeze.Preview(prog, model, options); err != nil {
			return nil, err
		}
		if len(p.plan.Text()) > fhe.PlanBytesMax {
			return nil, fhe.ErrLimit
		}
		compiled := &fhe.Compiled{Plan: p.plan, Squeezer: string(options.Version)}
		if p.face, p.scheme, err = toolchain.FaceOf(d.manifest, prog, compiled); err != nil {
			return nil, err
		}
		p.cost, p.work = p.plan.Cost(), float64(squeeze.Work(p.plan))/float64(max(1, p.scheme.Rows()))
		return p, nil
	})
}

// finishForest adds the faces and the costs of the Plans to a draft, and describes its seal.
func (s *search) finishForest(d *draft, f *exactForest, c *client, row, block *forestPlan) error {
	r, faces := d.report, new(face.Module)
	for _, p := range []*forestPlan{row, block} {
		if p == nil {
			continue
		}
		costs := Costs{
			Params: abi.ParamsForest, Levels: p.cost.Depth, KeyBytes: p.cost.KeyBytes,
			UploadBytes: p.cost.InputBytes, DownloadBytes: int64(p.scheme.AnswerBytes()),
			NodeBytes: p.cost.KeyBytes + p.cost.EncodedBytes + p.cost.Peak, Rows: p.scheme.Rows(),
			MemberBytes: (p.face.Cost.MemberMegabytes()/100 + 1) * 100e6,
			HonestBits:  forest.Frac - shiftFor(float64(f.shape.Noise)/noiseDeviations),
		}
		if s.options.Price != nil {
			if err := s.options.Price(&fhe.Compiled{Plan: p.plan}, &costs); err != nil {
				return err
			}
		}
		p.face.Forest = &f.shape // Neither Plan depends on the setting for the other.
		if d.faces = append(d.faces, p.face); d.rounding == nil {
			d.rounding, r.Costs = p.scheme, costs
		}
		if p == row {
			faces.Row, r.Plans = p.face, append(r.Plans, toolchain.PlanRow)
		} else {
			faces.Block, r.Block, r.Plans = p.face, &costs, append(r.Plans, toolchain.PlanBlock)
		}
	}
	d.block = row == nil
	r.Sealed = &Sealed{
		AnswerBits: d.manifest.Model.Sealed.AnswerBits, Numbers: f.shape.Scores, Bits: d.rounding.Bits(),
		Rounding: slices.Max(f.gains) * d.rounding.Errors()[d.manifest.Outputs[0].Name],
		Exact:    !f.shape.Approximate, Linear: f.shape.Copies > 0, CopyAnswers: roughly(f.leaves()),
		Public: append(append(c.publicParts(), s.judge.ending.publicParts()...),
			"each tested column's decimals, magnitude and kind of threshold",
			"its number of thresholds as a power of four, and its most on a path as a power of two",
			"the depth and the most columns on a path as powers of two",
			"roughly the size of the trees, the scores' range and the noise"),
	}
	if r.Sealed.Linear {
		r.Sealed.CopyAnswers = f.shape.Copies + 1
	}
	if block != nil {
		r.Sealed.BlockRowsMin = faces.RowsMin(block.scheme.Rows())
	} else {
		d.notes = append(d.notes, "the model is too large for blocks, so members answer a table row by row")
	}
	d.warnings = f.costWarnings(cmp.Or(block, row))
	return nil
}

// costWarnings tells the author how to make an expensive Plan cheaper.
func (f *exactForest) costWarnings(p *forestPlan) (warnings []string) {
	const stepTime, slowRow, largeRow = 100 * time.Microsecond, 100 * time.Millisecond, 500e3
	if time.Duration(p.work/squeeze.StepWork)*stepTime > slowRow && f.leaves() > 2*fastLeaves {
		warnings = append(warnings, fmt.Sprintf("%d leaves make the answers slow; for fast ones, %s",
			f.leaves(), f.fewerLeaves()))
	}
	var continuous []string
	for _, k := range f.columns {
		if k.lattice.Per == 0 {
			continuous = append(continuous, k.col.name)
		}
	}
	rows := int64(p.scheme.Rows())
	if rows > 0 && p.cost.InputBytes > rows*largeRow && continuous != nil {
		warnings = append(warnings, fmt.Sprintf("a table uploads %s a row, because the thresholds of %s "+
			"have all digits of a float; round those columns before training and do not scale them, or "+
			"use --grid", size(p.cost.InputBytes/rows), list(continuous)))
	}
	return warnings
}

// noiseBound returns the stated bound on the error that encryption adds to a score in either Plan,
// in units of 2^-forest.Frac. depth is the largest number of columns on a path.
//
// Every rescaling adds independent noise to each slot, which later steps multiply by differences of
// leaves. The function sums these variances along the worst path of each tree, with weights that
// were measured. The noise of a slot is the product of two normal variables, the rounding and the
// secret key, so its tails fall only exponentially: it exceeds 16 deviations once in 10^10 times.
func noiseBound(trees []*forest.Tree, scores, depth int) int {
	const (
		deviations = 16
		// rescaling is the deviation of one rescaling at the scale 2^30.
		rescaling = 2.6e-6
		// floor is the deviation of the steps after the trees, as a number of rescalings.
		floor = 1 << forest.Frac
		// The variances of a branch's products and of a comparison, as numbers of rescalings.
		productVariance, testVariance, probeVariance = 1, 8, 4
	)
	degree := period(max(depth, 1)+2) - 2
	slope := 0.0 // of the selector at 0
	for j := 1; j <= degree; j++ {
		slope += 1 / float64(j)
	}
	shrunk := float64(degree)/math.E + 1
	probes := 0 // the most on a path
	for _, t := range trees {
		for path := range t.Paths {
			n := 0
			for _, c := range path.Conditions {
				n += len(c.Set)
			}
			probes = max(probes, n)
		}
	}
	count := float64(slope*slope) * (float64(shrunk*shrunk) + float64(probes*probeVariance))
	worst := 0.0
	for score := range scores {
		m := measureLeaves(trees, score)
		block := float64(productVariance*m.spans) + float64(testVariance*m.paths) + floor*floor
		row := float64(productVariance*m.leaves) + float64(count*m.largest)
		worst = max(worst, block, row)
	}
	part, exponent := math.Frexp(deviations * rescaling * math.Sqrt(worst))
	return int(min(math.Ldexp(math.Ceil(8*part), exponent-3), 1<<forest.Frac))
}

// leafMeasures holds sums of squares of one score's leaves. The span of a branch is the difference
// between the largest and the smallest leaf below it.
type leafMeasures struct {
	// leaves sums over all leaves, and largest over the largest one of each tree.
	leaves, largest float64
	// spans sums over all branches. paths sums over the worst path of each tree, and multiplies a
	// span by those of all branches with the same test, whose noise is the same, and by the test's
	// number of thresholds.
	spans, paths float64
}

func measureLeaves(trees []*forest.Tree, score int) (m leafMeasures) {
	type test struct {
		column int
		last   uint64
	}
	testOf := func(n *forest.Tree) test { return test{n.Column, n.Set[len(n.Set)-1]} }
	spans, shared := make(map[*forest.Tree]float64), make(map[test]float64)
	var reach func(n *forest.Tree) span
	reach = func(n *forest.Tree) span {
		if n.IsLeaf() {
			v := float64(n.Values[score])
			m.leaves += float64(v * v)
			return point(v)
		}
		s := reach(n.No).with(reach(n.Yes))
		spans[n] = s.high - s.low
		m.spans += float64(spans[n] * spans[n])
		shared[testOf(n)] += spans[n]
		return s
	}
	var path func(n *forest.Tree) float64
	path = func(n *forest.Tree) float64 {
		if n.IsLeaf() {
			return 0
		}
		comparisons := float64(max(1, len(n.Set)-btoi(n.Set[0] == 0)))
		return float64(comparisons*spans[n]*shared[testOf(n)]) + max(path(n.No), path(n.Yes))
	}
	for _, t := range trees {
		if !t.IsLeaf() {
			largest := reach(t).reach()
			m.largest += float64(largest * largest)
		}
	}
	for _, t := range trees {
		m.paths += path(t)
	}
	return m
}

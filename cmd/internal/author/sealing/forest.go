package sealing

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// A Forest holds exact trees over the keys of their columns. Its methods take seconds for large
// trees, and cannot be interrupted.
type Forest struct {
	Shape forest.Shape
	Trees []*forest.Tree
	// AnswerBits is the precision of a score in an answer.
	AnswerBits int
	// Parameters, if not 0, is the number of unknown values of an additive model.
	Parameters int
	// Approximation bounds the difference between a score and that of the model from which the trees
	// were made. The stated noise includes it.
	Approximation float64
	// SmallBlock keeps the smallest block and the order of the trees, which saves trial runs time.
	SmallBlock bool
	// Record returns the Brain of this forest, or of a variant with other values in the fields above.
	Record func(Forest) (Brain, error)
}

// Measure completes the shape from the trees. It must have the number of scores, and for each
// column the width of its key and, in Lanes, the most lanes that it could use. The shape is public,
// so all counts are rounded up coarsely.
func (f *Forest) Measure() {
	s := &f.Shape
	depth := f.columnsOnPath()
	for i, thresholds := range forest.Thresholds(f.Trees, len(s.Columns)) {
		s.Columns[i].Weight = weightOf(len(thresholds))
	}
	s.Copies = f.copies(depth)
	f.setLanes(1)

	s.Rows = blockSizes()[0].rows
	s.Noise = coarse(float64(noiseBound(f.Trees, s.Scores, depth)) +
		math.Ceil(math.Ldexp(f.Approximation, forest.Frac)))
}

// columnsOnPath returns the most columns that a path of the trees tests.
func (f *Forest) columnsOnPath() (n int) {
	for _, t := range f.Trees {
		for path := range t.Paths {
			n = max(n, len(path.Conditions))
		}
	}
	return n
}

// weightOf returns the [forest.Column.Weight] for a number of thresholds.
func weightOf(thresholds int) int { return (bits.Len(uint(max(1, thresholds)-1)) + 1) / 2 }

// gainBits is the number of significant bits in a public gain.
const gainBits = 4

// PublicGain returns a coarse number a little above the largest magnitude of a score.
func PublicGain(span float64) float64 {
	const room = 1 + 0x1p-10
	part, exponent := math.Frexp(max(span*room, 0x1p-200))
	return math.Ldexp(math.Ceil(math.Ldexp(part, gainBits)), exponent-gainBits)
}

// PublicOffset returns a round number near the middle of a range, given half of its width.
func PublicOffset(middle, half float64) float64 {
	_, exponent := math.Frexp(max(half, math.Abs(middle)*0x1p-24))
	return math.Ldexp(math.Round(math.Ldexp(middle, gainBits+1-exponent)), exponent-gainBits-1)
}

// Forest returns the shape and the trees of a forest node.
func (b Brain) Forest(n fhe.Node) (Forest, error) {
	table, _, err := b.Model.ConstantValues(b.Program.Nodes[n.B])
	shape, invalid := forest.ParseShape(n.Values)
	if err = cmp.Or(err, invalid); err != nil {
		return Forest{}, err
	}
	trees, err := shape.ParseTable(table)
	return Forest{Shape: *shape, Trees: trees}, err
}

// powerOfTwo rounds a positive number up to a power of two.
func powerOfTwo(n int) int { return 1 << bits.Len(uint(n-1)) }

// Leaves returns the number of leaves of the trees that have branches.
func Leaves(trees ...*forest.Tree) (n int) {
	for _, t := range trees {
		for node := range t.All {
			if node != t && node.IsLeaf() {
				n++
			}
		}
	}
	return n
}

// A blockSize is a size of a block, with the most bytes that it may upload and the most
// --memory-bytes that it may need.
type blockSize struct {
	rows           int
	upload, memory int64
}

func blockSizes() []blockSize {
	return []blockSize{{256, 1024e6, 32e9}, {1024, 256e6, 32e9}, {4096, 128e6, 6e9}}
}

const (
	// blockGain is the factor by which a larger block must be cheaper for each row. Short tables pay
	// for a whole block.
	blockGain = 1.3
	// longMegabytesMax bounds the memory of a long block. Beside one, a short block grows only up to
	// shortMegabytesMax, which a machine of 16 GB has for seals.
	longMegabytesMax, shortMegabytesMax = 16_000, 7000
	// A forest with more than sampleLeaves leaves is first judged by one in sampleShare trees.
	sampleLeaves, sampleShare = 16_000, 8
)

// Preview returns a Plan without encoded constants. The error satisfies [BeyondLimits] if the Plan
// exceeds a limit of the compiler, or needs too much upload or memory.
func (f Forest) Preview(k Kind) (*Plan, error) {
	if len(f.Trees) >= sampleShare && Leaves(f.Trees...) > sampleLeaves {
		if err := f.ruleOut(k); err != nil {
			return nil, err
		}
	}
	b, err := f.Record(f)
	if err != nil {
		return nil, err
	}
	return b.Preview(k)
}

// Preview is [Forest.Preview] for a Brain that has recorded a forest.
func (b Brain) Preview(k Kind) (*Plan, error) {
	p, err := b.preview(k)
	if err != nil {
		return nil, err
	}
	rows := p.Face.Forest.Rows
	exceeded := func(s blockSize) bool {
		return s.rows == rows && (p.Cost.InputBytes > s.upload || p.Scheme.Rows() < s.rows ||
			p.Face.Cost.MemberMegabytes()*1e6 > s.memory)
	}
	if k == Block && slices.ContainsFunc(blockSizes(), exceeded) ||
		k == Long && p.Face.Cost.Megabytes > longMegabytesMax {
		return nil, fmt.Errorf("%w: %d rows would upload %d MB and need %d MB of memory", fhe.ErrLimit,
			p.Face.Block.Rows, p.Cost.InputBytes/1e6, p.Face.Cost.Megabytes)
	}
	return p, nil
}

// ruleOut returns an error if some of the trees show that a Plan exceeds the limits, which its own
// preview would take gigabytes to find.
func (f Forest) ruleOut(k Kind) error {
	if k == Long { // Its compiler checks the layout first.
		return nil
	}
	// The highest tree decides the levels and the upload of a block.
	all := f.Trees
	f.Trees = []*forest.Tree{slices.MaxFunc(all, func(a, b *forest.Tree) int {
		return a.Height() - b.Height()
	})}
	for i := sampleShare; k == Row && i < len(all); i += sampleShare {
		f.Trees = append(f.Trees, all[i])
	}
	p, err := f.Preview(k)
	if err != nil || k == Block {
		return err
	}
	// The constants for one row grow with the leaves, in rounds. A round has one for each lane and
	// some for the digits, and the sample's last round may be nearly empty.
	const digitConstants, residueBytes = 512, 8
	full := int64(len(p.Compiled.Plan.Constants) - f.Shape.Lanes - digitConstants)
	constants := full * int64(Leaves(all...)) / int64(Leaves(f.Trees...))
	if constants*int64(p.Face.Params.N())*residueBytes > squeeze.EncodedBytesMax {
		return fhe.ErrLimit
	}
	return nil
}

// Choose returns a measured forest with its final lanes, size of a block and bits of an answer, and
// previews of the Plans that fit, in the order of [CheckKinds]. It raises the bits until all Plans
// state an error of at most target, as far as it can. The error satisfies [BeyondLimits] if
// neither the Plan for one row nor that for a block fits.
//
// The cost of a Plan depends on how the leaves and thresholds happen to pack, so each candidate is
// previewed. Blocks grow until one exceeds a limit, or is not [blockGain] times cheaper for each
// row than the previous one. The Plan for one row comes first, because it reorders the trees.
func (f Forest) Choose(target float64, progress func(string)) (Forest, []*Plan, error) {
	progress("compiling for one row")
	f, row, err := f.chooseRow()
	if err != nil {
		return f, nil, err
	}
	progress("compiling for long blocks")
	long, err := f.Preview(Long)
	if err != nil && !BeyondLimits(err) {
		return f, nil, err
	}
	f.AnswerBits = f.bitsFor(target, long)

	var block, p *Plan
	for _, size := range blockSizes() {
		progress(fmt.Sprintf("compiling for blocks of %d rows", size.rows))
		next := f
		next.Shape.Rows = size.rows
		if p, err = next.Preview(Block); err != nil && !BeyondLimits(err) {
			return f, nil, err
		}
		if err != nil || block != nil && (p.RowSteps()*blockGain > block.RowSteps() ||
			long != nil && p.Face.Cost.Megabytes > shortMegabytesMax) {
			break
		}
		if block, f = p, next; f.SmallBlock {
			break
		}
	}
	if row == nil && block == nil {
		return f, nil, err
	}
	if block == nil { // Clients need short blocks for the rest of a table.
		long = nil
	}
	// All faces must have the final settings.
	b, err := f.Record(f)
	plans := slices.DeleteFunc([]*Plan{row, block, long}, func(p *Plan) bool { return p == nil })
	for i := 0; i < len(plans) && err == nil; i++ {
		plans[i], err = b.Describe(plans[i].Compiled)
	}
	return f, plans, err
}

// bitsFor returns the fewest bits from f.AnswerBits on that keep a score within target, or else the
// most. long is the preview of the long block, or nil.
func (f Forest) bitsFor(target float64, long *Plan) int {
	// A rounded score is off by half a step, of which its range has 0.94 * 2^bits, and by the
	// client's own rounding. Blinding adds a little noise.
	const halfStep, withNoise = 1.08, 1.13
	n, noise := f.AnswerBits, math.Ldexp(float64(f.Shape.Noise), -forest.Frac)
	if long != nil {
		noise = max(noise, long.MaxError()-math.Ldexp(halfStep, -n))
	}
	for n < abi.AnswerBitsMax && math.Ldexp(withNoise, -n)+noise > target {
		n++
	}
	return n
}

// Fitting returns about the largest number of the first trees that fit the limits, for a forest
// that exceeds them. It is 0 if a sample of them does not fit either.
//
// It extrapolates from the sample's block, or returns the sample's size if that has only the Plan
// for one row. Later trees reuse the comparisons of earlier ones, so the result is rather low.
func (f Forest) Fitting() int {
	all := len(f.Trees)
	n := max(1, min(all/2, all*sampleLeaves/max(1, Leaves(f.Trees...))))
	f.Trees = f.Trees[:n]
	if p, err := f.Preview(Block); err == nil {
		plan := p.Compiled.Plan
		load := max(float64(len(plan.Steps))/fhe.PlanStepsMax, float64(len(plan.Text()))/fhe.PlanBytesMax,
			float64(p.Face.Cost.MemberMegabytes())*1e6/float64(blockSizes()[0].memory))
		return min(int(float64(n)/load), all*9/10)
	}
	if _, err := f.Preview(Row); err != nil {
		return 0
	}
	return n
}

package squeeze

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// VersionBlock compiles the Program of a sealed Brain to a Plan that answers a [Block] of rows. No
// proof covers such a Plan, and it is never registered. It takes a larger parameter set than the
// Program's if it needs more levels, and ignores [Options.RotationKeysMax]. Programs without room
// for a block are refused with [fhe.ErrLimit].
//
// Each score of each row ends in one coefficient of an output, so that a member can release and
// round it alone: see [Block.Coefficient]. DESIGN.md describes the method.
const VersionBlock Version = "cerberus-squeeze/5-block"

const (
	// BlockScoresMax bounds the scores of all rows of a block.
	BlockScoresMax = 256
	// lanesMin is the fewest elements of a vector that one ciphertext holds.
	lanesMin = 32
	// slotRowsMin is the smallest block of slot vectors that is worth a second key set.
	slotRowsMin = 4
	// diagonalsMax is how many diagonals the dense matrices of a block may have, unless they have
	// more for one row. Each is a constant that a member keeps in memory.
	diagonalsMax = 256
)

// A Block is the arrangement of several rows in the vectors of one Plan.
//
// With slot packing, a ciphertext is divided into lanes of Rows slots, and a lane holds one element
// of every row. Element e of a vector of C ciphertexts is in lane e/C of ciphertext e mod C. With
// coefficient packing, row r begins at coefficient r*Stride. A dot product with a constant
// leaves its score there, as it leaves that of a single row in coefficient 0.
type Block struct {
	Rows int
	// Stride is 0 with slot packing.
	Stride int
}

// BlockOf returns the arrangement of a Plan that [VersionBlock] has made of a Program.
func BlockOf(prog *fhe.Program, plan *fhe.Plan) Block {
	if o := plan.Outputs[0]; o.Packing == abi.PackSlots {
		return Block{Rows: o.Period / prog.Nodes[prog.Outputs[0].Node].Type.Period()}
	}
	return linearBlock(prog)
}

// Pack returns the values of an input for at most b.Rows rows. Places without a row are zero. With
// coefficient packing the result is longer than the input, which describes one row.
func (b Block) Pack(in fhe.PlanInput, rows [][]float64) []float64 {
	out := make([]float64, max(in.Length, b.Rows*b.Stride))
	for r, row := range rows {
		for e, x := range row {
			if b.Stride > 0 {
				out[r*b.Stride+e] = x
			} else {
				out[e%in.Count*in.Period+e/in.Count*b.Rows+r] = x
			}
		}
	}
	return out
}

// Coefficient returns the index of the coefficient of an output that holds a row's score.
func (b Block) Coefficient(p *fhe.Params, o fhe.PlanOutput, row, score int) int {
	if b.Stride > 0 {
		return row * b.Stride
	}
	return (score*b.Rows + row) * (p.Slots() / o.Period)
}

// blockRules returns the rules of [VersionBlock]. [PassDouble] would double the constants and the
// keys, and [PassFold] changes the weights that make a matrix sparse.
func blockRules() *rules {
	r := rules5()
	r.version, r.block, r.lossy = VersionBlock, true, nil
	r.passes = less(r.passes, []Pass{PassFold, PassDouble})
	return r
}

// blockPlan makes the Plan for a block in the first parameter set that has the levels.
func blockPlan(prog *fhe.Program, model fhe.Model, passes passes, bounds []int) (*emitter, error) {
	var err error
	if passes.sparse, err = sparseMatrices(prog, model); err != nil {
		return nil, err
	}
	for _, params := range largerSets(prog.Params) {
		in := *prog
		in.Params = params
		if passes.layout, err = blockFor(&in, passes.sparse); err != nil {
			return nil, err
		}
		var e *emitter
		if e, err = planWith(&in, model, passes, bounds, keyBudget{}); !errors.Is(err, fhe.ErrDepth) {
			return e, err
		}
	}
	return nil, err
}

// largerSets returns p, and then the sets that have more levels for products.
func largerSets(p *fhe.Params) []*fhe.Params {
	names := []string{"ckks-14", "ckks-15"}
	if !p.Secure() {
		names = []string{"insecure-10-8", "insecure-10-18"}
	}
	sets := []*fhe.Params{p}
	for _, name := range names {
		next, err := fhe.ParamsByName(name)
		if err == nil && (next.MaxLevel() > p.MaxLevel() || p.MixedPrimes()) {
			sets = append(sets, next)
		}
	}
	return sets
}

// blockFor returns the largest block for which a Program has room.
func blockFor(prog *fhe.Program, sparse map[fhe.NodeID]bool) (Block, error) {
	has := func(packing abi.Packing) bool {
		return slices.ContainsFunc(prog.Nodes, func(n fhe.Node) bool {
			return n.Type.Encrypted && n.Type.Packing == packing
		})
	}
	if b := linearBlock(prog); !has(abi.PackSlots) && b.Rows > 1 {
		return b, nil
	}
	scores := 0
	for _, o := range prog.Outputs {
		scores += prog.Nodes[o.Node].Type.Period()
	}
	rows := min(BlockScoresMax>>ceilLog2(scores), prog.Params.Slots()/lanesMin)
	for ; !has(abi.PackCoeffs) && rows >= slotRowsMin; rows /= 2 {
		if fitsLanes(prog, sparse, lanes(prog.Params.Slots()/rows)) {
			return Block{Rows: rows}, nil
		}
	}
	return Block{}, fmt.Errorf("%w: the Program's vectors leave no room for a block of rows",
		fhe.ErrLimit)
}

// linearBlock returns the block of a Program in coefficient packing.
func linearBlock(prog *fhe.Program) Block {
	stride := 1
	for _, n := range prog.Nodes {
		if n.Op == fhe.NodeInput {
			stride = max(stride, n.Type.Length)
		}
	}
	return Block{Rows: min(prog.Params.N()/stride, BlockScoresMax/len(prog.Outputs)), Stride: stride}
}

// lanes is the number of lanes of a ciphertext, a power of two.
type lanes int

// wide reports whether a vector takes several ciphertexts. All others repeat through the lanes, as
// in a Plan for many questions.
func (w lanes) wide(t fhe.VectorType) bool { return t.Encrypted && t.Length > int(w) }

// count returns the number of ciphertexts of a vector.
func (w lanes) count(t fhe.VectorType) int { return (t.Length + int(w) - 1) / int(w) }

// span returns after how many lanes the ciphertexts of a vector repeat.
func (w lanes) span(t fhe.VectorType) int { return min(t.Period(), int(w)) }

// element returns the element in a lane of a ciphertext. The lane is zero if the element is beyond
// the vector's length.
func (w lanes) element(t fhe.VectorType, ciphertext, lane int) int {
	return lane&(w.span(t)-1)*w.count(t) + ciphertext
}

// baby returns the number of baby steps of a matrix, about the square root of the lanes.
func (w lanes) baby() int { return 1 << ((bits.Len(uint(w)) - 1) / 2) }

// fitsLanes reports whether all nodes can be lowered with that many lanes, at an acceptable cost.
func fitsLanes(prog *fhe.Program, sparse map[fhe.NodeID]bool, w lanes) bool {
	diagonals, fewest := 0, 0
	for id, n := range prog.Nodes {
		switch n.Op {
		case fhe.NodeInput:
			if w.count(n.Type)*prog.Params.Slots() > abi.VectorLengthMax {
				return false
			}
		case fhe.NodeMatVec:
			if in := prog.Nodes[n.B].Type; !sparse[fhe.NodeID(id)] {
				diagonals += w.count(in) * w.count(n.Type) * min(w.span(in), w.span(n.Type))
				fewest += min(in.Period(), n.Type.Period())
			}
		case fhe.NodeRotate, fhe.NodeSum, fhe.NodeDot, fhe.NodeMatMul, fhe.NodeDiagonals:
			if w.wide(n.Type) || slices.ContainsFunc(n.Operands(), func(a fhe.NodeID) bool {
				return w.wide(prog.Nodes[a].Type)
			}) {
				return false
			}
		default: // works on each ciphertext alone
		}
	}
	// The values of a forest's leaves need a diagonal for each ciphertext and score at any width.
	return diagonals <= max(diagonalsMax, fewest) || len(sparse) > 0
}

// sparseMatrices returns the matrices that take an input and have no weights but 0 and ±w, as those
// that count the conditions on the paths of trees do.
func sparseMatrices(prog *fhe.Program, model fhe.Model) (map[fhe.NodeID]bool, error) {
	sparse, reads := make(map[fhe.NodeID]bool), 0
	for id, n := range prog.Nodes {
		if n.Op != fhe.NodeMatVec || prog.Nodes[n.B].Op != fhe.NodeInput {
			continue
		}
		if reads += n.Rows * n.Cols; reads > constantReadsMax {
			return nil, errConstantReads()
		}
		values, _, err := model.ConstantValues(prog.Nodes[n.A])
		if err != nil {
			return nil, err
		}
		largest := uint64(0)
		for _, v := range values {
			largest = max(largest, magnitude(v))
		}
		other := func(v int64) bool { return v != 0 && magnitude(v) != largest }
		// The difference of two weights must not overflow.
		if largest < 1<<62 && !slices.ContainsFunc(values, other) {
			sparse[fhe.NodeID(id)] = true
		}
	}
	return sparse, nil
}

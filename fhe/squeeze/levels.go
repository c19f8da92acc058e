package squeeze

import (
	"fmt"
	"slices"
	"sort"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// notNeeded is the level of a value that no output needs.
const notNeeded = -1

// chainDriftBits bounds how far the scale of a level may move away from the inputs' scale.
const chainDriftBits = 4

// levels says at which level and scale every value of a graph is computed.
type levels struct {
	params *fhe.Params
	// of is the level of each value, the lowest at which all outputs can end at level 0.
	of []int
	// chain[l] is the scale of every settled slot value at level l, from the level at which
	// the first slot input enters downwards: the inputs' scale S, and from each level to the
	// next S*S/q_l if slot values are multiplied with each other at level l, else S. Products
	// with constants leave the scale alone, since a constant can be encoded at any scale. S is what
	// the inputs declare; with small scales, what becomes that at level 0.
	chain []fhe.Scale
	// own has the values whose scale is not that of their level, and cut the products and rotations
	// that take their operands at the scales that these have. See [scaler].
	own map[valueID]fhe.Scale
	cut map[valueID]bool
}

// assignLevels gives every value its level and every level its scale. It returns
// [fhe.ErrDepth] if a value needs more than the highest level there is, or a product of
// ciphertexts falls on a level with a short prime.
func assignLevels(prog *fhe.Program, low *lowered) (*levels, error) {
	g := low.graph
	lev := &levels{params: g.params, of: needLevels(g, low.outputs(prog))}
	top := slices.Max(lev.of)
	if have := g.params.MaxLevel(); top > have {
		return nil, fmt.Errorf("%w: the Program multiplies %d times in a row, %s has %d levels; %s",
			fhe.ErrDepth, top, g.params.Name(), have, fhe.DepthAdvice(top))
	}
	if g.params.Bootstraps() {
		lev.chain = bootstrapChain(g.params)
		return lev, nil
	}
	return lev, lev.makeChain(prog, g)
}

// needLevels walks a graph backwards: outputs are at its floor, a rescale takes an operand of
// one level more, and a value has the highest level that a user asks for.
func needLevels(g *graph, outputs []valueID) []int {
	of := make([]int, len(g.values))
	for i := range of {
		of[i] = notNeeded
	}
	for _, v := range outputs {
		of[v] = max(of[v], g.floor)
	}
	for id, v := range slices.Backward(g.values) {
		level := of[id]
		if level == notNeeded {
			continue
		}
		switch v.op {
		case opRescale:
			level++
		case opModRaise:
			level = 0
		case opRefreshed:
			level = max(level, fhe.BootstrapCeiling)
			of[id] = level
		default: // the operands have the same level
		}
		for _, operand := range v.operands() {
			of[operand] = max(of[operand], level)
		}
	}
	return of
}

func (lev *levels) makeChain(prog *fhe.Program, g *graph) error {
	top, multiplied := 0, make([]bool, lev.params.QCount())
	for id, v := range g.values {
		if level := lev.of[id]; level != notNeeded && v.packing == abi.PackSlots {
			top = max(top, level)
			multiplied[level] = multiplied[level] || v.op == opTensor
		}
	}
	start := 0
	first := ""
	for _, n := range prog.Nodes {
		if n.Op != fhe.NodeInput || n.Type.Packing != abi.PackSlots {
			continue
		}
		declared := inputScaleBits(lev.params, n)
		if start != 0 && declared != start {
			return fmt.Errorf("%w: slot inputs %q and %q declare scales of %d and %d bits; slot inputs of "+
				"one Program must share a scale", fhe.ErrRange, first, n.Name, start, declared)
		}
		start, first = declared, n.Name
	}
	lev.chain = make([]fhe.Scale, top+1)
	lev.chain[top] = fhe.ScaleOfBits(start)
	if lev.params.SmallScales() {
		// Small primes are some percent apart. On the way down what a scale is off by doubles with
		// every product, on the way up it is halved.
		for l := 1; l <= top; l++ {
			if multiplied[l] {
				lev.chain[top] = lev.chain[top].MulInt(lev.params.Q(l)).Sqrt()
			}
		}
	}
	for l := top; l > 0; l-- {
		s := lev.chain[l]
		if multiplied[l] && lev.params.ShortPrime(l) {
			return fmt.Errorf("%w: the Program multiplies ciphertexts at level %d, where %s allows only "+
				"products with constants; name another parameter set in the manifest", fhe.ErrDepth, l,
				lev.params.Name())
		}
		if multiplied[l] {
			s = s.Mul(s).DivInt(lev.params.Q(l))
		}
		// A scale of 2^start that a product left a little below has the floor start - 1.
		if d := s.Log2Floor() - start; d > chainDriftBits || d < -chainDriftBits-1 {
			return fmt.Errorf("%w: after products the scale of 2^%d becomes 2^%d; omit the scale_bits of "+
				"slot inputs, or declare %d", fhe.ErrRange, start, s.Log2Floor(),
				lev.params.DefaultScale().Log2Floor())
		}
		lev.chain[l-1] = s
	}
	return nil
}

// scaleAt returns the scale of a settled value when it is brought to a level.
func (lev *levels) scaleAt(v value, level int) fhe.Scale {
	if v.packing == abi.PackSlots {
		return lev.chain[level]
	}
	return fhe.ScaleOfBits(v.bits)
}

// scale returns the scale at which a value is computed: what its rescales will make the
// settled scale.
func (lev *levels) scale(id valueID, v value) fhe.Scale {
	if own, ok := lev.own[id]; ok {
		return own
	}
	level := lev.of[id]
	s := lev.scaleAt(v, level-v.pending)
	for i := range v.pending {
		s = s.MulInt(lev.params.Q(level - i))
	}
	return s
}

// inputEncodedBits bounds an encoded input, which a client computes in 64-bit integers: its
// bound times its scale stays below 2^inputEncodedBits.
const inputEncodedBits = 61

// checkInput refuses an input that could not be encrypted at its level and scale.
func (lev *levels) checkInput(in fhe.PlanInput) error {
	modulus := fhe.ScaleOfBits(0)
	for l := range in.Level + 1 {
		modulus = modulus.MulInt(lev.params.Q(l))
	}
	largest := in.Scale.MulInt(uint64(in.Bound))
	if largest.MulInt(2).Cmp(modulus) < 0 && largest.Cmp(fhe.ScaleOfBits(inputEncodedBits)) < 0 {
		return nil
	}
	return fmt.Errorf("%w: input %q is up to %d at scale 2^%d, which does not fit level %d; scale "+
		"it down, or declare a smaller bound or smaller scale_bits", fhe.ErrRange, in.Name,
		in.Bound, in.Scale.Log2Floor(), in.Level)
}

// checkOutputs refuses results that could leave the modulus of level 0: the largest value
// times the scale must stay below q_0/2, and one bit is kept for noise. Scales and primes
// are near powers of two, which the comparison forgives.
func (lev *levels) checkOutputs(prog *fhe.Program, low *lowered, bounds []int) error {
	const forgiven = 8 // scales and primes may be off by 2^-8
	room := fhe.ScaleOfInt(lev.params.Q(0)).MulInt(1<<forgiven + 1)
	for i, o := range prog.Outputs {
		v := low.graph.values[low.vectors[o.Node][0]]
		scale := lev.scaleAt(v, low.graph.floor)
		exceeds := func(bound int) bool {
			return scale.MulInt(4<<forgiven).MulInt(uint64(bound)).Cmp(room) > 0
		}
		if !exceeds(bounds[i]) {
			continue
		}

		largest := sort.Search(bounds[i], func(below int) bool { return exceeds(below + 1) })
		return outputBoundError(o.Name, bounds[i], largest, lev.params, v.packing)
	}
	return nil
}

// outputBoundError explains an output whose bound exceeds the largest that fits, which may be 0.
func outputBoundError(name string, bound, largest int, p *fhe.Params, packing abi.Packing) error {
	fix := "scale the result down by a constant in infer, and up again in decode"
	if packing == abi.PackCoeffs {
		fix = "declare smaller scale_bits for the input, or use constants with fewer fractional bits"
	}

	if largest == 0 {
		return fmt.Errorf("%w: output %q has the bound %d, but no bound fits %s; %s", fhe.ErrRange, name,
			bound, p.Name(), fix)
	}
	return fmt.Errorf("%w: output %q has the bound %d, but the largest that fits %s is %d; lower its "+
		"bound to that, and if its values are larger, %s", fhe.ErrRange, name, bound, p.Name(), largest,
		fix)
}

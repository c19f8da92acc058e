package lower

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// vectorsMax is a manifest's limit on inputs, and on outputs.
	vectorsMax = 16
	// inputLengthMax is the number of slots in the smallest parameter set.
	inputLengthMax = 4096
)

// Choices are what the build decides by asking the compiler.
type Choices struct {
	// Degrees has the degree of each series. Any further ones have [DegreeMin].
	Degrees []int
	// Gain is the size to which inputs are scaled, and unless it is 1, other registers too. A proof
	// leaves the same absolute room in every rounding, so large registers are more precise. But a
	// series needs an argument within 1, and an output must be within 16, so they can cost a level.
	Gain int
	// Boost spends a level to compute sums at a large size, before a series or an output.
	Boost bool
}

// DegreeMin is the degree of a series for which none is chosen.
const DegreeMin = 3

// A Result is a lowered formula.
type Result struct {
	Plan Plan
	// Constants are integers with [FractionBits].
	Constants []int64
	// InputBound is the bound of every input.
	InputBound int
	Outputs    []Output
	Series     []Series
}

// A Series describes a series for the author.
type Series struct {
	Site formula.Site
	// Argument contains the argument of every element, in the author's unit.
	Argument interval.Interval
	// Corner reports that the function's slope jumps, or is unbounded, for some such argument.
	Corner bool
}

// An Output describes the register of a Decrypt.
type Output struct {
	Node  *formula.Node
	Bound int
	// Unit is the value, in the author's unit, of a difference of 1 in the register.
	Unit float64
	// Errors add up to a bound on the register's distance from the formula. The first is that of
	// rounding, and the others are those of the series.
	Errors []float64
	// Whole reports that some elements are whole numbers which vary.
	Whole bool
	// Growth names the line at which the range explodes, and is empty if it does not.
	Growth string
}

type lowering struct {
	Result

	choices Choices
	// ranges holds for any secret tables within their limits. tables has the numbers that follow from
	// the real ones, and is nil if the constants are to be stand-ins.
	ranges, tables formula.Results
	whole          [][]bool
	chains         []chain
	// known reports the nodes whose values the build knows.
	known []bool
	// forms has those of a node until its last use, and terms counts the terms in all of them.
	forms [][]form
	terms int
	// These remember what has been emitted.
	products   map[[2]*register]*register
	sums       map[*register]*register
	broadcasts map[repetition]form
	factors    map[repetition][]form
	means      map[*formula.Node][]form
	// symbols counts the symbols of all roundings so far.
	symbols int
	// depths has the series in a row before each node, and patches counts the work for surfaces.
	depths   []int
	surfaces map[*formula.Node]*surface
	patches  int
	// secrets counts the secret constants so far.
	secrets int
	// node is the one that is being lowered, and gets the blame for a mistake.
	node *formula.Node
}

// Lower lowers a formula, and fails with a mistake if that is not possible. Unless reveal is set,
// each secret constant is replaced by the largest number that it could be.
func Lower(f *formula.Formula, choices Choices, reveal bool) *Result {
	l := &lowering{
		choices:    choices,
		ranges:     f.Ranges(),
		chains:     findChains(f),
		forms:      make([][]form, len(f.Nodes)),
		products:   make(map[[2]*register]*register),
		sums:       make(map[*register]*register),
		broadcasts: make(map[repetition]form),
		factors:    make(map[repetition][]form),
		means:      make(map[*formula.Node][]form),
		surfaces:   make(map[*formula.Node]*surface),
	}
	if reveal {
		l.tables = f.TableRanges()
	}
	l.depths = seriesDepths(f, l.chains)
	l.whole = f.Whole(l.ranges)
	l.known = findKnown(f, l.ranges)
	l.Plan.Fingerprint = f.Fingerprint()
	l.InputBound = choices.Gain

	for _, t := range l.schedule(f) {
		l.node = t.node
		if t.node.Op == formula.Decrypt {
			l.output(t.node)
		} else {
			l.forms[t.node.ID] = l.lower(t.node)
		}
		l.release(t)
	}

	l.Plan.prune()
	l.listUnsent(f)
	return &l.Result
}

func (l *lowering) sources(n *formula.Node) []*formula.Node {
	switch {
	case n.Op == formula.Encrypt:
		return nil
	case l.findSurface(n) != nil:
		return l.surfaces[n].sources()
	case l.isCurve(n):
		return []*formula.Node{l.chains[n.ID].base}
	case l.covaried(n) != nil:
		return l.covaried(n)
	case n.Op == formula.Mixture:
		return n.Operands[:1]
	default:
		return n.Operands
	}
}

// lower returns the forms of a node that is not known.
func (l *lowering) lower(n *formula.Node) []form {
	switch {
	case n.Op == formula.Encrypt:
		return l.input(n)
	case l.surfaces[n] != nil:
		return l.settleAll(n, l.surface(n))
	case l.isCurve(n):
		return l.settleAll(n, l.series(l.formsOf(l.chains[n.ID].base), l.curve(n)))
	case l.covaried(n) != nil:
		return l.settleAll(n, l.covariance(n))
	case l.isLinear(n):
		return l.linear(n)
	case n.Op.Elementwise():
		return l.settleAll(n, l.arithmetic(n))
	}

	first := l.formsOf(n.Operands[0])
	switch n.Op {
	case formula.Slice:
		return first[n.Start : n.Start+n.Length]
	case formula.Join:
		joined := make([]form, 0, n.Length)
		for _, operand := range n.Operands {
			joined = append(joined, l.formsOf(operand)...)
		}
		return joined
	default: // The node only narrows a range.
		return l.settleAll(n, first)
	}
}

// formsOf returns the forms of a node that is known, or was lowered.
func (l *lowering) formsOf(n *formula.Node) []form {
	if !l.known[n.ID] {
		return l.forms[n.ID]
	}

	forms := make([]form, n.Length)
	for i := range forms {
		forms[i] = constantForm(l.constant(n, i))
	}
	return forms
}

// constant returns element i of a known node.
func (l *lowering) constant(n *formula.Node, i int) weight {
	limits := l.ranges.At(n, i)
	if l.tables == nil || limits.IsPoint() {
		return weight{limits.Low, limits}
	}
	return weight{l.tables.At(n, i).Low, limits}
}

// arithmetic lowers an elementwise operation that is neither a curve nor linear.
func (l *lowering) arithmetic(n *formula.Node) []form {
	left, right := n.Operands[0], n.Operands[len(n.Operands)-1]
	if n.Op == formula.Mul || n.Op == formula.Square {
		return l.multiply(left, right, n.Length)
	}
	return l.extreme(l.repeated(left, n.Length), l.repeated(right, n.Length), n.Op)
}

// extreme lowers Max and Min, which are the mean plus or minus half of the distance.
func (l *lowering) extreme(left, right []form, op formula.Op) []form {
	distance := l.series(zip(left, right, form.sub), absolute())
	combine := form.add
	if op == formula.Min {
		combine = form.sub
	}

	twice := zip(zip(left, right, form.add), distance, combine)
	for i := range twice {
		twice[i] = twice[i].times(public(0.5))
	}
	return twice
}

func (l *lowering) repeated(n *formula.Node, length int) []form {
	if n.Length == length {
		return l.formsOf(n)
	}
	return slices.Repeat([]form{l.broadcast(n, length)}, length)
}

func zip(left, right []form, combine func(a, b form) form) []form {
	forms := make([]form, len(left))
	for i := range forms {
		forms[i] = combine(left[i], right[i])
	}
	return forms
}

// input sends a long vector in parts, so that its weighted sums need no larger parameter set.
func (l *lowering) input(n *formula.Node) []form {
	var forms []form
	for part := range slices.Chunk(l.ranges[n.ID], inputLengthMax) {
		forms = append(forms, l.inputPart(Vector{Node: n.ID, Start: len(forms)}, part)...)
	}
	return forms
}

func (l *lowering) inputPart(vector Vector, ranges []interval.Interval) []form {
	if len(l.Plan.Inputs) == vectorsMax {
		l.fail("a Brain may encrypt " + strconv.Itoa(vectorsMax) + " times, and each " +
			strconv.Itoa(inputLengthMax) + " elements count once; pass several values to one Encrypt, and " +
			"separate them with At")
	}

	r := &register{step: l.emit(Step{Op: Input, A: len(l.Plan.Inputs)}, nil)}
	vector.Register = r.step

	forms := make([]form, len(ranges))
	for i, exact := range ranges {
		scale := scaleFor(exact, float64(l.choices.Gain), l.choices.Gain == 1)
		rounding := floatError * exact.Magnitude() / scale.Factor

		r.slots = append(r.slots, slot{scale.Register(exact), deviation{rounding}})
		vector.Elements = append(vector.Elements, Element{Scale: scale, Range: exact})
		forms[i] = slotForm(r, i, scale).within(exact)
	}

	l.Plan.Inputs = append(l.Plan.Inputs, vector)
	return forms
}

func (l *lowering) output(n *formula.Node) {
	if len(l.Outputs) == vectorsMax {
		l.fail("a Brain may decrypt " + strconv.Itoa(vectorsMax) + " times; join the values with " +
			"calc.Join, and decrypt them together")
	}

	forms := l.formsOf(n.Operands[0])
	if !l.fitsOutput(forms) {
		forms = l.storePrecisely(forms, outputScales(forms), outputBoundMax)
	}

	r, scales := aligned(forms), publicScales(forms)
	unit := math.Abs(scales[0].Factor)
	vector := Vector{Node: n.ID, Register: r.step}
	var whole bool
	for i, f := range forms {
		element := Element{Scale: scales[i], Range: f.exact, Whole: l.whole[n.ID][i]}
		if element.Whole {
			// The ends of a form's range have rounding errors, and could lose a whole number.
			element.Range = l.ranges.At(n, i).WholePart()
			whole = whole || !element.Range.IsPoint()
		}
		vector.Elements = append(vector.Elements, element)
	}

	l.Plan.Outputs = append(l.Plan.Outputs, vector)
	l.Outputs = append(l.Outputs, Output{
		Node: n, Bound: int(math.Ceil(r.magnitude())), Unit: unit,
		Errors: worstDeviation(forms, unit), Whole: whole, Growth: l.ranges.Growth(n),
	})
}

// fitsOutput reports whether an existing register can be the output, which saves a level. An input
// cannot, since the node would then have nothing to prove.
func (l *lowering) fitsOutput(forms []form) bool {
	r := aligned(forms)
	if r == nil || l.Plan.Steps[r.step].Op == Input || publicScales(forms) == nil {
		return false
	}

	taken := slices.ContainsFunc(l.Plan.Outputs, func(v Vector) bool { return v.Register == r.step })
	return !taken && r.magnitude() > 1 && r.magnitude() <= outputBoundMax
}

// outputScales centres each element, and gives all the same factor, because clients have one error
// for the whole output.
func outputScales(forms []form) []Scale {
	scales := make([]Scale, len(forms))
	var factor float64
	for i, f := range forms {
		scales[i] = scaleFor(f.reach(), outputBoundMax, true).withRoomFor(outputBoundMax, f)
		factor = max(factor, scales[i].Factor)
	}

	for i := range scales {
		scales[i].Factor = factor
	}
	return scales
}

func (l *lowering) fail(text string) { formula.FailAt(l.node.Site, text) }

package squeeze

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// Allowance is the error that an author permits the lossy passes to introduce. It is measured on
// examples, which may use half of it; the other half is a margin for requests that differ slightly
// from them. The author must evaluate the error on all other requests.
type Allowance struct {
	// Bits: no value of an output may change by more than 2^-Bits of the output's bound.
	Bits int
	// Examples names, for every input of the Program, public example vectors in the model, one
	// after the other. Vector i of all inputs belongs to example i.
	Examples map[string]fhe.ModelRange
	// Sets are the parameter sets that [PassScale] may take in place of the Program's.
	Sets []*fhe.Params
}

// OutputLoss is how much the lossy passes change an output at most on the examples, and how much
// they may.
type OutputLoss struct {
	Output   string  `json:"output"`
	Measured float64 `json:"measured"`
	Allowed  float64 `json:"allowed"`
}

// Change is something that a lossy pass did to a Program: a polynomial of degree Before has degree
// After, a matrix with Before diagonals has After ones, or all scales of Before bits have After.
type Change struct {
	Pass Pass `json:"pass"`
	// Node is the first of the Program's nodes that compute the polynomial or the product, 0 for
	// scales.
	Node   fhe.NodeID `json:"node"`
	Before int        `json:"before"`
	After  int        `json:"after"`
}

// Limits of the lossy search: the number of evaluations of the Program, and of their products and
// sums. They are counts so that every machine reaches the same result.
const (
	trialsMax    = 128
	trialWorkMax = 1 << 33
)

// pointsMax bounds the memory of evaluations that are kept to go on from.
const pointsMax = 4

// relaxer changes a Program within an allowance.
type relaxer struct {
	rules  *rules
	twin   *exactTwin
	prog   *fhe.Program
	bounds []int
	sites  []site
	// want are the outputs of the Program as it was, changed how far they are from them now, in
	// units of 2^-exactFrac of their bounds, and allowed how far they may be.
	want    [][]int64
	changed []int64
	allowed int64
	// seen says where the arguments of polynomials lie, first where they lay at first.
	seen, first []*spread
	// from is where evaluations begin, points where those of a site's changes do: before its first
	// node, if it is among the first.
	from   *checkpoint
	points map[fhe.NodeID]*checkpoint
	// trials and work are what is left of the limits, cost the work of one trial.
	trials     int
	work, cost int64
	changes    []Change
}

// relax runs lossy passes. It returns the Program itself if none is to run.
func relax(
	prog *fhe.Program, model fhe.Model, rules *rules, bounds []int, opts Options,
) (*relaxer, error) {
	r := &relaxer{rules: rules, prog: prog, bounds: bounds, trials: trialsMax, work: trialWorkMax}
	run := rules.lossyWithout(opts.Without)
	if opts.Loss == nil || len(run) == 0 {
		return r, nil
	}
	if opts.Loss.Bits < 1 || opts.Loss.Bits > exactFrac {
		return nil, fmt.Errorf("%w: an allowance of %d bits, outside 1 to %d", fhe.ErrRange,
			opts.Loss.Bits, exactFrac)
	}
	r.allowed = 1 << (exactFrac - opts.Loss.Bits)
	var err error
	if r.twin, err = newExactTwin(prog, model, opts.Loss.Examples); err != nil {
		return nil, fmt.Errorf("calibrate: %w", err)
	}
	r.findSites()
	if r.cost = exactWork(r.prog) * int64(r.twin.examples); r.cost > r.work/4 {
		return nil, fmt.Errorf("%w: one evaluation of the Program on its %d examples takes %d products; "+
			"use fewer examples", fhe.ErrLimit, r.twin.examples, r.cost)
	}
	r.from, r.points = r.twin.start(r.prog), make(map[fhe.NodeID]*checkpoint)
	if r.want, r.seen, _, err = r.twin.run(r.prog, r.from, -1); err != nil {
		return nil, fmt.Errorf("calibrate: %w", err)
	}
	r.first, r.changed = r.seen, make([]int64, len(r.want))
	for _, pass := range run {
		switch pass {
		case PassDegree:
			err = r.lowerDegrees()
		case PassPrune:
			err = r.prune()
		default: // PassScale looks at the Plan
		}
		if err != nil {
			return nil, fmt.Errorf("pass %s: %w", pass, err)
		}
	}
	return r, nil
}

// newExactTwin reads and checks the examples of all inputs.
func newExactTwin(prog *fhe.Program, model fhe.Model, examples map[string]fhe.ModelRange) (
	*exactTwin, error,
) {
	t := &exactTwin{model: model, inputs: make(map[string][]int64)}
	total := 0
	for _, n := range prog.Nodes {
		if n.Op != fhe.NodeInput {
			continue
		}
		from, ok := examples[n.Name]
		if !ok {
			return nil, fmt.Errorf("%w: input %q has no examples", fhe.ErrName, n.Name)
		}
		count := from.Count / n.Type.Length
		if count < 1 || from.Count%n.Type.Length != 0 || (t.examples != 0 && t.examples != count) {
			return nil, fmt.Errorf("%w: input %q has %d example numbers for vectors of length %d; give "+
				"every input the same number of examples", fhe.ErrType, n.Name, from.Count, n.Type.Length)
		}
		t.examples = count
		if total += from.Count; total > exactLiveMax {
			return nil, fmt.Errorf("%w: the examples hold more than %d numbers", fhe.ErrLimit, exactLiveMax)
		}
		mantissas, err := model.Values(from)
		if err != nil {
			return nil, err
		}
		values, err := toExact(mantissas, from.Frac)
		if err != nil {
			return nil, err
		}
		for i, v := range values {
			if v > int64(n.Bound)<<exactFrac || v < -int64(n.Bound)<<exactFrac {
				return nil, fmt.Errorf("%w: number %d of the examples for input %q is beyond the "+
					"input's bound %d", fhe.ErrRange, i, n.Name, n.Bound)
			}
		}
		t.inputs[n.Name] = values
	}
	return t, nil
}

// curveWork is how many products one step of a change of variable takes as long as; a series of n
// terms has about n^2 of them.
const curveWork = 256

// exactWork counts the products and sums of one evaluation.
func exactWork(prog *fhe.Program) int64 {
	total := int64(0)
	for _, n := range prog.Nodes {
		w := int64(n.Type.Length)
		switch n.Op {
		case fhe.NodeConstant, fhe.NodeModel:
			continue
		case fhe.NodeMatVec, fhe.NodeMatMul:
			w *= int64(n.Cols)
		case fhe.NodeDot, fhe.NodeSum:
			w = int64(prog.Nodes[n.A].Type.Length)
		case fhe.NodePoly, fhe.NodeChebyshev:
			terms := int64(prog.Nodes[n.B].Type.Length)
			w = w*terms + terms*terms*curveWork
		case fhe.NodeCurves:
			w *= 2 * int64(n.Degree)
		default: // one for every element
		}
		total += w
	}
	return total
}

// trial is a change that was measured.
type trial struct {
	constant fhe.Node
	changed  []int64
	seen     []*spread
}

// worst returns the largest change of an output.
func (t trial) worst() int64 {
	worst := int64(0)
	for _, c := range t.changed {
		worst = max(worst, c)
	}
	return worst
}

// mayTry reports whether the limits leave room for another trial.
func (r *relaxer) mayTry() bool { return r.trials > 0 && r.work >= r.cost }

// try evaluates the Program with another constant at a site and says whether all outputs stay
// within half of the allowance. The Program is left as it was; [relaxer.take] changes it.
func (r *relaxer) try(s site, values []int64, frac int) (t trial, ok bool) {
	if !r.mayTry() {
		return t, false
	}
	r.trials--
	r.work -= r.cost
	t.constant = fhe.Node{
		Op: fhe.NodeConstant, Values: values, Frac: frac, Type: fhe.VectorType{Length: len(values)},
	}
	before := r.prog.Nodes[s.constant]
	r.prog.Nodes[s.constant] = t.constant
	first := s.users[0]
	from, pause := r.points[first], fhe.NodeID(-1)
	if from == nil {
		from = r.from
		if len(r.points) < pointsMax {
			pause = first
		}
	}
	outputs, seen, paused, err := r.twin.run(r.prog, from, pause)
	r.prog.Nodes[s.constant] = before
	if paused != nil && paused.live <= exactLiveMax/pointsMax {
		r.points[first] = paused
	}
	if err != nil {
		return t, false // a value left the numbers' range
	}
	if !r.keepsIntervals(seen) {
		return t, false
	}
	t.seen = seen
	for i, values := range outputs {
		most := uint64(0)
		for k, v := range values {
			most = max(most, magnitude(v-r.want[i][k])) // both are below 2^exactBits
		}
		bound := uint64(r.bounds[i])
		t.changed = append(t.changed, int64((most+bound-1)/bound))
	}
	return t, t.worst() <= r.allowed/2
}

// keepsIntervals reports whether a change leaves the arguments of all series in their intervals, if
// they were there before it. Clients refuse requests on which one leaves it.
func (r *relaxer) keepsIntervals(seen []*spread) bool {
	for id, n := range r.prog.Nodes {
		if n.Op == fhe.NodePoly || seen[id] == nil {
			continue
		}
		interval := []int64{n.Lo, n.Hi}
		if n.Op == fhe.NodeCurves {
			interval = []int64{-fhe.CurveBound, fhe.CurveBound}
		}
		ends, err := toExact(interval, n.Frac)
		if err != nil {
			continue // wider than the numbers' range
		}
		first := r.first[id]
		if seen[id].lo < min(ends[0], first.lo) || seen[id].hi > max(ends[1], first.hi) {
			return false
		}
	}
	return true
}

func (r *relaxer) take(s site, t trial) {
	r.prog.Nodes[s.constant], r.changed, r.seen = t.constant, t.changed, t.seen
	for _, other := range r.sites { // what lies behind has other values now
		if other.users[0] > s.users[0] {
			delete(r.points, other.users[0])
		}
	}
}

// note records that a site has another size now.
func (r *relaxer) note(pass Pass, s site, before, after int) {
	if before != after {
		r.changes = append(r.changes, Change{
			Pass: pass, Node: s.users[0] - fhe.NodeID(len(r.sites)), Before: before, After: after,
		})
	}
}

// changedBy reports whether a pass did anything.
func changedBy(changes []Change, pass Pass) bool {
	return slices.ContainsFunc(changes, func(c Change) bool { return c.Pass == pass })
}

// losses returns what was measured.
func (r *relaxer) losses() []OutputLoss {
	var out []OutputLoss
	for i, c := range r.changed {
		bound := float64(r.bounds[i])
		out = append(out, OutputLoss{
			Output: r.prog.Outputs[i].Name, Measured: math.Ldexp(float64(c), -exactFrac) * bound,
			Allowed: math.Ldexp(float64(r.allowed), -exactFrac) * bound,
		})
	}
	return out
}

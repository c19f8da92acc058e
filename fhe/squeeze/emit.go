package squeeze

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// adjustMin bounds from below the integer that brings a value to a lower level's scale: it
// is rounded, and the rounding must be finer than the noise.
const adjustMin = 1 << 24

// emitter writes the steps of a Plan.
type emitter struct {
	// undigested is [Options.Undigested].
	undigested bool

	prog    *fhe.Program
	low     *lowered
	lev     *levels
	hoisted rotationCounts
	double  *doubler

	plan *fhe.Plan
	// at holds the register of every value at every level it was brought to, dropped those of
	// values that were only cut to a level and keep their scale.
	at, dropped map[place]fhe.Reg
	lifts       map[lifted]fhe.Reg
	digits      map[fhe.Reg]fhe.Reg
	// wide holds the registers of extended values, widened those that were extended for a sum.
	wide    map[valueID]fhe.Reg
	widened map[fhe.Reg]fhe.Reg
	// galois maps Galois elements to the rotations that they are.
	galois map[uint64]int
	// scales and levels are those of each register.
	scales []fhe.Scale
	levels []int
	// constants maps what is encoded to its index in the Plan; from names its values.
	constants map[constantUse]int
	from      []int
	// unit are registers as in [fhe.Compiled.Unit].
	unit []fhe.Reg
	// factors are those of [fhe.Compiled.Factors].
	factors []fhe.Factor
	// curves are those of [fhe.Compiled.Curves].
	curves []fhe.Curve
	// relaxed is as in [fhe.Compiled.Relaxed].
	relaxed *fhe.Program
	err     error
}

// constantUse is a constant of the graph at a level and scale.
type constantUse struct {
	konst int
	level int
	scale fhe.Scale
	// extended constants have limbs for the special primes.
	extended bool
}

// emit makes a Plan of which only the digests of the encoded constants are missing. double is nil
// without [PassDouble].
func emit(prog *fhe.Program, low *lowered, lev *levels, hoisted rotationCounts, double *doubler) (
	*emitter, error,
) {
	e := &emitter{
		prog: prog, low: low, lev: lev, hoisted: hoisted, double: double,
		wide: make(map[valueID]fhe.Reg), widened: make(map[fhe.Reg]fhe.Reg),
		plan: &fhe.Plan{Params: prog.Params, Program: prog.Digest()},
		at:   make(map[place]fhe.Reg), dropped: make(map[place]fhe.Reg),
		lifts:  make(map[lifted]fhe.Reg),
		digits: make(map[fhe.Reg]fhe.Reg), galois: make(map[uint64]int),
		constants: make(map[constantUse]int),
	}
	e.inputs()
	for id, v := range low.graph.values {
		if lev.of[id] != notNeeded && v.op != opInput {
			e.value(valueID(id), v)
		}
		if e.err != nil {
			return nil, e.err
		}
	}
	e.outputs()
	e.plan.Registers = len(e.scales)
	slices.Sort(e.plan.Galois)
	if e.err != nil {
		return nil, e.err
	}
	if len(e.plan.Constants) > fhe.PlanConstantsMax || e.plan.Cost().EncodedBytes > EncodedBytesMax {
		return nil, errConstants()
	}
	return e, nil
}

// compiled encodes the constants and checks the Plan.
func (e *emitter) compiled(enc fhe.ConstantEncoder) (*fhe.Compiled, error) {
	encoded, err := e.encode(enc)
	if err != nil {
		return nil, err
	}
	if err := e.plan.Check(); err != nil {
		return nil, err
	}
	if n := len(e.plan.Text()); n > fhe.PlanBytesMax {
		return nil, fmt.Errorf("%w: the Plan's text has %d bytes, more than %d", fhe.ErrLimit, n,
			fhe.PlanBytesMax)
	}
	c := &fhe.Compiled{
		Plan: e.plan, Encoded: encoded, Unit: e.unit, Factors: e.factors, Curves: e.curves,
		Relaxed: e.relaxed, Places: e.low.places,
	}
	if e.low.measured {
		c.Values = make([][]int64, len(e.from)) // not nil even without constants
		for i, k := range e.from {
			c.Values[i] = e.low.graph.constants[k].values
		}
	}
	return c, nil
}

// inputs gives registers to the ciphertexts of all inputs, in the Program's order. An input
// of several ciphertexts of which not all are needed still arrives as a whole, at the
// highest level that one of them needs.
func (e *emitter) inputs() {
	for id, n := range e.prog.Nodes {
		if n.Op != fhe.NodeInput {
			continue
		}
		vector := e.low.vectors[id]
		level := 0
		for _, v := range vector {
			level = max(level, e.lev.of[v])
		}
		first := e.low.graph.values[vector[0]]
		in := fhe.PlanInput{
			Name: n.Name, Packing: n.Type.Packing, Length: n.Type.Length * e.low.places,
			Bound: n.Bound,
			Level: level, Scale: e.lev.scaleAt(first, level), Reg: fhe.Reg(len(e.scales)),
			Count: len(vector),
		}
		if in.Packing == abi.PackSlots {
			in.Spread = e.low.spreads[fhe.NodeID(id)]
			in.Period = spreadPeriod(in.Spread, n.Type.Period()) * e.low.places
		}
		if slots := e.prog.Params.Slots(); in.Period > slots {
			in.Length, in.Period = in.Count*slots, slots
		}
		for _, v := range vector {
			e.lev.of[v] = level
			e.keep(v, e.register(level, in.Scale))
		}
		if err := e.lev.checkInput(in); err != nil {
			e.fail(err)
		}
		e.plan.Inputs = append(e.plan.Inputs, in)
	}
}

func (e *emitter) register(level int, scale fhe.Scale) fhe.Reg {
	e.scales = append(e.scales, scale)
	e.levels = append(e.levels, level)
	return fhe.Reg(len(e.scales) - 1)
}

// step appends a step and returns its result.
func (e *emitter) step(s fhe.Step) fhe.Reg {
	if len(e.plan.Steps) == fhe.PlanStepsMax || len(e.scales) == fhe.PlanRegistersMax {
		if e.err == nil {
			e.err = fmt.Errorf("%w: the Plan would have more than %d steps or %d registers",
				fhe.ErrLimit, fhe.PlanStepsMax, fhe.PlanRegistersMax)
		}
		return 0
	}
	s.Out = e.register(s.Level, s.Scale)
	e.plan.Steps = append(e.plan.Steps, s)
	return s.Out
}

// unary appends a step on a that keeps its level and scale.
func (e *emitter) unary(op fhe.StepOp, a fhe.Reg) fhe.Reg {
	return e.step(fhe.Step{Op: op, A: a, B: fhe.NoReg, Level: e.levels[a], Scale: e.scales[a]})
}

func (e *emitter) rescale(a fhe.Reg, scale fhe.Scale) fhe.Reg {
	return e.step(fhe.Step{
		Op: fhe.StepRescale, A: a, B: fhe.NoReg, Level: e.levels[a] - 1, Scale: scale,
	})
}

// value emits the steps of one value of the graph.
func (e *emitter) value(id valueID, v value) {
	level, scale := e.lev.of[id], e.lev.scale(id, v)
	var out fhe.Reg
	switch v.op {
	case opAdd, opSub:
		op := fhe.StepAdd
		if v.op == opSub {
			op = fhe.StepSub
		}
		a, b := e.take(id, v.a, e.bring), e.take(id, v.b, e.bring)
		out = e.step(fhe.Step{Op: op, A: a, B: b, Level: level, Scale: scale})
	case opNeg:
		out = e.unary(fhe.StepNeg, e.take(id, v.a, e.bring))
	case opAddConst:
		out = e.step(fhe.Step{
			Op: fhe.StepAddConst, A: e.bring(v.a, level), B: fhe.NoReg,
			Const: e.constant(constantUse{v.konst, level, scale, false}), Level: level, Scale: scale,
		})
	case opMulConst:
		a := e.take(id, v.a, e.drop)
		use := constantUse{v.konst, level, scale.Div(e.scales[a]), e.isExtended(id)}
		out = e.step(fhe.Step{
			Op: fhe.StepMulConst, A: a, B: fhe.NoReg, Const: e.constant(use), Level: level,
			Scale: scale,
		})
	case opTensor:
		a, b := e.operand(id, v.a), e.operand(id, v.b)
		out = e.step(fhe.Step{Op: fhe.StepTensor, A: a, B: b, Level: level, Scale: scale})
	case opRelin:
		e.plan.Relin = true
		out = e.unary(fhe.StepRelin, e.bring(v.a, level))
	case opRotate:
		out = e.rotate(id, v, level)
	case opRescale:
		out = e.rescale(e.bring(v.a, level+1), scale)
	case opLift:
		out = e.lift(e.drop(v.a, level), scale)
	case opRaise:
		out = e.step(fhe.Step{
			Op: fhe.StepMulInt, A: e.bring(v.a, level), B: fhe.NoReg, Int: 1 << v.by,
			Level: level, Scale: scale,
		})
	case opModRaise:
		out = e.modRaise(e.bring(v.a, 0), scale)
	case opRefreshed:
		out = e.step(fhe.Step{
			Op: fhe.StepMulInt, A: e.bring(v.a, level), B: fhe.NoReg, Int: int64(v.by),
			Level: level, Scale: scale,
		})
	default:
		e.fail(fmt.Errorf("%w: operation %d", fhe.ErrPlan, v.op))
	}
	e.keep(id, out)
}

func (e *emitter) fail(err error) {
	if e.err == nil {
		e.err = err
	}
}

func (e *emitter) rotate(id valueID, v value, level int) fhe.Reg {
	op := fhe.StepRotate
	if e.isExtended(id) {
		op = fhe.StepRotateExtended
	}
	var a fhe.Reg
	digits := fhe.NoReg
	if e.turnsWhole(id, v.a) {
		a = e.wide[v.a]
	} else {
		a = e.operand(id, v.a)
	}
	if e.hoisted.hoisted(place{v.a, level}) {
		var ok bool
		if digits, ok = e.digits[a]; !ok {
			digits = e.unary(fhe.StepDecompose, a)
			e.digits[a] = digits
		}
	}
	galois := e.prog.Params.GaloisElement(v.by)
	if v.by == conjugation && e.prog.Params.Bootstraps() {
		galois = uint64(2*e.prog.Params.N() - 1)
	}
	e.needKey(galois, v.by)
	return e.step(fhe.Step{
		Op: op, A: a, B: digits, Galois: galois, Level: level, Scale: e.scales[a],
	})
}

// needKey lists a key in the Plan.
func (e *emitter) needKey(element uint64, by int) {
	if _, ok := e.galois[element]; !ok {
		e.galois[element] = by
		e.plan.Galois = append(e.plan.Galois, element)
	}
}

// operand returns the register of an operand of a product or a rotation, at the level of that user.
func (e *emitter) operand(user, id valueID) fhe.Reg {
	if e.lev.cut[user] {
		return e.drop(id, e.lev.of[user])
	}
	return e.bring(id, e.lev.of[user])
}

// bring returns the register of a value at a level, at the scale that such values have
// there. From a higher level l the value is cut to level+1, multiplied by the integer next
// to q_(level+1) * S' / S, and rescaled; the integer is so large that its rounding is below
// the noise, and the scale is taken to be exactly S'. Where both scales are the same, as
// they always are with coefficient packing, the value is only cut.
func (e *emitter) bring(id valueID, level int) fhe.Reg {
	e.divide(id)
	if r, ok := e.at[place{id, level}]; ok {
		return r
	}
	v := e.low.graph.values[id]
	have := e.lev.of[id]
	if have < level || v.pending != 0 {
		e.fail(fmt.Errorf("%w: value %d of level %d is needed at level %d", fhe.ErrPlan, id,
			have, level))
		return 0
	}
	want := e.lev.scaleAt(v, level)
	if want == e.lev.scaleAt(v, have) {
		return e.drop(id, level)
	}
	a := e.drop(id, level+1)
	r := e.rescale(e.lift(a, want.MulInt(e.prog.Params.Q(level+1))), want)
	e.at[place{id, level}] = r
	return r
}

// lifted is a register that was multiplied to have a scale.
type lifted struct {
	a     fhe.Reg
	scale fhe.Scale
}

// lift multiplies a by the integer next to what its scale has to grow by.
func (e *emitter) lift(a fhe.Reg, scale fhe.Scale) fhe.Reg {
	if r, ok := e.lifts[lifted{a, scale}]; ok {
		return r
	}
	factor := scale.Div(e.scales[a]).RoundInt()
	if !factor.IsInt64() || factor.Int64() < adjustMin || factor.Int64() >= 1<<62 {
		e.fail(fmt.Errorf("%w: a value of level %d has a scale of 2^%d but needs 2^%d before a rescale; "+
			"omit the scale_bits of slot inputs", fhe.ErrRange, e.levels[a],
			e.scales[a].Log2Floor(), scale.Log2Floor()))
		return 0
	}
	r := e.step(fhe.Step{
		Op: fhe.StepMulInt, A: a, B: fhe.NoReg, Int: factor.Int64(), Level: e.levels[a],
		Scale: scale,
	})
	e.lifts[lifted{a, scale}] = r
	return r
}

// drop returns the register of a value cut to a level, its scale unchanged.
func (e *emitter) drop(id valueID, level int) fhe.Reg {
	e.divide(id)
	have := e.lev.of[id]
	if have == level {
		return e.at[place{id, level}]
	}
	if r, ok := e.dropped[place{id, level}]; ok {
		return r
	}
	a := e.at[place{id, have}]
	r := e.step(fhe.Step{
		Op: fhe.StepDrop, A: a, B: fhe.NoReg, Level: level, Scale: e.scales[a],
	})
	e.dropped[place{id, level}] = r
	return r
}

// outputs brings every result to level 0.
func (e *emitter) outputs() {
	for _, o := range e.prog.Outputs {
		t := e.prog.Nodes[o.Node].Type
		r := e.bring(e.low.vectors[o.Node][0], e.low.graph.floor)
		if e.low.graph.floor > 0 {
			r = e.step(fhe.Step{Op: fhe.StepDrop, A: r, B: fhe.NoReg, Scale: e.scales[r]})
		}
		if e.err != nil {
			return
		}
		out := fhe.PlanOutput{
			Name: o.Name, Packing: t.Packing, Length: t.Length * e.low.places, Level: 0,
			Scale: e.scales[r], Reg: r,
		}
		if t.Packing == abi.PackSlots {
			out.Period = t.Period() * e.low.places
		}
		e.plan.Outputs = append(e.plan.Outputs, out)
	}
}

// constant returns the index in the Plan of a constant at a level and scale. The encoded
// polynomial's digest is filled in by encode.
func (e *emitter) constant(use constantUse) int {
	if i, ok := e.constants[use]; ok {
		return i
	}
	c := e.low.graph.constants[use.konst]
	i := len(e.plan.Constants)
	e.plan.Constants = append(e.plan.Constants, fhe.PlanConstant{
		Arrangement: c.arrangement, Period: c.period, Frac: c.frac, Level: use.level,
		Scale: use.scale, Values: c.digest, Extended: use.extended,
		Narrow: e.prog.Params.Bootstraps() && fitsNarrow(c, use.scale),
	})
	e.constants[use] = i
	e.from = append(e.from, use.konst)
	return i
}

// fitsNarrow reports whether a constant can be narrow at a scale. No coefficient exceeds the
// largest slot.
func fitsNarrow(c constant, scale fhe.Scale) bool {
	return widestBits(c.values)-c.frac+scale.Log2Floor()+1 < fhe.NarrowBits
}

// encode encodes the Plan's constants, on all cores.
func (e *emitter) encode(enc fhe.ConstantEncoder) ([]fhe.Poly, error) {
	count := len(e.plan.Constants)
	encoded, errs := make([]fhe.Poly, count), make([]error, count)
	var workers sync.WaitGroup
	var next atomic.Int64
	for range min(runtime.GOMAXPROCS(0), count) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < count; i = int(next.Add(1)) - 1 {
				encoded[i], errs[i] = e.encodeOne(enc, i)
			}
		})
	}
	workers.Wait()
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	return encoded, nil
}

// encodeOne encodes a constant, and notes its digest.
func (e *emitter) encodeOne(enc fhe.ConstantEncoder, i int) (fhe.Poly, error) {
	c := &e.plan.Constants[i]
	values := e.low.graph.constants[e.from[i]].values
	p, err := enc.EncodeConstant(e.prog.Params, *c, values)
	if err != nil {
		return p, fmt.Errorf("constant %d at level %d and scale 2^%d: %w", i, c.Level,
			c.Scale.Log2Floor(), err)
	}
	if limbs, _ := c.Shape(e.prog.Params); len(p.Limbs) != limbs {
		return p, fmt.Errorf("%w: the encoder returned %d limbs for level %d", fhe.ErrOperand,
			len(p.Limbs), c.Level)
	}
	if e.undigested {
		c.Encoded = c.Values
		return p, nil
	}
	c.Encoded, err = c.EncodedDigest(e.prog.Params, p)
	return p, err
}

// constantsFit reports whether no constant could be refused by its encoder as larger than the
// modulus. A lossy pass asks before it makes a Plan of which nobody has seen the constants.
func (e *emitter) constantsFit() bool {
	for i, c := range e.plan.Constants {
		most := uint64(1)
		for _, v := range e.low.graph.constants[e.from[i]].values {
			most = max(most, magnitude(v))
		}
		modulus := fhe.ScaleOfBits(c.Frac - 1)
		for l := range c.Level + 1 {
			modulus = modulus.MulInt(e.plan.Params.Q(l))
		}
		if c.Scale.MulInt(most).Cmp(modulus) >= 0 {
			return false
		}
	}
	return true
}

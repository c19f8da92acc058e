package native

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// Tape is the layout of a Plan for engines that compute elsewhere: operations on numbered vectors
// of N residues, one after the other. It is made from the stages that this engine runs, so that the
// lowering of each step is written once. It is immutable.
type Tape struct {
	Plan *fhe.Plan
	// Vectors is the number of vectors. The first ones, Inputs in number, are the limbs of all inputs,
	// both components of a ciphertext one after the other. Then come the constants: from Constants[i]
	// on the limbs of each in coefficient form and then the transformed ones. The results follow, in
	// coefficient form and laid out as the inputs are, from FirstResult on Results in number.
	Vectors     int
	Inputs      int
	Constants   []Vector
	FirstResult Vector
	Results     int
	// Zeros is a vector that has to hold zeros before a run, which never writes to it; 0 for none.
	Zeros Vector
	// Operations depend on those before them, their units do not depend on each other.
	Operations []Operation
}

// Vector numbers a vector of a [Tape].
type Vector int32

// OperationKind is the computation that an operation's units perform. Residues are reduced before
// and after it.
type OperationKind uint8

// The kinds. Vectors are named as in [Unit].
const (
	// OpForward and OpInverse set Out[0] to the transform of In[0]. An inverse with From prepares the
	// residues, too, as OpPrepare does.
	OpForward OperationKind = iota + 1
	OpInverse
	// OpCopy, OpAdd, OpSub and OpMul do so to In[0] and, but for the first, In[1].
	OpCopy
	OpAdd
	OpSub
	OpMul
	// OpScale multiplies by Factor.
	OpScale
	// OpTensor sets Out to a0 b0, a0 b1 + a1 b0 and a1 b1, where In is a0, a1, b0, b1. A fourth
	// vector of Out gets the result of OpInverse on the third.
	OpTensor
	// OpPrepare sets Out[0] to the result of [kernel.Basis.Split] on In[0], a residue of the
	// integers of From.
	OpPrepare
	// OpExtend sets Out[0] to the transform of the integers of From, whose prepared residues In has;
	// those of a single prime need no preparation.
	OpExtend
	// OpGadget multiplies the digits In by the key of Galois, limbs of Prime: Out has two vectors.
	// Those of special primes it leaves as an OpInverse with From does.
	OpGadget
	// OpTurn does so, too. If From.Plus, it adds the last of In times Factor to Out[0]. It permutes
	// both as X -> X^Galois does.
	OpTurn
	// OpDots sums products for two components: In has the common factors, as many others for each
	// component, and More terms for each that are added.
	OpDots
	// OpDivide sets Out[0] to (In[0] - x) Factor, plus In[1] if From.Plus, where x is the result of
	// OpExtend on the rest of In. Out[1] is scratch space. If Galois is neither 0 nor
	// [fhe.RelinElement], the result is permuted as X -> X^Galois does.
	OpDivide
	// OpRound sets Out[0] to (In[0] - x) Factor in coefficient form, where x are the integers of
	// From, a single prime, with the residues In[1].
	OpRound
)

// Operation is a list of units that may be done at once.
type Operation struct {
	Kind  OperationKind
	Units []Unit
	// Once marks an OpExtend whose output is read only by the next operation.
	Once bool
}

// Unit is work on vectors modulo one prime, of those of [fhe.Params.ModuliQP].
type Unit struct {
	Prime   int
	Out, In []Vector
	Factor  uint64
	Galois  uint64
	More    int
	From    Integers
}

// Integers says which integers residues modulo the primes Lo to Hi-1 stand for. Those of a single
// prime are negative from Edge on; for several see [kernel.Basis].
type Integers struct {
	Lo, Hi int
	Edge   uint64
	Plus   bool
}

// NewTape lays out a Plan. Its errors are those of [Engine.LoadPlan].
func (e *Engine) NewTape(p *fhe.Plan) (out *Tape, err error) {
	defer guard(&err)
	if p == nil {
		return nil, fmt.Errorf("%w: none given", fhe.ErrPlan)
	}
	t, err := e.set(p.Params)
	if err != nil {
		return nil, err
	}
	if p.Params.Invariant() {
		return nil, fmt.Errorf("%w: %s runs only on the CPU", fhe.ErrUnsupported, p.Params)
	}
	s, err := fhe.NewSchedule(p)
	if err != nil {
		return nil, err
	}
	w := newTapeWriter(t, layOut(p, s, 1, style{}))
	for _, s := range w.layout.stages {
		if err := w.stage(s); err != nil {
			return nil, err
		}
	}
	return w.tape, nil
}

// tapeWriter turns stages into operations.
type tapeWriter struct {
	tape   *Tape
	layout *layout
	tables *tables
	// at are the vectors of the slots. A permuted result cannot be written over its operands: it gets
	// another vector, and its slot moves there.
	at   []Vector
	free []Vector
	// prepared tells that the remainders of the division that comes next are prepared already.
	prepared bool
}

func newTapeWriter(t *tables, l *layout) *tapeWriter {
	w := &tapeWriter{
		tape: &Tape{
			Plan: l.plan, Inputs: int(l.inputs), FirstResult: Vector(l.results),
			Results: int(l.own - l.results),
		},
		layout: l, tables: t, at: make([]Vector, int(l.own)+len(l.holders)),
	}
	for i := range w.at {
		w.at[i] = Vector(i)
	}
	w.tape.Zeros = Vector(l.zeros)
	for _, c := range l.constants {
		w.tape.Constants = append(w.tape.Constants, Vector(c))
	}
	w.tape.Vectors = len(w.at)
	return w
}

func (w *tapeWriter) vectors(p polynomial) []Vector {
	out := make([]Vector, len(p))
	for i, s := range p {
		out[i] = w.at[s]
	}
	return out
}

// take returns a vector that nobody uses.
func (w *tapeWriter) take() Vector {
	if last := len(w.free) - 1; last >= 0 {
		v := w.free[last]
		w.free = w.free[:last]
		return v
	}
	w.tape.Vectors++
	return Vector(w.tape.Vectors - 1)
}

func (w *tapeWriter) emit(kind OperationKind, units []Unit) {
	if len(units) > 0 {
		w.tape.Operations = append(w.tape.Operations, Operation{Kind: kind, Units: units})
	}
}

func (w *tapeWriter) stage(s stage) error {
	switch s := s.(type) {
	case *limbwise:
		w.limbwise(s)
	case *product:
		w.product(s)
	case *split:
		w.split(s)
	case *spread:
		w.spread(s)
	case *gadget:
		w.gadget(s)
	case *turn:
		w.turn(s)
	case *dots:
		w.dots(s)
	case *splitRemainder:
		w.splitRemainder(s)
	case *quotient:
		w.quotient(s)
	case *rounding:
		w.rounding(s)
	case *raising:
		w.raising(s)
	case *wires: // A tape records nothing.
	default:
		return fmt.Errorf("%w: no tape for %T", fhe.ErrUnsupported, s)
	}
	return nil
}

func (w *tapeWriter) limbwise(s *limbwise) {
	kind := map[limbOp]OperationKind{
		opForward: OpForward, opInverse: OpInverse, opCopy: OpCopy, opAdd: OpAdd, opSub: OpSub,
		opMul: OpMul, opScale: OpScale,
	}[s.op]
	units := make([]Unit, len(s.parts))
	for i, part := range s.parts {
		units[i] = Unit{
			Prime: int(part.prime), Out: []Vector{w.at[part.out]}, In: []Vector{w.at[part.a]},
		}
		switch s.op {
		case opAdd, opSub, opMul:
			units[i].In = append(units[i].In, w.at[part.b])
		case opScale:
			units[i].Factor = s.factor[part.prime]
		default:
		}
	}
	w.emit(kind, units)
}

func (w *tapeWriter) product(s *product) {
	units := make([]Unit, s.units())
	for i := range units {
		units[i] = Unit{
			Prime: i,
			In:    w.vectors(polynomial{s.a[0][i], s.a[1][i], s.b[0][i], s.b[1][i]}),
			Out:   w.vectors(polynomial{s.out[0][i], s.out[1][i], s.out[2][i]}),
		}
	}
	w.emit(OpTensor, units)
}

// integers describes what an extension carries.
func (w *tapeWriter) integers(e *extension, lo, hi int) Integers {
	return Integers{Lo: lo, Hi: hi, Edge: e.edge}
}

func (w *tapeWriter) split(s *split) {
	var units []Unit
	kind, from := OpInverse, s.own
	if s.coeffs != nil {
		kind, from = OpPrepare, s.coeffs
	}
	for d := range s.v {
		lo, hi := w.tables.params.DigitRange(d, s.level)
		if hi == lo+1 && s.coeffs != nil {
			continue // y are the coefficients
		}
		units = append(units, w.prepare(w.tables.digits[hi-1], lo, s.y[lo:hi], from[lo:hi])...)
	}
	if product := w.productOf(units); kind == OpInverse && product != nil {
		w.join(product, units, s.y)
		return
	}
	w.emit(kind, units)
}

// productOf returns the units of the product whose last component is all that units read, if it was
// the last to be computed.
func (w *tapeWriter) productOf(units []Unit) []Unit {
	last := len(w.tape.Operations) - 1
	if last < 0 || w.tape.Operations[last].Kind != OpTensor {
		return nil
	}
	product := w.tape.Operations[last].Units
	if !slices.EqualFunc(product, units, func(p, u Unit) bool { return p.Out[2] == u.In[0] }) {
		return nil
	}
	return product
}

// join lets a product do an inverse transform to the slots y, too. Those may be where its operands
// were, which other units still read: they move.
func (w *tapeWriter) join(product, inverse []Unit, y polynomial) {
	var left []Vector
	for i := range product {
		left = append(left, w.at[y[i]])
		w.at[y[i]] = w.take()
		product[i].Out, product[i].From = append(product[i].Out, w.at[y[i]]), inverse[i].From
	}
	w.free = append(w.free, left...)
}

// prepare returns the units that prepare the integers of an extension, whose first prime is lo.
func (w *tapeWriter) prepare(e *extension, lo int, out, in polynomial) []Unit {
	units := make([]Unit, len(in))
	for i := range units {
		units[i] = Unit{Prime: lo + i, Out: []Vector{w.at[out[i]]}, In: []Vector{w.at[in[i]]}}
		if len(in) > 1 {
			units[i].From = w.integers(e, lo, lo+len(in))
		}
	}
	return units
}

// digit is the unit that carries a digit to a prime outside it, and transforms it there.
func (w *tapeWriter) digit(s *lifted, digit, prime int, out Vector) Unit {
	lo, hi := w.tables.params.DigitRange(digit, s.level)
	return Unit{
		Prime: prime, Out: []Vector{out}, In: w.vectors(s.y[lo:hi]),
		From: w.integers(w.tables.digits[hi-1], lo, hi),
	}
}

func (w *tapeWriter) spread(s *spread) {
	var units []Unit
	for d, digit := range s.digits {
		lo, hi := w.tables.params.DigitRange(d, s.from.level)
		for place, to := range digit {
			if place < lo || place >= hi {
				units = append(units, w.digit(s.from, d, w.layout.primeAt(s.from.level, place), w.at[to]))
			}
		}
	}
	w.emit(OpExtend, units)
}

// multiply carries digits to all primes and returns the units that multiply them by a key. Whoever
// emits those frees what was taken.
func (w *tapeWriter) multiply(s *gadget) (multiply []Unit, taken []Vector) {
	var extend []Unit
	multiply = make([]Unit, len(s.acc[0]))
	for place := range multiply {
		prime := w.layout.primeAt(s.level, place)
		u := Unit{
			Prime: prime, Galois: s.galois,
			Out: []Vector{w.at[s.acc[0][place]], w.at[s.acc[1][place]]},
		}
		for d := range s.digitCount() {
			lo, hi := w.tables.params.DigitRange(d, s.level)
			switch {
			case s.from == nil:
				u.In = append(u.In, w.at[s.digits[d][place]])
			case place >= lo && place < hi:
				u.In = append(u.In, w.at[s.from.own[place]])
			default:
				v := w.take()
				taken = append(taken, v)
				extend = append(extend, w.digit(s.from, d, prime, v))
				u.In = append(u.In, v)
			}
		}
		multiply[place] = u
	}
	w.emit(OpExtend, extend)
	if len(extend) > 0 {
		w.tape.Operations[len(w.tape.Operations)-1].Once = true
	}
	return multiply, taken
}

func (w *tapeWriter) gadget(s *gadget) {
	multiply, taken := w.multiply(s)
	if w.tables.params.PCount() > 1 {
		for i := range multiply[s.level+1:] {
			multiply[s.level+1+i].From = w.remainder()
		}
	}
	w.emit(OpGadget, multiply)
	w.free = append(w.free, taken...)
	w.prepared = len(multiply) > s.level+2
}

func (w *tapeWriter) turn(s *turn) {
	multiply, taken := w.multiply(&s.gadget)
	for place := range multiply {
		u := &multiply[place]
		u.Factor = 1
		if s.factor != nil {
			if place > s.level {
				continue // component 0 is 0 there
			}
			u.Factor = s.factor[u.Prime]
		}
		u.In, u.From.Plus = append(u.In, w.at[s.plus[place]]), true
	}
	w.emit(OpTurn, multiply)
	w.free = append(w.free, taken...)
}

func (w *tapeWriter) dots(s *dots) {
	units := make([]Unit, len(s.primes))
	for i, prime := range s.primes {
		u := Unit{
			Prime: prime, More: len(s.plus), Out: w.vectors(polynomial{s.out[0][i], s.out[1][i]}),
		}
		for _, factor := range s.factors {
			u.In = append(u.In, w.at[factor[i]])
		}
		for _, list := range [][][]polynomial{s.with, s.plus} {
			for c := range s.out {
				for _, p := range list {
					u.In = append(u.In, w.at[p[c][i]])
				}
			}
		}
		units[i] = u
	}
	w.emit(OpDots, units)
}

// remainder are the integers that a division by P subtracts.
func (w *tapeWriter) remainder() Integers {
	p := w.tables.params
	return w.integers(w.tables.special, p.QCount(), p.QCount()+p.PCount())
}

func (w *tapeWriter) splitRemainder(s *splitRemainder) {
	if w.prepared {
		w.prepared = false
		return
	}
	var units []Unit
	for _, acc := range s.acc {
		x := acc[s.level+1:]
		units = append(units, w.prepare(w.tables.special, w.tables.params.QCount(), x, x)...)
	}
	w.emit(OpPrepare, units)
}

func (w *tapeWriter) quotient(s *quotient) {
	var units []Unit
	var left []Vector
	for c, acc := range s.acc {
		for i := range s.level + 1 {
			u := Unit{
				Prime: i, Factor: w.tables.overP[i], Galois: s.galois, From: w.remainder(),
				In: []Vector{w.at[acc[i]]},
			}
			if c < len(s.plus) {
				u.In, u.From.Plus = append(u.In, w.at[s.plus[c][i]]), true
			}
			u.In = append(u.In, w.vectors(acc[s.level+1:])...)
			rest := w.take()
			left = append(left, rest)
			out := s.out[c][i]
			if s.galois != fhe.RelinElement {
				left = append(left, w.at[out])
				w.at[out] = w.take()
			}
			u.Out = []Vector{w.at[out], rest}
			units = append(units, u)
		}
	}
	w.emit(OpDivide, units)
	w.free = append(w.free, left...)
}

func (w *tapeWriter) rounding(s *rounding) {
	var units []Unit
	var left []Vector
	kind := OpRound
	for c := range s.in {
		for i := range s.in[c] {
			u := Unit{
				Prime: i, Factor: w.tables.over[s.level][i], Out: []Vector{w.at[s.out[c][i]]},
				In:   []Vector{w.at[s.in[c][i]], w.at[s.last[c]]},
				From: w.integers(w.tables.last[s.level], s.level, s.level+1),
			}
			if s.transformed {
				kind = OpDivide
				left = append(left, w.take())
				u.Out = append(u.Out, left[len(left)-1])
			}
			units = append(units, u)
		}
	}
	w.emit(kind, units)
	w.free = append(w.free, left...)
}

package fhetest_test

import (
	"context"
	"fmt"
	"math/big"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// plain is an engine in few words: everything in coefficient form, every rounding written out. It
// shows that the suite asks for nothing but these recipes, and what happens to an engine that
// departs from one of them a little.
type plain struct {
	recipe recipe
	params *fhe.Params
	tables []*rns.Table
}

// recipe is what engines do not agree on by themselves.
type recipe struct {
	// digit and remainder tell how often the product of the primes q goes into the integer that the
	// parts y stand for, in a digit and in a division by P.
	digit, remainder func(y, q []uint64) uint64
	// negative tells whether x stands for x-q where a digit has one prime, rescaled whether it does
	// in a rescale.
	negative, rescaled func(x, q uint64) bool
}

// limbs are a polynomial modulo the first primes of Q. If it is extended it has a place for every
// prime, empty for those of Q that it lacks.
type limbs = [][]uint64

func newPlain(p *fhe.Params, r recipe) (*plain, error) {
	e := &plain{recipe: r, params: p}
	for _, q := range p.ModuliQP() {
		m, err := rns.NewModulus(q)
		if err != nil {
			return nil, err
		}
		table, err := rns.NewTable(m, p.LogN())
		if err != nil {
			return nil, err
		}
		e.tables = append(e.tables, table)
	}
	return e, nil
}

func (e *plain) Name() string { return "plain" }

func (e *plain) Supports(p *fhe.Params) error {
	if !p.Equal(e.params) {
		return fhe.ErrUnsupported
	}
	return nil
}

type plainPlan struct {
	*plain
	compiled *fhe.Compiled
}

func (e *plain) LoadPlan(_ context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	return plainPlan{plain: e, compiled: c}, nil
}

// plainKeys are the polynomials B and A of every digit of every key, transformed.
type plainKeys map[uint64][][2]limbs

func (plainKeys) Missing(fhe.KeyNeed) fhe.KeyNeed { return fhe.KeyNeed{} }
func (plainKeys) Bytes() int64                    { return 1 }

func (e *plain) LoadKeys(_ context.Context, k *fhe.KeySet) (fhe.LoadedKeys, error) {
	keys := plainKeys{}
	for _, key := range k.Keys {
		for d, b := range key.B {
			a, err := k.ExpandA(key.Galois, d)
			if err != nil {
				return nil, err
			}
			both := [2]limbs{b.Clone().Limbs, a.Limbs}
			for _, poly := range both {
				for i, limb := range poly {
					if err := e.tables[i].Forward(limb); err != nil {
						return nil, err
					}
				}
			}
			keys[key.Galois] = append(keys[key.Galois], both)
		}
	}
	return keys, nil
}

func (p plainPlan) Plan() *fhe.Plan { return p.compiled.Plan }
func (p plainPlan) Bytes() int64    { return 1 }

// plainRun is one run; a register holds the components of a ciphertext or the digits of one.
type plainRun struct {
	plainPlan
	keys     plainKeys
	recorder fhe.Recorder
	regs     map[fhe.Reg][]limbs
	now      int
}

func (p plainPlan) Run(_ context.Context, keys fhe.LoadedKeys, inputs []fhe.Ciphertext,
	opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	r := &plainRun{plainPlan: p, recorder: opts.Recorder, regs: map[fhe.Reg][]limbs{}}
	r.keys, _ = keys.(plainKeys)
	next := 0
	for _, in := range p.compiled.Plan.Inputs {
		for k := range in.Count {
			r.regs[in.Reg+fhe.Reg(k)] = []limbs{inputs[next].C[0].Limbs, inputs[next].C[1].Limbs}
			next++
		}
	}
	for i, s := range p.compiled.Plan.Steps {
		r.now = i
		out, err := r.step(s)
		if err != nil {
			return nil, err
		}
		r.regs[s.Out] = out
		if opts.Progress != nil {
			opts.Progress(i + 1)
		}
	}
	var out []fhe.Ciphertext
	for _, o := range p.compiled.Plan.Outputs {
		out = append(out, fhe.Ciphertext{
			Packing: o.Packing, Length: o.Length, Period: o.Period, Level: o.Level, Scale: o.Scale,
			C: [2]fhe.Poly{{Limbs: r.regs[o.Reg][0]}, {Limbs: r.regs[o.Reg][1]}},
		})
	}
	return out, nil
}

func (r *plainRun) step(s fhe.Step) ([]limbs, error) {
	a, b := r.regs[s.A], r.regs[s.B]
	switch s.Op {
	case fhe.StepAdd:
		return r.each(a, b, rns.Modulus.Add), nil
	case fhe.StepSub:
		return r.each(a, b, rns.Modulus.Sub), nil
	case fhe.StepNeg:
		return r.each(a, a, func(m rns.Modulus, x, _ uint64) uint64 { return m.Neg(x) }), nil
	case fhe.StepAddConst:
		return append(r.each(a[:1], []limbs{r.compiled.Encoded[s.Const].Limbs}, rns.Modulus.Add),
			a[1:]...), nil
	case fhe.StepMulInt:
		return r.each(a, a, func(m rns.Modulus, x, _ uint64) uint64 {
			factor := new(big.Int).Mod(big.NewInt(s.Int), new(big.Int).SetUint64(m.Value()))
			return m.Mul(x, factor.Uint64())
		}), nil
	case fhe.StepMulConst:
		factor := r.compiled.Encoded[s.Const].Limbs
		if r.compiled.Plan.Constants[s.Const].Extended {
			factor = r.wide(factor)
		}
		return []limbs{r.product(a[0], factor), r.product(a[1], factor)}, nil
	case fhe.StepTensor:
		cross := r.each([]limbs{r.product(a[0], b[1])}, []limbs{r.product(a[1], b[0])},
			rns.Modulus.Add)
		return []limbs{r.product(a[0], b[0]), cross[0], r.product(a[1], b[1])}, nil
	case fhe.StepDrop:
		return []limbs{a[0][:s.Level+1], a[1][:s.Level+1]}, nil
	case fhe.StepRescale:
		return r.rescale(a)
	case fhe.StepDecompose:
		return r.decompose(a[1])
	case fhe.StepRelin:
		switched, err := r.switchKey(a[2], nil, fhe.RelinElement)
		return r.each(switched, a[:2], rns.Modulus.Add), err
	case fhe.StepRotate:
		return r.rotate(s, a, b)
	case fhe.StepExtend:
		return r.extend(a), nil
	case fhe.StepModDown:
		out := make([]limbs, len(a))
		for c := range out {
			var err error
			if out[c], err = r.modDown(a[c], s.Level, c); err != nil {
				return nil, err
			}
		}
		return out, nil
	case fhe.StepRotateExtended:
		return r.rotateExtended(s, a, b)
	default:
		return nil, fhe.ErrUnsupported
	}
}

// each combines two lists of polynomials residue by residue.
func (e *plain) each(a, b []limbs, do func(m rns.Modulus, x, y uint64) uint64) []limbs {
	out := make([]limbs, len(a))
	for c := range out {
		for l := range a[c] {
			limb := make([]uint64, len(a[c][l]))
			for i := range limb {
				limb[i] = do(e.tables[l].Modulus(), a[c][l][i], b[c][l][i])
			}
			out[c] = append(out[c], limb)
		}
	}
	return out
}

// transformed returns a transformed copy of a limb modulo prime l.
func (e *plain) transformed(l int, limb []uint64) []uint64 {
	out := slices.Clone(limb)
	if len(out) == 0 {
		return out
	}
	if err := e.tables[l].Forward(out); err != nil {
		panic(err)
	}
	return out
}

// restored undoes it in place.
func (e *plain) restored(l int, limb []uint64) []uint64 {
	if len(limb) == 0 {
		return limb
	}
	if err := e.tables[l].Inverse(limb); err != nil {
		panic(err)
	}
	return limb
}

func (e *plain) product(a, b limbs) limbs {
	var x, y limbs
	for l := range a {
		x, y = append(x, e.transformed(l, a[l])), append(y, e.transformed(l, b[l]))
	}
	out := e.each([]limbs{x}, []limbs{y}, rns.Modulus.Mul)[0]
	for l := range out {
		e.restored(l, out[l])
	}
	return out
}

// record tells the recorder the integers with residues modulo some primes.
func (r *plainRun) record(kind fhe.WireKind, index int, primes []uint64, residues limbs) error {
	if r.recorder == nil {
		return nil
	}
	return r.recorder.Record(fhe.Wire{
		Step: r.now, Kind: kind, Index: index, Primes: primes, Limbs: residues,
	})
}

func (r *plainRun) rescale(a []limbs) ([]limbs, error) {
	last := len(a[0]) - 1
	q := r.params.Q(last)
	out := make([]limbs, len(a))
	for c, poly := range a {
		if err := r.record(fhe.WireRescale, c, []uint64{q}, poly[last:]); err != nil {
			return nil, err
		}
		e := r.centred(poly[last], q, r.recipe.rescaled, last)
		out[c] = r.quotients(poly[:last], e, new(big.Int).SetUint64(q))
	}
	return out, nil
}

// centred carries the integers of one prime to the first count primes.
func (e *plain) centred(limb []uint64, q uint64, negative func(x, q uint64) bool, count int) limbs {
	var out limbs
	for _, table := range e.tables[:count] {
		m, to := table.Modulus(), make([]uint64, len(limb))
		for i, x := range limb {
			to[i] = m.Reduce(x)
			if negative(x, q) {
				to[i] = m.Sub(to[i], m.Reduce(q))
			}
		}
		out = append(out, to)
	}
	return out
}

// quotients returns (a-e)/d.
func (e *plain) quotients(a, remainder limbs, d *big.Int) limbs {
	out := e.each([]limbs{a}, []limbs{remainder}, rns.Modulus.Sub)[0]
	for l, limb := range out {
		m := e.tables[l].Modulus()
		q := new(big.Int).SetUint64(m.Value())
		inverse := new(big.Int).ModInverse(d, q).Uint64()
		for i, x := range limb {
			limb[i] = m.Mul(x, inverse)
		}
	}
	return out
}

// carry carries the integers with residues modulo the primes lo to hi-1 to all of the others that
// a mask names.
func (e *plain) carry(from limbs, lo int, to []int, quotient func(y, q []uint64) uint64) limbs {
	d, primes := big.NewInt(1), make([]uint64, len(from))
	for i := range from {
		primes[i] = e.tables[lo+i].Modulus().Value()
		d.Mul(d, new(big.Int).SetUint64(primes[i]))
	}
	half := new(big.Int).Rsh(d, 1)
	residue := func(x *big.Int, q uint64) uint64 {
		return new(big.Int).Mod(x, new(big.Int).SetUint64(q)).Uint64()
	}
	y, v := make(limbs, len(from)), make([]uint64, len(from[0]))
	parts := make([]*big.Int, len(from))
	for i, q := range primes {
		m := e.tables[lo+i].Modulus()
		parts[i] = new(big.Int).Div(d, new(big.Int).SetUint64(q))
		inverse := new(big.Int).ModInverse(parts[i], new(big.Int).SetUint64(q)).Uint64()
		y[i] = make([]uint64, len(v))
		for j, x := range from[i] {
			y[i][j] = m.Mul(m.Add(x, residue(half, q)), inverse)
		}
	}
	at := make([]uint64, len(from))
	for j := range v {
		for i := range y {
			at[i] = y[i][j]
		}
		v[j] = quotient(at, primes)
	}
	var out limbs
	for _, l := range to {
		m, limb := e.tables[l].Modulus(), make([]uint64, len(v))
		shift, whole := residue(half, m.Value()), residue(d, m.Value())
		for j := range limb {
			limb[j] = m.Neg(m.Add(shift, m.Mul(v[j], whole)))
		}
		for i := range y {
			part := residue(parts[i], m.Value())
			for j := range limb {
				limb[j] = m.Add(limb[j], m.Mul(y[i][j], part))
			}
		}
		out = append(out, limb)
	}
	return out
}

// indices returns the limbs of an operand of a key switch: those of the level and those of P.
func (e *plain) indices(level int) []int {
	var out []int
	for l := range e.tables {
		if l <= level || l >= e.params.QCount() {
			out = append(out, l)
		}
	}
	return out
}

// decompose returns the digits of a polynomial, with the limbs that indices names.
func (r *plainRun) decompose(a limbs) ([]limbs, error) {
	level := len(a) - 1
	to, moduli := r.indices(level), r.params.ModuliQP()
	var digits []limbs
	for d := range r.params.Digits(level) {
		lo, hi := r.params.DigitRange(d, level)
		var digit limbs
		if hi-lo == 1 {
			all := r.centred(a[lo], r.params.Q(lo), r.recipe.negative, len(moduli))
			for _, l := range to {
				digit = append(digit, all[l])
			}
		} else {
			digit = r.carry(a[lo:hi], lo, to, r.recipe.digit)
		}
		digits = append(digits, digit)
		primes := slices.Concat(r.params.Moduli(level)[lo:hi], []uint64{r.params.P(0)})
		residues := slices.Concat(a[lo:hi], limbs{digit[level+1]})
		if err := r.record(fhe.WireDigit, d, primes, residues); err != nil {
			return nil, err
		}
	}
	return digits, nil
}

func (r *plainRun) switchKey(a limbs, digits []limbs, galois uint64) ([]limbs, error) {
	level := len(a) - 1
	if digits == nil {
		var err error
		if digits, err = r.decompose(a); err != nil {
			return nil, err
		}
	}
	out := make([]limbs, 2)
	for c, acc := range r.gadget(level, digits, galois) {
		var err error
		if out[c], err = r.modDown(acc, level, c); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// gadget returns the products of digits with both components of a key, extended.
func (r *plainRun) gadget(level int, digits []limbs, galois uint64) []limbs {
	out := make([]limbs, 2)
	for c := range out {
		out[c] = make(limbs, len(r.tables))
		for i, l := range r.indices(level) {
			m, acc := r.tables[l].Modulus(), make([]uint64, r.params.N())
			for d, digit := range digits {
				for j, x := range r.transformed(l, digit[i]) {
					acc[j] = m.Add(acc[j], m.Mul(x, r.keys[galois][d][c][l][j]))
				}
			}
			out[c][l] = r.restored(l, acc)
		}
	}
	return out
}

// modDown divides a component of an extended register by P.
func (r *plainRun) modDown(a limbs, level, component int) (limbs, error) {
	count := r.params.QCount()
	special := r.params.ModuliQP()[count:]
	e := r.carry(a[count:], count, r.indices(level)[:level+1], r.recipe.remainder)
	primes := slices.Concat(special, []uint64{r.params.Q(0)})
	err := r.record(fhe.WireModDown, component, primes, slices.Concat(a[count:], e[:1]))
	if err != nil {
		return nil, fmt.Errorf("remainder: %w", err)
	}
	return r.quotients(a[:level+1], e, r.special()), nil
}

func (e *plain) special() *big.Int {
	p := big.NewInt(1)
	for _, q := range e.params.ModuliQP()[e.params.QCount():] {
		p.Mul(p, new(big.Int).SetUint64(q))
	}
	return p
}

// wide puts the limbs of an extended polynomial, which follow each other, into their places.
func (e *plain) wide(a limbs) limbs {
	out, level := make(limbs, len(e.tables)), len(a)-e.params.PCount()-1
	for i, l := range e.indices(level) {
		out[l] = a[i]
	}
	return out
}

// extend multiplies by P.
func (e *plain) extend(a []limbs) []limbs {
	out := make([]limbs, len(a))
	for c := range a {
		out[c] = make(limbs, len(e.tables))
		for l, limb := range a[c] {
			m := e.tables[l].Modulus()
			p := new(big.Int).Mod(e.special(), new(big.Int).SetUint64(m.Value())).Uint64()
			for _, x := range limb {
				out[c][l] = append(out[c][l], m.Mul(x, p))
			}
		}
		for l := e.params.QCount(); l < len(e.tables); l++ {
			out[c][l] = make([]uint64, e.params.N())
		}
	}
	return out
}

func (r *plainRun) rotateExtended(s fhe.Step, a, digits []limbs) ([]limbs, error) {
	whole := len(a[0]) == len(r.tables)
	if digits == nil {
		split := a[1]
		var err error
		if whole {
			if split, err = r.modDown(a[1], s.Level, 1); err != nil {
				return nil, err
			}
		}
		if digits, err = r.decompose(split); err != nil {
			return nil, err
		}
	}
	if !whole {
		a = r.extend(a)
	}
	out := r.gadget(s.Level, digits, s.Galois)
	out[0] = r.each(out[:1], a[:1], rns.Modulus.Add)[0]
	return out, r.turn(out, s.Galois)
}

func (r *plainRun) rotate(s fhe.Step, a, digits []limbs) ([]limbs, error) {
	switched, err := r.switchKey(a[1], digits, s.Galois)
	if err != nil {
		return nil, err
	}
	switched[0] = r.each(switched[:1], a[:1], rns.Modulus.Add)[0]
	return switched, r.turn(switched, s.Galois)
}

// turn applies an automorphism in place.
func (e *plain) turn(polys []limbs, galois uint64) error {
	for _, poly := range polys {
		for l, limb := range poly {
			if len(limb) == 0 {
				continue
			}
			var err error
			if poly[l], err = e.tables[l].Modulus().Automorphism(limb, galois); err != nil {
				return err
			}
		}
	}
	return nil
}

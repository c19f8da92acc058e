package squeeze

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// An operand is a register of a Plan that an [assembler] writes. Nil stands for zero in sums, and
// in the operations that keep zero.
type operand struct {
	reg   fhe.Reg
	level int
	scale fhe.Scale
	// lower caches the operand at lower levels.
	lower map[int]*operand
}

// An assembler writes the steps of a Plan one by one. The caller chooses all levels and scales.
// After a limit has been exceeded, its methods still return operands, and finish returns the error.
type assembler struct {
	*emitter

	params *fhe.Params
	// products and quotients cache the arithmetic of scales, which is slow and very repetitive.
	products, quotients map[[2]fhe.Scale]fhe.Scale
	primes              []fhe.Scale
}

func newAssembler(prog *fhe.Program) *assembler {
	a := &assembler{
		emitter: &emitter{
			prog: prog, low: &lowered{graph: newGraph(prog.Params)},
			plan:   &fhe.Plan{Params: prog.Params, Program: prog.Digest()},
			galois: make(map[uint64]int), constants: make(map[constantUse]int),
		},
		params:   prog.Params,
		products: make(map[[2]fhe.Scale]fhe.Scale), quotients: make(map[[2]fhe.Scale]fhe.Scale),
	}
	for _, q := range a.params.Moduli(a.params.MaxLevel()) {
		a.primes = append(a.primes, fhe.ScaleOfInt(q))
	}
	return a
}

// failed reports whether a limit has been exceeded.
func (a *assembler) failed() bool { return a.err != nil || a.low.graph.err != nil }

// finish completes the Plan.
func (a *assembler) finish() (*emitter, error) {
	if err := cmp.Or(a.err, a.low.graph.err); err != nil {
		return nil, err
	}
	a.plan.Registers = len(a.scales)
	slices.Sort(a.plan.Galois)
	if len(a.plan.Constants) > fhe.PlanConstantsMax || a.constantBytes() > EncodedBytesMax {
		return nil, errConstants()
	}
	return a.emitter, nil
}

// constantBytes returns the memory of the encoded constants so far.
func (a *assembler) constantBytes() (total int64) {
	const residueBytes = 8
	for _, c := range a.plan.Constants {
		limbs, length := c.Shape(a.params)
		total += int64(limbs*length) * residueBytes
	}
	return total
}

// narrow stores the Plan's constants from first on as integers, where those fit. Such constants
// take less memory, and a transform at each use.
func (a *assembler) narrow(first int) {
	for i := first; i < len(a.plan.Constants); i++ {
		c := &a.plan.Constants[i]
		c.Narrow = fitsNarrow(a.low.graph.constants[a.from[i]], c.Scale)
	}
}

func cached(
	cache map[[2]fhe.Scale]fhe.Scale, s, t fhe.Scale, op func(s, t fhe.Scale) fhe.Scale,
) fhe.Scale {
	r, ok := cache[[2]fhe.Scale{s, t}]
	if !ok {
		r = op(s, t)
		cache[[2]fhe.Scale{s, t}] = r
	}
	return r
}

// over returns s / t.
func (a *assembler) over(s, t fhe.Scale) fhe.Scale {
	return cached(a.quotients, s, t, fhe.Scale.Div)
}

// above returns the scale that becomes s when it is rescaled from a level.
func (a *assembler) above(s fhe.Scale, level int) fhe.Scale {
	return cached(a.products, s, a.primes[level], fhe.Scale.Mul)
}

// input declares an input of whole ciphertexts with values in [-1, 1].
func (a *assembler) input(name string, count, level int, scale fhe.Scale) []*operand {
	slots := a.params.Slots()
	a.plan.Inputs = append(a.plan.Inputs, fhe.PlanInput{
		Name: name, Packing: abi.PackSlots, Length: count * slots, Period: slots, Bound: 1,
		Level: level, Scale: scale, Reg: fhe.Reg(len(a.scales)), Count: count,
	})
	out := make([]*operand, count)
	for i := range out {
		out[i] = &operand{reg: a.register(level, scale), level: level, scale: scale}
	}
	return out
}

// emit appends a step on x and y, which may be nil. The result has the level of x and, unless the
// step names one, its scale.
func (a *assembler) emit(s fhe.Step, x, y *operand) *operand {
	s.A, s.B, s.Scale = x.reg, fhe.NoReg, cmp.Or(s.Scale, x.scale)
	if s.Op != fhe.StepDrop && s.Op != fhe.StepRescale {
		s.Level = x.level
	}
	if y != nil {
		s.B = y.reg
	}
	return &operand{reg: a.step(s), level: s.Level, scale: s.Scale}
}

func (a *assembler) add(x, y *operand) *operand {
	if x == nil || y == nil {
		return cmp.Or(x, y)
	}
	return a.emit(fhe.Step{Op: fhe.StepAdd}, x, y)
}

// sub returns x - y, where y is not nil.
func (a *assembler) sub(x, y *operand) *operand {
	if x == nil {
		return a.emit(fhe.Step{Op: fhe.StepNeg}, y, nil)
	}
	return a.emit(fhe.Step{Op: fhe.StepSub}, x, y)
}

// not returns 1 - x.
func (a *assembler) not(x *operand) *operand { return a.plus(a.sub(nil, x), a.slots(0, 1)) }

func (a *assembler) tensor(x, y *operand) *operand {
	scale := cached(a.products, x.scale, y.scale, fhe.Scale.Mul)
	return a.emit(fhe.Step{Op: fhe.StepTensor, Scale: scale}, x, y)
}

func (a *assembler) relin(x *operand) *operand {
	if x == nil {
		return nil
	}
	a.plan.Relin = true
	return a.emit(fhe.Step{Op: fhe.StepRelin}, x, nil)
}

func (a *assembler) rescale(x *operand) *operand {
	if x == nil {
		return nil
	}
	s := fhe.Step{Op: fhe.StepRescale, Level: x.level - 1, Scale: a.over(x.scale, a.primes[x.level])}
	return a.emit(s, x, nil)
}

// product returns x * y one level lower.
func (a *assembler) product(x, y *operand) *operand { return a.rescale(a.relin(a.tensor(x, y))) }

// drop returns x at a level that is not above its own, with the same scale.
func (a *assembler) drop(x *operand, level int) *operand {
	if x.level == level {
		return x
	}
	if x.lower == nil {
		x.lower = make(map[int]*operand)
	}
	if x.lower[level] == nil {
		x.lower[level] = a.emit(fhe.Step{Op: fhe.StepDrop, Level: level}, x, nil)
	}
	return x.lower[level]
}

// timesInt multiplies the value of x by an integer.
func (a *assembler) timesInt(x *operand, by int64) *operand {
	return a.emit(fhe.Step{Op: fhe.StepMulInt, Int: by}, x, nil)
}

// raise gives x a larger scale by multiplying it by the nearest integer to the ratio of the scales.
func (a *assembler) raise(x *operand, scale fhe.Scale) *operand {
	by := a.over(scale, x.scale).RoundInt().Int64()
	return a.emit(fhe.Step{Op: fhe.StepMulInt, Int: by, Scale: scale}, x, nil)
}

// rotate turns x left. digits is nil, or the result of decomposing x.
func (a *assembler) rotate(x, digits *operand, by int) *operand {
	if x == nil || by == 0 {
		return x
	}
	galois := a.params.GaloisElement(by)
	a.needKey(galois, by)
	return a.emit(fhe.Step{Op: fhe.StepRotate, Galois: galois}, x, digits)
}

// rotations returns x turned left by the first count multiples of stride, with one decomposition.
func (a *assembler) rotations(x *operand, stride, count int) []*operand {
	out, digits := make([]*operand, count), a.emit(fhe.Step{Op: fhe.StepDecompose}, x, nil)
	for i := range out {
		out[i] = a.rotate(x, digits, i*stride)
	}
	return out
}

// slots interns a constant that repeats the values, with frac fractional bits, through the slots.
// It keeps the values, whose number must be a power of two.
func (a *assembler) slots(frac int, values ...int64) int {
	return a.low.graph.constant(fhe.ArrangeSlots, len(values), values, frac)
}

// use returns the index in the Plan of an interned constant at a level and scale.
func (a *assembler) use(konst, level int, scale fhe.Scale) int {
	if a.failed() {
		return 0
	}
	return a.constant(constantUse{konst: konst, level: level, scale: scale})
}

// plus adds an interned constant to x.
func (a *assembler) plus(x *operand, konst int) *operand {
	return a.emit(fhe.Step{Op: fhe.StepAddConst, Const: a.use(konst, x.level, x.scale)}, x, nil)
}

// times multiplies x by an interned constant, which is encoded so that the product has the scale.
func (a *assembler) times(x *operand, konst int, scale fhe.Scale) *operand {
	k := a.use(konst, x.level, a.over(scale, x.scale))
	return a.emit(fhe.Step{Op: fhe.StepMulConst, Const: k, Scale: scale}, x, nil)
}

// A band is a matrix with count diagonals that are stride slots apart.
type band struct {
	count, stride int
	// entry returns the weight, with frac fractional bits, with which slot i + j*stride of the
	// operand enters slot i of the result.
	entry func(i, j int) int64
	frac  int
	// known, if not nil, caches the constant of each diagonal for further products.
	known map[int]int
}

// timesBand multiplies a vector by a band, with baby and giant steps. turned has the vector rotated
// by the first multiples of the stride; their number must divide that of the diagonals. The result
// has the level and scale, and is not rescaled.
func (a *assembler) timesBand(
	turned []*operand, m band, level int, scale fhe.Scale,
) (sum *operand) {
	n, baby := a.params.Slots(), len(turned)
	for _, x := range turned { // Engines fuse a sum of products that no other steps interrupt.
		a.drop(x, level)
	}
	for giant := m.count - baby; giant >= 0; giant -= baby {
		sum = a.rotate(sum, nil, baby*m.stride)
		for step, x := range turned {
			constant, ok := m.known[giant+step]
			if !ok {
				diagonal := make([]int64, n)
				for i := range diagonal {
					diagonal[(i+giant*m.stride)&(n-1)] = m.entry(i, giant+step)
				}
				if constant = a.slots(m.frac, diagonal...); m.known != nil {
					m.known[giant+step] = constant
				}
			}
			sum = a.add(sum, a.times(a.drop(x, level), constant, scale))
		}
	}
	return sum
}

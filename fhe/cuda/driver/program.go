//go:build linux

package driver

import (
	"cmp"
	"fmt"
	"slices"
	"unsafe"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/native"
)

// unit is a Unit of modular.h.
type unit struct {
	kind, prime, out, a, b, c, list, count, words, galois uint32
	factor, companion                                     uint64
}

// unitWords is the number of words of a unit.
const unitWords = int(unsafe.Sizeof(unit{}) / wordBytes)

// launch is a kernel over some units, each of which takes a number of blocks. A block has some
// teams: of Gadget all for one unit, of others each for its own.
type launch struct {
	kernel        kernels.Kernel
	blocks, teams int
	first, number int
}

// shape returns the rows of the grid, the threads of a team, and the shared memory of a block in
// bytes.
func (l launch) shape() (rows, threads, shared int) {
	switch l.kernel {
	case kernels.ForwardFirst, kernels.InverseSecond:
		return l.number / l.teams, kernels.Columns / kernels.Held, l.teams * kernels.ColumnsBytes
	case kernels.ForwardSecond, kernels.InverseFirst:
		return l.number, kernels.Rows / kernels.Held, kernels.RowsBytes
	case kernels.Gadget:
		return l.number, kernels.Rows / kernels.Held, l.teams * kernels.RowsBytes
	default:
		return l.number, kernels.Threads, 0
	}
}

// program are the launches of a Plan, with all that their units refer to.
type program struct {
	tables   *tables
	inputs   int
	vectors  int
	launches []launch
	units    []unit
	lists    []uint32
	words    []uint64
	// constants lists the constants that units use, in their order on the device; placed has their
	// places. first is the first vector that is none.
	constants []native.Vector
	placed    map[native.Vector]uint32
	first     native.Vector
	// keys are the elements of the Plan's keys.
	keys []uint64
	// known are the words that are there already.
	known map[wordsID]uint32
	// halfway are the vectors that the first pass of a transform left to Gadget.
	halfway map[native.Vector]bool
}

// wordsID names the constants of integers for a prime, which may be one of their own.
type wordsID struct {
	from   native.Integers
	target int
}

// unitsMax is the number of rows that a grid can have.
const unitsMax = 1<<16 - 1

func newProgram(t *tables, tape *native.Tape) (*program, error) {
	p := &program{
		tables: t, inputs: tape.Inputs, first: tape.FirstResult, placed: map[native.Vector]uint32{},
		keys: tape.Plan.KeyNeed().Elements(), known: map[wordsID]uint32{},
		halfway: map[native.Vector]bool{},
		// The first words are those of nothing to add.
		words: []uint64{0, 0},
	}
	p.vectors = tape.Vectors - (int(tape.FirstResult) - tape.Inputs)
	for _, o := range tape.Operations {
		if err := p.operation(o); err != nil {
			return nil, err
		}
	}
	p.known, p.placed, p.halfway = nil, nil, nil
	return p, nil
}

// vector returns the number by which kernels know a vector: constants are numbered by themselves.
func (p *program) vector(v native.Vector) uint32 {
	switch {
	case int(v) < p.inputs:
		return uint32(v)
	case v >= p.first:
		return uint32(v-p.first) + uint32(p.inputs)
	}
	at, ok := p.placed[v]
	if !ok {
		at = uint32(len(p.constants))
		p.constants, p.placed[v] = append(p.constants, v), at
	}
	return kernels.ConstantBit | at
}

func (p *program) list(vectors ...native.Vector) uint32 {
	at := uint32(len(p.lists))
	for _, v := range vectors {
		p.lists = append(p.lists, p.vector(v))
	}
	return at
}

// constantsOf returns where the words are that carry some integers to a prime.
func (p *program) constantsOf(from native.Integers, target int) uint32 {
	from.Plus = false
	id := wordsID{from, target}
	if at, ok := p.known[id]; ok {
		return at
	}
	words := p.tables.extendWords
	if from.Hi == from.Lo+1 {
		words = p.tables.centredWords
	}
	at := uint32(len(p.words))
	p.words, p.known[id] = append(p.words, words(from, target)...), at
	return at
}

// prepares returns what a residue has to be multiplied by to be prepared for other primes, and
// where the word is that is added then. One that is alone needs no preparation.
func (p *program) prepares(from native.Integers, prime int) (factor uint64, at uint32, err error) {
	if from.Hi <= from.Lo+1 {
		return 1, 0, nil
	}
	id := wordsID{from, prime}
	at, ok := p.known[id]
	if !ok {
		factor, term, err := p.tables.preparation(from, prime)
		if err != nil {
			return 0, 0, err
		}
		at = uint32(len(p.words))
		p.words, p.known[id] = append(p.words, term, factor), at
	}
	return p.words[at+1], at, nil
}

// blocksFull is the number of blocks from which on they fill the multiprocessors of a large GPU.
const blocksFull = 256

// teamsOf returns how many units the blocks of a kernel on columns take together: as many as leave
// enough blocks.
func teamsOf(units, blocks int) int {
	for teams := kernels.ColumnsTeams; teams > 1; teams-- {
		if units%teams == 0 && units/teams*blocks >= blocksFull {
			return teams
		}
	}
	return 1
}

// add appends the launches of a kernel. In the conjugate-invariant ring, a fold precedes the
// forward transform and takes over its source, or follows the inverse one and takes over its term.
func (p *program) add(kernel kernels.Kernel, units []unit) {
	switch invariant := p.tables.params.Invariant(); {
	case invariant && kernel == kernels.ForwardFirst:
		rest := make([]unit, len(units))
		for i, u := range units {
			rest[i] = unit{prime: u.prime, out: u.out, a: u.out}
		}
		p.addLaunches(kernels.Fold, units)
		units = rest
	case invariant && kernel == kernels.InverseSecond:
		folds := make([]unit, len(units))
		for i, u := range units {
			folds[i] = unit{prime: u.prime, out: u.out, a: u.out, galois: 1, words: u.words}
			units[i].words = 0
		}
		p.addLaunches(kernel, units)
		kernel, units = kernels.Fold, folds
	}
	p.addLaunches(kernel, units)
}

func (p *program) addLaunches(kernel kernels.Kernel, units []unit) {
	n := p.tables.params.N()
	for part := range slices.Chunk(units, unitsMax) {
		l := launch{kernel: kernel, teams: 1, first: len(p.units), number: len(part)}
		switch kernel {
		case kernels.ForwardFirst, kernels.InverseSecond:
			l.blocks = max(1, n/kernels.Columns)
			l.teams = teamsOf(l.number, l.blocks)
		case kernels.ForwardSecond, kernels.InverseFirst:
			l.blocks = n / kernels.Rows
		case kernels.Gadget:
			l.blocks = n / kernels.Rows
			for _, u := range part {
				l.teams = max(l.teams, 2, min(int(u.count), gadgetTeamsMax))
			}
		case kernels.Fold:
			l.blocks = n / kernels.Folded
		default:
			l.blocks = n / kernels.Stretch
		}
		p.launches = append(p.launches, l)
		p.units = append(p.units, part...)
	}
}

func (p *program) operation(o native.Operation) error {
	switch o.Kind {
	case native.OpForward, native.OpExtend, native.OpDivide:
		p.forward(o)
	case native.OpInverse:
		return p.inverse(o.Units)
	case native.OpCopy, native.OpAdd, native.OpSub, native.OpMul, native.OpScale, native.OpRound,
		native.OpPrepare:
		return p.pointwise(o)
	case native.OpTensor:
		return p.tensor(o.Units)
	case native.OpGadget, native.OpTurn:
		return p.gadget(o)
	case native.OpDots:
		p.dots(o.Units)
	default:
		return fmt.Errorf("%w: operation %d", fhe.ErrUnsupported, o.Kind)
	}
	return nil
}

// forward adds the two passes of a transform, with what comes before and after it.
func (p *program) forward(o native.Operation) {
	first, second := make([]unit, len(o.Units)), make([]unit, len(o.Units))
	for i, u := range o.Units {
		out, in := p.vector(u.Out[0]), u.In
		a, b := &first[i], &second[i]
		*a = unit{prime: uint32(u.Prime), out: out}
		*b = unit{prime: uint32(u.Prime), out: out, b: out, c: kernels.None}
		if o.Kind == native.OpDivide {
			a.out = p.vector(u.Out[1])
			b.kind, b.b, b.a, in = kernels.ToQuotient, a.out, p.vector(in[0]), in[1:]
			b.factor, b.companion = u.Factor, p.tables.moduli[u.Prime].Shoup(u.Factor)
			if u.From.Plus {
				b.c, in = p.vector(in[0]), in[1:]
			}
			if u.Galois != fhe.RelinElement {
				b.galois = p.inverseGalois(u.Galois)
			}
		}
		p.source(a, o.Kind, u, in)
	}
	// Teams of a block that carry the same integers to different primes read them once.
	slices.SortStableFunc(first, func(a, b unit) int { return cmp.Compare(a.c, b.c) })
	p.add(kernels.ForwardFirst, first)
	if o.Once && p.tables.params.Digits(p.tables.params.MaxLevel()) <= gadgetTeamsMax {
		for _, u := range o.Units {
			p.halfway[u.Out[0]] = true
		}
		return
	}
	p.add(kernels.ForwardSecond, second)
}

// source says where a transform takes its residues from.
func (p *program) source(a *unit, kind native.OperationKind, u native.Unit, in []native.Vector) {
	a.kind, a.a = kernels.FromVector, p.vector(in[0])
	if kind == native.OpForward {
		return
	}
	at := p.constantsOf(u.From, u.Prime)
	if u.From.Hi == u.From.Lo+1 {
		a.kind, a.factor, a.companion = kernels.FromCentred, p.words[at], p.words[at+1]
		return
	}
	a.kind, a.words, a.count = kernels.FromPrepared, at, uint32(len(in))
	a.list, a.c = p.list(in...), uint32(u.From.Lo)
}

// inverseGalois returns the inverse of a Galois element.
func (p *program) inverseGalois(g uint64) uint32 {
	return uint32(inverseOdd(g) & (2*uint64(p.tables.params.N()) - 1))
}

// inverseOdd returns the inverse of an odd number modulo 2^64.
func inverseOdd(x uint64) uint64 {
	y := x // right in the three lowest bits
	for range 5 {
		y *= 2 - x*y
	}
	return y
}

func (p *program) inverse(list []native.Unit) error {
	first, second := make([]unit, len(list)), make([]unit, len(list))
	for i, u := range list {
		out := p.vector(u.Out[0])
		first[i] = unit{prime: uint32(u.Prime), out: out, a: p.vector(u.In[0])}
		var err error
		if second[i], err = p.inverseSecond(u.Prime, out, u.From); err != nil {
			return err
		}
	}
	p.add(kernels.InverseFirst, first)
	p.add(kernels.InverseSecond, second)
	return nil
}

func (p *program) tensor(list []native.Unit) error {
	units := make([]unit, len(list))
	var restore []unit
	for i, u := range list {
		units[i] = unit{prime: uint32(u.Prime), list: p.list(slices.Concat(u.In, u.Out[:3])...)}
		if len(u.Out) == 3 {
			continue
		}
		units[i].kind, units[i].out = kernels.OfProduct, p.vector(u.Out[3])
		second, err := p.inverseSecond(u.Prime, units[i].out, u.From)
		if err != nil {
			return err
		}
		restore = append(restore, second)
	}
	if restore == nil {
		p.add(kernels.Tensor, units)
		return nil
	}
	p.add(kernels.InverseFirst, units)
	p.add(kernels.InverseSecond, restore)
	return nil
}

// inverseSecond returns the unit that ends an inverse transform.
func (p *program) inverseSecond(prime int, out uint32, from native.Integers) (unit, error) {
	factor, at, err := p.prepares(from, prime)
	u := unit{prime: uint32(prime), out: out, words: at}
	m := p.tables.moduli[prime]
	u.factor, u.companion = p.tables.root(m, m.Mul(factor, p.tables.shrink[prime]))
	return u, err
}

func (p *program) pointwise(o native.Operation) error {
	kind := map[native.OperationKind]uint32{
		native.OpCopy: kernels.Copy, native.OpAdd: kernels.Add, native.OpSub: kernels.Subtract,
		native.OpMul: kernels.Multiply, native.OpScale: kernels.Scale, native.OpRound: kernels.Round,
		native.OpPrepare: kernels.Prepare,
	}[o.Kind]
	units := make([]unit, len(o.Units))
	for i, u := range o.Units {
		units[i] = unit{
			kind: kind, prime: uint32(u.Prime), out: p.vector(u.Out[0]), a: p.vector(u.In[0]),
			b: p.vector(u.In[len(u.In)-1]), factor: u.Factor,
			companion: p.tables.moduli[u.Prime].Shoup(u.Factor),
		}
		switch o.Kind {
		case native.OpRound:
			units[i].words = p.constantsOf(u.From, u.Prime)
		case native.OpPrepare:
			factor, at, err := p.prepares(u.From, u.Prime)
			if err != nil {
				return err
			}
			units[i].words, units[i].factor = at, factor
			units[i].companion = p.tables.moduli[u.Prime].Shoup(factor)
		default:
		}
	}
	p.add(kernels.Pointwise, units)
	return nil
}

func (p *program) gadget(o native.Operation) error {
	units := make([]unit, len(o.Units))
	var restore []unit
	for i, u := range o.Units {
		units[i] = unit{
			kind: uint32(slices.Index(p.keys, u.Galois)), prime: uint32(u.Prime), out: p.vector(u.Out[0]),
			b: p.vector(u.Out[1]), c: kernels.None,
		}
		if o.Kind == native.OpTurn {
			units[i].galois = p.inverseGalois(u.Galois)
			if u.From.Plus {
				last := len(u.In) - 1
				units[i].c, u.In = p.vector(u.In[last]), u.In[:last]
				units[i].factor, units[i].companion = u.Factor, p.tables.moduli[u.Prime].Shoup(u.Factor)
			}
		} else if u.Prime >= p.tables.params.QCount() {
			units[i].a = 1
			for _, out := range u.Out {
				second, err := p.inverseSecond(u.Prime, p.vector(out), u.From)
				if err != nil {
					return err
				}
				restore = append(restore, second)
			}
		}
		for d, v := range u.In {
			if p.halfway[v] {
				units[i].words |= 1 << d
			}
		}
		units[i].list, units[i].count = p.list(u.In...), uint32(len(u.In))
	}
	clear(p.halfway)
	p.add(kernels.Gadget, units)
	p.add(kernels.InverseSecond, restore)
	return nil
}

func (p *program) dots(list []native.Unit) {
	units := make([]unit, len(list))
	for i, u := range list {
		units[i] = unit{
			kind: uint32(u.More), prime: uint32(u.Prime), out: p.vector(u.Out[0]),
			b: p.vector(u.Out[1]), list: p.list(u.In...), count: uint32((len(u.In) - 2*u.More) / 3),
		}
	}
	p.add(kernels.Dots, units)
}

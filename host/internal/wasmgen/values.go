package wasmgen

import (
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// The kinds of expressions.
const (
	valueOperator = iota
	valueLeaf
	valueTee
	valueSelect
	valueBlock
	valueCall
	valueBranch
	valueOther
)

// The kinds of expressions without operands.
const (
	leafLocal = iota
	leafConstant
	leafGlobal
)

func usualValueWeights() []int {
	return []int{
		valueOperator: 20, valueLeaf: 6, valueTee: 1, valueSelect: 2, valueBlock: 1, valueCall: 1,
		valueBranch: 1, valueOther: 1,
	}
}

// values writes an expression for each type.
func (g *generator) values(types wasm.Types, depth int) {
	for i := range len(types) {
		g.value(types.At(i), depth)
	}
}

// value writes an expression of type t, nested at most to that depth.
func (g *generator) value(t wasm.ValueType, depth int) {
	if depth <= 0 || g.oneIn(4) {
		g.leaf(t)
		return
	}
	g.budget--
	depth--

	switch g.weighted(g.style.valueWeights) {
	case valueOperator:
		if t.Reference() {
			g.other(t, depth)
			return
		}
		g.operator(pick(g.random, g.style.operators[list(t)]...), depth)
	case valueTee:
		g.value(t, depth)
		if index, ok := g.local(t, g.writable); ok {
			g.putIndex(wasm.OpLocalTee, index)
		}
	case valueSelect:
		g.selection(t, depth)
	case valueBlock:
		g.block(wasm.FuncType{Results: list(t)}, depth)
	case valueCall:
		g.callFor(t, depth)
	case valueBranch:
		g.branchWith(t, depth)
	case valueOther:
		g.other(t, depth)
	default:
		g.leaf(t)
	}
}

// leaf writes a local, a constant or a global.
func (g *generator) leaf(t wasm.ValueType) {
	kind := g.weighted(g.style.leafWeights)
	index, ok := g.local(t, len(g.locals))

	switch {
	case kind == leafLocal && ok:
		g.putIndex(wasm.OpLocalGet, index)
	case kind == leafGlobal:
		g.putIndex(wasm.OpGlobalGet, globalOf(t))
	default:
		g.constant(t)
	}
}

// condition writes an i32, which is usually a comparison.
func (g *generator) condition(depth int) {
	comparisons := operators().comparisons[pick(g.random, g.style.types...)]
	if len(comparisons) == 0 {
		comparisons = operators().comparisons[wasm.I32]
	}

	if g.oneIn(4) {
		g.value(wasm.I32, depth)
		return
	}

	op := pick(g.random, comparisons...)
	info, _ := wasm.Info(op)
	zero := g.below(4)

	// Compilers have special cases for comparisons with zero.
	for i := range len(info.Params) {
		if t := info.Params.At(i); i == zero && len(info.Params) == 2 {
			g.named(t.String() + ".const")
		} else {
			g.value(t, depth)
		}
	}
	g.putOp(op)
}

func (g *generator) selection(t wasm.ValueType, depth int) {
	g.value(t, depth)
	g.value(t, depth)
	g.condition(depth)

	if t.Reference() || g.oneIn(3) {
		g.put(wasm.Instruction{Op: wasm.OpSelectTyped, Type: t})
	} else {
		g.putOp(wasm.OpSelect)
	}
}

// other writes an expression that concerns references, the table or the size of the memory.
func (g *generator) other(t wasm.ValueType, depth int) {
	if t == wasm.FuncRef {
		g.masked(tableEntries-1, depth)
		g.putOp(wasm.OpTableGet)
		return
	}
	if t != wasm.I32 {
		g.leaf(t)
		return
	}

	switch g.below(6) {
	case 0:
		g.putOp(pick(g.random, wasm.OpMemorySize, wasm.OpTableSize))
	case 1:
		g.masked(PagesMax, depth)
		g.putOp(wasm.OpMemoryGrow)
	case 2:
		g.value(pick(g.random, wasm.FuncRef, wasm.ExternRef), depth+1)
		g.putOp(wasm.OpRefIsNull)
	default:
		g.condition(depth)
	}
}

// operator writes an operator of the catalogue, after its operands.
func (g *generator) operator(op wasm.Op, depth int) {
	info, _ := wasm.Info(op)
	for i := range len(info.Params) {
		g.operand(op, i, info.Params.At(i), depth)
	}
	g.put(g.withImmediates(op))
}

// operand writes an operand that does not make its operator trap, unless it takes a risk.
func (g *generator) operand(op wasm.Op, index int, t wasm.ValueType, depth int) {
	info, _ := wasm.Info(op)
	accesses := info.Immediates == wasm.ImmMemory || info.Immediates == wasm.ImmMemoryLane
	integer := info.Name[0] == 'i'
	divides := integer && does(op, "div", "rem")
	truncates := integer && does(op, "trunc") && !strings.Contains(info.Name, "sat")

	switch {
	case accesses && index == 0:
		g.address(depth)
	case (divides && index == 1 || truncates) && !g.oneIn(g.style.risk):
		g.safe(t, depth)
	default:
		g.value(t, depth)
	}
}

// withImmediates returns an operator of the catalogue with random immediates.
func (g *generator) withImmediates(op wasm.Op) wasm.Instruction {
	info, _ := wasm.Info(op)
	in := wasm.Instruction{Op: op}

	if info.Bytes > 0 {
		in.Lane = byte(g.below(16 / int(info.Bytes)))
		in.Align = uint32(g.below(1 + int(math.Log2(float64(info.Bytes)))))
		in.Offset = uint64(g.below(pick(g.random, 1, 1, 64, 64, scratchBytes, pageBytes/2)))
	}
	if g.oneIn(g.style.risk) {
		in.Offset = pick[uint64](g.random, pageBytes-scratchBytes, math.MaxInt32, math.MaxUint32)
	}

	for i := range in.Lanes {
		in.Lanes[i] = byte(g.below(32))
	}
	return in
}

// safe writes an operand that is not zero if it is an integer, and can be truncated if it is a
// float.
func (g *generator) safe(t wasm.ValueType, depth int) {
	integer := t == wasm.I32 || t == wasm.I64

	switch kind := g.below(4); {
	case kind == 0 && integer:
		in := g.anyConstant(t)
		in.Value = max(in.Value, 1)
		g.put(in)
	case kind == 1 && integer:
		g.value(t, depth)
		g.put(wasm.Instruction{Op: operators().byName[t.String()+".const"], Value: 1})
		g.named(t.String() + ".or")
	case kind == 2 || !g.tamed:
		g.tame(t, depth)
	default:
		g.putIndex(wasm.OpLocalGet, g.writable+globalOf(t))
	}
}

// tame writes a small positive number, which is safe as a divisor, an address or a length.
func (g *generator) tame(t wasm.ValueType, depth int) {
	g.masked(scratchBytes/2-1, depth)
	g.i32(1)
	g.named("i32.add")

	switch t {
	case wasm.I64:
		g.named("i64.extend_i32_u")
	case wasm.F32, wasm.F64:
		g.named(t.String()+".convert_i32_s", t.String()+".sqrt")
	default:
	}
}

// masked writes an i32 from 0 to mask, unless it takes a risk.
func (g *generator) masked(mask, depth int) {
	if g.oneIn(g.style.risk) {
		mask = 2*mask + 1
	}

	g.value(wasm.I32, depth)
	g.i32(mask)
	g.named("i32.and")
}

// address writes an address in one of the forms that compilers fold into an access.
func (g *generator) address(depth int) {
	if g.oneIn(g.style.risk) {
		g.i32(pick(g.random, pageBytes, 2*pageBytes, 1<<31, 0) - g.below(20))
		return
	}

	switch g.below(4) {
	case 0:
		g.i32(g.below(pick(g.random, 64, scratchBytes)))
	case 1:
		g.masked(63, depth)
		g.i32(g.below(4))
		g.named("i32.shl")
		g.i32(g.below(64))
		g.named("i32.add")
	case 2:
		g.masked(scratchBytes/2-1, depth)
	default:
		if g.tamed {
			g.putIndex(wasm.OpLocalGet, g.writable)
		} else {
			g.tame(wasm.I32, depth)
		}
	}
}

package wasmgen

import "github.com/cerberus-host/cerberus/host/admit/wasm"

// allTypes lists the value types. A module has one mutable global of each, in this order.
const allTypes = wasm.Types("\x7f\x7e\x7d\x7c\x7b\x70\x6f")

// A style is the swarm configuration of one module: its types, operators and weights.
type style struct {
	// types are those of locals, parameters and statements. Repeated ones are more frequent.
	types []wasm.ValueType
	// operators is a part of the catalogue's byResult.
	operators map[wasm.Types][]wasm.Op

	valueWeights, statementWeights, leafWeights []int

	// depth bounds the nesting of an expression.
	depth int
	// risk is the inverse of the probability that an operand may cause a trap, or 0 for none.
	risk int
	// zeros is the inverse of the probability that a constant is zero.
	zeros int
}

func newStyle(r random) style {
	s := style{
		types:     []wasm.ValueType{wasm.I32},
		operators: make(map[wasm.Types][]wasm.Op),
		depth:     pick(r, 1, 1, 2, 2, 3, 4),
		risk:      pick(r, 0, 0, 0, 0, 200, 25),
		zeros:     pick(r, 3, 8, 30),
	}

	common := []wasm.ValueType{wasm.I32, wasm.I64, wasm.F32, wasm.F64, wasm.V128, wasm.V128}
	for _, t := range sample(r, pick(r, 1, 1, 2, 3), common) {
		s.types = append(s.types, t, t, t)
	}
	if r.oneIn(8) {
		s.types = append(s.types, pick(r, wasm.FuncRef, wasm.ExternRef))
	}

	for _, result := range []wasm.Types{"", "\x7f", "\x7e", "\x7d", "\x7c", "\x7b"} {
		s.operators[result] = favourites(r, operators().byResult[result])
	}

	// The first kind of each list needs nothing else, so it is always present.
	s.valueWeights = weights(r, usualValueWeights())
	s.statementWeights = weights(r, usualStatementWeights())
	s.leafWeights = weights(r, []int{leafLocal: 6, leafConstant: 3, leafGlobal: 1})
	return s
}

// favourites returns a few of the operators, or sometimes all.
func favourites(r random, all []wasm.Op) []wasm.Op {
	if r.oneIn(6) {
		return all
	}

	// Half are drawn by a name's verb first. Otherwise the dozens of loads and comparisons would
	// crowd out the arithmetic that compilers fuse.
	chosen := sample(r, pick(r, 1, 2, 4, 8), all)
	for range chosen {
		verb := pick(r, "add", "sub", "mul", "div", "rem", "and", "or", "xor", "shl", "shr", "extend")
		for _, op := range sample(r, len(all), all) {
			if does(op, verb) {
				chosen = append(chosen, op)
				break
			}
		}
	}
	return chosen
}

// weights scales the usual weights at random, and omits some. It keeps the first.
func weights(r random, usual []int) []int {
	for i := 1; i < len(usual); i++ {
		usual[i] *= pick(r, 0, 1, 1, 3)
	}
	return usual
}

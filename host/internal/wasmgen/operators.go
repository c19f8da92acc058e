package wasmgen

import (
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// Operators returns all operators that admission allows.
func Operators() []wasm.Op {
	var all []wasm.Op
	for _, prefix := range []wasm.Op{0, wasm.PrefixBulk << 8, wasm.PrefixVector << 16} {
		for n := range wasm.Op(0x100) {
			if info, ok := wasm.Info(prefix | n); ok && !info.Is(wasm.TableChange) {
				all = append(all, prefix|n)
			}
		}
	}
	return all
}

// A catalogue sorts the operators for a generator.
type catalogue struct {
	byName map[string]wasm.Op
	// byResult has the operators whose types are fixed, and which need no index. Stores are under
	// the empty list.
	byResult map[wasm.Types][]wasm.Op
	// comparisons has those of numbers, by the type of their operands.
	comparisons map[wasm.ValueType][]wasm.Op
}

//nolint:gochecknoglobals // computed once from constant tables
var operators = sync.OnceValue(func() *catalogue {
	c := &catalogue{
		byName:      make(map[string]wasm.Op),
		byResult:    make(map[wasm.Types][]wasm.Op),
		comparisons: make(map[wasm.ValueType][]wasm.Op),
	}

	for _, op := range Operators() {
		info, _ := wasm.Info(op)
		c.byName[info.Name] = op
		if !info.Is(wasm.Plain) || info.Is(wasm.Bulk) || len(info.Params) == 0 {
			continue
		}

		c.byResult[info.Results] = append(c.byResult[info.Results], op)
		if info.Results.String() == "(i32)" && does(op, "eqz", "eq", "ne", "lt", "gt", "le", "ge") {
			operand := info.Params.At(0)
			c.comparisons[operand] = append(c.comparisons[operand], op)
		}
	}
	return c
})

// does reports whether an operator has one of these verbs, such as "div" in "i32.div_u".
func does(op wasm.Op, verbs ...string) bool {
	_, rest, _ := strings.Cut(op.String(), ".")
	verb, _, _ := strings.Cut(rest, "_")
	return slices.Contains(verbs, verb)
}

// nanShape returns the type or the lanes, such as "f32x4", of an operator whose NaNs the
// specification leaves open. For other operators it returns "". It goes by the name, so that it
// checks the table from which the meter takes the same fact.
func nanShape(op wasm.Op) string {
	shape, _, _ := strings.Cut(op.String(), ".")
	arithmetic := does(op, "add", "sub", "mul", "div", "sqrt", "min", "max", "ceil", "floor", "trunc",
		"nearest", "demote", "promote")

	if shape[0] != 'f' || !arithmetic {
		return ""
	}
	return shape
}

// list returns a list of types.
func list(types ...wasm.ValueType) wasm.Types {
	spelled := make([]byte, len(types))
	for i, t := range types {
		spelled[i] = byte(t)
	}
	return wasm.Types(spelled)
}

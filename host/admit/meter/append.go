package meter

import (
	"encoding/binary"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// appendCount appends a count or length, which is never negative, as LEB128.
func appendCount(out []byte, n int) []byte { return binary.AppendUvarint(out, uint64(n)) }

// appendIndex appends an operator of one byte with an index.
func appendIndex(out []byte, op wasm.Op, index uint32) []byte {
	return binary.AppendUvarint(append(out, byte(op)), uint64(index))
}

// appendConstant appends i32.const or i64.const.
func appendConstant(out []byte, op wasm.Op, n int64) []byte {
	return wasm.AppendSigned(append(out, byte(op)), n)
}

// appendName appends a name with its length.
func appendName(out []byte, name string) []byte {
	return append(appendCount(out, len(name)), name...)
}

func appendLimits(out []byte, l wasm.Limits) []byte {
	if !l.HasMax {
		return appendCount(append(out, 0), int(l.Min))
	}

	out = appendCount(append(out, 1), int(l.Min))
	return appendCount(out, int(l.Max))
}

func appendGlobal(out []byte, g wasm.Global) []byte {
	if g.Mutable {
		return append(out, byte(g.Type), 1)
	}
	return append(out, byte(g.Type), 0)
}

func appendImport(out []byte, i wasm.Import) []byte {
	out = appendName(out, string(i.Module))
	out = appendName(out, string(i.Name))
	out = append(out, byte(i.Kind))

	switch i.Kind {
	case wasm.KindFunction:
		return appendCount(out, int(i.Type))
	case wasm.KindTable:
		return appendLimits(append(out, byte(i.Table.Type)), i.Table.Limits)
	case wasm.KindMemory:
		return appendLimits(out, i.Memory)
	default:
		return appendGlobal(out, i.Global)
	}
}

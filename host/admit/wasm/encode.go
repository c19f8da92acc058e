package wasm

import "encoding/binary"

// AppendInstruction appends an instruction that a [Reader] has read, with its opcode and each
// number in the shortest form.
func AppendInstruction(out []byte, in *Instruction) []byte {
	switch {
	case in.Op <= 0xff:
		out = append(out, byte(in.Op))
	case in.Op>>8 == PrefixBulk:
		out = appendIndex(append(out, PrefixBulk), uint32(in.Op&0xff))
	default:
		out = appendIndex(append(out, PrefixVector), uint32(in.Op&0xff))
	}

	switch form := lookup(in.Op).Immediates; form {
	case ImmNone:
		return out
	case ImmBlock:
		return AppendSigned(out, int64(in.Block))
	case ImmLabel, ImmFunction, ImmLocal, ImmGlobal, ImmTable, ImmElement, ImmData:
		return appendIndex(out, in.Index)
	case ImmTypeTable, ImmElementTable, ImmTableTable:
		return appendIndex(appendIndex(out, in.Index), in.Index2)
	case ImmDataZero:
		return append(appendIndex(out, in.Index), 0)
	case ImmLabels:
		out = appendIndex(out, uint32(len(in.Targets)-1))
		for _, target := range in.Targets {
			out = appendIndex(out, target)
		}
		return out
	case ImmMemory:
		return binary.AppendUvarint(appendIndex(out, in.Align), in.Offset)
	case ImmMemoryLane:
		return append(binary.AppendUvarint(appendIndex(out, in.Align), in.Offset), in.Lane)
	default:
		return appendLiteral(out, form, in)
	}
}

// appendLiteral appends immediates that name nothing in the module.
func appendLiteral(out []byte, form Immediates, in *Instruction) []byte {
	switch form {
	case ImmSelect:
		return append(out, 1, byte(in.Type))
	case ImmReference:
		return append(out, byte(in.Type))
	case ImmLane:
		return append(out, in.Lane)
	case ImmShuffle, ImmV128:
		return append(out, in.Lanes[:]...)
	case ImmZero:
		return append(out, 0)
	case ImmZeroZero:
		return append(out, 0, 0)
	case ImmI32:
		return AppendSigned(out, int64(int32(in.Value)))
	case ImmI64:
		return AppendSigned(out, int64(in.Value))
	case ImmF32:
		return binary.LittleEndian.AppendUint32(out, uint32(in.Value))
	default:
		return binary.LittleEndian.AppendUint64(out, in.Value)
	}
}

// AppendSigned appends a number as signed LEB128, in the shortest form.
func AppendSigned(out []byte, n int64) []byte {
	for n < -64 || n > 63 {
		out = append(out, byte(n&0x7f)|0x80)
		n >>= 7
	}
	return append(out, byte(n&0x7f))
}

func appendIndex(out []byte, n uint32) []byte { return binary.AppendUvarint(out, uint64(n)) }

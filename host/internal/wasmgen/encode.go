package wasmgen

import (
	"encoding/binary"
	"math"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// An encoder writes the binary format, in one of its equivalent forms.
type encoder struct {
	// unusual decides where to depart from the shortest form. Without a Source it never does.
	unusual random
	// rarity is the inverse of the probability of each departure.
	rarity int

	out []byte
}

// departs reports whether the next choice should be an unusual one.
func (e *encoder) departs() bool { return e.unusual.oneIn(e.rarity) }

func (e *encoder) bytes(b ...byte) { e.out = append(e.out, b...) }

// count writes an unsigned number of 32 bits.
func (e *encoder) count(n int) { e.number(binary.AppendUvarint(nil, uint64(n)), 0, 5) }

// signed writes a signed number, in at most that many bytes.
func (e *encoder) signed(n int64, bytesMax int) {
	var short []byte
	for ; n < -64 || n > 63; n >>= 7 {
		short = append(short, byte(n)|0x80)
	}
	short = append(short, byte(n)&0x7f)

	e.number(short, byte(n>>63)&0x7f, bytesMax)
}

// number writes a LEB128 number, which it may pad with groups of seven equal bits.
func (e *encoder) number(short []byte, padding byte, bytesMax int) {
	e.bytes(short...)
	if !e.departs() {
		return
	}

	for range e.unusual.below(bytesMax - len(short) + 1) {
		e.out[len(e.out)-1] |= 0x80
		e.bytes(padding)
	}
}

// sized writes what content writes, after its length.
func (e *encoder) sized(content func()) {
	before := e.out
	e.out = nil
	content()

	written := e.out
	e.out = before
	e.count(len(written))
	e.bytes(written...)
}

func (e *encoder) name(text string) { e.sized(func() { e.bytes([]byte(text)...) }) }

// expression writes a constant expression.
func (e *encoder) expression(in wasm.Instruction) {
	e.instruction(in)
	e.bytes(byte(wasm.OpEnd))
}

func (e *encoder) instruction(in wasm.Instruction) {
	switch {
	case in.Op <= 0xff:
		e.bytes(byte(in.Op))
	case in.Op>>8 == wasm.PrefixBulk:
		e.bytes(wasm.PrefixBulk)
		e.count(int(in.Op & 0xff))
	default:
		e.bytes(wasm.PrefixVector)
		e.count(int(in.Op & 0xff))
	}

	info, _ := wasm.Info(in.Op)
	e.indices(info.Immediates, in)
	e.literals(info.Immediates, in)
}

// indices writes the immediates that name something.
func (e *encoder) indices(form wasm.Immediates, in wasm.Instruction) {
	switch form {
	case wasm.ImmBlock:
		if in.Block < 0 {
			e.bytes(byte(in.Block) & 0x7f)
		} else {
			e.signed(int64(in.Block), 5)
		}
	case wasm.ImmLabels:
		e.count(len(in.Targets) - 1)
		for _, target := range in.Targets {
			e.count(int(target))
		}
	case wasm.ImmLabel, wasm.ImmFunction, wasm.ImmLocal, wasm.ImmGlobal, wasm.ImmTable,
		wasm.ImmElement, wasm.ImmData, wasm.ImmDataZero:
		e.count(int(in.Index))
	case wasm.ImmTypeTable:
		e.count(int(in.Index))
		e.count(0)
	case wasm.ImmMemory, wasm.ImmMemoryLane:
		e.count(int(in.Align))
		e.count(int(in.Offset & math.MaxUint32))
	default:
	}
}

// literals writes the immediates that follow the indices.
func (e *encoder) literals(form wasm.Immediates, in wasm.Instruction) {
	switch form {
	case wasm.ImmSelect:
		e.name(string(list(in.Type)))
	case wasm.ImmReference:
		e.bytes(byte(in.Type))
	case wasm.ImmLane, wasm.ImmMemoryLane:
		e.bytes(in.Lane)
	case wasm.ImmShuffle, wasm.ImmV128:
		e.bytes(in.Lanes[:]...)
	case wasm.ImmZero, wasm.ImmDataZero:
		e.bytes(0)
	case wasm.ImmZeroZero:
		e.bytes(0, 0)
	case wasm.ImmI32:
		e.signed(int64(int32(in.Value)), 5)
	case wasm.ImmI64:
		e.signed(int64(in.Value), 10)
	case wasm.ImmF32:
		e.out = binary.LittleEndian.AppendUint32(e.out, uint32(in.Value))
	case wasm.ImmF64:
		e.out = binary.LittleEndian.AppendUint64(e.out, in.Value)
	default:
	}
}

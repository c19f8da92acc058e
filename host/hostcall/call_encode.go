package hostcall

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

func callRequestText(c call) int64 {
	f, errno := c.field()
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}
	if f.Type != abi.FieldText && f.Type != abi.FieldEnum {
		return c.refuse(abi.ErrnoType, "field %q is of type %s", f.Name, f.Type)
	}
	text, ok := c.encode.request.Text(f.Name)
	if !ok {
		return -int64(abi.ErrnoAbsent)
	}
	return c.give(2, text)
}

func callRequestNumber(c call) int64 {
	f, errno := c.field()
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}
	key, errno := c.label(2)
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}

	numbers, errno := c.numbers(f)
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}
	v, known := numbers.number(key)
	if !known {
		return c.refuse(abi.ErrnoName, "field %q has no key %q", f.Name, key)
	}

	if math.IsNaN(v) {
		return -int64(abi.ErrnoAbsent)
	}
	if !c.writeU64(c.u32(4), math.Float64bits(v)) {
		return -int64(abi.ErrnoFault)
	}
	return 0
}

func callRequestNumbers(c call) int64 {
	f, errno := c.field()
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}
	numbers, errno := c.numbers(f)
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}

	count := c.u32(5)
	if count > abi.FieldKeysMax || c.u32(3) > count*(abi.LabelBytesMax+1) {
		return c.refuse(abi.ErrnoRange, "a call reads at most %d keys of at most %d bytes",
			abi.FieldKeysMax, abi.LabelBytesMax)
	}
	keys, hasKeys := c.bytes(2, 1)
	out, hasRoom := c.bytes(4, 8)
	if !hasKeys || !hasRoom {
		return -int64(abi.ErrnoFault)
	}

	// If the guest lets the two overlap, it only spoils its own keys.
	for ; len(out) > 0; out = out[8:] {
		end := bytes.IndexByte(keys, 0)
		if end < 0 {
			break
		}

		v, known := numbers.number(string(keys[:min(end, abi.LabelBytesMax+1)]))
		if !known {
			return c.refuse(abi.ErrnoName, "field %q lacks one of the keys", f.Name)
		}
		binary.LittleEndian.PutUint64(out, math.Float64bits(v))
		keys = keys[end+1:]
	}

	if len(out) > 0 || len(keys) > 0 {
		return c.refuse(abi.ErrnoRange, "there must be %d keys, each with a zero byte at its end", count)
	}
	return 0
}

// numbers returns a field of the request whose type has numbers.
func (c call) numbers(f abi.Field) (*requestField, abi.Errno) {
	if f.Type == abi.FieldText || f.Type == abi.FieldEnum {
		c.refuse(abi.ErrnoType, "field %q is of type %s", f.Name, f.Type)
		return nil, abi.ErrnoType
	}
	if given := c.encode.request.field(f.Name); given != nil {
		return given, abi.ErrnoNone
	}

	// The zero Request has no fields. A guest may ask for thousands of keys, so they are kept.
	if c.encode.empty == nil {
		c.encode.empty = NewSchema(c.manifest).empty(c.args)
	}
	if absent := c.encode.empty.field(f.Name); absent != nil {
		return absent, abi.ErrnoNone
	}
	return nil, abi.ErrnoAbsent
}

// field reads the name of a request field.
func (c call) field() (abi.Field, abi.Errno) {
	if c.encode.request == nil {
		c.decode.lacksRequest = !c.manifest.IsLanguage()
		return abi.Field{}, abi.ErrnoPhase
	}
	name, errno := c.label(0)
	if errno != abi.ErrnoNone {
		return abi.Field{}, errno
	}
	f, ok := c.manifest.Field(name)
	if !ok && c.manifest.IsLanguage() {
		f, ok = messageField(name)
	}
	if !ok {
		c.refuse(abi.ErrnoName, "the schema has no field %q", name)
		return abi.Field{}, abi.ErrnoName
	}
	return f, abi.ErrnoNone
}

func callEncodePut(c call) int64 {
	name, errno := c.name()
	if errno != abi.ErrnoNone {
		return -int64(errno)
	}
	i := slices.IndexFunc(c.encode.inputs, func(in abi.Input) bool { return in.Name == name })
	if i < 0 {
		return c.refuse(abi.ErrnoName, "the manifest has no input %q for %q", name,
			c.args.String())
	}
	in := c.encode.inputs[i]
	offset, count := uint64(c.u32(2)), uint64(c.u32(4))
	if offset+count > uint64(in.Length) {
		return c.refuse(abi.ErrnoRange, "input %q has %d elements, not %d to %d", name, in.Length,
			offset, offset+count)
	}
	raw, ok := c.bytes(3, 8)
	if !ok {
		return -int64(abi.ErrnoFault)
	}
	v := c.encode.vectors[name]
	if v == nil {
		v = make([]float64, in.Length)
		c.encode.vectors[name] = v
	}
	for k := range int(count) {
		x := math.Float64frombits(binary.LittleEndian.Uint64(raw[8*k:]))
		if !(math.Abs(x) <= float64(in.Bound)) { // also refuses NaN
			return c.refuse(abi.ErrnoRange, "element %d of input %q is not a number within ±%d",
				int(offset)+k, name, in.Bound)
		}
		v[int(offset)+k] = x
	}
	return 0
}

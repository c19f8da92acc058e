package wasmdata

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

var errNoRoom = errors.New("the guest has no buffer for added data")

// Put returns a copy of guest with content as its last data segment, at the address that follows
// mark in the guest's memory. The caller checks that the buffer at that address is large enough.
func Put(guest []byte, mark string, content []byte) ([]byte, error) {
	sections, err := wasm.Open(guest)
	if err != nil {
		return nil, err
	}
	out := bytes.Clone(guest[:wasm.HeaderBytes])
	found := false
	for sections.More() {
		s, err := sections.Next()
		if err != nil {
			return nil, err
		}
		switch s.ID {
		case wasm.SectionData:
			segments, err := readData(s.Reader)
			if err != nil {
				return nil, err
			}
			at, ok := segments.room(mark)
			if !ok {
				return nil, errNoRoom
			}
			body := binary.AppendUvarint(nil, uint64(len(segments.list)+1))
			body = append(body, s.Reader.Bytes(segments.start, s.Reader.End())...)
			body = append(body, 0, byte(wasm.OpI32Const)) // active, in memory 0
			body = append(appendSigned(body, int32(at)), byte(wasm.OpEnd))
			body = binary.AppendUvarint(body, uint64(len(content)))
			out, found = appendSection(out, s.ID, append(body, content...)), true
		case wasm.SectionDataCount:
			count, err := s.Reader.U32()
			if err != nil {
				return nil, err
			}
			out = appendSection(out, s.ID, binary.AppendUvarint(nil, uint64(count)+1))
		default:
			out = append(out, guest[s.Start:s.Reader.End()]...)
		}
	}
	if !found {
		return nil, errNoRoom
	}
	return out, nil
}

func appendSection(out []byte, id wasm.SectionID, body []byte) []byte {
	out = binary.AppendUvarint(append(out, byte(id)), uint64(len(body)))
	return append(out, body...)
}

// appendSigned appends a number as signed LEB128.
func appendSigned(out []byte, v int32) []byte {
	for {
		b := byte(v & 0x7f)
		v >>= 7
		if v == 0 && b&0x40 == 0 || v == -1 && b&0x40 != 0 {
			return append(out, b)
		}
		out = append(out, b|0x80)
	}
}

// data are the segments of a module that are written at constant addresses.
type data struct {
	// start is the offset of the first one's bytes.
	start int
	list  []segment
}

type segment struct {
	at      uint32
	content []byte
}

func readData(r wasm.Reader) (data, error) {
	count, err := r.Count("data segments", 2)
	if err != nil {
		return data{}, err
	}
	out := data{start: r.Pos(), list: make([]segment, 0, count)}
	for range count {
		var d wasm.Data
		if err := r.Data(&d); err != nil {
			return data{}, err
		}
		s := segment{content: r.Bytes(d.Start, d.End)}
		if d.Mode == wasm.Active && d.Offset.Op == wasm.OpI32Const {
			s.at = uint32(d.Offset.Value)
		}
		out.list = append(out.list, s)
	}
	return out, nil
}

// room returns the address that follows the mark.
func (d data) room(mark string) (at uint32, ok bool) {
	const pointerBytes = 4 // of 8; a memory of 32 bits needs no more
	for _, s := range d.list {
		i := bytes.Index(s.content, []byte(mark))
		if i < 0 {
			continue
		}
		pointer := s.at + uint32(i) + uint32(len(mark))
		for b := range uint32(pointerBytes) {
			at |= uint32(d.byte(pointer+b)) << (8 * b)
		}
		return at, at != 0
	}
	return 0, false
}

// byte returns what memory has at an address; the linker leaves zeros out.
func (d data) byte(at uint32) byte {
	for _, s := range d.list {
		if i := at - s.at; at >= s.at && uint64(i) < uint64(len(s.content)) {
			return s.content[i]
		}
	}
	return 0
}

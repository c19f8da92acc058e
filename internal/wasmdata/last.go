package wasmdata

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// lastSegment describes a data section that is not empty.
type lastSegment struct {
	section wasm.Section
	count   int
	// others has the encoding of all segments but the last, and content the data of the last.
	others, content []byte
}

// Last returns the content of a module's last data segment, which is where [Put] stores its data.
// The result is a part of module.
func Last(module []byte) ([]byte, error) {
	last, err := findLast(module)
	return last.content, err
}

// WithoutLast undoes [Put] for a guest of the Go linker, which writes the size of a section in five
// bytes. Other modules can have the same result, so callers must compare them with that of Put.
func WithoutLast(module []byte) ([]byte, error) {
	last, err := findLast(module)
	if err != nil {
		return nil, err
	}

	count := binary.AppendUvarint(nil, uint64(last.count-1))
	size := len(count) + len(last.others)
	header := []byte{byte(wasm.SectionData)}
	for shift := 0; shift < 28; shift += 7 {
		header = append(header, byte(size>>shift)|0x80)
	}
	header = append(header, byte(size>>28))

	s := last.section
	return slices.Concat(module[:s.Start], header, count, last.others, module[s.Reader.End():]), nil
}

func findLast(module []byte) (lastSegment, error) {
	sections, err := wasm.Open(module)
	if err != nil {
		return lastSegment{}, err
	}

	for sections.More() {
		s, err := sections.Next()
		if err != nil {
			return lastSegment{}, err
		}
		if s.ID != wasm.SectionData {
			continue
		}

		r := s.Reader
		count, err := r.Count("data segments", 2)
		if err != nil {
			return lastSegment{}, err
		}

		first, last := r.Pos(), 0
		var d wasm.Data
		for range count {
			last = r.Pos()
			if err := r.Data(&d); err != nil {
				return lastSegment{}, err
			}
		}
		if count > 0 {
			return lastSegment{s, count, r.Bytes(first, last), r.Bytes(d.Start, d.End)}, nil
		}
	}
	return lastSegment{}, errors.New("the module has no data segment")
}

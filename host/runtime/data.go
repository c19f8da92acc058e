package runtime

import (
	"bytes"
	"errors"

	"github.com/tetratelabs/wazero/api"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// A segment is a part of the memory with which an instance starts.
type segment struct {
	offset  uint32
	content []byte
}

// splitData separates the data section from admitted code, so that modules that differ only in
// their data have the same native code. All imported models do. It returns the code unchanged if an
// instruction could name a segment, or if a segment has no constant offset.
func splitData(code []byte) (bare []byte, data []segment) {
	sections, err := wasm.Open(code)
	for err == nil && sections.More() {
		var s wasm.Section
		if s, err = sections.Next(); err != nil || s.ID == wasm.SectionDataCount {
			break
		}
		if s.ID != wasm.SectionData || sections.More() {
			continue
		}
		if data = readSegments(s.Reader); data != nil {
			return code[:s.Start], data
		}
	}
	return code, nil
}

// readSegments returns the segments of a data section, or nil unless all have constant offsets.
// They are copies, so that a cached program does not keep all of the module's code alive.
func readSegments(r wasm.Reader) (data []segment) {
	count, err := r.Count("data segments", 2)
	if err != nil {
		return nil
	}
	for range count {
		var d wasm.Data
		if r.Data(&d) != nil || d.Mode != wasm.Active || d.Offset.Op != wasm.OpI32Const {
			return nil
		}
		data = append(data, segment{uint32(d.Offset.Value), bytes.Clone(r.Bytes(d.Start, d.End))})
	}
	return data
}

// writeData initializes the memory of a new instance.
func writeData(memory api.Memory, data []segment) error {
	for _, s := range data {
		if !memory.Write(s.offset, s.content) {
			return errors.New("a data segment is out of bounds")
		}
	}
	return nil
}

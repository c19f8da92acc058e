package meter

import (
	"fmt"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// Bits of the flags that begin a segment.
const (
	flagNotActive = 1 << iota
	// flagExplicit marks a declared segment, or an active one that names its table or memory.
	flagExplicit
	flagExpressions
)

// elementSection writes the element segments, and moves their functions.
func (m *module) elementSection() ([]byte, error) {
	var out []byte
	return m.list(wasm.SectionElement, "element segments", 2, &out, func(r *wasm.Reader) error {
		var e wasm.Element
		if err := r.Element(&e); err != nil {
			return err
		}
		if e.Mode == wasm.Active && e.Offset.Op == wasm.OpRefFunc {
			return fmt.Errorf("%w: an offset is a function reference", ErrInvalid)
		}

		out = appendElementHead(out, &e)
		for range e.Count {
			if err := m.element(&out, r, e.Expressions); err != nil {
				return err
			}
		}
		return nil
	})
}

// appendElementHead appends all of a segment that precedes its items.
func appendElementHead(out []byte, e *wasm.Element) []byte {
	var flags, kind byte
	if e.Mode != wasm.Active {
		flags |= flagNotActive
	}
	if e.Mode == wasm.Declared || e.Mode == wasm.Active && (e.Table != 0 || e.Type != wasm.FuncRef) {
		flags |= flagExplicit
	}
	if e.Expressions {
		flags |= flagExpressions
		kind = byte(e.Type)
	}
	out = append(out, flags)

	if e.Mode == wasm.Active {
		out = appendPlace(out, flags, e.Table, &e.Offset)
	}
	if flags&(flagNotActive|flagExplicit) != 0 {
		out = append(out, kind)
	}
	return appendCount(out, e.Count)
}

// appendPlace appends where an active segment is written.
func appendPlace(out []byte, flags byte, target uint32, offset *wasm.Instruction) []byte {
	if flags&flagExplicit != 0 {
		out = appendCount(out, int(target))
	}
	return append(wasm.AppendInstruction(out, offset), byte(wasm.OpEnd))
}

// element appends an item of a segment.
func (m *module) element(out *[]byte, r *wasm.Reader, expression bool) error {
	if expression {
		return m.constant(out, r)
	}
	index, err := r.U32()
	if err != nil {
		return err
	}
	if uint64(index) >= m.functions() {
		return fmt.Errorf("%w: function %d of %d", ErrInvalid, index, m.functions())
	}
	*out = appendCount(*out, int(m.moved(index)))
	return nil
}

// readData notes whether a data segment is active.
func (m *module) readData(r *wasm.Reader) error {
	var d wasm.Data
	err := r.Data(&d)
	m.activeData = append(m.activeData, d.Mode == wasm.Active)
	return err
}

func (m *module) dataCountSection() ([]byte, error) {
	if m.sections[wasm.SectionDataCount] == nil {
		return nil, nil
	}

	r := *m.sections[wasm.SectionDataCount]
	n, err := r.U32()
	if err != nil {
		return nil, err
	}
	return appendCount(nil, int(n)), r.Done()
}

func (m *module) dataSection() ([]byte, error) {
	var out []byte
	return m.list(wasm.SectionData, "data segments", 2, &out, func(r *wasm.Reader) error {
		var d wasm.Data
		if err := r.Data(&d); err != nil {
			return err
		}

		switch {
		case d.Mode != wasm.Active:
			out = append(out, flagNotActive)
		case d.Memory != 0:
			out = appendPlace(append(out, flagExplicit), flagExplicit, d.Memory, &d.Offset)
		default:
			out = appendPlace(append(out, 0), 0, 0, &d.Offset)
		}

		out = appendCount(out, d.End-d.Start)
		out = append(out, r.Bytes(d.Start, d.End)...)
		return nil
	})
}

package wasmdata

import (
	"errors"

	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// Last returns the content of a module's last data segment, which is where [Put] stores its data.
// The result is a part of module.
func Last(module []byte) ([]byte, error) {
	sections, err := wasm.Open(module)
	if err != nil {
		return nil, err
	}
	for sections.More() {
		s, err := sections.Next()
		if err != nil {
			return nil, err
		}
		if s.ID != wasm.SectionData {
			continue
		}
		count, err := s.Reader.Count("data segments", 2)
		if err != nil {
			return nil, err
		}
		var d wasm.Data
		for range count {
			if err := s.Reader.Data(&d); err != nil {
				return nil, err
			}
		}
		if count > 0 {
			return s.Reader.Bytes(d.Start, d.End), nil
		}
	}
	return nil, errors.New("the module has no data segment")
}

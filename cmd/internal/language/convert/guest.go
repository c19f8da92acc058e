package convert

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/wasmdata"
)

// packedGuest is plugins/language, compiled and compressed.
//
//go:embed guest.wasm.gz
var packedGuest []byte

func guest() ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packedGuest))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// code returns the guest with the model's description and tokeniser table, but no manifest.
func (m *model) code(table []byte) ([]byte, error) {
	code, err := guest()
	if err != nil {
		return nil, fmt.Errorf("unpack the guest: %w", err)
	}
	data := spec.Pack(&m.Spec, table)
	if limit := min(spec.BytesMax, abi.ModuleBytesMax-len(code)); len(data) > limit {
		return nil, refusef("the tokeniser takes %d bytes, but a module has room for %d", len(data), limit)
	}
	return wasmdata.Put(code, spec.Mark, data)
}

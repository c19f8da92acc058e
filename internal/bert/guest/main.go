// Command guest is the module of every BERT classifier that answers in one round. The importer
// embeds a prebuilt copy, and adds a classifier and a manifest. `make brains` rebuilds that copy.
package main

import (
	"github.com/cerberus-host/cerberus/internal/bert"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// buffer receives the packed classifier from a data segment that the importer adds.
var buffer [bert.BytesMax]byte //nolint:gochecknoglobals // part of the module's initial memory

// locator lets the importer find the buffer: bert.Mark, then the address that the linker fills in.
var locator = struct { //nolint:gochecknoglobals // as buffer
	mark   [len(bert.Mark)]byte
	buffer *[bert.BytesMax]byte
}{
	[...]byte{0xce, 'b', 'e', 'r', 't', ' ', 'c', 'l', 'a', 's', 's', 'i', 'f', 'i', 'e', 'r'},
	&buffer,
}

func init() { //nolint:gochecknoinits // main does not run in a Wasm reactor
	if c, err := bert.Unpack(locator.buffer[:]); err == nil {
		brain.Serve(c)
	}
}

func main() {}

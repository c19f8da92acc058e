// Command guest is the module behind every imported model: it follows a recipe that `cerberus brain
// build` puts into its memory. It is built once, with the program; who imports a model needs no Go.
package main

import (
	"bytes"
	"unsafe"

	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// room is where a recipe goes, with a zero behind it.
var room [recipe.BytesMax + 1]byte //nolint:gochecknoglobals // memory that a module begins with

// sign is how package pack finds the room: 16 bytes that are nowhere else in the module, and then
// the address, which the linker fills in.
var sign = struct { //nolint:gochecknoglobals // as room
	mark [16]byte
	at   *[recipe.BytesMax + 1]byte
}{[16]byte{0xce, 'r', 'e', 'c', 'i', 'p', 'e', ' ', 'o', 'f', ' ', '4', ' ', 'M', 'i', 'B'}, &room}

func text() string {
	end := bytes.IndexByte(sign.at[:], 0)
	return unsafe.String(&sign.at[0], max(end, 0)) //nolint:gosec // The guest never writes to room.
}

func init() { brain.Serve(follow.New(text)) }

func main() {}

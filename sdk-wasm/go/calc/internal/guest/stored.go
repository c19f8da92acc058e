package guest

import (
	"unsafe"
)

// storedBytesMax is the room for what the build stores in a module.
const storedBytesMax = 2 << 20

// buffer is filled by a data segment that the build adds to the compiled module. So one compilation
// serves both for planning and as the Brain.
var buffer [storedBytesMax]byte //nolint:gochecknoglobals // It needs a fixed address.

// slot lets the build find the buffer: the linker puts its address right after the mark. The mark
// also names the version of the planning protocol.
var slot = struct { //nolint:gochecknoglobals // It needs a fixed address.
	mark   [16]byte
	buffer *[storedBytesMax]byte
}{
	[16]byte{0xce, 'c', 'a', 'l', 'c', ' ', 'p', 'l', 'a', 'n', 'n', 'e', 'r', ' ', 'v', '1'},
	&buffer,
}

// Stored returns the entries that the build has stored in this module, which are none while it
// plans.
func Stored() Entries {
	return ParseEntries(unsafe.String(&slot.buffer[0], storedBytesMax)) //nolint:gosec // Read only.
}

//go:build !linux

package native

import "runtime/debug"

// allocate returns a vector of zeros.
func allocate(words int) []uint64 { return make([]uint64, words) }

// mapWords returns a vector of zeros, after it has returned those of earlier runs to the system.
func mapWords(words int) (v []uint64, free func(), err error) {
	debug.FreeOSMemory()
	return allocate(words), func() {}, nil
}

//go:build !linux

package native

// allocate returns a vector of zeros.
func allocate(words int) []uint64 { return make([]uint64, words) }

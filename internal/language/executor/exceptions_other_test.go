//go:build !amd64

package executor

// raised returns 0, because only amd64 has a way to read the floating-point exception flags.
func raised() uint32 { return 0 }

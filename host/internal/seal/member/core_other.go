//go:build !unix

package member

// disableCoreDumps does nothing: crash dumps are a setting of these systems, not of a process.
func disableCoreDumps() error { return nil }

//go:build !unix

package home

// Writable is always true on this system, whose access rights are not part of a file's mode.
func Writable(string) bool { return true }

func restoreModes(string) error { return nil }

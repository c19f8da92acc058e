//go:build !unix

package main

// startedByScript reports whether a script runs this process. These systems cannot tell, so a
// script must get its wait.
func startedByScript() bool { return true }

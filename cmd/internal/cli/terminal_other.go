//go:build !unix

package cli

// StartedByScript reports whether a script runs this process. These systems cannot tell, so a
// script must get its wait.
func StartedByScript() bool { return true }

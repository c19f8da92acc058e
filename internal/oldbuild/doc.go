// Package oldbuild builds the program of an earlier commit from the history of this repository:
// [Program]. `make test-upgrade` replaces its nodes by today's, and `cerberus bench questions`
// compares with it.
//
// # Caveats
//
// It needs git, the go command and a clone that has the commit.
package oldbuild

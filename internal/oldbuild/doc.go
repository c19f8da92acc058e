// Package oldbuild builds the cerberus binary of an earlier commit from this repository's history;
// see [Program]. `make test-upgrade` upgrades clusters from such binaries.
//
// It requires git, the go command and a clone that contains the commit.
package oldbuild

// Package sdk embeds the source files of the Brain SDKs for languages other than Go. `cerberus
// brain new` copies them into a new Brain's directory, so building it needs no network.
//
// The rust directory is a crate without dependencies, and c is a header with one source file. Both
// implement the ABI of package abi: their host function declarations are generated from the same
// table as those of the Go SDK, which is package brain in the go directory.
//
// The package builds nothing; `cerberus brain build` does.
package sdk

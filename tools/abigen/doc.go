// Command abigen generates code from the table of host functions in package abi: the import stubs
// and constants of the Go, Rust and C SDKs, the Go SDK's host interface, and the reference page
// docs/ABI.md.
//
// The host needs no generated code, because it registers the table's rows by name at run time. Run
// abigen with `go generate ./tools/abigen`; a test fails if a generated file is out of date.
//
// It supports only the parameter shapes that the table uses ([arguments]), and fails on any other.
package main

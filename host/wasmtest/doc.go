// Package wasmtest assembles small WebAssembly modules for tests: valid Brains with bodies of
// a few operators, and malicious modules that no toolchain would produce.
//
// [Module] describes a module in terms of the binary format. [Brain] returns one that passes
// admission, for a test to modify. [Section] builds sections whose declared contents differ
// from the actual ones.
//
// # Caveats
//
// Nothing is validated: a Module is encoded as it is, valid or not.
package wasmtest

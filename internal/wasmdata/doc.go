// Package wasmdata adds data to a prebuilt WebAssembly guest without a compiler.
//
// The guest reserves a zeroed buffer, and declares a variable that holds a unique mark followed by
// the buffer's address. [Put] finds the mark and appends a data segment that fills the buffer.
package wasmdata

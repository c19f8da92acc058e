// Package wasm decodes the WebAssembly Core 2.0 binary format: sections, their entries and the
// operators of function bodies.
//
// [Sections] iterates over the sections of a module, and a [Reader] reads the entries of a section
// one value at a time. [Reader.Instruction] reads an operator with its immediates, and [Info]
// returns its module-independent properties. The validator, the admission checks and the rewriter
// share one operator table. [AppendInstruction] writes an instruction again.
//
// # Strictness
//
// Numbers are LEB128, within the length that the specification allows and subject to its rules on
// unused bits; non-minimal encodings are accepted, because linkers emit them. Names must be UTF-8
// and reserved bytes zero. Sections other than custom ones must appear at most once and in order.
// Every count is checked against the remaining bytes, and no allocation is sized by a count: memory
// use does not grow with any number in the file, except for the targets of one br_table, which are
// present as bytes.
//
// # Caveats
//
// A Reader does not check types or indices, so its output is well formed but not necessarily valid.
// Package validate checks validity, and package admit enforces size limits.
//
// Proposals beyond Core 2.0 are errors: threads, exceptions, tail calls, garbage collection,
// relaxed SIMD, multiple memories and 64-bit memories. The package builds no syntax tree.
package wasm

// Package admit checks untrusted WebAssembly modules and rewrites them into the form that the
// runtime executes.
//
// [Admit] takes a module through three steps before the runtime sees any of it:
//
//  1. A single pass over the file. Every count is checked against the remaining bytes and against a
//     limit, so time and memory are proportional to the file size, never to a number in the file. A
//     module that passes has the exports that the ABI requires, imports only host functions with
//     the signatures of the table, and cannot make the runtime's compiler slow or memory-hungry:
//     limits.go documents each limit with the module that it stops.
//  2. Validation of the unmodified file by package validate, so that rewriting cannot make an
//     invalid module valid.
//  3. Rewriting. The runtime receives [Module.Code], not the file: custom sections are removed,
//     data segments that no code can refer to are merged (data.go), and package meter adds gas and
//     call depth counting, canonicalises computed NaNs and exports the module's globals. It writes
//     every number in its shortest form, and replaces the instructions that the runtime would
//     execute wrongly. The result is validated again.
//
// Package wasm decodes the binary format for all three steps.
//
// # Caveats
//
// The limits are initial choices. Raising one is safe; lowering one can reject modules that are
// already registered.
//
// Admission does not judge what a module computes. A hostile module that passes is still hostile,
// and the host functions treat it as such.
package admit

// Package wasmgen generates random valid WebAssembly modules, for tests that compare engines.
//
// A module is a Brain without a manifest, and may use every instruction that admission allows. Its
// export "encode" calls a few random functions, which write many of the values that they compute to
// memory. So two engines agree if both trap or both return, and their memories are equal. The
// only import is WASI's sched_yield, which must return 0.
//
// # Finding a compiler's faults
//
// A fault usually needs several things to meet: a pattern that the compiler fuses, a value that was
// spilled across a call, and a register that a later call wants. Uniform choices rarely bring them
// together. So each module first draws a style, which favours a few types, operators and constructs
// and omits the others. This is known as swarm testing.
//
// The package knows no particular fault, and shares no encoder with the code that it tests.
package wasmgen

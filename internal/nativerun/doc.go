// Package nativerun runs a Brain's entry points natively in this process, without WebAssembly. The
// host functions are those that a module gets, with the same checks and limits. Package runtime
// runs modules.
//
// # Caveats
//
// There is no sandbox: the Brain's own code is charged no gas, an infinite loop is not stopped, and
// a panic reaches the caller. Use it only for code of this binary and its tests.
package nativerun

// Package nativerun runs the entry points of a Brain in this process, without WebAssembly: the host
// functions are those that a module gets, with the same checks and limits.
//
// # Caveats
//
// Nothing stops a Brain that loops, and a panic is the caller's. So only code of this program and
// of its tests is run like this.
//
// # What it is not
//
// It charges no gas for the Brain's own code. Package runtime runs modules.
package nativerun

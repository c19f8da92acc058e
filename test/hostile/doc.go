// Package hostile is a corpus of malicious WebAssembly modules. They try to crash or hang their
// host, exhaust its memory, outlive their deadline, read data that is not theirs, or leave state
// behind.
//
// [Cases] lists them. Each [Case] has a group, a description and an expected outcome. The groups
// are those of docs/security/sandbox.md; [Groups] lists all of them, including those that a module
// alone cannot exercise, such as a corrupt cache. Package trial runs cases against the sandbox and
// measures their cost; docs/security/sandbox.md shows their effect on other hosts.
//
//	for _, c := range hostile.Cases() {
//		fmt.Println(c.Group, c.Name, c.Want)
//	}
//
// Every module is assembled by a few lines of Go, so that a reader can see the attack; the package
// contains no binaries. A case exercises the whole sandbox. The validator and the rewriter have
// their own table tests and fuzz targets.
//
// # Caveats
//
// The attacks are real. In an unprotected WebAssembly runtime, some modules crash the process and
// some exhaust memory: run them in a child process with resource limits.
package hostile

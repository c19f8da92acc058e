// Package toolchain is what lies behind `cerberus brain build`, `inspect` and `check`.
//
// [Create] makes the folder of a small Brain in Go, Rust or C. [Build] compiles a Brain's folder
// with the toolchain of the machine (the go command, cargo or clang) and the SDK that is embedded
// in this program or lies in the folder, attaches the manifest, admits the result as a node would,
// runs its infer, and writes NAME.wasm and NAME.model. It needs no network: a Brain that
// uses nothing but the standard library and the SDK builds from an empty module cache.
//
// The result is a function of the sources, the toolchain's version and the SDK: paths,
// version control and build ids stay out of it. [Inspect] tells what a module file says
// about itself.
//
// [Check] does with a module file what a node does at its registration, through the same
// package registry, so that it refuses what a node refuses. Beyond the node's one reason it
// looks for more, and it adds up what the Plans need.
//
// # Caveats
//
// Building runs the toolchain on the author's code, as `go build` does. Of that code nothing runs
// outside the sandbox but the build scripts and macros that a Rust package may have.
//
// # What it is not
//
// It is no build system: a module of any other compiler is given to [Build] as a file, and is
// attached its manifest; everything after that is the same.
package toolchain

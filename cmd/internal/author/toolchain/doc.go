// Package toolchain builds, inspects and checks Brains. It implements `cerberus brain build`,
// `inspect` and `check`.
//
// [Create] generates the directory of a small Brain in Go, Rust or C. [Build] compiles a Brain's
// directory with the installed compiler (the go command, cargo or clang) and the SDK, which is
// embedded in the binary or found in the directory. It then attaches the manifest, admits the
// module as a node would, runs its infer, and writes NAME.wasm and NAME.model. It needs no network:
// a Brain that uses only the standard library and the SDK builds from an empty module cache. A
// module from any other compiler is passed to [Build] as a file; the steps after compilation are
// the same.
//
// Builds are reproducible: the result depends on the sources, the compiler's version and the SDK,
// and contains no paths, version control data or build IDs. [Inspect] reports a module's metadata.
//
// A Go directory without a manifest is a Brain of package calc. Package planning derives its
// manifest and model from the compiled code (build_calc.go).
//
// If the manifest names no parameter set, [Build] takes the smallest one that passes (params.go).
// It also warns of rounded constants and fitted series that exceed the tolerance (accuracy.go),
// which it learns from a second compilation (probe.go).
//
// [Check] validates a module with package registry, as a node does at registration, so it rejects
// the modules that a node rejects. A node reports one reason; Check looks for further problems, and
// sums the resources that the Plans need.
//
// A language Brain records a graph instead of Programs. [Build] quantises its weights from
// safetensors, and both Build and [Check] validate the graph, the model and the bounds on its rows.
//
// # Caveats
//
// Building runs the compiler on the author's code, as `go build` does. None of that code runs
// outside the sandbox, except the build scripts and macros of a Rust package.
package toolchain

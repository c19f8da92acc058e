// Package plugins embeds the prebuilt Brains that ship with cerberus ([Shipped]). They are part of
// the binary, so `cerberus dev` needs no other files. [Read] loads other Brains from a directory.
// Package host/runtime runs them.
//
// The sources are in the subdirectories, each with its module in module.wasm.gz. `make brains`
// rebuilds the modules after a change to a Brain, the SDK or the Go version.
//
// # Caveats
//
// Clients pin the digest of a module, so for them a new build is a new version of the Brain.
package plugins

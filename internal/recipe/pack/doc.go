// Package pack turns recipes into WebAssembly modules without a compiler. It embeds the prebuilt
// guest that interprets recipes, and adds the recipe to it as a data segment. [Take] extracts the
// recipe from a module and identifies its guest. Recipes are opaque to this package; package fit
// validates them.
//
// The same guest and recipe give the same bytes. Released guests therefore stay in the binary, so
// that a Brain directory that names one keeps building the same module.
//
// `make brains` rebuilds the guest from package guest after a change to its sources, the SDK or the
// Go version.
//
// # Caveats
//
// If a module has an unknown guest, the recipe that [Take] returns is unverified: the module's code
// need not follow it.
package pack

package sdk

import (
	"embed"
	"io/fs"
)

// sources holds the two SDKs with their examples, as `cerberus brain new` writes them out.
//
//go:embed rust/Cargo.toml rust/src/*.rs rust/example/scorer/Cargo.toml rust/example/scorer/src
//go:embed c/brain.h c/brain.c c/math.h c/example
var sources embed.FS

// Sources returns the files of the SDKs for Rust, in the rust directory, and for C, in the c
// directory. Each has a small Brain in example/scorer, which shares the manifest and model of the
// Go example.
func Sources() fs.FS { return sources }

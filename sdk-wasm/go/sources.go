//go:build !wasip1

package brain

import (
	"embed"
	"io/fs"
)

// sources holds this package's own files: `cerberus brain build` writes them out, so that
// building a Brain needs no network, and `cerberus brain new` begins with the example.
//
//go:embed *.go brainutil calc example
var sources embed.FS

// ModulePath is the import path of this SDK. `cerberus brain build` makes a module of that name of
// [Sources].
const ModulePath = "github.com/cerberus-host/cerberus/sdk-wasm/go"

// ExampleFolder is the folder of a small Brain in [Sources].
const ExampleFolder = "example/scorer"

// Sources returns the files of this package, test files and [ExampleFolder] included.
func Sources() fs.FS { return sources }

package compat

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
)

const modulePath = "github.com/cerberus-host/cerberus"

// ErrLoad is returned when the go command cannot compile the packages.
var ErrLoad = errors.New("compat: cannot load the public packages")

// API holds the importable packages of the module, by the name of their build.
type API map[string][]*types.Package

// build is a set of packages that one run of the go command compiles.
type build struct {
	name     string
	env      []string
	patterns []string
}

// builds returns the native build and the guest build. Each uses the settings that its packages are
// usually compiled with, so that it hits the build cache.
func builds() []build {
	return []build{
		{name: "native", patterns: []string{"./..."}},
		{
			name:     "wasip1",
			env:      []string{"GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0", "GOFLAGS=-trimpath"},
			patterns: []string{modulePath + "/sdk-wasm/go"},
		},
	}
}

// importable reports whether another module can import a package.
func importable(name, importPath string) bool {
	return name != "main" && !slices.Contains(strings.Split(importPath, "/"), "internal")
}

// Load returns the API of the module in root. It compiles the packages that are missing from the
// build cache.
func Load(ctx context.Context, root string) (API, error) {
	a := make(API)
	for _, b := range builds() {
		packages, err := b.load(ctx, root)
		if err != nil {
			return nil, err
		}
		a[b.name] = packages
	}
	return a, nil
}

// load reads the types from the compiler's export data.
func (b build) load(ctx context.Context, root string) ([]*types.Package, error) {
	args := append([]string{"list", "-export", "-json=ImportPath,Export,Name"}, b.patterns...)
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), b.env...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("%w: %w: %s", ErrLoad, err, stderr.String())
	}
	files := map[string]string{}
	var paths []string
	for decoder := json.NewDecoder(&stdout); decoder.More(); {
		var p struct {
			ImportPath string `json:"ImportPath"`
			Export     string `json:"Export"`
			Name       string `json:"Name"`
		}
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrLoad, err)
		}
		files[p.ImportPath] = p.Export
		// A directory with only tests has no export data.
		if p.Export != "" && importable(p.Name, p.ImportPath) {
			paths = append(paths, p.ImportPath)
		}
	}
	reader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(files[path])
	})
	packages := make([]*types.Package, 0, len(paths))
	for _, path := range paths {
		p, err := reader.Import(path)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrLoad, err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}

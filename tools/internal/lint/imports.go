package lint

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

// modulePath is the path of the root module; sdkFolder holds the guest SDK.
const (
	modulePath = "github.com/cerberus-host/cerberus"
	sdkFolder  = "sdk-wasm/go"
)

// ErrList is returned when the go command cannot list the packages of a build.
var ErrList = errors.New("lint: go list failed")

// Package is the output of go list for one package of one build.
type Package struct {
	// ImportPath is the full path.
	ImportPath string `json:"ImportPath"`
	// Imports are the imports of the package itself.
	Imports []string `json:"Imports"`
}

// Build is one of the programs that build constraints make of the tree.
type Build struct {
	// Name is for messages.
	Name string
	// OS and Arch are GOOS and GOARCH.
	OS, Arch string
	// Patterns name the packages to list.
	Patterns []string
}

// Builds returns the builds whose imports are checked.
func Builds() []Build {
	return []Build{
		{Name: "native", OS: "linux", Arch: "amd64", Patterns: []string{"./..."}},
		{Name: "windows", OS: "windows", Arch: "amd64", Patterns: []string{"./..."}},
		{Name: "browser", OS: "js", Arch: "wasm", Patterns: []string{"./client"}},
		{
			Name: "guest", OS: "wasip1", Arch: "wasm",
			Patterns: []string{"./abi", "./plugins/...", "./" + sdkFolder + "/..."},
		},
	}
}

// List returns the packages of a build with everything that they import. Packages
// that do not build are listed as far as they can be read; the compiler reports them.
func List(ctx context.Context, root string, b Build) ([]Package, error) {
	args := append([]string{
		"list", "-e", "-deps",
		"-json=ImportPath,Imports",
	}, b.Patterns...)
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "GOOS="+b.OS, "GOARCH="+b.Arch, "CGO_ENABLED=0", "GOWORK=off")
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("%w: %s: %w: %s", ErrList, b.Name, err, stderr.String())
	}
	var packages []Package
	for decoder := json.NewDecoder(&stdout); ; {
		var p Package
		err := decoder.Decode(&p)
		if errors.Is(err, io.EOF) {
			return packages, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrList, b.Name, err)
		}
		packages = append(packages, p)
	}
}

// CheckLayers reports each import of a package from a later layer, and each package that is in no
// layer. Packages below internal belong to no layer and may be imported by all.
func CheckLayers(packages []Package, layers []string) []Finding {
	layer := func(rel string) int {
		return slices.IndexFunc(layers, func(dirs string) bool {
			return allows(strings.Fields(dirs), rel)
		})
	}
	var findings []Finding
	for _, p := range packages {
		rel, ours := relative(p.ImportPath)
		if !ours || strings.HasPrefix(rel, "internal/") {
			continue
		}
		if layer(rel) < 0 {
			findings = append(findings, Finding{
				Rule: "layer", Path: rel,
				Text: "not in a layer: add it to tools/internal/lint/layers.go and docs/ARCHITECTURE.md",
			})
			continue
		}
		for _, name := range p.Imports {
			if dep, ours := relative(name); ours && layer(dep) > layer(rel) {
				findings = append(findings, Finding{
					Rule: "layer", Path: rel, Name: dep, Text: "imports " + dep + " from a later layer",
				})
			}
		}
	}
	return findings
}

// An Order lists the packages below a directory, each of which imports only earlier ones.
type Order struct {
	// Dir is relative to the root module. Its own package may import all that are below it.
	Dir string
	// Stages has space-separated names of directories in Dir. The packages of one stage do not import
	// each other.
	Stages []string
}

// CheckOrder reports each import against an order, and each package below its directory that it
// does not list.
func CheckOrder(packages []Package, order Order) []Finding {
	stageOf := func(importPath string) (stage int, below bool) {
		name, below := strings.CutPrefix(importPath, modulePath+"/"+order.Dir+"/")
		return slices.IndexFunc(order.Stages, func(names string) bool {
			return slices.Contains(strings.Fields(names), name)
		}), below
	}

	var findings []Finding
	for _, p := range packages {
		own, below := stageOf(p.ImportPath)
		if !below {
			continue
		}

		rel, _ := relative(p.ImportPath)
		if own < 0 {
			findings = append(findings, Finding{
				Rule: "order", Path: rel,
				Text: "not in a stage: add it to tools/internal/lint/layers.go and docs/ARCHITECTURE.md",
			})
			continue
		}

		for _, name := range p.Imports {
			if stage, below := stageOf(name); below && stage >= own {
				dep, _ := relative(name)
				findings = append(findings, Finding{
					Rule: "order", Path: rel, Name: dep,
					Text: "imports " + dep + ", which is not in an earlier stage: move what both need to one",
				})
			}
		}
	}
	return findings
}

// A Wall forbids a package to depend on another, directly or indirectly.
type Wall struct {
	// From is a package of ours, relative; To is a full path or a relative one, each
	// with an optional /... .
	From, To string
	// Except has space-separated patterns of packages that From does not include.
	Except string
	// Why is printed when the wall is broken.
	Why string
}

// CheckWalls reports the walls that the imports of one build cross.
func CheckWalls(packages []Package, walls []Wall) []Finding {
	imports := map[string][]string{}
	for _, p := range packages {
		imports[p.ImportPath] = p.Imports
	}
	var findings []Finding
	for _, w := range walls {
		for _, p := range packages {
			rel, ours := relative(p.ImportPath)
			if !ours || !allows([]string{w.From}, rel) || allows(strings.Fields(w.Except), rel) {
				continue
			}
			if chain := reach(imports, p.ImportPath, w.To); chain != nil {
				findings = append(findings, Finding{
					Rule: "wall", Path: rel, Name: w.To,
					Text: w.Why + ": " + strings.Join(chain, " -> "),
				})
			}
		}
	}
	return findings
}

// reach returns the shortest chain of imports from a package to one that the pattern
// allows, or nil.
func reach(imports map[string][]string, from, to string) []string {
	cameFrom := map[string]string{from: ""}
	for queue := []string{from}; len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		if dep, _ := relative(name); name != from && allows([]string{to}, dep) {
			var chain []string
			for ; name != ""; name = cameFrom[name] {
				dep, _ := relative(name)
				chain = append(chain, dep)
			}
			slices.Reverse(chain)
			return chain
		}
		for _, next := range imports[name] {
			if _, seen := cameFrom[next]; !seen {
				cameFrom[next] = name
				queue = append(queue, next)
			}
		}
	}
	return nil
}

// relative returns the path of one of our packages relative to the root module, and
// whether it is one; the paths of others come back as they are.
func relative(importPath string) (string, bool) {
	if importPath == modulePath {
		return ".", true
	}
	rel, ours := strings.CutPrefix(importPath, modulePath+"/")
	return rel, ours
}

// matches reports whether a glob matches the package.
func matches(pattern, rel string) bool {
	ok, err := path.Match(pattern, rel)
	return err == nil && ok
}

// allows reports whether one of the patterns covers the package.
func allows(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		folder, deep := strings.CutSuffix(pattern, "/...")
		return matches(folder, name) || (deep && strings.HasPrefix(name, folder+"/"))
	})
}

package main

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

var errNoLicence = errors.New("a module in the binary has no licence file")

// pdfiumLicences covers the WebAssembly build of PDFium, whose Go module has only its own licence.
//
//go:embed pdfium-licences.txt
var pdfiumLicences string

// module describes a module in the binary, as the go command lists it.
type module struct {
	Path    string `json:"Path"`
	Version string `json:"Version"`
	Dir     string `json:"Dir"`
}

// licences returns the licence texts of the standard library and of all modules in the
// binary, sorted by path.
func (b builder) licences(ctx context.Context, p platform) ([]byte, error) {
	args := append([]string{"list", "-deps", "-json=Module"}, p.packages()...)
	output, err := b.goOutput(ctx, p, args...)
	if err != nil {
		return nil, fmt.Errorf("list modules: %w", err)
	}
	modules, err := parseModules(output)
	if err != nil {
		return nil, err
	}
	toolchain, err := b.goOutput(ctx, p, "env", "GOROOT", "GOVERSION")
	if err != nil {
		return nil, fmt.Errorf("find the standard library: %w", err)
	}
	root, version, _ := strings.Cut(strings.TrimSpace(string(toolchain)), "\n")
	modules = append([]module{{Path: "std", Version: version, Dir: root}}, modules...)
	var text bytes.Buffer
	for _, m := range modules {
		if err := appendLicences(&text, m); err != nil {
			return nil, err
		}
		if m.Path == "github.com/klippa-app/go-pdfium" {
			fmt.Fprintf(&text, "==== PDFium, in %s ====\n\n%s\n", m.Path, pdfiumLicences)
		}
	}
	return text.Bytes(), nil
}

// parseModules returns each module of others once. Ours are under LICENSE.
func parseModules(output []byte) ([]module, error) {
	var modules []module
	for decoder := json.NewDecoder(bytes.NewReader(output)); ; {
		var p struct {
			Module *module `json:"Module"`
		}
		err := decoder.Decode(&p)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("list modules: %w", err)
		}
		ours := p.Module != nil && strings.HasPrefix(p.Module.Path, "github.com/cerberus-host/cerberus")
		if p.Module != nil && !ours && !slices.Contains(modules, *p.Module) {
			modules = append(modules, *p.Module)
		}
	}
	slices.SortFunc(modules, func(a, b module) int { return cmp.Compare(a.Path, b.Path) })
	return modules, nil
}

func appendLicences(text *bytes.Buffer, m module) error {
	files, err := os.ReadDir(m.Dir)
	if err != nil {
		return fmt.Errorf("licences of %s: %w", m.Path, err)
	}
	found := false
	for _, f := range files {
		if f.IsDir() || !isLicence(f.Name()) {
			continue
		}
		data, err := os.ReadFile(filepath.Join(m.Dir, f.Name()))
		if err != nil {
			return fmt.Errorf("licences of %s: %w", m.Path, err)
		}
		found = true
		fmt.Fprintf(text, "==== %s %s: %s ====\n\n%s\n", m.Path, m.Version, f.Name(), data)
	}
	if !found {
		return fmt.Errorf("%w: %s", errNoLicence, m.Path)
	}
	return nil
}

func isLicence(name string) bool {
	if filepath.Ext(name) == ".go" {
		return false
	}
	name = strings.ToUpper(name)
	for _, start := range []string{"LICENSE", "LICENCE", "COPYING", "NOTICE", "PATENTS"} {
		if strings.HasPrefix(name, start) {
			return true
		}
	}
	return false
}

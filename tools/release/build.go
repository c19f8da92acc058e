package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const program = "cerberus"

var errNoLicence = errors.New("a module in the binary has no licence file")

// platform is one operating system and architecture that we release for.
type platform struct{ os, arch string }

func platforms() []platform {
	return []platform{
		{"linux", "amd64"},
		{"linux", "arm64"},
		{"darwin", "arm64"},
		{"windows", "amd64"},
	}
}

// programs are those that are there for a platform.
func (p platform) programs() []string {
	if p.os == "linux" {
		return []string{program, program + "-gpu"}
	}
	return []string{program}
}

// binaryName is the name of the file with a program.
func (p platform) binaryName(name string) string {
	if p.os == "windows" {
		return name + ".exe"
	}
	return name
}

func (p platform) archiveName(version string) string {
	name := p.folderName(version)
	if p.os == "windows" {
		return name + ".zip"
	}
	return name + ".tar.gz"
}

func (p platform) folderName(version string) string {
	return strings.Join([]string{program, strings.TrimPrefix(version, "v"), p.os, p.arch}, "_")
}

// builder builds from the sources in one folder.
type builder struct {
	folder string
	// cache is the folder of the build cache; empty means the user's own.
	cache   string
	version string
	stamp   time.Time
}

// archive returns the bytes of the archive for a platform.
func (b builder) archive(ctx context.Context, p platform) ([]byte, error) {
	licences, err := b.licences(ctx, p)
	if err != nil {
		return nil, err
	}
	entries := []entry{{name: "THIRD_PARTY_LICENSES.txt", data: licences}}
	for _, name := range p.programs() {
		binary, err := b.binary(ctx, p, name)
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry{name: p.binaryName(name), data: binary, program: true})
	}
	for _, name := range []string{"CHANGELOG.md", "LICENSE", "NOTICE", "README.md"} {
		data, err := os.ReadFile(filepath.Join(b.folder, name))
		if err != nil {
			return nil, fmt.Errorf("archive: %w", err)
		}
		entries = append(entries, entry{name: name, data: data})
	}
	for i := range entries {
		entries[i].name = p.folderName(b.version) + "/" + entries[i].name
	}
	if p.os == "windows" {
		return zipBytes(entries, b.stamp)
	}
	return tarBytes(entries, b.stamp)
}

// binary builds a program without symbols, paths, build id or version control
// state: nothing of the machine goes in.
func (b builder) binary(ctx context.Context, p platform, program string) ([]byte, error) {
	scratch, err := os.MkdirTemp("", "cerberus-build-")
	if err != nil {
		return nil, fmt.Errorf("build: %w", err)
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	name := filepath.Join(scratch, p.binaryName(program))
	cmd := b.command(ctx, p, "build", "-trimpath", "-buildvcs=false",
		"-ldflags=-s -w -buildid= -X main.version="+b.version, "-o", name, "./cmd/"+program)
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("build for %s/%s: %w", p.os, p.arch, err)
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("build: %w", err)
	}
	return data, nil
}

// command prepares the go command for a platform. Settings of the user's that change
// code are taken out.
func (b builder) command(ctx context.Context, p platform, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = b.folder
	cmd.Env = append(os.Environ(), "GOOS="+p.os, "GOARCH="+p.arch, "CGO_ENABLED=0",
		"GOFLAGS=", "GOAMD64=v1", "GOARM64=v8.0", "GOEXPERIMENT=", "GOWORK=off")
	if b.cache != "" {
		cmd.Env = append(cmd.Env, "GOCACHE="+b.cache)
	}
	return cmd
}

// module is what the go command says about a module in the binary.
type module struct {
	Path    string `json:"Path"`
	Version string `json:"Version"`
	Dir     string `json:"Dir"`
}

// licences returns the licence texts of the standard library and of all modules in the
// binary, sorted by path.
func (b builder) licences(ctx context.Context, p platform) ([]byte, error) {
	args := []string{"list", "-deps", "-json=Module"}
	for _, name := range p.programs() {
		args = append(args, "./cmd/"+name)
	}
	output, err := b.command(ctx, p, args...).Output()
	if err != nil {
		return nil, fmt.Errorf("list modules: %w", err)
	}
	modules, err := parseModules(output)
	if err != nil {
		return nil, err
	}
	toolchain, err := b.command(ctx, p, "env", "GOROOT", "GOVERSION").Output()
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

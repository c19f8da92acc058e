package toolchain

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// Compile returns the WebAssembly of a Brain's directory, without a manifest.
func Compile(ctx context.Context, o BuildOptions) ([]byte, error) {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrSource, err)
	}
	temporary, err := os.MkdirTemp("", "cerberus-build")
	if err != nil {
		return nil, fmt.Errorf("build: %w", err)
	}
	defer func() { _ = os.RemoveAll(temporary) }()
	var (
		module string
		advice = "use fewer libraries, and move numeric tables into the model"
	)
	switch languageOf(dir) {
	case Rust:
		module, err = compileRust(ctx, dir, temporary, o.CargoTarget, o.probe)
	case C:
		module, err = compileC(ctx, dir, temporary, o.probe)
	default:
		module, err = compileGo(ctx, o.Go, dir, temporary, o.probe)
		advice = "import fewer packages; net/http and fmt are large"
	}
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(module)
	if err != nil {
		return nil, fmt.Errorf("build: %w", err)
	}
	if info.Size() > abi.ModuleBytesMax {
		return nil, fmt.Errorf("%w: its code is %s, over the limit of %s: %s", abi.ErrModule,
			quantity(info.Size()), quantity(abi.ModuleBytesMax), advice)
	}
	return os.ReadFile(module)
}

// compiler is a program that compiles Brains in languages other than Go.
type compiler struct {
	name string
	// install is the advice for a compiler that is missing or cannot target WebAssembly.
	install string
	dir     string
	env     []string
}

// run returns the compiler's standard output, or an error with its diagnostics.
func (c compiler) run(ctx context.Context, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, c.name, args...)
	cmd.Dir, cmd.Env = c.dir, c.env
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	if errors.Is(err, exec.ErrNotFound) {
		return nil, fmt.Errorf("%w: %s is not installed: %s", ErrToolchain, c.name, c.install)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w\n%s", ErrToolchain, c.name, err,
			strings.TrimSpace(stderr.String()))
	}
	return stdout.Bytes(), nil
}

// environment returns this process's environment without the variables that begin with one of the
// prefixes: settings of the user that would change the result.
func environment(without ...string) []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return slices.ContainsFunc(without, func(prefix string) bool {
			return strings.HasPrefix(variable, prefix)
		})
	})
}

// flags of the compilation, as the SDK's documentation gives them: a library, without
// paths, version control and build id, so that the same sources give the same bytes.
func buildFlags() []string {
	return []string{
		"build", "-buildmode=c-shared", "-trimpath", "-buildvcs=false", "-ldflags=-buildid=",
	}
}

// compileGo compiles a Go package and returns the module's file name.
func compileGo(ctx context.Context, command, dir, temporary string, probe bool) (string, error) {
	t := toolchain{command: command, dir: dir}
	if t.command == "" {
		t.command = "go"
	}
	if err := t.useSDK(ctx, temporary); err != nil {
		return "", err
	}

	args := buildFlags()
	if probe {
		flags, err := t.probeFlags(ctx, temporary)
		if err != nil {
			return "", err
		}
		args = append(args, flags...)
	}

	out := filepath.Join(temporary, "brain.wasm")
	_, err := t.run(ctx, append(args, "-o", out, ".")...)
	return out, err
}

// toolchain runs the go command in a Brain's directory.
type toolchain struct {
	command, dir string
	workspace    string // GOWORK
}

// useSDK creates a workspace with the author's module and the SDK. Unlike a replace directive, a
// workspace neither changes the author's go.mod nor embeds a local path in the module. It is not
// needed if the module contains the SDK, as this repository does, or refers to it by a relative
// path.
func (t *toolchain) useSDK(ctx context.Context, temporary string) error {
	t.workspace = "off"
	vars, err := t.run(ctx, "env", "GOMOD", "GOVERSION")
	if err != nil {
		return err
	}
	mod, version, _ := strings.Cut(strings.TrimSpace(vars), "\n")
	if filepath.Base(mod) != "go.mod" {
		return fmt.Errorf("%w: no go.mod: run `go mod init NAME` in %s", ErrSource, t.dir)
	}
	own, err := t.run(ctx, "mod", "edit", "-json")
	if err != nil {
		return err
	}
	sdk, decided, err := findSDK(filepath.Dir(mod), own)
	if err != nil || decided {
		return err
	}
	if sdk == "" {
		sdk = filepath.Join(temporary, "sdk")
		if err := writeSDK(sdk); err != nil {
			return fmt.Errorf("write the SDK: %w", err)
		}
	}
	work := fmt.Sprintf("go %s\n\nuse (\n\t%q\n\t%q\n)\n", strings.TrimPrefix(version, "go"),
		filepath.Dir(mod), sdk)
	t.workspace = filepath.Join(temporary, "go.work")
	if err := os.WriteFile(t.workspace, []byte(work), fileMode); err != nil {
		return fmt.Errorf("write the workspace: %w", err)
	}
	return nil
}

// run runs the go command for the guest's platform, without network and without the
// settings of the user that would change the result.
func (t *toolchain) run(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, t.command, args...)
	cmd.Dir = t.dir
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOWASM=", "CGO_ENABLED=0",
		"GOFLAGS=", "GOEXPERIMENT=", "GOPROXY=off", "GOTOOLCHAIN=local", "GOWORK="+t.workspace)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%w: go %s: %w\n%s", ErrToolchain, args[0], err,
			strings.TrimSpace(stderr.String()))
	}
	return stdout.String(), nil
}

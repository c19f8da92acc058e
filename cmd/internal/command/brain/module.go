package brain

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/plugins"
)

func isDirectory(arg string) bool {
	info, err := os.Stat(arg)
	return err == nil && info.IsDir()
}

// moduleOf returns the module file for an argument, which names a file, a Brain's directory or,
// failing both, a shipped Brain. The last two become temporary files, which the caller must remove.
// modelFlag is the value of --model.
func moduleOf(
	ctx context.Context, env *cli.Env, arg, modelFlag string,
) (file string, remove func(), err error) {
	if isDirectory(arg) {
		if modelFlag != "" {
			return "", nil, usage.Errorf("the manifest in %s names its model: leave out --model", arg)
		}
		return temporary(func(out string) (string, error) { return buildInto(ctx, env, arg, out) })
	}

	b, isShipped, err := modules.FindShipped(arg, modelFlag)
	if err != nil {
		return "", nil, err
	}
	if !isShipped {
		return arg, func() {}, nil
	}
	return temporary(func(out string) (string, error) { return writeShipped(b, out) })
}

// temporary lets write put a module into a new directory, and returns the file that write names.
func temporary(write func(out string) (string, error)) (file string, remove func(), err error) {
	out, err := os.MkdirTemp("", "cerberus-built-")
	if err != nil {
		return "", nil, fmt.Errorf("create temporary directory: %w", err)
	}
	remove = func() { _ = os.RemoveAll(out) } // The command's result does not depend on it.

	file, err = write(out)
	if err != nil {
		remove()
		return "", nil, err
	}
	return file, remove, nil
}

func writeShipped(b plugins.Brain, out string) (file string, err error) {
	base := filepath.Join(out, b.Name)
	err = errors.Join(
		os.WriteFile(base+".wasm", b.Module, 0o600), os.WriteFile(base+".model", b.Model, 0o600))
	if err != nil {
		return "", fmt.Errorf("unpack shipped Brain: %w", err)
	}
	return base + ".wasm", nil
}

func buildInto(ctx context.Context, env *cli.Env, dir, out string) (file string, err error) {
	p := cli.NewProgress(env)
	built, err := toolchain.Build(ctx, toolchain.BuildOptions{
		Dir: dir, Out: out, Compiler: cli.CompilerCommand(), Progress: p.Step,
	})
	p.Done()
	if err != nil {
		return "", fmt.Errorf("build Brain: %w", err)
	}

	for _, warning := range built.Warnings {
		env.Note("warning: " + display.Plain(warning))
	}
	for _, note := range built.Notes {
		env.Note("note: " + display.Plain(note))
	}
	return built.ModulePath, nil
}

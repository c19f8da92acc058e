package brain

import (
	"context"
	"fmt"
	"os"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

func isDirectory(arg string) bool {
	info, err := os.Stat(arg)
	return err == nil && info.IsDir()
}

// moduleOf returns the module file for an argument. It builds a directory into temporary files,
// which the caller must remove. modelFlag is the value of --model.
func moduleOf(
	ctx context.Context, env *cli.Env, arg, modelFlag string,
) (file string, remove func(), err error) {
	if !isDirectory(arg) {
		return arg, func() {}, nil
	}
	if modelFlag != "" {
		return "", nil, usage.Errorf("the manifest in %s names its model: leave out --model", arg)
	}

	out, err := os.MkdirTemp("", "cerberus-built-")
	if err != nil {
		return "", nil, fmt.Errorf("create temporary directory: %w", err)
	}
	remove = func() { _ = os.RemoveAll(out) } // The command's result does not depend on it.

	p := cli.NewProgress(env)
	built, err := toolchain.Build(ctx, toolchain.BuildOptions{
		Dir: arg, Out: out, Compiler: cli.CompilerCommand(), Progress: p.Step,
	})
	p.Done()
	if err != nil {
		remove()
		return "", nil, fmt.Errorf("build Brain: %w", err)
	}

	for _, warning := range built.Warnings {
		env.Note("warning: " + display.Plain(warning))
	}
	for _, note := range built.Notes {
		env.Note("note: " + display.Plain(note))
	}
	return built.ModulePath, remove, nil
}

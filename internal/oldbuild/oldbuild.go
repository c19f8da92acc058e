package oldbuild

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// ErrCommit is returned when the commit is missing from the history.
var ErrCommit = errors.New("this clone lacks the commit; get it with: git fetch --unshallow")

// Known reports whether the repository that contains source has a commit. A shallow clone may lack
// it.
func Known(ctx context.Context, source, commit string) bool {
	//nolint:gosec // callers name commits of this repository
	cmd := exec.CommandContext(ctx, "git", "cat-file", "-e", commit+"^{commit}")
	cmd.Dir = source
	return cmd.Run() == nil
}

// Program builds the binary of a commit in a temporary worktree and writes it to the path program.
// An existing file is treated as a cached build and left unchanged.
func Program(ctx context.Context, source, commit, program string) (err error) {
	if _, err := os.Stat(program); err == nil {
		return nil
	}
	if !Known(ctx, source, commit) {
		return fmt.Errorf("%w: %s", ErrCommit, commit)
	}
	if program, err = filepath.Abs(program); err != nil {
		return fmt.Errorf("find the binary: %w", err)
	}
	folder, err := os.MkdirTemp("", "cerberus-earlier-")
	if err != nil {
		return fmt.Errorf("create directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(folder)) }()
	tree := filepath.Join(folder, "tree")
	if _, err := Run(ctx, source, "git", "worktree", "add", "--detach", tree, commit); err != nil {
		return err
	}
	defer func() {
		_, removal := Run(context.WithoutCancel(ctx), source, "git", "worktree", "remove", "--force",
			tree)
		err = errors.Join(err, removal)
	}()
	// Build under a temporary name, so that a partial file is never mistaken for a cached build.
	if err := Compile(ctx, tree, program+".part"); err != nil {
		return err
	}
	if err := os.Rename(program+".part", program); err != nil {
		return fmt.Errorf("cache the binary: %w", err)
	}
	return nil
}

// Compile builds the binary of a source tree, without debug information.
func Compile(ctx context.Context, tree, program string, flags ...string) error {
	args := append([]string{"build", "-buildvcs=false", "-ldflags=-s -w", "-o", program}, flags...)
	_, err := Run(ctx, tree, "go", append(args, "./cmd/cerberus")...)
	return err
}

// Run runs a command in a directory and returns its standard output. If the command fails, the
// error includes its standard error.
func Run(ctx context.Context, dir, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...) //nolint:gosec // git, go and what they built
	cmd.Dir = dir
	return Output(cmd)
}

// Output is like [Run] for a prepared command.
func Output(cmd *exec.Cmd) ([]byte, error) {
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s", filepath.Base(cmd.Path), cmd.Args[1], err,
			bytes.TrimSpace(errs.Bytes()))
	}
	return out.Bytes(), nil
}

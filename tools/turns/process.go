package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/cerberus-host/cerberus/internal/oldbuild"
)

const workerDir = "tools/turns/worker"

// buildWorker builds this tree's worker against the packages of a commit, or of this tree if commit
// is empty.
func buildWorker(ctx context.Context, commit, program string) (err error) {
	tree := "."
	if commit != "" {
		if !oldbuild.Known(ctx, ".", commit) {
			return fmt.Errorf("%w: %s", oldbuild.ErrCommit, commit)
		}
		tree = program + ".src"
		defer func() { err = errors.Join(err, os.RemoveAll(tree)) }()
		if err := extract(ctx, commit, tree); err != nil {
			return err
		}
	}
	_, err = oldbuild.Run(ctx, tree, "go", "build", "-buildvcs=false", "-o", program, "./"+workerDir)
	return err
}

// extract writes the files of a commit to tree, with this tree's worker.
func extract(ctx context.Context, commit, tree string) error {
	archive, worker := filepath.Join(tree, "source.tar"), filepath.Join(tree, workerDir)
	if err := os.MkdirAll(tree, 0o700); err != nil {
		return err
	}
	if _, err := oldbuild.Run(ctx, ".", "git", "archive", "-o", archive, commit); err != nil {
		return err
	}
	if _, err := oldbuild.Run(ctx, tree, "tar", "-xf", archive); err != nil {
		return err
	}
	if err := os.RemoveAll(worker); err != nil {
		return err
	}
	return os.CopyFS(worker, os.DirFS(workerDir))
}

// sample is a worker's answer.
type sample struct {
	CPU       float64 `json:"cpu_ns"`
	Wall      float64 `json:"wall_ns"`
	PeakBytes float64 `json:"peak_bytes"`
	Digest    string  `json:"digest"`
}

// process is a running worker.
type process struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *json.Decoder
}

func start(ctx context.Context, program string, args ...string) (*process, error) {
	p := &process{cmd: exec.CommandContext(ctx, program, args...)}
	p.cmd.Stderr = os.Stderr
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	p.out = json.NewDecoder(out)
	return p, p.cmd.Start()
}

func (p *process) ask(request string) (sample, error) {
	var s sample
	_, err := fmt.Fprintln(p.in, request)
	if err == nil {
		err = p.out.Decode(&s)
	}
	if err != nil {
		return s, fmt.Errorf("%s stopped at %q: %w", filepath.Base(p.cmd.Path), request, err)
	}
	return s, nil
}

func (p *process) close() error { return errors.Join(p.in.Close(), p.cmd.Wait()) }

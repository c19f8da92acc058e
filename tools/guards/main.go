// Command guards shows that the tests notice a missing security check. Each patch in test/guards
// removes one check, and names a test. That test must pass without the patch, and fail by an
// assertion with it. The patches are compiled through an overlay, so no source file changes.
//
//	go run ./tools/guards [PATTERN...]
//
// It runs in the repository's root. A pattern such as "garble-*" selects patches by their names.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
)

const patchDir = "test/guards"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Stdout, ".", os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "guards:", err)
		os.Exit(1)
	}
}

// run replays the selected patches of the module at root, and prints the outcome of each.
func run(ctx context.Context, out io.Writer, root string, patterns []string) error {
	files, err := selectPatches(root, patterns)
	if err != nil {
		return err
	}

	r := &replayer{root: root, passed: make(map[target]bool)}
	var failed []string
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".patch")
		message, err := r.replay(ctx, file)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			failed = append(failed, name)
			_, _ = fmt.Fprintf(out, "FAIL  %s: %v\n", name, err)
		default:
			_, _ = fmt.Fprintf(out, "ok    %s: %.120s\n", name, message)
		}
	}

	if len(failed) > 0 {
		return fmt.Errorf("%d of %d patches have failed: %s", len(failed), len(files),
			strings.Join(failed, " "))
	}
	return nil
}

// selectPatches returns the files that match the patterns, or without any, all of them.
func selectPatches(root string, patterns []string) ([]string, error) {
	if len(patterns) == 0 {
		patterns = []string{"*"}
	}

	var files []string
	for _, pattern := range patterns {
		matches, err := filepath.Glob(filepath.Join(root, patchDir, pattern+".patch"))
		if err != nil || len(matches) == 0 {
			return nil, fmt.Errorf("no file matches %s/%s.patch", patchDir, pattern)
		}
		files = append(files, matches...)
	}

	slices.Sort(files)
	return slices.Compact(files), nil
}

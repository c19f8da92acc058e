package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/internal/oldbuild"
)

// build makes the programs. That of a commit never changes: it is kept for the next run.
func (t *trial) build(ctx context.Context) error {
	if err := oldbuild.Program(ctx, ".", release, t.old); err != nil {
		return err
	}
	return compile(ctx, ".", t.today)
}

// compile builds the program of a source tree and says how long it took.
func compile(ctx context.Context, tree, program string, flags ...string) error {
	start := time.Now()
	if err := oldbuild.Compile(ctx, tree, program, flags...); err != nil {
		return err
	}
	fmt.Printf("   %s: %.1f s\n", filepath.Base(program), time.Since(start).Seconds())
	return nil
}

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/internal/oldbuild"
)

// build builds the released and the current binary. The released one is cached between runs.
func (t *trial) build(ctx context.Context) error {
	if err := oldbuild.Program(ctx, ".", t.from.commit, t.old); err != nil {
		return err
	}
	return t.compile(ctx, t.current)
}

// compile builds a binary from the working tree, once for all trials, and prints how long it took.
func (t *trial) compile(ctx context.Context, binary string, flags ...string) error {
	if t.built[binary] {
		return nil
	}
	start := time.Now()
	if err := oldbuild.Compile(ctx, ".", binary, flags...); err != nil {
		return err
	}
	t.built[binary] = true
	fmt.Printf("   %s: %.1f s\n", filepath.Base(binary), time.Since(start).Seconds())
	return nil
}

package bench

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// measureSealed measures sealed lists and sealed Brains.
func measureSealed(ctx context.Context, b *bench, f *benchfile.File) error {
	if b.program == "" {
		return errors.New("there is no binary to start a node with")
	}
	sizes := []int{million}
	if b.large {
		sizes = append(sizes, 10*million)
	}
	for _, entries := range sizes {
		if err := b.measureList(ctx, f, entries, screenedKeys); err != nil {
			return err
		}
	}
	if err := b.measureAlike(ctx, f); err != nil {
		return err
	}
	return b.measureSealedBrains(ctx, f)
}

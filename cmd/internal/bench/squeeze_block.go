package bench

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/plugins"
)

// blockBrain is a benchmark, a transformer block, which does not ship; blockPackage is its source.
const (
	blockBrain   = "block"
	blockPackage = "github.com/cerberus-host/cerberus/plugins/block/module"
)

// withBlock returns the bench with the transformer block among its Brains. It is built from this
// program's source.
func (b *bench) withBlock(ctx context.Context) (*bench, error) {
	b.sayf("build the transformer block")
	file, err := b.buildBlock(ctx)
	if err != nil {
		return nil, fmt.Errorf("build the transformer block: %w", err)
	}
	with := *b
	with.brains = slices.Concat(file, b.brains)
	return &with, nil
}

func (b *bench) buildBlock(ctx context.Context) ([]plugins.Brain, error) {
	source, err := runGo(ctx, "", nil, "list", "-f", "{{.Dir}}", blockPackage)
	if err != nil {
		return nil, err
	}
	out := filepath.Join(b.scratch, "block")
	_, err = toolchain.Build(ctx, toolchain.BuildOptions{Dir: source, Out: out, Compiler: b.compiler})
	if err != nil {
		return nil, err
	}
	return readBrains(out)
}

package bench

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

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
	var problems strings.Builder
	list := exec.CommandContext(ctx, "go", "list", "-f", "{{.Dir}}", blockPackage)
	list.Stderr = &problems
	listed, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %.200s", err, strings.TrimSpace(problems.String()))
	}

	source := strings.TrimSpace(string(listed))
	out := filepath.Join(b.scratch, "block")
	_, err = toolchain.Build(ctx, toolchain.BuildOptions{Dir: source, Out: out, Compiler: b.compiler})
	if err != nil {
		return nil, err
	}
	return readBrains(out)
}

package node

import (
	"context"
	"path/filepath"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cli/models"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/plugins"
)

const modelUsage = "language model to add: a name on the Hugging Face Hub, a directory or NAME.wasm " +
	"(repeatable)"

// readModels returns the Brains for the values of --model. Their names must differ from each other
// and from those of the other Brains, because a name selects a slot.
func readModels(
	ctx context.Context, env *cli.Env, sources []string, others []plugins.Brain,
) ([]plugins.Brain, error) {
	taken := make(map[string]bool)
	for _, b := range others {
		if m, err := abi.ModuleManifest(b.Module); err == nil {
			taken[m.Name] = true
		}
	}

	var models []plugins.Brain
	for _, source := range sources {
		b, err := readModel(ctx, env, source)
		if err != nil {
			return nil, err
		}

		m, err := abi.ModuleManifest(b.Module)
		if err != nil {
			return nil, usage.Errorf("--model %s: %w", source, err)
		}
		if taken[m.Name] {
			return nil, usage.Errorf("--model %s: another Brain is already named %s; import the model with "+
				"`cerberus brain import --name OTHER`, and pass --model OTHER.wasm", source, m.Name)
		}

		taken[m.Name], models = true, append(models, b)
	}

	return models, nil
}

// readModel reads a built Brain, or imports a model into the cache under --home.
func readModel(ctx context.Context, env *cli.Env, source string) (plugins.Brain, error) {
	if filepath.Ext(source) == ".wasm" {
		b, err := plugins.ReadBrain(source)
		if err != nil {
			return b, usage.Wrap(err)
		}
		return b, nil
	}

	home, err := env.HomeDir()
	if err != nil {
		return plugins.Brain{}, err
	}

	p := cli.NewProgress(env)
	defer p.Done()

	dir, o, err := models.Find(ctx, env, source, 0, p)
	if err != nil {
		return plugins.Brain{}, err
	}

	module, err := convert.Cached(ctx, filepath.Join(home, "cache", "imported"), dir, o)
	if err != nil {
		return plugins.Brain{}, models.ImportError(err)
	}
	return plugins.ReadBrain(module)
}

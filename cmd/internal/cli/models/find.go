package models

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// RenderTemplate is the name of the hidden command that runs a model's chat template.
const RenderTemplate = "render-template"

// IsModelFile reports whether a file stands for the language model in its directory.
func IsModelFile(name string) bool {
	return filepath.Base(name) == convert.ConfigFile || filepath.Ext(name) == ".safetensors"
}

// Find returns the directory of a model and the options to import it. A source that is
// not a local path is downloaded into the cache under --home; bytesMax is that of [hub.Options].
func Find(
	ctx context.Context, env *cli.Env, source string, bytesMax int64, p *cli.Progress,
) (dir string, o convert.Options, err error) {
	if err := convert.RefuseGGUF(source); err != nil {
		return "", o, usage.Wrap(err)
	}

	self, err := os.Executable()
	if err != nil {
		return "", o, fmt.Errorf("find this program: %w", err)
	}

	o.Renderer = []string{self, RenderTemplate}
	o.Notice = importNotice(env, p)
	o.Progress = func(done, total int64) {
		p.Event(client.Event{Phase: "quantise", Done: done, Total: total})
	}

	switch info, err := os.Stat(source); {
	case err == nil && info.IsDir():
		return source, o, nil
	case err == nil && IsModelFile(source):
		return filepath.Dir(source), o, nil
	case err == nil:
		return "", o, usage.Errorf("%s is a file: name the model's directory, which has %s", source,
			convert.ConfigFile)
	}

	snapshot, err := download(ctx, env, source, bytesMax, p)
	o.Source, _, _ = strings.Cut(source, "@")
	o.Commit = snapshot.Commit
	o.Licence = snapshot.Licence
	return snapshot.Dir, o, err
}

func download(
	ctx context.Context, env *cli.Env, name string, bytesMax int64, p *cli.Progress,
) (hub.Snapshot, error) {
	home, err := env.HomeDir()
	if err != nil {
		return hub.Snapshot{}, err
	}
	defer p.Done()

	cache := filepath.Join(home, "cache", "downloads")
	snapshot, err := hub.Fetch(ctx, name, hub.Options{
		CacheDir: cache, BytesMax: bytesMax, Notice: importNotice(env, p),
		Announce: func(s hub.Snapshot) error {
			if !env.Quiet {
				fmt.Fprintf(env.Err, "downloading %s (%s, licence %s) to %s\n", name,
					display.Megabytes(s.Bytes), display.Plain(cmp.Or(s.Licence, "unknown")), cache)
			}
			return nil
		},
		Progress: func(done, total int64) {
			p.Event(client.Event{Phase: "download", Done: done, Total: total})
		},
	}.WithEnvironment())

	switch {
	case errors.Is(err, hub.ErrName):
		err = usage.Errorf("%.200q is neither a directory nor a name on the Hugging Face Hub, such as "+
			"HuggingFaceTB/SmolLM2-135M-Instruct", name)
	case errors.Is(err, hub.ErrNotFound), errors.Is(err, hub.ErrNoWeights):
		err = usage.Wrap(err)
	}

	return snapshot, err
}

// importNotice returns a function that prints a sentence in the place of the progress line.
func importNotice(env *cli.Env, p *cli.Progress) func(string) {
	return func(text string) {
		p.Done()
		if !env.Quiet {
			fmt.Fprintln(env.Err, text)
		}
	}
}

// ImportError makes the refusal of a model a usage error.
func ImportError(err error) error {
	if errors.Is(err, convert.ErrModel) {
		return usage.Wrap(err)
	}
	return err
}

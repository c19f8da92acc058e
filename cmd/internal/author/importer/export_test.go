package importer

import (
	"context"
	"os"

	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

var (
	AtLeast    = atLeast
	UpperShare = upperShare
)

// Draft is a Brain that has been examined, but not built.
type Draft struct {
	*Report

	draft *draft
	data  string
}

// Convert is [Import] without the build, which takes most of a small model's time.
func Convert(ctx context.Context, o Options) (*Draft, error) {
	o.Name, o.Progress = "draft", func(string) {}
	d, err := convert(ctx, o)
	if err != nil {
		return nil, err
	}
	return &Draft{d.report, d, o.Data}, nil
}

// Ask answers a request without encryption.
func (d *Draft) Ask(request string) (hostcall.Answer, error) {
	w, err := newTwin(d.draft)
	if err != nil {
		return hostcall.Answer{}, err
	}
	results, err := w.results([]byte(request))
	if err != nil {
		return hostcall.Answer{}, err
	}
	return w.decode(results)
}

// Reexamine changes the recipe, and examines the draft again.
func (d *Draft) Reexamine(ctx context.Context, change func(*recipe.Recipe)) error {
	raw, err := os.ReadFile(d.data)
	if err != nil {
		return err
	}
	change(d.draft.recipe)
	return d.draft.examine(ctx, raw, func(string) {})
}

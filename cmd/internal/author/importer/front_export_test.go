package importer

import (
	"context"

	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// Trial is an imported Brain that answers without a module having been built.
type Trial struct {
	Report *Report
	twin   *twin
}

// Try imports a model without writing it.
func Try(ctx context.Context, o Options) (*Trial, error) {
	o.Name, o.Progress = "trial", func(string) {}
	d, err := attempt(ctx, o)
	if err != nil {
		return nil, err
	}
	w, err := newTwin(d)
	return &Trial{d.report, w}, err
}

// IntendedUse returns the text that a refusal quotes.
func (t *Trial) IntendedUse() string { return t.twin.manifest.IntendedUse }

// Read reads a table as a client does.
func (t *Trial) Read(table []byte) (*rows.List, error) {
	return rows.Read(table, t.twin.manifest, t.twin.texts, rows.Options{})
}

// Ask returns the answer to a request, and the client's notices.
func (t *Trial) Ask(request []byte) (answer hostcall.Answer, notices []string, err error) {
	results, err := t.twin.results(request)
	if err != nil {
		return answer, nil, err
	}
	parsed, err := hostcall.ParseRequest(t.twin.manifest, request)
	if err != nil {
		return answer, nil, err
	}
	answer, err = t.twin.decode(results)
	return answer, t.twin.texts.Notices(t.twin.manifest, parsed), err
}

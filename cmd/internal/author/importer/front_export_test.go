package importer

import (
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// IntendedUse returns the text that a refusal quotes.
func (d *Draft) IntendedUse() string { return d.draft.manifest.IntendedUse }

// Read reads a table as a client does.
func (d *Draft) Read(table []byte) (*rows.List, error) {
	return rows.Read(table, d.draft.manifest, d.draft.about, rows.Options{})
}

// Notices returns what a client says about a request.
func (d *Draft) Notices(request string) []string {
	parsed, err := hostcall.ParseRequest(d.draft.manifest, []byte(request))
	if err != nil {
		return nil
	}
	return d.draft.about.Notices(d.draft.manifest, parsed)
}

// WriteFront reads a table for a model, and writes the client's lines.
func WriteFront(m *onnx.Model, table []byte) error {
	if err := checkInputs(m); err != nil {
		return err
	}
	t, err := readTable(table, m, Options{})
	if err == nil {
		t.client.requestLines()
		t.client.formulaLines()
	}
	return err
}

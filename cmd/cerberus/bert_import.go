package main

import (
	"cmp"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/bert/oneround"
	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
)

// oneRoundBytesMax bounds the download. No model that can answer in one round comes near it.
const oneRoundBytesMax = 64 << 20

func checkOneRound(c *cobra.Command, source string, o importer.Options) error {
	for _, flag := range []string{
		"ignore", "labels", "original", "params", "degree", "pool", "edges", "outside", "explain",
		"sealed", "answer-bits", "grid", "bootstrap",
	} {
		if c.Flags().Changed(flag) {
			return usagef("--%s applies only to an ONNX model, not with --one-round", flag)
		}
	}
	switch {
	case !isLanguageModel(source):
		return cmp.Or(checkImportSource(source),
			usagef("--one-round takes a BERT classifier, as a directory or as OWNER/NAME on the hub"))
	case o.Data == "":
		return usagef("--one-round needs --data FILE, a table of typical texts")
	case len(o.Columns) > 1 || len(o.Label) > 1:
		return usagef("with --one-round, --columns and --label each name one column")
	}
	return checkImport(o)
}

// importOneRound is `brain import --one-round`.
func (g *globals) importOneRound(c *cobra.Command, source string, o importer.Options) error {
	if err := checkOneRound(c, source, o); err != nil {
		return err
	}
	p := newProgress(g)
	defer p.done()
	dir, origin, err := g.findLanguageModel(c.Context(), source, oneRoundBytesMax, p)
	if errors.Is(err, hub.ErrTooLarge) {
		return usagef("%v, or %s", err, oneround.Alternative)
	}
	if err != nil {
		return err
	}
	report, err := oneround.Import(c.Context(), dir, oneround.Options{
		Name: o.Name, Out: o.Out, Summary: o.IntendedUse,
		Source: origin.Source, Commit: origin.Commit, Licence: origin.Licence,
		Data: o.Data, Encoding: o.Encoding, Sheet: o.Sheet,
		Column: cmp.Or(o.Columns...), Label: cmp.Or(o.Label...), Agree: o.Agree, MaxError: o.MaxError,
		Progress: importProgress(g, p, time.Now),
	})
	p.done()
	if err != nil {
		return importError(err)
	}
	if g.json {
		return g.printJSON(report)
	}
	return g.printf("%snext:  cerberus brain register %s --brain 9 --activate\n", report.Text(),
		report.ModulePath)
}

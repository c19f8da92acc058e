package main

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/bert/oneround"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
)

// oneRoundBytesMax bounds the download. No model that can answer in one round comes near it.
const oneRoundBytesMax = 64 << 20

// withEmbeddingFlags adds the flags of `--one-round --sealed` to `brain import`.
func withEmbeddingFlags(c *cobra.Command) *cobra.Command {
	f := c.Flags()
	base := f.String("base", "",
		"with --one-round --sealed: the pretrained model, whose embeddings must be unchanged")
	publish := f.Bool("own-embeddings", false,
		"instead of --base: publish fine-tuned embeddings, which show the training texts' words")
	c.PreRunE = func(*cobra.Command, []string) error {
		oneRound, _ := f.GetBool("one-round")
		sealed, _ := f.GetBool("sealed")
		switch applies := oneRound && sealed; {
		case !applies && (*base != "" || *publish):
			return usagef("--base and --own-embeddings apply only with --one-round --sealed")
		case applies && (*base != "") == *publish:
			return usagef("the embeddings of a sealed BERT are public, and fine-tuned ones show the words " +
				"of the training texts: pass either --base MODEL to check that they are the pretrained " +
				"model's, or --own-embeddings")
		}
		return nil
	}
	return c
}

func checkOneRound(c *cobra.Command, source string, o spec.Options) error {
	if c.Flags().Changed("labels") {
		return usagef("with --one-round, the labels are id2label in the model's config.json: edit " +
			"that file instead of passing --labels")
	}
	for _, flag := range []string{
		"ignore", "original", "params", "degree", "pool", "edges", "outside", "explain",
		"answer-bits", "grid", "bootstrap", "garbled",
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
	return checkImport(o, false)
}

// importOneRound is `brain import --one-round`.
func (g *globals) importOneRound(c *cobra.Command, source string, o spec.Options) error {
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
	base, _ := c.Flags().GetString("base")
	var from convert.Options
	if base != "" {
		if base, from, err = g.findLanguageModel(c.Context(), base, oneRoundBytesMax, p); err != nil {
			return fmt.Errorf("--base: %w", err)
		}
	}
	report, err := oneround.Import(c.Context(), dir, oneround.Options{
		Name: o.Name, Version: o.Version, Out: o.Out, Summary: o.IntendedUse,
		Source: origin.Source, Commit: origin.Commit, Licence: origin.Licence,
		BaseSource: from.Source, BaseCommit: from.Commit, BaseLicence: from.Licence,
		Data: o.Data, Encoding: o.Encoding, Sheet: o.Sheet,
		Column: cmp.Or(o.Columns...), Label: cmp.Or(o.Label...), Agree: o.Agree, MaxError: o.MaxError,
		Sealed: o.Sealed, Base: base, Progress: importProgress(g, p, time.Now),
		Warn: func(text string) {
			if p.done(); !g.quiet {
				fmt.Fprintln(g.err, "warning:", plain(text))
			}
		},
	})
	p.done()
	if err != nil {
		return importError(err)
	}
	if g.json {
		return g.printJSON(report)
	}
	if o.Sealed {
		return g.printf("%snext:  cerberus seal publish %s\n", report.Text(), report.ModulePath)
	}
	return g.printf("%snext:  cerberus brain register %s --brain 9 --activate\n", report.Text(),
		report.ModulePath)
}

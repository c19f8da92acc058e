package brain

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/bert/oneround"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cli/models"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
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
			return usage.Errorf("--base and --own-embeddings apply only with --one-round --sealed")
		case applies && (*base != "") == *publish:
			return usage.Errorf(
				"the embeddings of a sealed BERT are public, and fine-tuned ones show the words " +
					"of the training texts: pass either --base MODEL to check that they are the pretrained " +
					"model's, or --own-embeddings")
		}

		return nil
	}

	return c
}

func checkOneRound(c *cobra.Command, source string, o spec.Options) error {
	if c.Flags().Changed("labels") {
		return usage.Errorf(
			"with --one-round, the labels are id2label in the model's config.json: edit " +
				"that file instead of passing --labels")
	}

	for _, flag := range []string{
		"ignore", "original", "params", "degree", "pool", "edges", "outside", "explain",
		"answer-bits", "grid", "bootstrap", "garbled",
	} {
		if c.Flags().Changed(flag) {
			return usage.Errorf("--%s applies only to an ONNX model, not with --one-round", flag)
		}
	}

	switch {
	case !isLanguageModel(source):
		return cmp.Or(checkImportSource(source),
			usage.Errorf("--one-round takes a BERT classifier, as a directory or as OWNER/NAME on the hub"))
	case o.Data == "":
		return usage.Errorf("--one-round needs --data FILE, a table of typical texts")
	case len(o.Columns) > 1 || len(o.Label) > 1:
		return usage.Errorf("with --one-round, --columns and --label each name one column")
	}

	return checkImport(o, false)
}

// importOneRound is `brain import --one-round`.
func importOneRound(env *cli.Env, c *cobra.Command, source string, o spec.Options) error {
	if err := checkOneRound(c, source, o); err != nil {
		return err
	}

	p := cli.NewProgress(env)
	defer p.Done()

	dir, origin, err := models.Find(c.Context(), env, source, oneRoundBytesMax, p)
	if errors.Is(err, hub.ErrTooLarge) {
		return usage.Errorf("%v, or %s", err, oneround.Alternative)
	}
	if err != nil {
		return err
	}

	base, _ := c.Flags().GetString("base")
	var from convert.Options
	if base != "" {
		base, from, err = models.Find(c.Context(), env, base, oneRoundBytesMax, p)
		if err != nil {
			return fmt.Errorf("--base: %w", err)
		}
	}

	report, err := oneround.Import(c.Context(), dir, oneround.Options{
		Name: o.Name, Version: o.Version, Out: o.Out, Summary: o.IntendedUse,
		Source: origin.Source, Commit: origin.Commit, Licence: origin.Licence,
		BaseSource: from.Source, BaseCommit: from.Commit, BaseLicence: from.Licence,
		Data: o.Data, Encoding: o.Encoding, Sheet: o.Sheet,
		Column: cmp.Or(o.Columns...), Label: cmp.Or(o.Label...), Agree: o.Agree, MaxError: o.MaxError,
		Sealed: o.Sealed, Base: base, Progress: cli.LoggedSteps(env, p, time.Now),
		Warn: func(text string) {
			p.Done()
			if !env.Quiet {
				fmt.Fprintln(env.Err, "warning:", display.Plain(text))
			}
		},
	})

	p.Done()
	if err != nil {
		return models.ImportError(err)
	}
	if env.JSON {
		return env.PrintJSON(report)
	}
	return printReport(env, report, display.PublishCommand(report.ModulePath, o.Sealed))
}

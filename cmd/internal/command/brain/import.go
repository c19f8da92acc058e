package brain

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/forecast"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/fhe"
)

const importLong = `Import creates a Brain from a trained model, and writes NAME.wasm and NAME.model.
It needs no Go or Python. On a terminal it prints a short report with all
warnings; --verbose, --json and a pipe get the details.

A tariff or a scorecard is a table of bins with their points or factors, as CSV or
xlsx; a rules file; or PMML with a scorecard, a regression, trees or segments.
Its bands are exact, and --data is optional. See docs/offer/tariffs.md.

An ONNX model is a file exported from scikit-learn, PyTorch, Keras or XGBoost.
For both kinds, import also writes the directory NAME, which you can edit and
rebuild with "cerberus brain build NAME".

Without --sealed, the weights are visible to nodes and to anyone who may ask the
Brain. In either case, nodes cannot read requests or answers.

With --sealed (experimental), NAME.wasm has no trained parameters, and only the
nodes that you name in "cerberus seal publish" get NAME.model. They round each
score to --answer-bits. Trees give the trained model's own answer on every row,
and need cluster level 7; --grid instead moves their thresholds to a public grid,
which is approximate. Linear models and ReLU networks state each row's error, and
also need level 7, unless --outside is refuse or clamp. Other models refuse numbers
outside their columns' ranges. The report lists the public parts and the costs,
and says about how many answers train an imitation of the model.

Sealed trees are fastest if their columns were rounded to a few equal steps before
training. Otherwise --public-cuts speeds them up by publishing the thresholds, and
--round-cuts by moving them. --verbose states the cost of each option. With
--reason, each answer also has its main reasons; see docs/reference/reasons.md.

With --garbled (experimental), members may answer single rows of sealed trees
with a garbled program, in milliseconds and without keys. But each answer has
megabytes, three more sizes become public, and a quantum computer could read the
model from a recorded answer. See docs/reference/garbled.md.

The --data file holds rows that the model was not trained on, with a column for
each input and one for the expected answer. The rows are not stored. Import holds
out a third of them, asks the finished Brain, and compares its labels and numbers
with the file's. It refuses a Brain that misses --agree or --max-error.

An exported file can differ from the model in production. Add the production
system's scores to the rows, and name their column with --scores. If any differs
by more than its rounding, the import stops, and shows the worst rows and the
likely cause. See docs/reference/scores.md.

To measure the Brain's errors against the trained model instead of the file, name
the columns of its answers with --original: the label, if it has one, and then all
its probabilities or numbers, or none.

By default --max-error is 0.05 for a probability, and less if its class is rare;
a fifth of the standard deviation for a regression; and a twentieth of the span
for other scores.

With --bootstrap, a network can be deep, recurrent or have max pooling. It cannot
be sealed, and an answer takes up to minutes and has no proof. Without the flag,
the refusal of such a network states the costs.

Decision trees are imported exactly. By default the node evaluates trees that
have at most 1,024 leaves in all and a depth of at most 7, and the client walks
larger ones. --edges overrides that choice:

  model  the client compares features with the trees' thresholds, and the node
         finds the leaves
  walk   the client finds the leaves, and the node adds up their values; this
         needs no keys for up to 16 scores
  data   like model, with round, evenly spaced thresholds; answers can change

A language model is a name on the Hugging Face Hub, optionally with @REVISION, or
a directory with config.json, a tokeniser and safetensors. Llama, Mistral, Qwen2,
Qwen3, GPT-2, BERT and DistilBERT are supported. Downloads are cached under
--home, and honour HF_ENDPOINT, HF_HUB_OFFLINE, and HF_TOKEN or the token of
"hf auth login". Only --name and --out apply.

With --one-round, a classifier of BERT-tiny's size becomes a Brain that a node
runs entirely under encryption, for texts of up to 64 tokens. --data is a table
of typical texts, and --columns names their column. See
docs/other-uses/transformers.md.

For details, see docs/offer/import.md.`

func newBrainImport(env *cli.Env) *cobra.Command {
	var o spec.Options
	var explain, oneRound bool
	c := &cobra.Command{
		Use:         "import {MODEL.onnx --data ROWS.csv | TARIFF | OWNER/NAME | DIRECTORY}",
		Annotations: cli.UsualFlags("data", "sealed", "label", "name", "out"),
		Short:       "Create a Brain from an ONNX model, a tariff or a language model",
		Long:        importLong,
		Example: "  cerberus brain import risk.onnx --data held-out.csv --scores pd --sealed\n" +
			"  cerberus brain import scorecard.pmml --sealed\n" +
			"  cerberus brain import digits.onnx --data rows.csv --label digit --name digits\n" +
			"  cerberus brain import HuggingFaceTB/SmolLM2-135M-Instruct\n" +
			"  cerberus brain import bert-tiny-sst2/ --one-round --data train.tsv",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if oneRound {
				return importOneRound(env, c, args[0], o)
			}

			format, err := importer.FormatOf(args[0])
			if err != nil {
				return usage.Wrap(err)
			}

			o.Model = args[0]
			if o.Data == "" && isLanguageModel(args[0]) {
				return importLanguageModel(env, c, args[0], o.Name, o.Out)
			}

			o.ChooseBits = !c.Flags().Changed("answer-bits")
			if !o.ChooseBits && !o.Sealed {
				return usage.Errorf("--answer-bits applies only with --sealed")
			}
			err = cmp.Or(checkImportSource(args[0]), checkImport(o, format.IsAdditive()))
			if err != nil {
				return err
			}

			runs, err := estimate.NewRuns()
			if err != nil {
				return err
			}

			if o.Sealed {
				o.Speed, err = estimate.MeasureSpeed()
				if err != nil {
					return err
				}
			}

			p := cli.NewProgress(env)
			defer p.Done()

			o.Compiler, o.Progress = cli.CompilerCommand(), cli.LoggedSteps(env, p, time.Now)
			o.Price = func(compiled *fhe.Compiled, costs *spec.Costs) error {
				return forecast.Costs(runs, compiled, costs, o.Sealed)
			}
			var graph []spec.Operator
			if explain {
				o.Explain = func(g []spec.Operator) { graph = g }
			}

			result, err := importUntilDone(c.Context(), o)
			p.Done()
			if err != nil && c.Context().Err() != nil {
				return err
			}
			if graph != nil && !env.JSON {
				err = errors.Join(err, env.Printf("%s\n", report.GraphText(graph)))
			}

			if env.JSON && err != nil {
				err = errors.Join(err, printRefusedImport(env, err, graph))
			}
			if errors.Is(err, spec.ErrModel) || errors.Is(err, onnx.ErrFile) {
				return usage.Wrap(err)
			}
			if err != nil {
				return err
			}

			return printImport(env, result, graph)
		},
	}

	importFlags(c, &o)
	c.Flags().BoolVar(&explain, "explain", false, "also show how each operator was translated")
	c.Flags().BoolVar(&oneRound, "one-round", false, "run a small BERT entirely under encryption")
	return c
}

func printImport(env *cli.Env, r *report.Report, graph []spec.Operator) error {
	if !env.JSON {
		return printReport(env, r, display.PublishCommand(r.ModulePath, r.Sealed != nil))
	}
	r.Graph = graph
	return env.PrintJSON(struct {
		*report.Report

		Path  string         `json:"module_path"`
		Lines []display.Line `json:"lines"`
		Brief []display.Line `json:"brief_lines"`
	}{r, r.ModulePath, r.Lines(), r.Brief()})
}

// A textReport has a whole form and a brief one.
type textReport interface {
	Text() string
	Brief() []display.Line
}

// printReport prints the report of an import and the next command, which is never wrapped.
func printReport(env *cli.Env, r textReport, next string) error {
	text := r.Text()
	if env.Brief() {
		text = display.Report(r.Brief())
	}
	return env.Printf("%snext:  %s\n", text, next)
}

// printRefusedImport prints the details of a refusal as JSON, if it has any.
func printRefusedImport(env *cli.Env, refusal error, graph []spec.Operator) error {
	details := make(map[string]any)
	if graph != nil {
		details["graph"] = graph
	}
	if mismatch, ok := errors.AsType[*parity.MismatchError](refusal); ok {
		details["mismatch"] = mismatch
		details["summary"] = mismatch.Summary()
	}
	if len(details) == 0 {
		return nil
	}

	details["refused"] = refusal.Error()
	return env.PrintJSON(details)
}

// importUntilDone is [importer.Import], but returns as soon as ctx is done. The compiler's passes
// take seconds for a large model and cannot be interrupted; they end with the process.
func importUntilDone(ctx context.Context, o spec.Options) (*report.Report, error) {
	var result *report.Report
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = importer.Import(ctx, o)
		done <- err
	}()

	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

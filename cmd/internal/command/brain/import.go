package brain

import (
	"cmp"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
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
It needs no Go or Python.

A tariff or a scorecard is a table of bins with their points or factors, as CSV or
xlsx; a rules file; or a Scorecard, RegressionModel or GeneralRegressionModel in
PMML. Its bands are exact, and --data is optional. See docs/offer/tariffs.md.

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
--round-cuts by moving them. The report states the cost of each option. With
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
				return priceImport(runs, compiled, costs, o.Sealed)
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
		return env.Printf("%snext:  %s\n", r.Text(), display.PublishCommand(r.ModulePath,
			r.Sealed != nil))
	}
	r.Graph = graph
	return env.PrintJSON(struct {
		*report.Report

		Path  string        `json:"module_path"`
		Lines []report.Line `json:"lines"`
	}{r, r.ModulePath, r.Lines()})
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

// checkImport refuses invalid flags.
func checkImport(o spec.Options, isAdditive bool) error {
	edges := []string{"", spec.EdgesData, spec.EdgesModel, spec.EdgesWalk}
	switch {
	case !isAdditive && (len(o.Ranges) > 0 || o.PublicProducts || o.NoReasonCodes):
		return usage.Errorf(
			"--range, --public-products and --no-reason-codes apply only to tariffs and " +
				"scorecards, and not to ONNX files")
	case o.Data == "" && !isAdditive || !(o.Agree >= 0 && o.Agree <= 1) || o.Degree < 0:
		return usage.Errorf(
			"--data FILE is required, --agree must be from 0 to 1, and --degree must not be " +
				"negative")
	case o.Pool != "" && o.Pool != spec.PoolAverage:
		return usage.Errorf("invalid --pool %.20q: the only choice is average", o.Pool)
	case !(o.MaxError >= 0 && o.MaxError <= math.MaxFloat32):
		return usage.Errorf("invalid --max-error %v: it must be a positive number", o.MaxError)
	case !(o.Scores.Tolerance >= 0 && o.Scores.Tolerance <= math.MaxFloat32):
		return usage.Errorf("invalid --scores-tolerance %v: it must be a positive number",
			o.Scores.Tolerance)
	case len(o.Scores.Columns) == 0 &&
		(o.Scores.Columns != nil || o.Scores.Outputs != nil || o.Scores.Scale != nil ||
			o.Scores.Tolerance > 0):
		return usage.Errorf("name the column of the production system's scores with --scores")

	case len(o.IntendedUse) > about.ProseBytesMax:
		return usage.Errorf("--summary has %d bytes; shorten it to %d", len(o.IntendedUse),
			about.ProseBytesMax)
	case o.Version != "" && !abi.ValidName(o.Version):
		return usage.Errorf(
			"invalid --version %.80q: use up to 64 letters, digits, spaces, _, - and ., as in "+
				"2027-01", o.Version)
	case !slices.Contains(edges, o.Edges):
		return usage.Errorf("invalid --edges %.20q: choose data, model or walk", o.Edges)
	case !slices.Contains([]string{
		"", spec.OutsideWarn, spec.OutsideRefuse, spec.OutsideClamp,
	}, o.Outside):
		return usage.Errorf("invalid --outside %.20q: choose warn, refuse or clamp", o.Outside)
	}

	return nil
}

func importFlags(c *cobra.Command, o *spec.Options) {
	f := c.Flags()
	f.StringVar(&o.Data, "data", "", "held-out rows, as CSV, xlsx or JSON (required for ONNX)")
	cli.AddFileFlags(c, &o.Encoding, &o.Sheet)
	cli.AddDecimal(c, &o.Decimal)
	f.StringSliceVar(&o.Label, "label", nil,
		"column of expected answers (default: the one that is not an input)")
	f.StringSliceVar(&o.Columns, "columns", nil, "input columns, in the model's order")
	f.StringSliceVar(&o.Ignore, "ignore", nil, "columns to ignore")
	f.StringSliceVar(&o.Labels, "labels", nil, "output labels, in the model's order")
	f.StringVar(&o.Name, "name", "", "name of the Brain (default: derived from the model's)")
	f.StringVar(&o.Version, "version", "", "name of this model among the Brain's (default 1.0.0)")
	f.StringVar(&o.IntendedUse, "summary", "", "purpose of the Brain, for listings and searches")
	f.StringVarP(&o.Out, "out", "o", ".", "output directory")
	f.StringSliceVar(&o.Original, "original", nil,
		"columns with the trained model's own answers (default: compare with the file)")
	f.Float64Var(&o.Agree, "agree", spec.DefaultAgree,
		"fraction of rows that must keep their label")
	f.Float64Var(&o.MaxError, "max-error", 0,
		"limit on each number's error in 95 % of the rows, in the number's unit")
	f.StringVar(&o.Params, "params", "", "parameter set (default: the smallest that works)")
	f.IntVar(&o.Degree, "degree", 0, "degree of all polynomials (default: chosen for each layer)")
	f.BoolVar(&o.Bootstrap, "bootstrap", false, "import a deep network with bootstrapping (slow)")
	f.StringVar(&o.Pool, "pool", "",
		"average: replace max pooling with average pooling, which makes another model")
	f.StringVar(&o.Edges, "edges", "",
		"how decision trees are evaluated: model, walk or data (default: by size)")
	f.StringVar(&o.Outside, "outside", "",
		"for a number outside its column's range: warn, refuse or clamp (default: by model)")
	f.StringArrayVar(&o.Formulas, "formula", nil,
		"a public `formula` by which clients compute a column, as in ltv=amount/price")
	scoreImportFlags(c, o)
	f.StringVar(&o.Categories, "categories", "",
		"a JSON `file` that maps columns to all their categories, which the module publishes")
	sealedImportFlags(c, o)
	tariffImportFlags(c, o)
}

func tariffImportFlags(c *cobra.Command, o *spec.Options) {
	f := c.Flags()
	o.Ranges = make(map[string][2]float64)
	f.Func("range",
		"for a tariff: the public `range` COLUMN=LOW,HIGH of a number (default: around --data)",
		func(text string) error {
			at := strings.LastIndex(text, "=")
			first, second, _ := strings.Cut(text[at+1:], ",")
			low, errLow := strconv.ParseFloat(strings.TrimSpace(first), 64)
			high, errHigh := strconv.ParseFloat(strings.TrimSpace(second), 64)
			if at < 0 || errLow != nil || errHigh != nil || !(low < high) {
				return errors.New("write a column and two ascending numbers, as in age=18,100")
			}
			o.Ranges[text[:at]] = [2]float64{low, high}
			return nil
		})

	f.BoolVar(&o.PublicProducts, "public-products", false,
		"for a sealed tariff: publish which numbers it multiplies or divides")
	f.BoolVar(&o.NoReasonCodes, "no-reason-codes", false,
		"for a sealed PMML scorecard: answer without its reason codes")
}

func scoreImportFlags(c *cobra.Command, o *spec.Options) {
	f := c.Flags()
	f.StringSliceVar(&o.Scores.Columns, "scores", nil,
		"columns with the production system's scores, which the model must match")
	f.StringSliceVar(&o.Scores.Outputs, "scores-of", nil,
		"the class of each column of --scores (default: its name, or the second of two)")
	f.Float64Var(&o.Scores.Tolerance, "scores-tolerance", 0,
		"largest difference from --scores (default: half of their last digit)")
	f.Func("scores-points",
		"the `scale` SCORE,ODDS,PDO[,LOW,HIGH], if --scores are a classifier's points",
		func(text string) (err error) {
			o.Scores.Scale, err = parity.ParseScale(text)
			return err
		})
	f.BoolVar(&o.AllowReversed, "allow-reversed", false,
		"accept a model that ranks the expected answers backwards")

	f.Func("export", "facts from Python's export, as JSON", func(text string) error {
		return json.Unmarshal([]byte(text), &o.Export)
	})
	f.Lookup("export").Hidden = true
}

func sealedImportFlags(c *cobra.Command, o *spec.Options) {
	f := c.Flags()
	f.BoolVar(&o.Sealed, "sealed", false, "keep the model secret from clients (experimental)")
	f.BoolVar(&o.Garbled, "garbled", false,
		"with --sealed trees: allow fast garbled rows, which are not post-quantum (experimental)")
	f.IntVar(&o.AnswerBits, "answer-bits", spec.DefaultAnswerBits,
		"for a sealed ONNX model: bits of each score, 8 to 16; most models choose from 12 to 16")
	f.IntVar(&o.Grid, "grid", 0,
		"with --sealed trees: approximate them with this many comparisons, up to 4096 (default: exact)")
	f.BoolVar(&o.PublicCuts, "public-cuts", false,
		"with --sealed trees: publish the thresholds, which can identify training rows")
	f.IntVar(&o.RoundCuts, "round-cuts", 0,
		"with --sealed trees: approximate each column with this many steps, such as 256")
	f.BoolVar(&o.PublicLastSteps, "public-last-steps", false,
		"with --sealed: publish a calibration or other last steps that cannot stay secret")
	f.StringVar(&o.Adverse, "adverse", "",
		"the label that reasons explain, or high or low for a number (default: 1, or high)")
	f.Func("reason", "with --sealed trees: a `list` NAME,COLUMN... that makes one reason of columns",
		func(text string) error {
			fields, err := csv.NewReader(strings.NewReader(text)).Read()
			if err != nil || len(fields) < 2 {
				return errors.New("write a name and its columns, as in 'Size of the loan,amount,term'")
			}
			o.Reasons = append(o.Reasons, spec.Reason{Name: fields[0], Columns: fields[1:]})
			return nil
		})

	f.StringVar(&o.TrainingRows, "training-rows", "",
		"with --reason: a `file` with the rows of training, if the model records no weights")
	o.BinWidths = make(map[string]float64)
	f.Func("bin-width", "with --sealed trees: a public `pair` COLUMN=WIDTH for the model's own bins",
		func(text string) error {
			at := strings.LastIndex(text, "=")
			width, err := strconv.ParseFloat(text[at+1:], 64)
			if at < 0 || err != nil || !(width > 0) {
				return errors.New("write a column and a positive number, as in age=5")
			}
			o.BinWidths[text[:at]] = width
			return nil
		})
}

// priceImport adds what a run takes on this machine.
func priceImport(
	runs *estimate.Runs, compiled *fhe.Compiled, costs *spec.Costs, sealed bool,
) error {
	predict := runs.Predict
	if sealed {
		predict = runs.PredictUnderLoad
	}
	unproven := sealed || compiled.Plan.Params.Bootstraps()

	took, err := predict(compiled.Plan)
	if err != nil {
		return err
	}
	costs.RunUS = took.Microseconds()
	took, err = estimate.Encryption(compiled.Plan)
	costs.EncryptUS = took.Microseconds()
	if err != nil || unproven {
		return err
	}
	proof, err := commitmentOf(compiled.Plan)
	if err != nil || proof == nil {
		return err
	}
	costs.ProveUS = proof.ProveUS
	return nil
}

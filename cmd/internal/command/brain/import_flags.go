package brain

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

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
	f.BoolVar(&o.ShortAnswers, "short-answers", false,
		"with a --sealed linear model: return only the scores; older programs refuse that")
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

package spec

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Options configure an import.
type Options struct {
	// Model is an ONNX file or an additive model, and Data a table of rows that the model was not
	// trained on. Data may be empty if the model is additive.
	Model, Data string
	// Encoding names the legacy encoding of Data, and Sheet its sheet if it is a workbook. Both may be
	// empty if the file shows them. For a table of bins, the sheet can also be that of the bins.
	Encoding, Sheet string
	// Decimal is the decimal separator of Data, or 0 to infer it.
	Decimal ingest.Decimal
	// Label names the columns with the correct answers, and Columns the model's inputs in its order.
	// Both may be empty if the table shows them.
	Label, Columns []string
	// Ignore names columns to skip.
	Ignore []string
	// Labels names the model's classes in its order. It may be empty if the file or the table does.
	Labels []string
	// Name is the name of the Brain, and Out the parent of its directory.
	Name, Out string
	// Version is the author's name for this model. If it is empty, it is 1.0.0.
	Version string
	// Original names the columns with the trained model's own answers, which then replace the file's
	// outputs as the reference: its label, its numbers in the model's order, or both.
	Original []string
	// Scores describes the columns with the scores of the production system, which the reference must
	// match.
	Scores parity.Options
	// AllowReversed accepts a model that ranks the table's targets backwards.
	AllowReversed bool
	// Export is set if Python's export has written the model and the table.
	Export Export
	// Agree is the share of the rows that must keep their label.
	Agree float64
	// MaxError limits the error of every number in 95 % of the rows, in the number's unit. Zero
	// selects a default for each number.
	MaxError float64
	// Pool is "average" to replace max pooling with average pooling, which changes the model.
	Pool string
	// Bootstrap selects the parameter set for bootstrapping, in which depth is not limited.
	Bootstrap bool
	// Params and Degree, if set, fix the parameter set and the degree of all polynomials.
	Params string
	Degree int
	// Edges is [EdgesModel], [EdgesWalk] or [EdgesData]. If it is empty, the importer chooses.
	Edges string
	// Outside says how clients treat a number outside its column's range. If it is empty, they warn
	// where the model still answers accurately, and otherwise refuse.
	Outside string
	// Ranges has the known ranges of columns, which replace those that the rows suggest. A column
	// that the model only compares with thresholds may have an infinite range.
	Ranges map[string][2]float64
	// IntendedUse, if set, replaces the default in the Brain's manifest.
	IntendedUse string
	// Sealed keeps the model's parameters out of the module, and has members round each number of an
	// answer to AnswerBits bits.
	Sealed     bool
	AnswerBits int
	// Garbled is the consent to garbled rows of sealed exact trees.
	Garbled bool
	// ShortAnswers leaves the factor of a sealed linear model with the client. Older clients refuse
	// such a Brain.
	ShortAnswers bool
	// ChooseBits lets exact trees and projected models take more than AnswerBits.
	ChooseBits bool
	// Grid, if not 0, moves the thresholds of sealed trees to a public grid. It is the number of
	// comparisons that a client sends for a row.
	Grid int
	// PublicCuts lists the thresholds of sealed trees in the module. RoundCuts, if not 0, instead
	// moves them to round numbers, so that a column has at most that many keys.
	PublicCuts bool
	RoundCuts  int
	// BinWidths has the public widths of the bins that a model makes of some columns. Their edges are
	// multiples of the width. It is a hint for the keys of sealed trees, and changes no answer.
	BinWidths map[string]float64
	// PublicLastSteps lets the module of a sealed model show the trained parameters of the steps
	// after its scores, such as a calibration.
	PublicLastSteps bool
	// PublicProducts lets clients of a sealed additive model multiply or divide two of their numbers.
	PublicProducts bool
	// NoReasonCodes omits the reason codes of a PMML scorecard.
	NoReasonCodes bool
	// Formulas has a public NAME=EXPRESSION for each input that clients compute from other columns.
	Formulas []string
	// Reasons makes sealed trees divide each score among groups of columns. Adverse is the label that
	// they explain, or "high" or "low" for a number.
	Reasons []Reason
	Adverse string
	// TrainingRows is a table like Data. Its rows define the average with which reasons compare a
	// row, where the model records no weights.
	TrainingRows string
	// Categories is a JSON file with a list of names for some columns. The module publishes them all,
	// so that it does not show which of them the model knows.
	Categories string
	// Compiler is as in [toolchain.BuildOptions].
	Compiler []string
	// Price, if set, adds to the costs the times that this machine needs.
	Price func(*fhe.Compiled, *Costs) error
	// Speed is that of this machine, for the other times in the report of a sealed Brain.
	Speed estimate.Speed
	// Progress, if set, receives a description of each step.
	Progress func(string)
	// Explain, if set, receives the translation of each operator, even if the model is refused.
	Explain func([]Operator)

	// Callers leave the other fields unset.

	// ChoseBins reports that the author's Sheet was that of a table of bins, and is now empty.
	ChoseBins bool
	// WithBins reports that Data is also the file of a table of bins.
	WithBins bool
	// Retry is set while the importer tries other options, to find advice that works.
	Retry bool
	// SmallBlock is [sealing.Forest.SmallBlock].
	SmallBlock bool
}

// DefaultAgree is the usual value of [Options.Agree].
const DefaultAgree = 0.99

// DefaultAnswerBits is the usual value of [Options.AnswerBits].
const DefaultAnswerBits = 12

// PoolAverage is the value of [Options.Pool] that replaces max pooling with average pooling.
const PoolAverage = "average"

// The values of [Options.Edges]. Without one, the node evaluates small trees as with EdgesModel,
// and the client walks all others.
const (
	// EdgesModel has the client compare features with the trees' thresholds, and the node find the
	// leaves.
	EdgesModel = "model"
	// EdgesWalk has the client find the leaves, and the node add up their values.
	EdgesWalk = "walk"
	// EdgesData is like EdgesModel with round, evenly spaced thresholds, so answers can change.
	EdgesData = "data"
)

// The values of [Options.Outside].
const (
	OutsideWarn   = "warn"
	OutsideRefuse = "refuse"
	OutsideClamp  = "clamp"
)

// A Reason is a named group of the model's columns.
type Reason struct {
	Name    string
	Columns []string
}

// Export holds the facts that Python's export knows and an ONNX file cannot express.
type Export struct {
	// Warnings are added to the report.
	Warnings []string `json:"warnings"`
	// Rising names a column of targets that should rise with the model's only number, although that
	// number does not estimate them. Points and ranks are such numbers.
	Rising string `json:"rising"`
	// Classes has the probabilities behind a model's points. The supplied scores are then compared
	// with these.
	Classes []ExportClass `json:"classes"`
}

// An ExportClass names the column with the probabilities of a class.
type ExportClass struct {
	Label  string `json:"label"`
	Column string `json:"column"`
}

// CheckedColumns returns the columns that only the checks of scores and of the direction read.
func (o Options) CheckedColumns() []string {
	columns := slices.Clone(o.Scores.Columns)
	if o.Export.Rising != "" {
		columns = append(columns, o.Export.Rising)
	}
	for _, class := range o.Export.Classes {
		columns = append(columns, class.Column)
	}
	return columns
}

// WantsGrid reports whether the options rule out the exact method for sealed trees.
func (o Options) WantsGrid() bool {
	return o.Grid != 0 || o.Edges == EdgesData || o.Params != "" && o.Params != abi.ParamsForest
}

// LimitFlags returns the flags that set the limits in which o differs from given.
func (o Options) LimitFlags(given Options) string {
	var flags []string
	if o.Agree != given.Agree {
		flags = append(flags, "--agree "+show.Number(o.Agree))
	}
	if o.MaxError != given.MaxError {
		flags = append(flags, "--max-error "+show.Number(o.MaxError))
	}
	return strings.Join(flags, " ")
}

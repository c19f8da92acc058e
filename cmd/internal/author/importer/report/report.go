package report

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
)

// Report describes an imported model: its costs, and how its answers differ from the reference.
type Report struct {
	Name string `json:"name"`
	// Columns is the number of the model's columns, and Kind its type, such as "linear".
	Columns int    `json:"columns"`
	Kind    string `json:"kind"`
	// Reference is [ReferenceFile] or [ReferenceOriginal]. NumbersReference is the same for the
	// errors of numbers; it is the file if the table has only the trained model's labels.
	Reference        string `json:"reference"`
	NumbersReference string `json:"numbers_reference"`
	// Scores compares the reference with the production system. It is nil if no scores were supplied.
	Scores *parity.Result `json:"scores"`
	// Original and Imported are the accuracies of the reference and the Brain on the held-out rows, or
	// R2 of a regression. They are nil if the table has no correct answers.
	Original *float64 `json:"original"`
	Imported *float64 `json:"imported"`
	// Regression reports that the answers have no label.
	Regression bool `json:"regression,omitempty"`
	// Probabilities reports that the numbers of the answers are the probabilities of the labels.
	Probabilities bool `json:"probabilities,omitempty"`
	// Same compares the answers to the held-out rows with the reference, and All those to all rows.
	// Both include the usual error of encryption.
	Same judge.Agreement `json:"same"`
	All  judge.Agreement `json:"all"`
	// Coverage counts the rows that these figures leave out.
	Coverage inputs.Coverage `json:"coverage"`
	// HeldOut is the number of held-out rows, of which clients refuse Refused. Outside is the number
	// of refused rows in the whole table.
	HeldOut int    `json:"held_out"`
	Refused int    `json:"refused"`
	Outside int    `json:"outside"`
	Bounds  Bounds `json:"bounds"`
	// Settled is the share of held-out answers whose label no node can change without failing the
	// proof. It is nil for a regression, and for a Brain that is checked by running it again.
	Settled *float64 `json:"settled,omitempty"`
	// Warnings name the limits that the held-out rows miss by no more than chance explains, and
	// other risks that do not prevent the import.
	Warnings []string `json:"warnings,omitempty"`
	// Clamped reports that numbers outside a column's range are taken as its nearer end.
	Clamped bool       `json:"clamped,omitempty"`
	Degrees []int      `json:"degrees,omitempty"`
	Bits    int        `json:"weight_bits"`
	Costs   spec.Costs `json:"costs"`
	Ignored []string   `json:"ignored_columns,omitempty"`
	Unread  []string   `json:"unread_rows,omitempty"`
	Notes   []string   `json:"notes,omitempty"`
	Tried   []Tried    `json:"also_tried,omitempty"`
	// Additive is nil for an ONNX file.
	Additive *Additive `json:"additive,omitempty"`
	// Names has the categories that the module publishes.
	Names []inputs.Names `json:"names,omitempty"`
	// Sealed is nil unless the Brain is sealed. Same, All and Bounds then include the rounding.
	Sealed *Sealed `json:"sealed,omitempty"`
	// Plans names the Plans of a sealed Brain, and Costs are those of the first. Block and Long have
	// the costs of a block of rows and of a long block.
	Plans []sealing.Kind `json:"plans,omitempty"`
	Block *spec.Costs    `json:"block,omitempty"`
	Long  *spec.Costs    `json:"long,omitempty"`
	// Graph is set if [spec.Options.Explain] is.
	Graph []spec.Operator `json:"graph,omitempty"`
	// Leftover has the ignored columns that no option names.
	Leftover []string `json:"-"`
	// Module and ModulePath identify the built module.
	Module     abi.Digest `json:"-"`
	ModulePath string     `json:"-"`
}

// Tried is a choice that the search considered and did not take.
type Tried struct {
	Degrees []int   `json:"degrees,omitempty"`
	Params  string  `json:"params,omitempty"`
	Share   float64 `json:"share,omitempty"`
	// Largest is the largest error of a number with these degrees.
	Largest float64 `json:"largest_error,omitempty"`
	// Why is the reason why a parameter set was rejected.
	Why string `json:"why,omitempty"`
}

// Bounds extends the measurements on the held-out rows to other rows from the same source. Each
// share holds with the stated confidence.
type Bounds struct {
	Confidence float64 `json:"confidence"`
	// Refused bounds the share of rows that clients refuse, and Differ the share of the other rows
	// that get another label than from the reference.
	Refused float64 `json:"refused"`
	Differ  float64 `json:"differ"`
	// Beyond bounds the share of answers in which a number is off by more than its entry in Errors.
	Beyond float64            `json:"beyond"`
	Errors map[string]float64 `json:"errors,omitempty"`
}

// The references that a report can compare a Brain with.
const (
	// ReferenceFile is the outputs of the ONNX file.
	ReferenceFile = "file"
	// ReferenceOriginal is the trained model's answers in the columns of [spec.Options.Original].
	ReferenceOriginal = "original"
)

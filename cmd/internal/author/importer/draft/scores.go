package draft

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Scores describes the numbers that the node computes. It is all that decoding, sealing and
// reporting need to know of a method.
type Scores struct {
	// Gain is the factor by which the client multiplies them.
	Gain float64
	// Divisor is nil unless the client then divides them.
	Divisor *Divisor

	// Kind describes the model in a few words, such as "linear".
	Kind string
	// WeightBits is the precision of the weights.
	WeightBits int
	// Degrees has the degree of each polynomial that replaces an activation.
	Degrees []int
}

// KindTrees is the [Scores.Kind] of decision trees.
const KindTrees = "trees"

// A Divisor is the square root of the output [SumVector].
type Divisor struct {
	// The client multiplies the output by Gain, and takes a result below Least for 0.
	Gain, Least float64
	// Offset is added to the scores after the division.
	Offset []float64
}

// DecodeLines returns the decode section of a recipe whose outputs have the scores.
func (job *Job) DecodeLines(scores Scores, outputs []abi.Output) []recipe.Line {
	var lines []recipe.Line
	for _, o := range outputs {
		if o.Name != SumVector {
			lines = append(lines, &recipe.Scores{Output: o.Name, Gain: scores.Gain})
		}
	}

	if by := scores.Divisor; by != nil {
		lines = append(lines, &recipe.Over{Output: SumVector, Gain: by.Gain, Least: by.Least},
			&recipe.PlusNumbers{Numbers: by.Offset})
	}
	return append(lines, job.Judge.AnswerLines()...)
}

// NewReport returns the part of the report that describes the Brain. Package examine adds the part
// about its answers.
func (job *Job) NewReport(scores Scores, costs spec.Costs) *report.Report {
	t := job.Table
	return &report.Report{
		Name: job.Options.Name, Columns: t.Client.Asked(), Regression: job.Judge.Labels == nil,
		Kind: scores.Kind, Degrees: scores.Degrees, Bits: scores.WeightBits, Costs: costs,
		Clamped: t.Client.Outside == spec.OutsideClamp, Coverage: t.Coverage,
		Ignored: t.Ignored, Unread: t.Unread[:min(len(t.Unread), 5)], Notes: t.Notes(),
	}
}

// ScoreVector names the output that has all scores.
const ScoreVector = "score"

// FactorVector names the input and the output that have the factor of a projected vector.
const FactorVector = "t"

// ScoreName names one of several outputs.
func ScoreName(i, of int) string {
	if of == 1 {
		return ScoreVector
	}
	return fmt.Sprintf("%s%d", ScoreVector, i)
}

// SumVector names the output by whose square root the scores are divided.
const SumVector = "sum"

// ScoreSize bounds the scores on the node. Large scores lose less to noise.
const ScoreSize = 8

package planning

import (
	"math"

	"github.com/cerberus-host/cerberus/abi/about"
)

// belowHalf is a distance that is rounded down, with a margin for the floats of clients.
const belowHalf = 0.5 - 1.0/(1<<20)

// errorLimits returns the limits within which clients keep the rows of a table, for the judged
// trials of a public Brain.
func errorLimits(trials []*trial) []about.ErrorLimits {
	list := make([]about.ErrorLimits, len(trials))
	for variant, t := range trials {
		list[variant] = about.ErrorLimits{When: t.when(), Outputs: t.limits()}
	}

	return merge(list, len(trials), func(limits about.ErrorLimits) about.ErrorLimits {
		limits.When = nil
		return limits
	})
}

// limits returns the [trial.limit] of each output, in that output's own unit.
func (t *trial) limits() map[string]float64 {
	limits := make(map[string]float64, len(t.Outputs))
	for i, o := range t.Outputs {
		// JSON has no infinity, and an output's error is far below its bound anyway.
		limits[o.Name] = min(t.limit(i)/o.Unit, math.MaxFloat64)
	}
	return limits
}

// limit returns the largest [trial.totalError] with which an output keeps what the build says of
// it: the author's accuracy, also after its whole numbers are rounded, and their exactness.
func (t *trial) limit(index int) float64 {
	o := t.Outputs[index]
	if !t.rounds(index) {
		return o.Accuracy
	}

	// This solves [trial.roundedError] for the error of encryption.
	off, whole := o.offset(), 0.0
	if !t.exact(index) {
		whole = math.Floor(o.Accuracy) - math.Round(off+o.fitError(false))
	}
	return min(o.Accuracy, o.fitError(false)+whole+belowHalf-off)
}

package planning

import (
	"context"
	"fmt"
	"math"
	"slices"
)

// exactAccuracy is an accuracy with which every whole number is stated as exact.
const exactAccuracy = 0.24

// A tie is a place where a value may equal a limit.
type tie struct {
	Warning string `json:"warning"`
	Variant int    `json:"variant"`
	// Outputs has those that must be exact to settle the tie. It is empty if that does not suffice.
	Outputs []int `json:"outputs"`
}

// roundedError returns the largest error that a client states for the whole numbers of an output,
// if the module rounds them.
//
// A client looks for the error around a result that is already off. For a public Brain that is the
// plain result, around which it tries each of the two parts of the error. For a sealed one it is
// the decrypted result.
func (t *trial) roundedError(index int) float64 {
	o, encryption := t.Outputs[index], t.encryption[index]
	off := o.offset()
	if t.seal != nil {
		return math.Round(off + encryption + t.totalError(index))
	}
	return math.Round(off+o.fitError(false)) + math.Round(off+encryption)
}

// offset is [output.deviation] in the author's unit. The conversion prevents a fused sum.
func (o output) offset() float64 { return float64(o.deviation() * o.Unit) }

// rounds reports whether the module rounds the whole numbers of an output. It does unless that
// could take them beyond the author's accuracy. This decides nothing about the stated error, which
// each answer gets from the task that ran.
func (t *trial) rounds(index int) bool {
	o := t.Outputs[index]
	return o.Whole && t.roundedError(index) <= o.Accuracy
}

// exact reports whether the whole numbers of an output have no error.
func (t *trial) exact(index int) bool {
	return index >= 0 && index < len(t.Outputs) && t.rounds(index) && t.roundedError(index) == 0
}

// roundedEntries returns the entries that tell a module which outputs of a variant to round.
func (t *trial) roundedEntries(variant int) string {
	rounded := make(entries)
	for i, o := range t.Outputs {
		if t.rounds(i) {
			rounded[fmt.Sprintf("rounded:%d:%s", variant, o.Name)] = "1"
		}
	}
	return rounded.text()
}

// tieWarnings returns the warnings of the ties that rounding does not settle.
func (d *description) tieWarnings(trials []*trial) []string {
	var warnings []string
	for _, tie := range d.Ties {
		inexact := func(output int) bool { return !trials[tie.Variant].exact(output) }
		open := len(tie.Outputs) == 0 || slices.ContainsFunc(tie.Outputs, inexact)
		if open && !slices.Contains(warnings, tie.Warning) {
			warnings = append(warnings, tie.Warning)
		}
	}
	return warnings
}

// tighten searches again if whole numbers are within a half, but not close enough to be stated as
// exact. It returns nil choices if there are none, or if no layout is closer.
func (p planner) tighten(ctx context.Context, d *description, trials []*trial) (*choices, error) {
	lab := newLaboratory(p, d)
	for _, t := range trials {
		for i, o := range t.Outputs {
			if o.Whole && t.totalError(i) < 0.5 && !t.exact(i) {
				lab.tightened = append(lab.tightened, o.Site)
			}
		}
	}
	if lab.tightened == nil {
		return nil, nil //nolint:nilnil // The first choices stay.
	}

	closer, err := lab.searchAll(ctx)
	if err != nil {
		return nil, ctx.Err()
	}
	return choicesOf(d, closer)
}

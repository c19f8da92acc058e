package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
)

// The stages word their own notes and public parts, and this file knows some of them by their
// beginnings. A brief report shows all others in full, so a new or reworded one is never hidden.

// isDetail reports whether a note changes no answer, and reveals nothing beyond the brief lines.
func isDetail(note string) bool {
	return slices.ContainsFunc([]string{
		// The line "public" of a model without a seal covers these.
		"clients compute the steps before the first weights",
		"clients walk the trees",
		"the node evaluates the trees (--edges model)",
		// The lines "answers" and "imitation" or "a copy" cover these.
		"exact: members compare encrypted digits",
		"members compare encrypted digits with the model's own bands",
		// These have no effect on any answer.
		"the model's scores can only be integers",
		"no output of the ONNX file depends on",
	}, func(start string) bool { return strings.HasPrefix(note, start) })
}

// summary returns the words that stand for one of [Sealed.Public]. Several parts may share them.
func summary(part string) string {
	const shape, weights = "the model's rough size, shape and scale", "the weights' rough size"
	for _, known := range [][2]string{
		{"the first steps, which have no trained parameters", "the first steps"},
		{"each tested column's decimals or step, magnitude and kind of threshold", "each column's step"},
		{"its number of thresholds as a power of four", shape},
		{"the depth and the most columns on a path", shape},
		{"roughly the size of the trees", shape},
		{"each score's error, which follows the size of its weights", weights},
		{"the size of the weights as powers of two", weights},
	} {
		if strings.HasPrefix(part, known[0]) {
			return known[1]
		}
	}
	return part
}

// publicParts summarises all that clients can read.
func (r *Report) publicParts() (parts []string) {
	if r.Sealed != nil {
		for _, part := range r.Sealed.Public {
			if short := summary(part); !slices.Contains(parts, short) {
				parts = append(parts, short)
			}
		}
		return parts
	}

	names := 0
	for _, n := range r.Names {
		names += len(n.Names)
	}

	columns := "its columns' ranges"
	if names > 0 {
		columns += " and " + show.Count(names, "category name")
	}
	return []string{"the whole model with its preprocessing", columns}
}

// cornersShare is the error at the corners of the ranges above which a brief report warns. It is
// the default limit for the error of a score, as a share of its span.
const cornersShare = 0.05

// cautions returns the facts that an author must know besides [Report.Warnings]: guesses, parts of
// the input that were ignored or changed, and risks.
func (r *Report) cautions() (texts []string) {
	if s := r.Sealed; s != nil {
		if s.Garbled != nil && s.Garbled.Allowed {
			texts = append(texts, "garbled rows are "+strings.Join(s.Garbled.Lines(), "; "))
		}
		if s.Reasons != nil {
			texts = append(texts, s.Reasons.caution())
		}
		if s.Corners > cornersShare {
			texts = append(texts, "at the corners "+s.cornersText())
		}
	}

	if a := r.Additive; a != nil && a.Curves != nil {
		texts = append(texts, fmt.Sprintf("steps replace the curves in %s, so a raw score changes by "+
			"at most %s", show.List(a.Curves), show.Brief(a.Error)))
	}
	if r.Clamped {
		texts = append(texts, clampedText)
	}
	if len(r.Leftover) > 0 {
		texts = append(texts, "the import ignores the columns "+show.List(r.Leftover))
	}
	if len(r.Unread) > 0 && r.Coverage.Unanswered == 0 { // Otherwise a warning has the causes.
		texts = append(texts, "some rows were not read: "+strings.Join(r.Unread, "; "))
	}

	return append(texts, slices.DeleteFunc(slices.Clone(r.Notes), isDetail)...)
}

// caution states the risk that reasons bring, and their accuracy.
func (r *Reasons) caution() string {
	if r.Weights == WeightsOfBaselines {
		return "every answer has the scorecard's reason codes, which makes the model easier to copy; " +
			"--no-reason-codes omits them"
	}
	return fmt.Sprintf("every answer has reasons for %s, so an imitation takes about %.2g times fewer "+
		"answers; the first is TreeSHAP's in %s of the %d most adverse held-out rows", r.targetText(),
		r.Speedup, show.Percent(r.First), r.Rows)
}

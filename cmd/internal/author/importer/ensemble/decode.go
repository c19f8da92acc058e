package ensemble

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Complete adds the parts that all methods share to a draft of the trees: the lines that restore
// their offsets and gains, and the notes on rows that may take another branch.
func (e *Ensemble) Complete(d *draft.Draft) {
	t := d.Job.Table
	d.Recipe.Decode = e.decode(d.Recipe.Decode, d.Report, d.Job.Judge.Ending)
	d.Warnings = append(d.Warnings, e.RoundingWarnings(t)...)

	var names []string
	for i, col := range t.Client.Columns {
		if e.Doubtful[i] && col.Formula != nil {
			names = append(names, t.Client.ReadBy(col.Formula)...)
		} else if e.Doubtful[i] {
			names = append(names, col.Name)
		}
	}
	if names != nil {
		d.Notes = append(d.Notes,
			"the trees test numbers that are computed from "+show.List(num.Distinct(names))+
				", so rounding can decide the branch of a row on a threshold. For exact answers, train the "+
				"trees on the table's own columns; Python's export also undoes scalers")
	}
}

// tieWidth returns the distance within which the votes for two classes are a tie. It covers the
// rounding of the leaves and, several times over, the usual error of encryption. The
// rounding errors of many sealed numbers hardly ever add up to their bound.
func (e *Ensemble) tieWidth(r *report.Report) float64 {
	const spareBits = 3
	if r.Costs.Params == abi.ParamsForest {
		return 2 * r.Sealed.Rounding
	}

	bits := min(draft.QuantisedBits, r.Costs.HonestBits-spareBits)
	width := math.Ldexp(slices.Max(e.Gains)*draft.ScoreSize, -bits)
	if r.Sealed != nil {
		width += 2 * r.Sealed.Rounding / max(1, math.Sqrt(float64(r.Sealed.Numbers))/2)
	}
	return width
}

// decode completes the lines of a recipe's decode section, which apply only the largest gain. It
// keeps noise from making a score negative, and from deciding a tie between a forest's votes, or
// between a probability and its threshold.
func (e *Ensemble) decode(lines []recipe.Line, r *report.Report, end split.Ending) []recipe.Line {
	var scale []recipe.Line
	if largest := slices.Max(e.Gains); slices.Min(e.Gains) < largest {
		factors := make([]float64, len(e.Gains))
		num.AddScaled(factors, 1/largest, e.Gains)
		scale = append(scale, &recipe.TimesNumbers{Numbers: factors})
	}

	scale = append(scale, &recipe.PlusNumbers{Numbers: e.Offset})
	if e.positive {
		scale = append(scale, &recipe.Form{Form: recipe.Positive})
	}

	var out []recipe.Line
	for _, line := range lines {
		if _, reads := line.(*recipe.Scores); !reads {
			out = append(out, scale...)
			scale = nil
		}
		if _, labels := line.(*recipe.Labels); labels && e.positive && end.Bias == nil {
			out = append(out, &recipe.Ties{Within: e.tieWidth(r)})
		}

		if ties, ok := line.(*recipe.Ties); ok {
			t, _ := end.Threshold()
			width := e.tieWidth(r)
			if len(end.Steps) > 0 {
				// A sigmoid has the slope t(1-t), and half of the width covers the usual noise.
				width *= t * (1 - t) / 2
			}
			ties.Within = split.ThresholdTies(t, width)
		}

		out = append(out, line)
	}

	return out
}

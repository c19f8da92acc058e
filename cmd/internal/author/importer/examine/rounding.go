package examine

import (
	"maps"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// roundingHarms reports whether the held-out answers are worse after a proof than after a rerun,
// which allows a finer grid. scores has the results of all rows, and nil for a refused one.
func (e *examination) roundingHarms(
	p *draft.Proof, scores []map[string][]float64, heldOut []int,
) bool {
	if p == nil || !p.Marginal {
		return false
	}

	proven := e.roundedAgreement(p.Grids.Steps(), scores, heldOut)
	rerun := e.roundedAgreement(p.Grids.Honest, scores, heldOut)

	return proven.Differ > rerun.Differ || proven.Rows < rerun.Rows ||
		proven.Excess() > max(1, rerun.Excess())
}

// roundedAgreement measures the answers to some rows after their scores are rounded.
func (e *examination) roundedAgreement(
	steps map[string]float64, scores []map[string][]float64, rows []int,
) judge.Agreement {
	var answers []judge.Reply
	var answered []int
	for _, row := range rows {
		if scores[row] == nil {
			continue
		}

		rounded := maps.Clone(scores[row])
		for name, step := range steps {
			rounded[name] = nil
			for _, score := range scores[row][name] {
				rounded[name] = append(rounded[name], stated.Round(score, step))
			}
		}
		answers, answered = append(answers, e.decode(rounded)), append(answered, row)
	}

	return e.Measure(answers, answered)
}

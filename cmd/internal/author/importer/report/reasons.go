package report

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/attribution"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
)

// Reasons describes the reasons that a sealed Brain gives with each score.
type Reasons struct {
	about.Reasons
	attribution.Agreement

	// Speedup is the result of [attribution.Forest.Speedup].
	Speedup float64 `json:"imitation_speedup"`
	// Weights is the source of the weights with which the average score is taken: "model",
	// "training rows", "import rows" or "baselines". Unrecorded has the groups for which the model
	// records none.
	Weights    string   `json:"weights"`
	Unrecorded []string `json:"unrecorded_weights,omitempty"`
}

// The values of [Reasons.Weights].
const (
	WeightsOfModel    = "model"
	WeightsOfTraining = "training rows"
	WeightsOfImport   = "import rows"
	// WeightsOfBaselines is for a scorecard with reason codes, which has a baseline for each term
	// instead of weights.
	WeightsOfBaselines = "baselines"
)

// Count returns the number of groups. r may be nil.
func (r *Reasons) Count() int {
	if r == nil {
		return 0
	}
	return len(r.Groups)
}

// Warnings returns the report's warnings about the reasons.
func (r *Reasons) Warnings() (out []string) {
	if r.Weights == WeightsOfImport {
		out = append(out, fmt.Sprintf("the model records no training weights for %s, so the import's "+
			"rows stand in for the average row, and another import can give other reasons; pass the "+
			"rows of training with --training-rows", show.Quoted(r.Unrecorded)))
	}

	const manyUnexplained = 0.1
	if r.Unexplained > manyUnexplained && r.FitError > 0 {
		out = append(out, fmt.Sprintf("%s of the most adverse rows get no reason, because no effect "+
			"exceeds the error of the fit; shallower trees have a smaller error",
			show.Percent(r.Unexplained)))
	}
	return out
}

// targetText names the outcome that the reasons explain.
func (r *Reasons) targetText() string {
	if r.Low {
		return fmt.Sprintf("low %q", r.Target)
	}
	return fmt.Sprintf("%q", r.Target)
}

// text writes the report's lines on the reasons.
func (r *Reasons) text(line func(label, format string, args ...any)) {
	target := r.targetText()
	if r.Weights == WeightsOfBaselines {
		line("reasons", "for %s: the scorecard's own codes %s, ranked by their distance from its "+
			"baselines. Every answer has them, which makes the model easier to copy; --no-reason-codes "+
			"omits them", target, strings.Join(r.Groups, "; "))
		return
	}
	line("reasons", "for %s: %s. In the %d most adverse held-out rows, TreeSHAP's first reason comes "+
		"first in %s, and first or second in %s", target, strings.Join(r.Groups, "; "), r.Rows,
		show.Percent(r.First), show.Percent(r.FirstTwo))

	var places []string
	for i, p := range r.Places {
		places = append(places, fmt.Sprintf("reason %d in %d of %d", i+1, p.Same, p.Named))
	}
	line("", "the list of up to four reasons is TreeSHAP's in %s of those rows, and lacks only its "+
		"end in another %s; it agrees on %s", show.Percent(r.SameList), show.Percent(r.ShorterList),
		strings.Join(places, ", "))
	line("", "%s of them get a reason with the wrong sign, which TreeSHAP counts in their favour, "+
		"and %s get none", show.Percent(r.WrongSign), show.Percent(r.Unexplained))
	line("", "a reason must exceed the error of the fit, %s; effects differ from TreeSHAP's by up to "+
		"%s; the weights come from the %s", show.Brief(r.FitError), show.Brief(r.LargestError), r.Weights)
	line("", "every answer has them, so an honest buyer imitates the model with about %.2g times "+
		"fewer answers; to charge for them, publish this Brain beside one without reasons", r.Speedup)
}

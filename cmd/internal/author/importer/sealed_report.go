package importer

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Sealed describes the information that the module and the answers of a sealed Brain reveal.
type Sealed struct {
	// An answer has Numbers numbers of AnswerBits bits each, and Bits in all.
	AnswerBits int `json:"answer_bits"`
	Numbers    int `json:"numbers"`
	Bits       int `json:"bits"`
	// Rounding is the most that rounding changes a score, such as a logit, in the score's unit.
	Rounding float64 `json:"rounding"`
	// Exact reports that the Brain computes trees with their own thresholds. Rounding then bounds
	// the whole error of a score.
	Exact bool `json:"exact"`
	// Error is 0 unless clients project their rows. It is then the stated error of a score, with
	// the rounding, for a row at the centre. A typical row has 2.5 times as much.
	Error float64 `json:"error,omitempty"`
	// BlockRowsMin is the number of rows from which clients of an exact Brain ask for a block.
	BlockRowsMin int `json:"block_rows_min,omitempty"`
	// LongRowsMin is the same for a long block.
	LongRowsMin int `json:"long_rows_min,omitempty"`
	// LongRemedy is nil unless exact trees have no long block, and a change would give them one.
	LongRemedy *Remedy `json:"long_remedy,omitempty"`
	// LargestError is the largest error of an answer's number in all rows of the import. StatedError
	// is the largest that their answers state, if that covers the difference from the model.
	LargestError float64 `json:"largest_error"`
	StatedError  float64 `json:"stated_error,omitempty"`
	// Moved is the number of thresholds that [Options.RoundCuts] has moved.
	Moved int `json:"moved_thresholds,omitempty"`
	// Estimates are the costs of one row, a thousand and a million, and Options could lower them.
	Estimates []Estimate `json:"estimates"`
	Options   []Option   `json:"options,omitempty"`
	// Corners is the largest error of a network's scores at some corners of the columns' ranges, as a
	// share of the largest score there. The polynomials are fitted to the rows, which lie far inside.
	Corners float64 `json:"corners,omitempty"`
	// Public lists the properties of the model that the module shows.
	Public []string `json:"public"`
	// Linear reports that the scores are linear in the client's vector. CopyAnswers is then enough to
	// solve for the weights. For other models it is the order of magnitude at which a model that is
	// trained on the answers gives most of the same labels: one answer for each leaf or weight.
	Linear      bool `json:"linear"`
	CopyAnswers int  `json:"copy_answers"`
	// Reasons is nil unless the answers have reasons.
	Reasons *Reasons `json:"reasons,omitempty"`
	// Garbled is nil for trees on a grid, and for other models than trees.
	Garbled *sealing.Garbling `json:"garbled,omitempty"`
}

// describeSeal adds the facts about a network to the description of its seal.
func (s *search) describeSeal(d *draft, f *fitted) {
	r, c := d.report.Sealed, s.table.client
	r.Linear = len(f.layers) == 1
	if largest := most(s.atCorners.v); largest > 0 && finite(largest) {
		scores, _ := f.answers(s.corners)
		addScaled(scores.v, -1, s.atCorners.v)
		r.Corners = most(scores.v) / largest
	}
	if f.errors != nil {
		o := d.manifest.Outputs
		r.Error = r.Rounding + f.gain*float64(o[0].Bound)/1e6*float64(
			slices.MaxFunc(o, func(a, b abi.Output) int { return a.ErrorPPM - b.ErrorPPM }).ErrorPPM)
		r.Public = append(r.Public, "each column's rough mean and deviation, and each category's share",
			"each score's error, which follows the size of its weights")
	}
	units, weights := 0, 0
	var widths []string
	for i, l := range f.layers {
		if n := len(l.arguments[0].offset); i < len(f.layers)-1 {
			units, widths = units+n, append(widths, strconv.Itoa(n))
		}
		for _, p := range l.arguments[0].parts {
			weights += len(p.weights)
		}
	}
	switch {
	case r.Linear:
		r.Public, r.CopyAnswers = append(r.Public, "that the model is linear"), len(c.slots)+1
	case s.network == nil:
		r.Public = append(r.Public, fmt.Sprintf("%d leaves, each on at most %d columns", units,
			max(len(f.layers[0].series)-1, f.layers[0].table.rows+1)))
		r.CopyAnswers = roughly(units)
	default:
		r.Public = append(r.Public, "layers of "+strings.Join(widths, ", ")+" units, and their degrees")
		r.CopyAnswers = roughly(weights / len(f.layers[len(f.layers)-1].arguments[0].offset))
	}
	if s.network == nil || s.judge.ending.bias != nil {
		r.Public = append(r.Public, "the offsets of the scores")
	}
	r.Public = append(r.Public, "the size of the weights as powers of two")
}

// roughly rounds a count down to one significant digit.
func roughly(n int) int {
	unit := int(math.Pow10(len(strconv.Itoa(n)) - 1))
	return max(1, n/unit*unit)
}

// publicParts describes the information in the client's part of a sealed model.
func (c *client) publicParts() []string {
	parts, names := []string{some(c.asked(), "column") + " with their ranges"}, 0
	for _, col := range c.columns {
		if col.asked() {
			names += len(col.choices()) + len(col.codes)
		}
	}
	if names > 0 {
		parts[0] += " and " + some(names, "category name")
	}
	steps, stepped := 0, make(map[int]bool)
	for _, s := range c.slots {
		if s.kind == slotStep {
			steps, stepped[s.column] = steps+1, true
		}
	}
	if steps > 0 {
		parts = append(parts, fmt.Sprintf("a grid of %s on %s", some(steps, "round number"),
			some(len(stepped), "column")))
	}
	for _, e := range c.engineered {
		parts = append(parts, "the formula "+e.text)
	}
	if len(c.words) > 0 {
		parts = append(parts, "the vocabulary")
	}
	if len(c.front.calculator.order) > 0 {
		parts = append(parts, "the first steps, which have no trained parameters")
	}
	return parts
}

// publicParts describes the parameters of the client's last steps.
func (e ending) publicParts() (parts []string) {
	var bounds []string
	for _, line := range e.steps {
		if step, ok := line.(*recipe.Apply); ok && step.Function == recipe.ApplyClip {
			for _, v := range step.Numbers {
				if math.Abs(v) < math.MaxFloat32 {
					bounds = append(bounds, number(shortest(float32(v))))
				}
			}
		}
	}
	if bounds != nil {
		parts = append(parts, "the limits of its last steps ("+list(distinct(bounds))+")")
	}
	if shown := e.parameters(); shown != nil {
		parts = append(parts, "the parameters of its last steps ("+list(shown)+")")
	}
	if len(e.bias) == 2 {
		parts = append(parts, fmt.Sprintf("the decision threshold (%.4g)", (1+e.bias[0]-e.bias[1])/2))
	}
	return parts
}

// text writes the lines of a report that only a sealed Brain has.
func (r *Sealed) text(line func(label, format string, args ...any)) {
	if r.Corners > 0 {
		line("corners", "of the ranges, far from the rows: scores are off by up to %s of the largest",
			percent(math.Ceil(1000*r.Corners)/1000))
	}
	if r.Reasons != nil {
		r.Reasons.text(line)
	}
	line("public", "%s", strings.Join(r.Public, "; "))
	for _, text := range r.Garbled.Lines() {
		line("garbling", "%s", text)
	}
	effect := "rounding changes a score by at most " + brief(r.Rounding)
	if r.Exact {
		effect = "rounding and noise change a raw score, such as a logit, by at most " +
			brief(r.Rounding)
	} else if r.Error > 0 {
		effect = fmt.Sprintf("the stated error of a score is %s for a typical row, and grows with a "+
			"row's distance from the others", brief(r.Error*math.Sqrt(typicalSquares+1)))
	}
	line("an answer", "%s of %d bits; %s", some(r.Numbers, "number"), r.AnswerBits, effect)
	if r.Linear {
		line("a copy", "takes about %d answers, because the model is linear or additive; a seal cannot "+
			"keep it from an account with that quota", r.CopyAnswers)
		return
	}
	line("the seal", "keeps the exact model from clients, and counts its use")
	line("imitation", "roughly %d answers train a model with most of the same labels, and fewer for "+
		"an easy task or a dishonest client; as with any scoring API, forbid that by contract",
		r.CopyAnswers)
}

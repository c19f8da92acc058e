package planning

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// nearLeast is the multiple of the least error up to which a result is as precise as any can be.
	nearLeast = 16
	// adviceMargin is how much further than its estimate the advice narrows a range.
	adviceMargin = 2
)

// A relaxation replaces the accuracy of the calls of Decrypt on one line.
type relaxation struct {
	asked, reached float64
	// reasons has the lines that follow the two accuracies in the advice.
	reasons string
}

// An inaccurateError ends a search in which no trial has passed.
type inaccurateError struct {
	closest  *trial
	forecast forecast
}

// Error implements error.
func (*inaccurateError) Error() string { return "no layout is accurate enough" }

// relax accepts the errors of the closest trial on each line where it fails.
func (lab *laboratory) relax(e *inaccurateError) {
	t := e.closest
	for index, o := range t.Outputs {
		if t.totalError(index) <= o.Accuracy {
			continue
		}

		r, known := lab.relaxed[o.Site]
		if !known {
			r.asked = o.Accuracy
		}

		// One number replaces the accuracies of all calls on the line.
		for i, other := range t.Outputs {
			if reached := roundUp(t.totalError(i)); other.Site == o.Site && reached > r.reached {
				r.reached = reached
				r.reasons = shortfall{t, e.forecast, i, r.asked}.reasons(reached)
			}
		}
		lab.relaxed[o.Site] = r
	}
}

func (lab *laboratory) advice() error {
	var texts []string
	for _, site := range slices.Sorted(maps.Keys(lab.relaxed)) {
		r := lab.relaxed[site]
		texts = append(texts, fmt.Sprintf("%s: the best accuracy here is %g, not %g\n%s", site, r.reached,
			r.asked, r.reasons))
	}
	return &MistakeError{strings.Join(texts, "\n")}
}

// unbounded returns the mistake of a formula for which no layout has any bound.
func (s *search) unbounded() error {
	c := s.forecast[0]
	index, _ := c.fitExcess(s.sealed())
	o := c.Outputs[index]

	fixes := o.fixesOfRanges()
	if s.refusal != nil && !tooDeep(s.refusal) {
		fixes = append(fixes, "keep the ranges of its parts closer to its own: "+s.refusal.Error())
	} else {
		fixes = append(fixes, fixOfDepth)
	}

	text := o.Site + ": the error of this value" + c.where() + " cannot be bounded"
	return &MistakeError{text + bullets(fixes)}
}

const fixOfDepth = "too many products and series follow each other on the node; move the first " +
	"before Encrypt, or the last after Decrypt"

// fixesOfRanges returns what the planner has found about the ranges that lead to an output.
func (o output) fixesOfRanges() (fixes []string) {
	if o.Growth != "" {
		fixes = append(fixes, abi.Printable(o.Growth, abi.LogBytesMax))
	}
	if o.ByLength != "" {
		fixes = append(fixes, o.ByLength+" divides by the length of a vector; call Normalize on each "+
			"vector before Encrypt, and remove the division")
	}
	return fixes
}

func bullets(fixes []string) string { return "\n  - " + strings.Join(fixes, "\n  - ") }

// A shortfall is an output of the closest trial, with the accuracy that it misses.
type shortfall struct {
	*trial

	forecast forecast
	index    int
	asked    float64
}

func (s shortfall) output() output { return s.Outputs[s.index] }

func (s shortfall) reasons(reached float64) string {
	accept := fmt.Sprintf("Decrypt(%g) builds", reached)
	if isLastResort(s.manifest.Params) {
		accept += " with " + lastResort + ", whose proofs cost several times as much"
	}
	return fmt.Sprintf("%s  %s. To reach %g:%s", s.shares(), accept, s.asked, bullets(s.fixes()))
}

// shares returns a line for each part of the error.
func (s shortfall) shares() string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)

	total := s.totalError(s.index)
	row := func(part float64, name string) {
		_, _ = fmt.Fprintf(table, "  %3.0f%%  %s\n", 100*part/total, name)
	}

	rounding := s.output().fitError(s.seal != nil)
	for i, one := range s.Series {
		if part := s.output().part(i); part > 0 {
			row(part, "series at "+one.Site+one.details())
			rounding -= part
		}
	}

	row(max(rounding, 0), "rounding")
	row(s.encryption[s.index], "encryption"+s.where())
	_ = table.Flush() // A builder takes any text.
	return text.String()
}

// details returns the columns that describe a series. The planners of earlier SDKs report none.
func (one series) details() string {
	if one.Argument == [2]float64{} {
		return ""
	}

	text := fmt.Sprintf("\tfrom %g to %g", short(one.Argument[0]), short(one.Argument[1]))
	if one.Corner {
		text += ", with a corner"
	}
	return text
}

// short returns a number with four significant digits.
func short(v float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 4, 64), 64)
	return rounded
}

// fixes returns the changes that together reach the accuracy.
func (s shortfall) fixes() []string {
	o := s.output()
	fixes := o.fixesOfRanges()
	if o.ByLength != "" {
		return fixes
	}

	for i := range s.Series {
		if fix := s.fixOfSeries(i); fix != "" && !slices.Contains(fixes, fix) {
			fixes = append(fixes, fix)
		}
	}

	total, encryption := s.totalError(s.index), s.encryption[s.index]
	switch {
	case s.seal != nil && encryption > s.asked/2:
		return append(fixes, "a seal rounds its answers, and more finely if you decrypt fewer numbers "+
			"or narrow their range with Require")
	case len(fixes) > 0 && o.leastError() < s.asked:
		return fixes
	case len(fixes) > 0:
		return append(fixes, fixOfDigits(o.leastError()/s.asked))
	case total < nearLeast*o.leastError() || s.ownLevels() == 0:
		return []string{fixOfDigits(total / s.asked)}
	case o.leastError() < s.asked:
		return []string{fixOfDepth}
	default:
		return []string{fixOfDepth, fixOfDigits(o.leastError() / s.asked)}
	}
}

func fixOfDigits(excess float64) string {
	return fmt.Sprintf("a proof keeps at most six digits of a range; narrow the inputs until the "+
		"range of this value is about %g times smaller", roundUp(adviceMargin*excess))
}

// fixOfSeries returns the change for a series that no degree makes accurate enough, if it is such.
func (s shortfall) fixOfSeries(i int) string {
	one, o := s.Series[i], s.output()
	allowed := max(s.asked, o.leastError()) / float64(2*len(s.Series))

	move := "move it before Encrypt, where no proof covers it, or after Decrypt"
	if one.Secret {
		move = "move it after Decrypt, which shows clients its argument"
	}

	if one.Corner && o.part(i) > allowed {
		return one.Site + " has a corner: " + move + ";\n    for bands and thresholds, sealed rules " +
			"compare exactly (cerberus brain new DIR --sealed)"
	}

	left := min(o.part(i), s.forecast.part(s.index, i, abi.PolyDegreeMax))
	if !(left > allowed) {
		return ""
	}

	width := one.Argument[1] - one.Argument[0]
	if width == 0 {
		return one.Site + " has a corner or too wide an argument: narrow that, or " + move
	}

	// Near a pole, the digits of a series grow only with the square root of how far its range shrinks.
	// The lowest degrees gain more digits than later ones, which the last factor allows for.
	first := max(s.forecast[0].Outputs[s.index].part(i), adviceMargin*left)
	digits := math.Log(first/left) / math.Log(first/allowed)
	width *= digits * digits * max(digits, 1.0/adviceMargin)

	return fmt.Sprintf("%s has too wide an argument: narrow it to a width of about %g, by the inputs "+
		"or with Require;\n    or %s", one.Site, roundUp(width), move)
}

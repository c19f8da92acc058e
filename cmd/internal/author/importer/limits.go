package importer

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// The default limits on the error of a number.
const (
	// probabilityError is the limit for a probability.
	probabilityError = 0.05
	// deviationShare is the limit for a regression, as a share of the standard deviation of the
	// model's answers. It also caps the limit for the probability of a rare class.
	deviationShare = 0.2
	// spanShare is the limit for other scores of classes, such as logits, as a share of their span.
	spanShare = 0.05
)

// setLimits chooses the limit on the error of each number from the rows that are not held out.
func (j *judge) setLimits(o Options, p parts) {
	j.agree = o.Agree
	known := j.original.some(slices.Concat(p.fit, p.choose))
	j.limits = make([]float64, known.cols)
	for c := range j.limits {
		values := make([]float64, known.rows)
		for i := range values {
			values[i] = known.row(i)[c]
		}
		limit := deviationShare * math.Sqrt(variance(values))
		switch {
		case o.MaxError > 0:
			j.limits[c] = o.MaxError
			continue
		case j.labels != nil && j.ending.shares():
			limit = min(probabilityError, max(limit, probabilityError/10))
		case j.labels != nil:
			limit = spanShare * (slices.Max(known.v) - slices.Min(known.v))
		}
		j.limits[c] = roundUp(max(limit, exact*max(1, most(values))))
	}
}

// roundUp rounds a positive number up to two significant digits.
func roundUp(v float64) float64 {
	if !(v < errorMax) {
		return errorMax
	}
	digits, exponent, _ := strings.Cut(strconv.FormatFloat(v, 'e', 9, 64), "e")
	leading, _ := strconv.ParseFloat(digits, 64)
	up, _ := strconv.ParseFloat(fmt.Sprintf("%.1fe%s", math.Ceil(leading*10-1e-6)/10, exponent), 64)
	return up
}

// numberMargin is the part of a number's limit that the search may use. Errors are larger on
// held-out rows than on the rows that the polynomials were fitted to.
const numberMargin = 0.85

// enough reports whether the limits hold with a margin for the held-out rows.
func (s *search) enough(a agreement) bool {
	return a.labelExcess() <= 1 && a.numberExcess() <= numberMargin
}

// shortfall returns the refusal of a model whose best candidate is not [search.enough].
func (s *search) shortfall(best agreement) error {
	var what, flags []string
	if best.labelExcess() > 1 {
		what = append(what, best.lostLabels())
		flags = append(flags, "--agree "+number(math.Floor((1-best.loss())*1000)/1000))
	}
	if best.numberExcess() > numberMargin {
		worst, largest := best.Numbers[0], 0.0
		for _, n := range best.Numbers {
			if ratio(n.P95, n.Limit) > ratio(worst.P95, worst.Limit) {
				worst = n
			}
			largest = max(largest, n.P95)
		}
		what = append(what, fmt.Sprintf("the error of %q reaches %.2g in 5 %% of the rows, and the "+
			"limit is %g", worst.Name, worst.P95, worst.Limit))
		flags = append(flags, "--max-error "+number(roundUp(largest/numberMargin)))
	}
	return Problem{strings.Join(what, "; "), "accept that with " + strings.Join(flags, " ")}
}

// lostLabels describes the share of labels that misses its limit by the most.
func (a agreement) lostLabels() string {
	if t := a.weakest(); t.loss()/labelFactor > 1-a.Share {
		return fmt.Sprintf("only %d of the %d rows with the label %q keep it", t.rows-t.differ, t.rows,
			t.label)
	}
	return fmt.Sprintf("only %.1f %% of %d rows keep their label", 100*a.Share, a.Rows)
}

package judge

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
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
func (j *Judge) setLimits(agree, maxError float64, known []int) {
	j.agree = agree
	all := j.Original.Select(known)
	j.limits = make([]float64, len(j.Answered()))
	for c := range j.limits {
		values := j.values(c, known)
		limit := deviationShare * math.Sqrt(num.Variance(values))
		switch {
		case maxError > 0:
			j.limits[c] = maxError
			continue
		case j.Labels != nil && Probabilities(all):
			limit = min(probabilityError, max(limit, probabilityError/10))
		case j.Labels != nil:
			limit = spanShare * (slices.Max(all.Values) - slices.Min(all.Values))
		}

		// A number that is nearly 0 in all known rows says nothing about the model's scale.
		floor := num.Tolerance * min(1, num.MaxAbs(j.Original.Values))
		limit = max(limit, Float32Error*num.MaxAbs(values), floor)
		j.limits[c] = num.RoundUp(cmp.Or(limit, num.Tolerance))
	}
}

// NumberMargin is the part of a number's limit that the search may use. Errors are larger on
// held-out rows than on the rows that the polynomials were fitted to.
const NumberMargin = 0.85

// Enough reports whether the limits hold with a margin for the held-out rows.
func (a Agreement) Enough() bool {
	return a.labelExcess() <= 1 && a.NumberExcess() <= NumberMargin
}

// LimitError reports that a Brain misses the limits on its answers.
type LimitError struct {
	// What names the labels or numbers that fail, and Try has advice other than looser limits.
	What string
	Try  []string
	// Agree and MaxError are limits that the rows meet. They are unset where the given limit holds.
	Agree    *float64
	MaxError float64
	// Share is [Agreement.Share].
	Share float64
	// Slow reports that the search takes minutes, so that other flags should not be tried.
	Slow bool
	// Offer, if not empty, proposes bootstrapping.
	Offer string
}

// Error implements error.
func (e *LimitError) Error() string { return e.What }

// Unwrap returns [spec.ErrModel].
func (*LimitError) Unwrap() error { return spec.ErrModel }

// Refusal describes the limits that are missed when numbers may use only the part margin of theirs.
func (a Agreement) Refusal(margin float64) *LimitError {
	e := &LimitError{Share: a.Share}
	var what []string
	if a.labelExcess() > 1 {
		what = append(what, a.lostLabels())
		e.Agree = new(math.Floor((1-a.loss())*1000) / 1000)
	}

	if a.NumberExcess() > margin {
		worst := slices.MaxFunc(a.Numbers, func(m, n NumberError) int {
			return cmp.Compare(ratio(m.P95, m.Limit), ratio(n.P95, n.Limit))
		})
		relation := "and the limit is"
		if worst.P95 <= worst.Limit {
			relation = "which leaves no margin to the limit of"
		}

		what = append(what, fmt.Sprintf("the number %q is off by %s or more in 5 %% of %d rows, %s %s",
			worst.Name, show.Brief(worst.P95), a.Rows, relation, show.Number(worst.Limit)))
		for _, n := range a.Numbers {
			e.MaxError = max(e.MaxError, num.RoundUp(n.P95/NumberMargin))
		}
	}

	e.What = strings.Join(what, "; ")
	return e
}

// lostLabels describes the share of labels that misses its limit by the most.
func (a Agreement) lostLabels() string {
	if t := a.weakest(); t.loss()/labelFactor > 1-a.Share {
		return fmt.Sprintf("only %d of the %d rows with the label %q keep it, and the limit for one "+
			"label is %s", t.rows-t.differ, t.rows, t.label, show.Percent(1-labelFactor*(1-a.agree)))
	}
	return fmt.Sprintf("only %s of %d rows keep their label, and the limit is %s",
		show.Percent(a.Share),
		a.Rows, show.Percent(a.agree))
}

// Float32Error allows for a trained model that computes with 32 bits. It is relative to the
// largest value of a number.
const Float32Error = 1e-4

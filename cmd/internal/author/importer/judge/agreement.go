package judge

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// Agreement compares a Brain's answers to some rows with the reference.
type Agreement struct {
	// Share is the share of rows with the reference's label. For a regression it is the share of the
	// reference's variance that the Brain reproduces.
	Share float64 `json:"share"`
	// Rows is the number of rows compared, and Differ the number with another label.
	Rows   int `json:"rows"`
	Differ int `json:"differ"`
	// Numbers has the errors of each number of the answer.
	Numbers []NumberError `json:"numbers,omitempty"`

	// labels has a tally for each label of the reference.
	labels []tally
	// agree is the share of rows that must keep their label.
	agree float64
}

// tally counts the rows that have one label in the reference, and those of them that lose it.
type tally struct {
	label        string
	rows, differ int
}

// NumberError describes the absolute errors of one number of the answer, in the number's unit.
type NumberError struct {
	Name string `json:"name"`
	// Typical is the median, P95 the 95th percentile and Largest the maximum.
	Typical float64 `json:"typical"`
	P95     float64 `json:"p95"`
	Largest float64 `json:"largest"`
	// Limit is the largest P95 that is accepted, and Over the number of rows with a larger error.
	Limit float64 `json:"limit"`
	Over  int     `json:"over"`
}

// overMax is the share of rows in which a number's error may exceed its limit. The single worst row
// would depend on the size of the table more than on the Brain.
const overMax = 0.05

// Reply is the answer to one row.
type Reply struct {
	// Label is an index into the judge's labels, and Numbers are those that [Judge.Answered] names.
	Label   int
	Numbers []float64
	// Refused, if not nil, is the reason why there is no answer.
	Refused error
}

// Compare measures the answers that follow from scores against the reference. Row i of scores
// belongs to row rows[i] of the table.
func (j *Judge) Compare(scores num.Grid, rows []int) Agreement {
	answers := make([]Reply, len(rows))
	for i := range rows {
		numbers := j.Ending.Numbers(scores.Row(i))
		answers[i] = Reply{Label: j.Ending.Best(numbers), Numbers: j.Shown(numbers)}
	}
	return j.Measure(answers, rows)
}

// Measure is like [Judge.Compare] for finished answers. It leaves out refused rows.
func (j *Judge) Measure(all []Reply, places []int) Agreement {
	var answers []Reply
	var rows []int
	for i, answer := range all {
		if answer.Refused == nil {
			answers, rows = append(answers, answer), append(rows, places[i])
		}
	}

	a := Agreement{Share: 1, Rows: len(rows), agree: j.agree}
	if len(rows) == 0 {
		return a
	}

	for c, name := range j.Answered() {
		errs := make([]float64, len(rows))
		want := j.values(c, rows)
		for i, answer := range answers {
			errs[i] = num.Distance(answer.Numbers[c], want[i])
		}
		a.Numbers = append(a.Numbers, Summarise(name, errs, j.limits[c]))
		if j.Labels == nil {
			a.Share = min(a.Share, explained(errs, want))
		}
	}

	if j.Labels == nil {
		return a
	}

	for _, label := range j.Labels {
		a.labels = append(a.labels, tally{label: label})
	}

	for i, at := range rows {
		t := &a.labels[j.Label[at]]
		t.rows++
		if answers[i].Label != j.Label[at] {
			t.differ++
			a.Differ++
		}
	}

	a.Share = 1 - float64(a.Differ)/float64(a.Rows)
	return a
}

// values returns the reference's values in some rows of number c of [Judge.Answered].
func (j *Judge) values(c int, rows []int) []float64 {
	out := make([]float64, len(rows))
	for i, at := range rows {
		out[i] = j.Shown(j.Original.Row(at))[c]
	}
	return out
}

// Summarise returns the statistics of errors, of which there is at least one.
func Summarise(name string, errs []float64, limit float64) NumberError {
	sorted := slices.Sorted(slices.Values(errs))
	n := len(sorted)
	e := NumberError{
		Name: name, Typical: sorted[n/2], P95: sorted[n-1-int(overMax*float64(n))],
		Largest: sorted[n-1], Limit: limit,
	}

	for _, v := range sorted {
		e.Over += num.Bit(v > limit)
	}

	return e
}

// explained returns the coefficient of determination, R2, of predictions of want that have the
// given errors. It is 1 if want is constant.
func explained(errs, want []float64) float64 {
	total := num.Variance(want)
	squares := 0.0
	if !(total > 0 && total < math.Inf(1)) {
		return 1
	}
	for _, e := range errs {
		squares += float64(e * e)
	}
	return max(-num.ErrorMax, 1-squares/float64(len(errs))/total)
}

// Excess returns the largest ratio of a measured error to its limit. The limits hold if it is at
// most 1.
func (a Agreement) Excess() float64 {
	return max(a.labelExcess(), a.NumberExcess())
}

func (a Agreement) labelExcess() float64 { return ratio(a.loss(), 1-a.agree+slack) }

// NumberExcess is [Agreement.Excess] for the numbers alone.
func (a Agreement) NumberExcess() (excess float64) {
	for _, n := range a.Numbers {
		excess = max(excess, ratio(n.P95, n.Limit))
	}
	return excess
}

// significance is the probability below which a miss of a limit is not attributed to chance.
const significance = 0.05

// Missed reports whether the rows miss a limit by more than chance explains.
func (a Agreement) Missed() bool {
	unlikely := func(k, n int, share float64) bool {
		return num.ChanceAtLeast(k, n, share) < significance
	}
	return unlikely(a.Differ, a.Rows, 1-a.agree) ||
		slices.ContainsFunc(a.labels, func(t tally) bool {
			return t.loss() > 0 && unlikely(t.differ, t.rows, labelFactor*(1-a.agree))
		}) ||
		slices.ContainsFunc(a.Numbers, func(n NumberError) bool {
			return unlikely(n.Over, a.Rows, overMax)
		})
}

// slack absorbs the rounding of 1 - agree.
const slack = 1e-9

func ratio(measured, limit float64) float64 {
	if measured == 0 {
		return 0
	}
	return measured / limit
}

// labelFactor is how many times the permitted share of changed labels a single label may lose. The
// overall share alone would accept a Brain that never answers a rare label.
const labelFactor = 10

// loss returns the smallest value of 1 - agree that the labels satisfy.
func (a Agreement) loss() float64 {
	return max(float64(a.Differ)/float64(max(1, a.Rows)), a.weakest().loss()/labelFactor)
}

// weakest returns the label that loses the largest share of its rows.
func (a Agreement) weakest() (worst tally) {
	for _, t := range a.labels {
		if t.loss() > worst.loss() {
			worst = t
		}
	}
	return worst
}

// loss returns the share of the rows that lose the label. A single row is no evidence.
func (t tally) loss() float64 {
	if t.differ < 2 {
		return 0
	}
	return float64(t.differ) / float64(t.rows)
}

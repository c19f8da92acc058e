package judge

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// reversedChance is the probability with which a model without any skill is refused as reversed.
const reversedChance = 0.005

// checkDirection refuses a model that ranks the table's targets backwards, by more than chance
// explains. If chance can explain it, or the author insists, it only warns.
func (j *Judge) checkDirection(o spec.Options) error {
	trends, err := j.trends(o.Export.Rising)
	if err != nil || len(trends) == 0 {
		return err
	}

	worst := slices.MinFunc(trends, func(a, b trend) int { return cmp.Compare(a.z, b.z) })
	// Each trend is another opportunity for a chance result.
	chance := float64(len(trends)) * math.Erfc(-worst.z/math.Sqrt2) / 2
	what := "the model ranks its targets backwards: " + worst.what

	switch {
	case chance >= 0.5:
	case o.AllowReversed:
		j.Warnings = append(j.Warnings, what)
	case chance >= reversedChance:
		j.Warnings = append(j.Warnings, what+"; chance can explain that on these rows, but "+worst.fix)
	default:
		return spec.Problem{What: what, Try: worst.fix + "; to import it as it is, pass --allow-reversed"}
	}
	return nil
}

// A trend measures whether some targets rise with the model's numbers.
type trend struct {
	// z is their rank correlation, in standard deviations of that of random numbers.
	z float64
	// what and fix describe a negative trend.
	what, fix string
}

// trends returns a trend for each number of a regression, or for each pair of classes. rising is
// [spec.Export.Rising].
func (j *Judge) trends(rising string) ([]trend, error) {
	rows := num.Sequence(j.Original.Rows)
	if rising != "" && j.Labels == nil {
		targets, err := j.table.Cells.Numbers(rising)
		if err != nil {
			return nil, spec.Problem{What: err.Error()}
		}
		return []trend{{
			z:    rankTrend(j.values(0, rows), targets),
			what: "its scores favour the rows with the worse outcomes",
			fix:  "name the classes in the order of training with --labels, and the worse one with --adverse",
		}}, nil
	}

	var trends []trend
	for c := range j.right.Cols {
		targets := make([]float64, len(rows))
		for i := range targets {
			targets[i] = j.right.Row(i)[c]
		}
		trends = append(trends, trend{
			z:    rankTrend(j.values(c, rows), targets),
			what: fmt.Sprintf("its predictions fall as %q rises", j.table.Labels[c]),
			fix:  "check the order of the columns, and the sign of the targets",
		})
	}

	if j.truth == nil || j.Ending.Least { // The numbers of clusters are arbitrary.
		return trends, nil
	}
	members := j.classMembers()
	relative := Probabilities(j.Original)
	for a := range members {
		for b := range a {
			if len(members[a]) > 1 && len(members[b]) > 1 {
				trends = append(trends, j.classTrend(a, b, members, relative))
			}
		}
	}
	return trends, nil
}

// classMembers returns the rows of each class. If one of two classes has none, it gets the rows
// with unknown targets, as when a model of 0 and 1 is given targets of 1 and 2.
func (j *Judge) classMembers() [][]int {
	members := make([][]int, len(j.Labels))
	var unknown []int
	for row, class := range j.truth {
		if class < 0 {
			unknown = append(unknown, row)
		} else {
			members[class] = append(members[class], row)
		}
	}

	for class := range members {
		if len(members) == 2 && members[class] == nil {
			members[class] = unknown
		}
	}
	return members
}

// classTrend measures whether the model prefers class a to b more in the rows of a than in those
// of b.
//
// Probabilities are compared relative to their sum, which orders the rows by the odds of a against
// b. Their plain difference also depends on the other classes: for a rare class it only mirrors the
// common one, and can rank a correct model backwards.
func (j *Judge) classTrend(a, b int, members [][]int, relative bool) trend {
	var preferences, targets []float64
	for i, row := range slices.Concat(members[a], members[b]) {
		numbers := j.Original.Row(row)
		preference := numbers[a] - numbers[b]
		if sum := numbers[a] + numbers[b]; relative && sum > 0 {
			preference /= sum
		}
		preferences = append(preferences, preference)
		targets = append(targets, float64(num.Bit(i < len(members[a]))))
	}

	t := trend{
		z:    rankTrend(preferences, targets),
		what: fmt.Sprintf("it takes %q and %q for each other", j.Labels[b], j.Labels[a]),
		fix:  "check the order of the columns, and that the targets are coded as in training",
	}
	if !namedClasses(j.Ending.Classes) {
		t.fix = "check the order of the columns, and list the classes in the order of training with " +
			"--labels"
	}
	return t
}

// rankTrend returns Spearman's correlation of x and y, divided by its standard deviation under
// random pairing. If y has two values, that is the statistic of the Mann-Whitney test. Pairs whose
// y is NaN are skipped.
func rankTrend(x, y []float64) float64 {
	var knownX, knownY []float64
	for i := range y {
		if !math.IsNaN(y[i]) {
			knownX = append(knownX, x[i])
			knownY = append(knownY, y[i])
		}
	}
	x, y = centredRanks(knownX), centredRanks(knownY)

	var xx, xy, yy float64
	for i := range x {
		xx += x[i] * x[i]
		xy += x[i] * y[i]
		yy += y[i] * y[i]
	}
	if xx == 0 || yy == 0 {
		return 0
	}
	return xy * math.Sqrt(float64(len(x)-1)/(xx*yy))
}

// centredRanks returns, for each value, the number of smaller values minus that of larger ones.
func centredRanks(values []float64) []float64 {
	sorted := slices.Sorted(slices.Values(values))
	ranks := make([]float64, len(values))
	for i, v := range values {
		smaller, _ := slices.BinarySearch(sorted, v)
		notLarger, _ := slices.BinarySearch(sorted, math.Nextafter(v, math.Inf(1)))
		ranks[i] = float64(smaller - (len(values) - notLarger))
	}
	return ranks
}

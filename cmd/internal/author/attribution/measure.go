package attribution

import (
	"cmp"
	"math"
	"slices"
)

// reasonsMax is the most reasons that a client names for a row.
const reasonsMax = 4

// An Agreement compares the effects with TreeSHAP on some rows.
type Agreement struct {
	Rows int `json:"rows"`
	// First is the share of them in which TreeSHAP's largest group has the largest effect, and
	// FirstTwo the share in which it has one of the two largest.
	First    float64 `json:"same_first"`
	FirstTwo float64 `json:"among_first_two"`
	// SameList is the share whose named reasons are TreeSHAP's largest adverse groups, in their order.
	// ShorterList is the share that lacks only the last of those.
	SameList    float64 `json:"same_list"`
	ShorterList float64 `json:"shorter_list"`
	// Places compares the first to the fourth reason.
	Places [reasonsMax]Place `json:"places"`
	// WrongSign is the share with a reason that is not adverse by TreeSHAP, and Unexplained the share
	// with no reason although TreeSHAP has one.
	WrongSign   float64 `json:"wrong_sign"`
	Unexplained float64 `json:"unexplained"`
	// LargestError is the largest difference between an effect and TreeSHAP.
	LargestError float64 `json:"largest_error"`
}

// A Place counts the rows that have a reason in one place of the list, and those for which TreeSHAP
// has the same one there.
type Place struct {
	Named int `json:"named"`
	Same  int `json:"same"`
}

// Agreement measures the 30 % of the rows with the highest scores, which stand for refused ones. A
// group is named as a reason if its effect exceeds the margin.
func (f *Forest) Agreement(rows [][]float64, margin float64) Agreement {
	effects := make([][]float64, len(rows))
	scores := make([]float64, len(rows))
	for i, row := range rows {
		effects[i], scores[i] = f.Effects(row)
	}

	a := Agreement{Rows: (3*len(rows) + 9) / 10}
	for _, i := range descending(scores)[:a.Rows] {
		a.count(effects[i], f.SHAP(rows[i]), margin)
	}

	for _, share := range []*float64{
		&a.First, &a.FirstTwo, &a.SameList, &a.ShorterList, &a.WrongSign, &a.Unexplained,
	} {
		*share /= float64(a.Rows)
	}
	return a
}

// count adds a row to an Agreement whose shares are still counts.
func (a *Agreement) count(effects, shap []float64, margin float64) {
	a.LargestError = max(a.LargestError, slices.Max(differences(effects, shap)))
	rank := slices.Index(descending(effects), descending(shap)[0])
	if rank == 0 {
		a.First++
	}
	if rank <= 1 {
		a.FirstTwo++
	}

	named := reasons(effects, margin)
	want := reasons(shap, 0)
	same := 0
	for place, g := range named {
		a.Places[place].Named++
		if place < len(want) && want[place] == g {
			a.Places[place].Same++
			same++
		}
	}

	switch {
	case slices.Equal(named, want):
		a.SameList++
	case len(named) == 0:
		a.Unexplained++
	case same == len(named):
		a.ShorterList++
	case slices.ContainsFunc(named, func(g int) bool { return shap[g] <= 0 }):
		a.WrongSign++
	}
}

// reasons returns the groups that a client names for some effects.
func reasons(effects []float64, margin float64) []int {
	margin = max(margin, roundoff(effects))
	groups := slices.DeleteFunc(descending(effects), func(g int) bool { return effects[g] <= margin })
	return groups[:min(len(groups), reasonsMax)]
}

// differences returns the distance between each effect and TreeSHAP, or 0 if it is roundoff.
func differences(effects, shap []float64) []float64 {
	out := make([]float64, len(effects))
	for g := range out {
		if d := math.Abs(effects[g] - shap[g]); d > roundoff(shap) {
			out[g] = d
		}
	}
	return out
}

// roundoff bounds the floating-point error of a row's effects.
func roundoff(effects []float64) float64 {
	return 0x1p-30 * max(slices.Max(effects), -slices.Min(effects))
}

// descending returns the indices of the values, from the largest value to the smallest.
func descending(values []float64) []int {
	order := make([]int, len(values))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(values[b], values[a]) })
	return order
}

// Speedup estimates how many times more plain answers an imitator needs than answers with effects.
//
// It fits boosted stumps to the effects of 100 rows, each group on its own columns, and finds the
// number of plain scores with which they predict other rows as well. The result is the geometric
// mean of four trials, and at most 16.
func (f *Forest) Speedup(rows [][]float64) float64 {
	const asked, trials, pool, tested, halfOctaves = 100, 4, 2000, 500, 8
	rows = f.extend(rows, len(rows)+pool+tested)[len(rows):]
	// The last of the targets is the score, which depends on all elements.
	targets, elements := make([][]float64, f.Groups+1), make([][]int, f.Groups+1)
	for _, row := range rows {
		effects, sum := f.Effects(row)
		for g, v := range append(effects, sum) {
			targets[g] = append(targets[g], v)
		}
	}
	for i, c := range f.Columns {
		if g := f.GroupOf[c]; g >= 0 {
			elements[g], elements[f.Groups] = append(elements[g], i), append(elements[f.Groups], i)
		}
	}
	loss := func(first, n, fromGroup, toGroup int) (sum float64) {
		errs := slices.Clone(targets[f.Groups][pool:])
		for g := fromGroup; g < toGroup; g++ {
			add(errs, -1, imitate(rows[first:][:n], targets[g][first:][:n], elements[g], rows[pool:]))
		}
		for _, e := range errs {
			sum += float64(e * e)
		}
		return sum
	}
	total := 0.0
	for trial := range trials {
		goal, k := loss(trial*asked, asked, 0, f.Groups), 0.0
		for k < halfOctaves && loss(trial*asked, int(asked*math.Exp2(k/2)), f.Groups, f.Groups+1) > goal {
			k++
		}
		total += k / 2
	}
	return math.Exp2(total / trials)
}

// imitate fits boosted stumps on some elements of the rows, and returns their predictions for other
// rows. A missing value is below all numbers.
func imitate(rows [][]float64, targets []float64, elements []int, others [][]float64) []float64 {
	const rounds, rate = 150, 0.3
	residuals, out := slices.Clone(targets), make([]float64, len(others))
	values, orders := make([][]float64, len(elements)), make([][]int, len(elements))
	for k, e := range elements {
		for _, row := range rows {
			values[k] = append(values[k], row[e])
		}
		orders[k] = descending(values[k])
	}
	for range rounds {
		var total, best, threshold, high, low float64
		for _, r := range residuals {
			total += r
		}
		element := 0
		for k, order := range orders {
			sum, v := 0.0, values[k]
			for i, at := range order {
				sum += residuals[at]
				above, below := sum/float64(i+2), (total-sum)/float64(len(rows)-i)
				gain := float64(above*sum) + float64(below*(total-sum))
				if gain > best && (i+1 == len(rows) || cmp.Less(v[order[i+1]], v[at])) {
					best, element, threshold, high, low = gain, elements[k], v[at], rate*above, rate*below
				}
			}
		}
		stump := func(row []float64) float64 {
			if cmp.Less(row[element], threshold) {
				return low
			}
			return high
		}
		for i, row := range rows {
			residuals[i] -= stump(row)
		}
		for i, row := range others {
			out[i] += stump(row)
		}
	}
	return out
}

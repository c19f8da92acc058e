package attribution

import (
	"cmp"
	"math"
	"slices"
)

// An Agreement compares the effects with TreeSHAP on some rows.
type Agreement struct {
	Rows int `json:"rows"`
	// First is the share of them in which TreeSHAP's largest group has the largest effect, and
	// FirstTwo the share in which it has one of the two largest.
	First    float64 `json:"same_first"`
	FirstTwo float64 `json:"among_first_two"`
}

// Agreement measures the 30 % of the rows with the highest scores, which stand for refused ones.
func (f *Forest) Agreement(rows [][]float64) Agreement {
	effects, scores := make([][]float64, len(rows)), make([]float64, len(rows))
	for i, row := range rows {
		effects[i], scores[i] = f.Effects(row)
	}
	n, ranks := (3*len(rows)+9)/10, make([]float64, f.Groups+1)
	for _, i := range descending(scores)[:n] {
		ranks[slices.Index(descending(effects[i]), descending(f.SHAP(rows[i]))[0])]++
	}
	return Agreement{n, ranks[0] / float64(n), (ranks[0] + ranks[1]) / float64(n)}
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

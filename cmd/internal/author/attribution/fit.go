package attribution

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/internal/learn"
)

const (
	// Fit takes up to samplesMax rows, and fewer if they would visit more than visitsMax nodes.
	samplesMin, samplesMax, visitsMax = 256, 8000, 100_000_000
	// Each pass moves a leaf by its rows' residuals, divided by their number plus damping.
	passes, damping = 6, 8
	// The error of the fit bounds this percentage of the effects' errors.
	errorPercentile = 99
)

// Fit sets the effects of the leaves, and their error.
//
// It begins by crediting each step of a path to the group of its column. It then fits the sums of
// the effects to TreeSHAP by least squares, one tree at a time, on the rows and on mixtures of
// them. So a tree can make up for the tests that another has off the row's path. A correction sums
// to zero over the groups that its tree tests, which keeps the sum of the effects exact. The error
// is measured on further mixtures.
func (f *Forest) Fit(ctx context.Context, rows [][]float64) error {
	nodes, used := 1, make([][]int, len(f.Trees))
	for i, t := range f.Trees {
		t.setMeans()
		nodes, used[i] = nodes+len(t), f.creditPaths(t)
	}

	samples := min(max(visitsMax/nodes, samplesMin), samplesMax)
	rows = f.extend(rows, samples+max(samples/4, samplesMin))
	unseen := rows[samples:]
	rows = rows[:samples]

	residuals, leaves := make([][]float64, len(rows)), make([][]int32, len(f.Trees))
	for r, row := range rows {
		if err := ctx.Err(); err != nil {
			return err
		}
		residuals[r] = f.SHAP(row)
		for i, t := range f.Trees {
			leaves[i] = append(leaves[i], int32(t.leaf(row)))
			add(residuals[r], -1, t[leaves[i][r]].Effects)
		}
	}
	for range passes {
		for i, t := range f.Trees {
			t.correct(used[i], leaves[i], residuals)
		}
	}
	return f.measureFit(ctx, unseen)
}

// measureFit sets the error of the fit from rows that had no part in it.
func (f *Forest) measureFit(ctx context.Context, rows [][]float64) error {
	errs := make([][]float64, f.Groups)
	for _, row := range rows {
		if err := ctx.Err(); err != nil {
			return err
		}
		effects, _ := f.Effects(row)
		for g, e := range differences(effects, f.SHAP(row)) {
			errs[g] = append(errs[g], e)
		}
	}

	// The error is public. The groups share the largest, so that it does not rank them.
	f.FitError = 0
	for _, own := range errs {
		slices.Sort(own)
		f.FitError = max(f.FitError, own[len(own)*errorPercentile/100])
	}
	return nil
}

func add(to []float64, factor float64, values []float64) {
	for i, v := range values {
		to[i] += float64(factor * v)
	}
}

// Weigh sets the covers of the trees that record none, and returns the groups that those test.
// A leaf's cover becomes prior plus the number of rows that reach it.
func (f *Forest) Weigh(rows [][]float64, prior float64) (groups []int) {
	for _, t := range f.Trees {
		if t.hasCovers() {
			continue
		}
		for i := range t {
			t[i].Cover = prior
			if t[i].Test != nil {
				groups = append(groups, f.GroupOf[t[i].Column])
			}
		}
		for _, row := range rows {
			t[t.leaf(row)].Cover++
		}
	}

	slices.Sort(groups)
	return slices.Compact(groups)
}

// hasCovers reports whether a tree records covers. Exporters that know none give all leaves 0 or 1.
func (t Tree) hasCovers() bool {
	last := t[len(t)-1].Cover
	return last != 0 && last != 1 ||
		slices.ContainsFunc(t, func(n Node) bool { return n.Test == nil && n.Cover != last })
}

// setMeans sets the covers and values of the branches.
func (t Tree) setMeans() {
	for i := range slices.Backward(t) {
		if n := &t[i]; n.Test != nil {
			no, yes := &t[i+1], &t[n.Yes]
			n.Cover = no.Cover + yes.Cover
			n.Value = (float64(no.Cover*no.Value) + float64(yes.Cover*yes.Value)) / n.Cover
		} else {
			n.Cover = max(n.Cover, 1e-9)
		}
	}
}

// creditPaths sets the first effects of a tree, and returns the groups that it tests.
func (f *Forest) creditPaths(t Tree) (groups []int) {
	t[0].Effects = make([]float64, f.Groups)
	for i := range t {
		if n := &t[i]; n.Test != nil {
			groups = append(groups, f.GroupOf[n.Column])
			for _, child := range []*Node{&t[i+1], &t[n.Yes]} {
				child.Effects = slices.Clone(n.Effects)
				child.Effects[f.GroupOf[n.Column]] += child.Value - n.Value
			}
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// correct moves a part of the residuals into the leaves that their rows reach.
func (t Tree) correct(groups []int, leaves []int32, residuals [][]float64) {
	n := len(groups)
	steps, counts := make([]float64, n*len(t)), make([]float64, len(t))
	for r, at := range leaves {
		counts[at]++
		for k, g := range groups {
			steps[int(at)*n+k] += residuals[r][g]
		}
	}
	for at := range t {
		step, mean := steps[at*n:][:n], 0.0
		for _, v := range step {
			mean += v / float64(n)
		}
		for k, g := range groups {
			step[k] = (step[k] - mean) / (counts[at] + damping)
			t[at].Effects[g] += step[k]
		}
	}
	for r, at := range leaves {
		for k, g := range groups {
			residuals[r][g] -= steps[int(at)*n+k]
		}
	}
}

// extend returns n rows: the given ones, and then copies in which a third of the columns come from
// other rows.
func (f *Forest) extend(rows [][]float64, n int) [][]float64 {
	random := learn.NewRandom(1)
	below := func(n int) int { return int(random.Float64() * float64(n)) }
	out, from := slices.Clone(rows[:min(n, len(rows))]), make([]int, len(f.GroupOf))
	for len(out) < n {
		base, row := below(len(rows)), make([]float64, len(f.Columns))
		for c := range from {
			if from[c] = base; below(3) == 0 {
				from[c] = below(len(rows))
			}
		}
		for i, c := range f.Columns {
			row[i] = rows[from[c]][i]
		}
		out = append(out, row)
	}
	return out
}

// Effects returns the effect of each group on a row's score, and their sum.
func (f *Forest) Effects(row []float64) (effects []float64, sum float64) {
	effects = make([]float64, f.Groups)
	for _, t := range f.Trees {
		leaf := &t[t.leaf(row)]
		add(effects, 1, leaf.Effects)
		sum += leaf.Value - t[0].Value
	}
	return effects, sum
}

package reasons

import (
	"math"
	"math/bits"
	"math/rand/v2" //nolint:depguard // a fixed seed makes explanations repeatable
	"slices"
)

// A Game returns the score of a request that keeps only some features, or NaN if there is none.
type Game func(kept []bool) (float64, error)

// A Value is a feature's mean effect on the score, and the standard error of that estimate.
type Value struct {
	Effect, Error float64

	weight, squares float64
}

// add includes an observation, by Welford's method, unless it is NaN.
func (v *Value) add(x, weight float64) {
	if math.IsNaN(x) {
		return
	}
	v.weight += weight
	delta := x - v.Effect
	v.Effect += delta * weight / v.weight
	v.squares += weight * delta * (x - v.Effect)
}

// Known reports whether any two scores differed in this feature alone.
func (v *Value) Known() bool { return v.weight > 0 }

// Calls returns the number of scores that [Shapley] needs, and whether its values are exact.
func Calls(features, budget int) (calls int, exact bool) {
	if features < bits.Len(uint(budget)) {
		return 1 << features, true
	}
	pair := 2 * (features + 1)
	return max(2, budget/pair) * pair, false
}

// Shapley returns the Shapley values of n features, with about budget calls of the game. Unless a
// score is NaN, they add up to the score with all features less that with none.
func Shapley(game Game, n, budget int) ([]Value, error) {
	calls, exact := Calls(n, budget)
	if exact {
		return enumerate(game, n)
	}
	// Each order is paired with its reverse, which is exact for interactions of two features.
	values, random := make([]Value, n), rand.New(rand.NewPCG(1, 2)) //nolint:gosec // see the import
	for range calls / (2 * (n + 1)) {
		order, pair := random.Perm(n), make([]Value, n)
		for range 2 {
			if err := walk(game, order, pair); err != nil {
				return nil, err
			}
			slices.Reverse(order)
		}
		for i, v := range pair {
			if v.Known() {
				values[i].add(v.Effect, 1)
			}
		}
	}
	for i, v := range values {
		values[i].Error = math.Sqrt(max(v.squares, 0) / max(v.weight*(v.weight-1), 1))
	}
	return values, nil
}

// walk adds the features in an order, and records the effect of each.
func walk(game Game, order []int, values []Value) error {
	kept := make([]bool, len(order))
	before, err := game(kept)
	for i := 0; i < len(order) && err == nil; i++ {
		var after float64
		kept[order[i]] = true
		after, err = game(kept)
		values[order[i]].add(after-before, 1)
		before = after
	}
	return err
}

// enumerate scores every subset. The subsets of each size have the same total weight.
func enumerate(game Game, n int) (values []Value, err error) {
	weights := []float64{0, 1}
	for size := 1; size < n; size++ {
		weights = append(weights, weights[size]*float64(size)/float64(n-size))
	}
	values = make([]Value, n)
	scores, kept := make([]float64, 1<<n), make([]bool, n)
	for set := range scores {
		for i := range kept {
			kept[i] = set>>i&1 == 1
		}
		if scores[set], err = game(kept); err != nil {
			return nil, err
		}
		for i, in := range kept {
			if in {
				values[i].add(scores[set]-scores[set&^(1<<i)], weights[bits.OnesCount(uint(set))])
			}
		}
	}
	return values, nil
}

package libraries

import (
	"cmp"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/library"
)

const (
	// passagesRanked is the number of top passages that vote for rows. The first passagesWeighed of
	// them take precedence over the rest.
	passagesRanked, passagesWeighed = 64, 10
	// wordsWeighed is how many of the best passages by words alone count too. One of them may quote
	// the question, which only its text shows.
	wordsWeighed = 5
)

// RowsOf chooses the rows to fetch: those with the most top passages, weighted by rank. It always
// returns the same number of rows, even if fewer would suffice or the collection has fewer. words
// is nil if the library has no lexicon.
func RowsOf(scores, words []int32, index *library.Index, rows int) []int {
	weights := make([]float64, rows)
	var order []int
	weigh := func(best []int, votes func(passage int) int32) {
		for i, passage := range best {
			row := index.Row(passage)
			if !slices.Contains(order, row) {
				order = append(order, row)
			}
			if i < passagesWeighed {
				weights[row] += float64(votes(passage)) / float64(i+1)
			}
		}
	}
	weigh(BestScores(scores, passagesRanked), func(int) int32 { return 1 })
	count := served.RowsOfCall
	if words != nil {
		// A passage without any of the words only fills the list, and has no vote.
		weigh(BestScores(words, wordsWeighed), func(p int) int32 { return min(words[p], 1) })
		count += served.RowsOfCall
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(weights[b], weights[a]) })
	for len(order) < count {
		order = append(order, len(order)%rows)
	}
	return order[:count]
}

// BestScores returns the indices of the highest scores, highest first, breaking ties by the lower
// index.
//
// The fetch is sent when this function returns, and an author controls which questions get which
// scores. Its running time must therefore not depend on them: it makes a fixed number of passes
// over all scores, and no pass branches on a score.
func BestScores(scores []int32, most int) []int {
	most = min(most, len(scores))
	least := math.MinInt32 // the highest number that enough scores reach
	for bit := int64(1) << 31; bit > 0; bit >>= 1 {
		if higher := int64(least) + bit; reached(scores, higher) >= most {
			least = int(higher)
		}
	}
	best := gather(scores, most, int64(least)+1, math.MaxInt32)
	best = append(best, gather(scores, most-len(best), int64(least), int64(least))...)
	slices.SortStableFunc(best, func(a, b int) int { return cmp.Compare(scores[b], scores[a]) })
	return best
}

// reached counts the scores at or above a threshold.
func reached(scores []int32, least int64) int {
	below := int64(0)
	for _, score := range scores {
		below -= (int64(score) - least) >> 63
	}
	return len(scores) - int(below)
}

// gather returns the indices of the first scores between low and high, up to a limit.
func gather(scores []int32, most int, low, high int64) []int {
	found, count := make([]int, most+1), 0
	for i, score := range scores {
		found[count] = i
		outside := ((int64(score) - low) | (high - int64(score)) | int64(most-1-count)) >> 63
		count += 1 + int(outside)
	}
	return found[:count]
}

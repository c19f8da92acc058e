package embed

import (
	"cmp"
	"math"
	"slices"
)

const (
	// saturation and byLength are the usual constants of BM25: how fast a word that comes again
	// stops counting, and how much a long passage loses.
	saturation, byLength = 1.2, 0.75
	// wordsInRank is how much all words of the question together add to an equal meaning.
	wordsInRank = 1.5
)

// Rank returns the indices of the passages, with the best answer to the question first. It combines
// semantic similarity with BM25 over all words. Ties stay in their original order.
func Rank(question string, passages []string) []int {
	scores, asked := wordScores(question, passages), meaning(question)
	order := make([]int, len(passages))
	for i, passage := range passages {
		order[i] = i
		var near float64
		for j, n := range meaning(passage) {
			near += float64(n) * float64(asked[j])
		}
		scores[i] = wordsInRank*scores[i] + math.Ldexp(near, -2*unitBits)
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(scores[b], scores[a]) })
	return order
}

// wordScores returns for each passage how much of the question's words it has: 0 to 1.
func wordScores(question string, passages []string) []float64 {
	weights, all := map[string]float64{}, 0.0
	var asked []string
	for _, t := range terms(question) {
		if weights[t.text] == 0 {
			asked = append(asked, t.text)
			weights[t.text] = float64(t.rarity)
			all += float64(t.rarity)
		}
	}
	times := make([]map[string]float64, len(passages))
	lengths, total := make([]float64, len(passages)), 1.0
	for i, passage := range passages {
		times[i] = map[string]float64{}
		for _, t := range terms(passage) {
			lengths[i]++
			if weights[t.text] > 0 {
				times[i][t.text]++
			}
		}
		total += lengths[i]
	}
	scores := make([]float64, len(passages))
	for i := range passages {
		longer := 1 - byLength + byLength*lengths[i]*float64(len(passages))/total
		for _, text := range asked {
			n := times[i][text]
			scores[i] += weights[text] / all * n / (n + saturation*longer)
		}
	}
	return scores
}

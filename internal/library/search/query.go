package search

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
)

// The weights of the ranking. library/DESIGN.md says on which questions they were tuned.
const (
	// pairsWeight, quotationWeight and coverageWeight are relative to the cosine.
	pairsWeight, quotationWeight, coverageWeight = 0.3, 0.8, 0.5
	// functionWeight scales the rarity of function words.
	functionWeight = 0.1
	// unknownWeight scales the rarity of words that the library lacks, such as the user's own paths in
	// a pasted message.
	unknownWeight = 0.5
	// bigramSize is the number of words that a pair of characters counts for in a quotation.
	bigramSize = 0.4
)

// matchedMax bounds the words that are reported for a passage.
const matchedMax = 12

// Query is a question, weighted by a lexicon.
type Query struct {
	lexicon *Lexicon
	// unit is the score of a search for a cosine of 1.
	unit int32
	tuning
	// known is the factor from a share of the terms' weights to [Hit.Coverage].
	known float64
	// terms are the different terms of the question, and index finds them by their keys.
	terms []queryTerm
	index map[uint32]int
	// pairs are the weights of adjacent terms, by their indices. They add up to at most 1.
	pairs map[[2]int]float64
}

type queryTerm struct {
	// entry is the index in the lexicon, or -1.
	entry int
	// weight is the term's share of the question's inverse document frequency.
	weight float64
	// rarity is relative to that of a term which one passage has.
	rarity float64
	// size is 1 for a word, and less for a pair of characters.
	size float64
	// telling is false for function words.
	telling bool
}

// Query weighs the terms of a question. Its time depends on the question.
func (x *Lexicon) Query(question string, s Scale) *Query {
	q := &Query{
		lexicon: x, unit: s.Unit, tuning: s.spaced, index: map[uint32]int{}, pairs: map[[2]int]float64{},
	}
	if strings.ContainsFunc(question, unspaced) {
		q.tuning = s.unspaced
	}
	var order []int
	total, unknown := 0.0, 0.0
	for t := range terms(question) {
		i, seen := q.index[t.key]
		if !seen {
			i = len(q.terms)
			q.index[t.key] = i
			q.terms = append(q.terms, x.weigh(t.key, question[t.start:t.end]))
			if q.terms[i].entry < 0 {
				unknown += q.terms[i].weight
			} else {
				total += q.terms[i].weight
			}
		}
		order = append(order, i)
	}
	// A question of common words alone does not reach the score of one rare word.
	full := max(total+unknown, x.rarity(1))
	total = max(total+unknownWeight*unknown, x.rarity(1))
	q.known = total / full
	for i := range q.terms {
		q.terms[i].weight /= total
	}
	sum := 0.0
	for i := 1; i < len(order); i++ {
		if pair := [2]int{order[i-1], order[i]}; q.pairs[pair] == 0 {
			q.pairs[pair] = (q.terms[pair[0]].weight + q.terms[pair[1]].weight) / 2
			sum += q.pairs[pair]
		}
	}
	for pair := range q.pairs {
		q.pairs[pair] /= max(sum, 1)
	}
	return q
}

func (x *Lexicon) weigh(key uint32, word string) queryTerm {
	t := queryTerm{entry: -1, weight: x.rarity(1), telling: !isFunctionWord(word)}
	if i, found := x.find(key); found {
		t.entry, t.weight = i, x.rarity(x.entries[i].count)
	}
	if !t.telling {
		t.weight *= functionWeight
	}
	t.rarity, t.size = t.weight/x.rarity(1), 1
	if strings.ContainsFunc(word, unspaced) {
		t.size = bigramSize
	}
	return t
}

// rarity returns BM25's inverse document frequency of a term that count passages have.
func (x *Lexicon) rarity(count uint32) float64 {
	return math.Log(float64(max(x.passages, 1)+1) / (float64(count) + 0.5))
}

// Shortlist holds the word scores of all passages. In its zero value they are all 0.
type Shortlist struct{ words []int32 }

// shortlistShift scales a search's scores down, which leaves room for the word scores.
const shortlistShift = 2

// Shortlist scores all passages by the lexicon's postings. Apart from a step for each term, the
// work is the same for all questions.
func (q *Query) Shortlist() Shortlist {
	weights := make([]int32, len(q.lexicon.entries))
	clear(weights) // Otherwise the question would decide which pages the kernel has to map.
	for _, t := range q.terms {
		if t.entry >= 0 {
			weights[t.entry] = int32(t.weight * q.words * float64(q.unit>>shortlistShift) / 16)
		}
	}
	return Shortlist{q.lexicon.scores(weights)}
}

// Words returns the word scores alone. The caller must not change them.
func (s Shortlist) Words() []int32 { return s.words }

// Combine adds the word scores to those of a search, in the same steps for all values.
func (s Shortlist) Combine(meaning []int32) []int32 {
	scores := make([]int32, len(meaning))
	copy(scores, s.words)
	for i, score := range meaning {
		scores[i] += score >> shortlistShift
	}
	return scores
}

// Candidate is a passage to rank.
type Candidate struct {
	Text string
	// Meaning is the passage's score in a search.
	Meaning int32
}

// Hit is a ranked passage.
type Hit struct {
	// Candidate is the index in the argument of [Query.Rank].
	Candidate int
	// Score is from 0 to 1.
	Score float64
	// Cosine compares the meanings, and Coverage is the share of the question's words that the passage
	// has, weighted by their rarity. Both are from 0 to 1.
	Cosine, Coverage float64
}

// Rank scores candidates by their cosine, by BM25, and by how much of the question they quote. The
// best is first; ties keep their order.
func (q *Query) Rank(candidates []Candidate) []Hit {
	hits := make([]Hit, len(candidates))
	for c, candidate := range candidates {
		h := Hit{Candidate: c, Cosine: min(max(float64(candidate.Meaning)/float64(q.unit), 0), 1)}
		m := q.match(candidate.Text)
		words := 0.0
		for _, i := range slices.Sorted(maps.Keys(m.times)) {
			words += q.terms[i].weight * q.lexicon.saturation(m.times[i], m.length)
			h.Coverage += q.terms[i].weight * q.known
		}
		h.Score = (h.Cosine + q.words*words + pairsWeight*m.pairs + quotationWeight*m.quotation) /
			(1 + q.words + pairsWeight + quotationWeight)
		hits[c] = h
	}
	slices.SortStableFunc(hits, func(a, b Hit) int { return cmp.Compare(b.Score, a.Score) })
	return hits
}

// overlap counts the terms that a passage shares with a question.
type overlap struct {
	// length counts all terms of the passage, and times those of the question, by their indices.
	length int
	times  map[int]int
	// pairs is the weight of the question's adjacent terms that are adjacent in the passage too.
	pairs float64
	// quotation rates the best run of such pairs from 0 to 1. Three words count for nothing. Five
	// give a 1 if together they are as rare as a word that one passage has.
	quotation float64
}

func (q *Query) match(text string) overlap {
	m, paired := overlap{times: map[int]int{}}, map[[2]int]bool{}
	previous, size, rarity := -1, 0.0, 0.0
	for t := range terms(text) {
		m.length++
		i, asked := q.index[t.key]
		if !asked {
			previous = -1
			continue
		}
		m.times[i]++
		pair := [2]int{previous, i}
		weight, adjacent := q.pairs[pair]
		switch {
		case !adjacent:
			size, rarity = 0, 0
		case !paired[pair]:
			paired[pair] = true
			m.pairs += weight
		}
		previous, size, rarity = i, size+q.terms[i].size, rarity+q.terms[i].rarity
		m.quotation = max(m.quotation, min((size-3)/2, 1)*min(rarity, 1))
	}
	return m
}

// Matched returns the words of a text that the question has, as the text writes them, the rarest
// first. Overlapping pairs of characters are joined, and function words are omitted.
func (q *Query) Matched(text string) []string {
	type match struct {
		start, end int
		weight     float64
	}
	var matches []match
	for t := range terms(text) {
		i, asked := q.index[t.key]
		switch last := len(matches) - 1; {
		case !asked || !q.terms[i].telling:
		case last >= 0 && matches[last].end > t.start:
			matches[last].end = t.end
			matches[last].weight += q.terms[i].weight
		default:
			matches = append(matches, match{t.start, t.end, q.terms[i].weight})
		}
	}
	slices.SortStableFunc(matches, func(a, b match) int { return cmp.Compare(b.weight, a.weight) })
	var words []string
	for _, m := range matches {
		word := text[m.start:m.end]
		same := func(other string) bool { return strings.EqualFold(other, word) }
		if len(words) < matchedMax && !slices.ContainsFunc(words, same) {
			words = append(words, word)
		}
	}
	return words
}

// Fits reports whether one of the hits seems to answer the question: its cosine and the words that
// it shares with the question reach a threshold together.
func (q *Query) Fits(hits []Hit) bool {
	return slices.ContainsFunc(hits, func(h Hit) bool {
		return h.Cosine+coverageWeight*h.Coverage >= q.threshold
	})
}

package build_test

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// bm25 is the baseline for search quality: Lucene's BM25 with k1 = 1.2 and b = 0.75, over
// lower-case words and over bigrams of Chinese and Japanese characters. It shares no code with the
// search that it is compared with.
type bm25 struct {
	pattern *regexp.Regexp
	// counts has the terms of each passage, and passages the number of passages with each term.
	counts   []map[string]float64
	passages map[string]float64
	lengths  []float64
	average  float64
}

func newBM25(texts []string) *bm25 {
	const cjk = `\p{Han}\p{Hiragana}\p{Katakana}ー`
	x := &bm25{
		pattern:  regexp.MustCompile(`([` + cjk + `]+)|[\p{Latin}\p{Greek}\p{Cyrillic}\p{Hangul}\d]+`),
		passages: map[string]float64{},
	}
	for _, text := range texts {
		terms, counts := x.terms(text), map[string]float64{}
		for _, term := range terms {
			if counts[term]++; counts[term] == 1 {
				x.passages[term]++
			}
		}
		x.counts, x.lengths = append(x.counts, counts), append(x.lengths, float64(len(terms)))
		x.average += float64(len(terms)) / float64(len(texts))
	}
	return x
}

func (x *bm25) terms(text string) (terms []string) {
	for _, match := range x.pattern.FindAllStringSubmatch(strings.ToLower(text), -1) {
		run := []rune(match[1])
		if len(run) < 2 {
			terms = append(terms, match[0])
		}
		for i := 2; i <= len(run); i++ {
			terms = append(terms, string(run[i-2:i]))
		}
	}
	return terms
}

func (x *bm25) scores(question string) []float64 {
	const k1, b = 1.2, 0.75
	scores := make([]float64, len(x.counts))
	for _, term := range x.terms(question) {
		n := x.passages[term]
		idf := math.Log(1 + (float64(len(scores))-n+0.5)/(n+0.5))
		for i, counts := range x.counts {
			scores[i] += idf * counts[term] / (counts[term] + k1*(1-b+b*x.lengths[i]/x.average))
		}
	}
	return scores
}

// TestBM25 compares with the scores of the Python package bm25s, method "lucene".
func TestBM25(t *testing.T) {
	x := newBM25([]string{"The cat sat.", "A cat, a CAT and a dog", "猫を飼う", "dog"})
	if got := x.terms("apt で 削除する"); !slices.Equal(got, []string{"apt", "で", "削除", "除す", "する"}) {
		t.Errorf("terms %q", got)
	}
	for i, want := range []float64{0.334623, 0.561716, 0.581228, 0.445140} {
		if got := x.scores("cat dog 飼う")[i]; math.Abs(got-want) > 1e-5 {
			t.Errorf("passage %d: %.6f, want %.6f", i, got, want)
		}
	}
}

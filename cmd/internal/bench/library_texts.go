package bench

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"

	"github.com/cerberus-host/cerberus/library"
)

const (
	// textsSeed is that of all made-up texts, and of the questions about them.
	textsSeed = 18
	// passageBytes is how long a made-up passage is, about.
	passageBytes = 1000
	// documentPassages are in one document, topicDocuments about one topic.
	documentPassages, topicDocuments = 10, 20
	// documentWords are what the passages of a document are made of, topicWords those of a topic.
	documentWords, topicWords = 400, 300
	// questionWords are in a question. They have at least longWord letters.
	questionWords, longWord = 8, 5
	// vocabulary is how many words there are at all.
	vocabulary = 1 << 20
)

// drawn returns numbers that are the same in every run.
func drawn(seed, which uint64) *rand.Rand {
	return rand.New(rand.NewPCG(seed, which)) //nolint:gosec // they are to be the same
}

// document makes up the passages of one document. It has some words of its own choice, and of those
// some that all documents of its topic like: so passages have near neighbours and farther ones. The
// others follow Zipf's law.
func document(number int) []library.Passage {
	r := drawn(textsSeed, uint64(number))
	common, ofTopic := rand.NewZipf(r, 1.2, 4, vocabulary-1), rand.NewZipf(r, 1.2, 8, topicWords-1)
	words := make([]string, documentWords)
	for i := range words {
		rank := common.Uint64()
		if i%4 == 0 {
			rank = preferred(number/topicDocuments, ofTopic.Uint64())
		}
		words[i] = word(rank)
	}
	passages := make([]library.Passage, documentPassages)
	for i := range passages {
		text := make([]byte, 0, passageBytes+2*longWord)
		for len(text) < passageBytes {
			text = append(append(text, words[r.IntN(len(words))]...), ' ')
		}
		passages[i] = library.Passage{
			Title: strings.Join(words[:3], " "), Source: fmt.Sprintf("%d.txt", number),
			Place: fmt.Sprint(i + 1), Text: string(text[:len(text)-1]),
		}
	}
	return passages
}

// preferred returns the rank of a word of a topic: none of the most frequent, and rather a frequent
// one than a rare one.
func preferred(topic int, which uint64) uint64 {
	const least, most = 100, 1 << 15
	r := drawn(uint64(topic), which)
	return uint64(least * math.Pow(most/least, r.Float64()))
}

// word returns the word of a rank, the shorter the more frequent it is. No two have the same.
func word(rank uint64) string {
	const first, second, last = "bdfghjklmprtvwz", "aeiou", "nmktr"
	var b []byte
	for left := rank + 1; left > 0; left /= uint64(len(first) * len(second)) {
		left--
		b = append(b, first[left%uint64(len(first))],
			second[left/uint64(len(first))%uint64(len(second))])
	}
	return string(append(b, last[rank%uint64(len(last))]))
}

// askAbout makes up a question: words of one of the passages.
func askAbout(r *rand.Rand, passages int) string {
	chosen := r.IntN(passages)
	words := strings.Fields(document(chosen / documentPassages)[chosen%documentPassages].Text)
	var asked []string
	for _, i := range r.Perm(len(words)) {
		if len(words[i]) >= longWord && len(asked) < questionWords {
			asked = append(asked, words[i])
		}
	}
	return strings.Join(asked, " ")
}

package bench_test

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/embed"
	"github.com/cerberus-host/cerberus/plugins"
)

// BenchmarkLibrary measures encrypted questions to a library of synthetic passages. It uses the
// sentence encoder whose module CERBERUS_ENCODER names, or else the built-in embedding.
func BenchmarkLibrary(b *testing.B) {
	for _, count := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint("passages=", count), func(b *testing.B) {
			var passages []library.Passage
			for i := 0; len(passages) < count; i++ {
				passages = append(passages, document(i)...)
			}

			n := startNode(b, "--setup-dir=", largeMemory)
			header := publishLibrary(b, n, passages)
			l, err := n.newClient(b).Library(b.Context(), "bench", client.LibraryOptions{NoDownload: true})
			check(b, err)

			random := rand.New(rand.NewPCG(1, 1))
			ask := func() {
				words := strings.Fields(passages[random.IntN(count)].Text)
				found, err := l.Ask(b.Context(), strings.Join(words[:8], " "))
				check(b, err)
				if len(found.Passages) == 0 || found.RowsRefused > 0 {
					b.Fatalf("%d passages, and %d refused rows", len(found.Passages), found.RowsRefused)
				}
			}

			// The first question downloads the hints and the encoder.
			ask()
			n.measure(b, ask)

			var onceBytes int64
			for _, blob := range header.Blobs()[len(header.Vectors)+len(header.Texts):] {
				onceBytes += blob.Bytes
			}
			tableBytes := header.SearchShape().TableBytes() + header.FetchShape().TableBytes()
			b.ReportMetric(float64(onceBytes)/1e6, "once-MB")
			b.ReportMetric(float64(tableBytes)/1e6, "tables-MB")
		})
	}
}

func publishLibrary(b *testing.B, n *node, passages []library.Passage) *library.Header {
	b.Helper()
	options := library.Options{Name: "bench"}
	if path := os.Getenv("CERBERUS_ENCODER"); path != "" {
		brain, err := plugins.ReadBrain(path)
		check(b, err)
		options.Encoder = &library.Encoder{
			Module: brain.Module, Model: brain.Model, Vectors: syntheticVectors,
		}
	}

	collection, err := library.Build(b.Context(), passages, options)
	check(b, err)

	var file bytes.Buffer
	_, err = collection.WriteTo(&file)
	check(b, err)
	check(b, os.WriteFile(filepath.Join(n.dir, "bench.library"), file.Bytes(), 0o600))

	n.cerberus(b, "library", "publish", "bench.library")
	return collection.Header
}

// syntheticVectors repeats the built-in embedding to the size and length of MiniLM's vectors. Real
// ones would take hours.
func syntheticVectors(_ context.Context, texts []string) ([][]int16, error) {
	const dimensions = 384
	vectors := make([][]int16, len(texts))

	for t, text := range texts {
		numbers := embed.Passage(text)
		number := func(i int) float64 { return float64(numbers[i%len(numbers)]) }

		norm := 1.0
		for i := range dimensions {
			norm = math.Hypot(norm, number(i))
		}
		for i := range dimensions {
			vectors[t] = append(vectors[t], int16(number(i)*encoder.Length/norm))
		}
	}
	return vectors, nil
}

// document returns ten passages of 1 KB, which compress like prose. A quarter of their words belong
// to a topic of 20 documents, and the others follow Zipf's law.
func document(number int) []library.Passage {
	random := rand.New(rand.NewPCG(18, uint64(number)))
	common, topical := rand.NewZipf(random, 1.2, 4, 1<<20-1), rand.NewZipf(random, 1.2, 8, 299)

	words := make([]string, 400)
	for i := range words {
		rank := common.Uint64()
		if i%4 == 0 {
			rank = topicRank(number/20, topical.Uint64())
		}
		words[i] = word(rank)
	}

	passages := make([]library.Passage, 10)
	for i := range passages {
		var text strings.Builder
		for text.Len() < 1000 {
			text.WriteString(words[random.IntN(len(words))] + " ")
		}

		passages[i] = library.Passage{
			Title: strings.Join(words[:3], " "), Source: fmt.Sprintf("%d.txt", number),
			Place: fmt.Sprint(i + 1), Text: strings.TrimSpace(text.String()),
		}
	}
	return passages
}

// topicRank returns the rank of a topic's word, which is log-uniform among the less frequent ones.
func topicRank(topic int, index uint64) uint64 {
	const least, most = 100, 1 << 15
	random := rand.New(rand.NewPCG(uint64(topic), index))
	return uint64(least * math.Pow(most/least, random.Float64()))
}

// word returns a distinct word for each rank. Frequent words are shorter.
func word(rank uint64) string {
	const onsets, vowels, codas = "bdfghjklmprtvwz", "aeiou", "nmktr"
	const syllables = uint64(len(onsets) * len(vowels))

	var letters []byte
	for left := rank + 1; left > 0; left /= syllables {
		left--
		syllable := int(left % syllables)
		letters = append(letters, onsets[syllable%len(onsets)], vowels[syllable/len(onsets)])
	}
	return string(append(letters, codas[rank%uint64(len(codas))]))
}

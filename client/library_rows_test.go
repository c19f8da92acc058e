package client_test

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/library"
)

// TestBestScores: what always takes the same steps finds what sorting finds.
func TestBestScores(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 200 {
		scores := make([]int32, 1+r.IntN(300))
		for i := range scores {
			switch round % 4 {
			case 0:
				scores[i] = int32(r.Uint32())
			case 1:
				scores[i] = int32(r.IntN(5)) // many are equal
			case 2:
				scores[i] = int32(i)
			default:
				scores[i] = []int32{math.MinInt32, math.MaxInt32}[r.IntN(2)]
			}
		}
		want := make([]int, len(scores))
		for i := range want {
			want[i] = i
		}
		slices.SortStableFunc(want, func(a, b int) int { return cmp.Compare(scores[b], scores[a]) })
		most := 1 + r.IntN(80)
		want = want[:min(most, len(want))]
		if have := client.BestScores(scores, most); !slices.Equal(have, want) {
			t.Fatalf("the best %d of %v are %v, not %v", most, scores, have, want)
		}
	}
}

// TestRowsOfBestWordsAreFetched checks that the best passage by words is read even if its meaning
// is the farthest from the question.
func TestRowsOfBestWordsAreFetched(t *testing.T) {
	s := handbook(t, 1)
	index, err := library.ParseIndex(s.header, s.blobs[s.header.Index])
	if err != nil {
		t.Fatal(err)
	}
	scores, words := make([]int32, s.header.Passages), make([]int32, s.header.Passages)
	for i := range scores {
		scores[i] = int32(-i)
	}
	words[len(words)-1] = 1
	if got := client.RowsOf(scores, nil, index, 10); !slices.Equal(got, []int{0, 1, 2, 3}) {
		t.Errorf("without a lexicon: %v", got)
	}
	if got := client.RowsOf(scores, words, index, 10); len(got) != 8 || !slices.Contains(got, 9) {
		t.Errorf("with a lexicon: %v", got)
	}
}

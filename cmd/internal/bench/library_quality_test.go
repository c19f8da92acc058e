package bench

import (
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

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

func TestRecall(t *testing.T) {
	q := labelledQuestion{Answers: []string{"is  kept\nhere"}}
	outcomes := []outcome{
		newOutcome(wayEncrypted, q, []string{"a", "b", "It is kept here."}),
		newOutcome(wayEncrypted, q, []string{"a", "b", "c", "It is kept here."}),
		newOutcome(wayEncrypted, q, []string{"It is kept."}),
		newOutcome(wayEncrypted, q, nil),
		newOutcome(wayEncrypted, labelledQuestion{}, []string{"It is kept here."}),
		newOutcome(wayBM25, q, []string{"It is kept here."}),
	}
	f := new(benchfile.Libraries)
	addRecall(f, "notes", outcomes)
	want := map[string]float64{
		"notes, top 3: encrypted": 25, "notes, top 10: encrypted": 50,
		"notes, top 3: BM25": 100, "notes, top 10: BM25": 100,
	}
	for _, row := range f.Figures {
		if row.Value != want[row.Figure] {
			t.Errorf("%v, want %v", row, want[row.Figure])
		}
	}
	if len(f.Figures) != 10 {
		t.Errorf("%d figures", len(f.Figures))
	}
}

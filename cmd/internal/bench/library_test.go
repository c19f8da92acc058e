package bench

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestLibrary goes the whole way with a small collection, and the short one that a million passages
// go.
func TestLibrary(t *testing.T) {
	slowtest.Only(t)
	const passages = 500
	type plain benchfile.Library
	b := &bench{scratch: t.TempDir(), asks: 5, log: t.Output()}
	// Memory is a difference of heap sizes, so it is measured before any node leaves garbage.
	tables, err := b.measureMillion(t.Context(), passages, 300)
	if err != nil {
		t.Fatal(err)
	}
	nodes, err := b.measureLibrary(t.Context(), passages, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	if nodes.Nodes != librarians || nodes.BuildS <= 0 || tables.Nodes != 0 {
		t.Errorf("%+v\n%+v", plain(nodes), plain(tables))
	}
	for _, row := range []benchfile.Library{nodes, tables} {
		if row.SearchMS <= 0 || row.FetchMS <= 0 || row.QuestionMS < row.QuestionLeastMS ||
			row.QuestionLeastMS <= 0 || row.OnceReceived <= 0 || row.MemoryBytes <= 0 {
			t.Errorf("%+v", plain(row))
		}
		if row.BestTen < 0.9 || row.BestTen > 1 {
			t.Errorf("%.3f of the best ten", row.BestTen)
		}
	}
	t.Logf("%+v\n%+v", plain(nodes), plain(tables))
	// The client counts receipts, too.
	if more := nodes.SearchSent - tables.SearchSent; more < 0 || more > 200 {
		t.Errorf("a search sends %d and %d bytes", nodes.SearchSent, tables.SearchSent)
	}
	if more := nodes.SearchReceived - tables.SearchReceived; more < 100 || more > 600 {
		t.Errorf("a search receives %d and %d bytes", nodes.SearchReceived, tables.SearchReceived)
	}
}

func TestBest(t *testing.T) {
	scores := []int32{5, 1, 9, 9, 2, 3, 4, 6, 7, 8, 0, 10}
	if got := best(scores); !slices.Equal(got, []int{11, 2, 3, 9, 8, 7, 0, 6, 5, 4}) {
		t.Errorf("%v", got)
	}
}

// TestTexts: words are the same in every run, no two ranks share one, and there are as many as in
// English.
func TestTexts(t *testing.T) {
	ranks := map[string]int{}
	for rank := range 100_000 {
		if other, there := ranks[word(uint64(rank))]; there {
			t.Fatalf("%d and %d are the same word", rank, other)
		}
		ranks[word(uint64(rank))] = rank
	}
	different, all := map[string]bool{}, 0
	for i := 0; all < 100_000; i++ {
		for _, p := range document(i) {
			for w := range strings.FieldsSeq(p.Text) {
				different[w] = true
				all++
			}
		}
	}
	if n := len(different); n < 4000 || n > 8000 {
		t.Errorf("%d different words in %d", n, all)
	}
}

package sealing

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/forest"
)

// TestCopiesOfRepeatedStumps checks the limit on quotas for 100 stumps on ten binary columns, which
// 11 answers determine.
func TestCopiesOfRepeatedStumps(t *testing.T) {
	const columns = 10
	f := &Forest{Shape: forest.Shape{Scores: 1}}
	for range columns {
		f.Shape.Columns = append(f.Shape.Columns, forest.Column{Bits: 2, Lanes: 1})
	}
	no, yes := &forest.Tree{Values: []int64{0}}, &forest.Tree{Values: []int64{1}}
	for i := range 100 {
		f.Trees = append(f.Trees, &forest.Tree{Column: i % columns, Set: forest.Set{1}, No: no, Yes: yes})
	}
	if f.Measure(); f.Shape.Copies != columns {
		t.Errorf("Copies = %d, want %d", f.Shape.Copies, columns)
	}
}

func TestCheckKinds(t *testing.T) {
	for list, valid := range map[string]bool{
		"row": true, "block": true, "row block long": true, "row long": false, "block long": true,
		"": false, "long": false, "block row": false, "row block row": false, "row wide": false,
	} {
		var kinds []Kind
		for name := range strings.FieldsSeq(list) {
			kinds = append(kinds, Kind(name))
		}
		if err := CheckKinds(kinds); (err == nil) != valid {
			t.Errorf("CheckKinds(%q) = %v", list, err)
		}
	}
}

// table returns a tree with four leaves on two columns.
func table(first, second int) *forest.Tree {
	row := func(low int64) *forest.Tree {
		return &forest.Tree{
			Column: second, Set: forest.Set{1}, No: &forest.Tree{Values: []int64{low}},
			Yes: &forest.Tree{Values: []int64{low + 1}},
		}
	}
	return &forest.Tree{Column: first, Set: forest.Set{1}, No: row(0), Yes: row(2)}
}

func TestCopiesOfTables(t *testing.T) {
	for name, c := range map[string]struct {
		trees            []*forest.Tree
		parameters, want int
	}{
		"two tables":        {[]*forest.Tree{table(0, 1), table(1, 2)}, 0, 8},
		"boosted":           {[]*forest.Tree{table(0, 1), table(1, 0)}, 0, 0},
		"stated parameters": {[]*forest.Tree{table(0, 1), table(1, 0)}, 37, 40},
	} {
		columns := slices.Repeat([]forest.Column{{Bits: 2, Lanes: 1}}, 3)
		f := &Forest{
			Shape: forest.Shape{Scores: 1, Columns: columns}, Trees: c.trees, Parameters: c.parameters,
		}
		f.Measure()
		if f.Shape.Copies != c.want {
			t.Errorf("%s: Copies = %d, want %d", name, f.Shape.Copies, c.want)
		}
	}
}

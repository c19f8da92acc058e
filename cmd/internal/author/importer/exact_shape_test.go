package importer

import (
	"testing"

	"github.com/cerberus-host/cerberus/internal/forest"
)

// TestCopiesOfRepeatedStumps checks the limit on quotas for 100 stumps on ten binary columns, which
// 11 answers determine.
func TestCopiesOfRepeatedStumps(t *testing.T) {
	const columns = 10
	f := &exactForest{shape: forest.Shape{Scores: 1}}
	for range columns {
		f.columns = append(f.columns, &keyColumn{col: new(column)})
	}
	no, yes := &forest.Tree{Values: []int64{0}}, &forest.Tree{Values: []int64{1}}
	for i := range 100 {
		f.trees = append(f.trees, &forest.Tree{Column: i % columns, Set: forest.Set{1}, No: no, Yes: yes})
	}
	f.trees = append(f.trees, no) // the offset
	if err := f.describe(); err != nil || f.shape.Copies != columns {
		t.Errorf("Copies = %d, %v; want %d", f.shape.Copies, err, columns)
	}
}

// Package foresttest makes random forests and rows for tests.
package foresttest

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// Options describe a random forest.
type Options struct {
	Trees, Leaves, Scores int
	// Height bounds the height of the trees. The first tree has a path of that length.
	Height int
	// Columns have the widths in Bits, in turn.
	Columns     int
	Bits        []int
	Lanes, Rows int
	// Members is the number of further thresholds in each branch, as a set of categories has them.
	Members int
}

// A Forest is a random forest whose scores lie in [-1, 1]. A third of its branches treat missing
// values like large ones, and some test an interval.
type Forest struct {
	Shape   *forest.Shape
	Trees   []*forest.Tree
	random  *rand.Rand
	members int
}

// New returns the forest of a seed.
func New(o Options, seed uint64) *Forest {
	f := &Forest{
		Shape:   &forest.Shape{Scores: o.Scores, Lanes: o.Lanes, Rows: o.Rows},
		members: o.Members,
		random:  rand.New(rand.NewPCG(seed, 0)), //nolint:gosec // It must be reproducible.
	}
	for i := range o.Columns {
		c := forest.Column{Bits: o.Bits[i%len(o.Bits)], Lanes: max(1, o.Lanes/o.Columns), Weight: i % 2}
		f.Shape.Columns = append(f.Shape.Columns, c)
	}
	for i := range o.Trees {
		leaves := o.Leaves
		if i == 0 {
			leaves = max(leaves, o.Height+1)
		}
		f.Trees = append(f.Trees, f.tree(leaves, o.Height, i == 0, (1<<forest.Frac)/int64(o.Trees)))
	}
	return f
}

func (f *Forest) tree(leaves, height int, chain bool, largest int64) *forest.Tree {
	t := new(forest.Tree)
	if leaves <= 1 || height == 0 {
		for range f.Shape.Scores {
			t.Values = append(t.Values, f.random.Int64N(2*largest)-largest)
		}
		return t
	}
	t.Column = f.random.IntN(len(f.Shape.Columns))
	keys := f.Shape.Columns[t.Column].KeyMax()
	t.Set = forest.Set{f.random.Uint64N(keys)}
	switch f.random.IntN(9) {
	case 0, 1, 2:
		t.Set = append(t.Set, 0)
	case 3:
		t.Set = append(t.Set, f.random.Uint64N(keys))
	}
	for range f.members {
		t.Set = append(t.Set, f.random.Uint64N(keys))
	}
	slices.Sort(t.Set)
	t.Set = slices.Compact(t.Set)
	most := 1 + f.random.IntN(leaves-1)
	if chain {
		most = leaves - 1
	}
	t.No, t.Yes = f.tree(most, height-1, chain, largest), f.tree(leaves-most, height-1, false, largest)
	if f.random.IntN(2) == 0 {
		t.No, t.Yes = t.Yes, t.No
	}
	return t
}

// Row returns random keys. Some are missing or the largest, and many lie on or just above a
// threshold on a path that leads deep into a tree.
func (f *Forest) Row() []uint64 {
	keys := make([]uint64, len(f.Shape.Columns))
	for i, c := range f.Shape.Columns {
		keys[i] = []uint64{0, c.KeyMax(), f.random.Uint64N(c.KeyMax())}[min(2, f.random.IntN(8))]
	}
	for _, t := range []*forest.Tree{f.Trees[0], f.Trees[f.random.IntN(len(f.Trees))]} {
		for !t.IsLeaf() {
			key := t.Set[f.random.IntN(len(t.Set))]
			deeper := t.Yes.Height() > t.No.Height() != (f.random.IntN(16) == 0)
			if t.Set.Contains(key) != deeper {
				key++
			}
			if keys[t.Column] = key; deeper {
				t = t.Yes
			} else {
				t = t.No
			}
		}
	}
	return keys
}

// Vector returns the input vector that holds the keys.
func (f *Forest) Vector(keys []uint64) (vector []float64) {
	for i, c := range f.Shape.Columns {
		for k := range c.Elements() {
			vector = append(vector, float64(uint32(keys[i]>>(k*forest.ElementBits)))/(1<<forest.ElementBits))
		}
	}
	return vector
}

// Program returns the Program with the input "x" and the outputs "0", "1" and so on, and its model.
func (f *Forest) Program(p *fhe.Params) (*fhe.Program, fhe.Model, error) {
	var blob []byte
	for _, v := range forest.Table(f.Trees) {
		blob = binary.LittleEndian.AppendUint64(blob, uint64(v))
	}
	model, b := fhe.ReadModel(blob), fhe.NewBuilder(p)
	x, err := b.Input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: f.Shape.Length(), Bound: 1})
	if err != nil {
		return nil, model, err
	}
	table, err := b.Model(fhe.ModelRange{
		Digest: model.Digest(), Type: abi.Int64, Count: len(blob) / 8,
	})
	for score := 0; err == nil && score < f.Shape.Scores; score++ {
		var node fhe.NodeID
		if node, err = b.Forest(x, table, f.Shape.Encode(), score); err == nil {
			err = b.Output(strconv.Itoa(score), node)
		}
	}
	if err != nil {
		return nil, model, err
	}
	prog, err := b.Finish()
	return prog, model, err
}

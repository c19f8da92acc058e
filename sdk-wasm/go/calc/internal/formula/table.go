package formula

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

// A Table is a file of numbers.
type Table struct {
	File   string
	Secret bool
	// Limits contains every number of a secret table.
	Limits  interval.Interval
	Content *table.Table
	// Rows has the nodes that were made of a secret table.
	Rows []*Node
	// LeftOut names the columns of text, if the formula takes whole rows.
	LeftOut []string
	Site    Site
}

// A Lookup selects a row of a table by a whole number.
type Lookup struct {
	Number *Node
	File   string
	// Keys has the whole numbers that name rows, in rising order.
	Keys []float64
	Site Site
}

// ClientNodes returns the nodes that a client may compute, some of them twice: all that comes
// before Encrypt or after Decrypt, and whatever it checks with Require.
func (f *Formula) ClientNodes() []*Node {
	computed := f.Select(func(n *Node) bool { return n.Op == Encrypt || n.Refuses() })
	isDecrypt := func(n *Node) bool { return n.Op == Decrypt }
	return append(f.Reach(computed, nil), f.Reach(f.Answers(), isDecrypt)...)
}

// ClientReads reports whether a client needs the numbers of a table.
func (f *Formula) ClientReads(file string) bool {
	isRow := func(n *Node) bool { return n.Table != nil && n.Table.File == file }
	return slices.ContainsFunc(f.ClientNodes(), isRow)
}

// checkLookups fails unless each number selects exactly one row, for every request.
func (f *Formula) checkLookups() {
	ranges := f.Ranges()
	whole := f.Whole(ranges)

	for _, l := range f.Lookups {
		if !whole[l.Number.ID][0] {
			FailAt(l.Site, "the number that selects a row may have a fraction; declare its field with "+
				"b.Whole, or use Round or Floor")
		}
		if f.hasUncheckedMap(l.Number) {
			FailAt(l.Site, "the number that selects a row comes from Map, whose range is only sampled; "+
				"use the result of Require")
		}
		l.checkCovers(ranges.At(l.Number, 0).WholePart())
	}
}

// hasUncheckedMap reports whether a request may take a node out of its range without a refusal.
func (f *Formula) hasUncheckedMap(n *Node) bool {
	isChecked := func(n *Node) bool { return n.Op == Require || n.Op == Encrypt }
	isMap := func(n *Node) bool { return n.Op == Map && n.Place == Request }
	return slices.ContainsFunc(f.Reach([]*Node{n}, isChecked), isMap)
}

func (l Lookup) checkCovers(reach interval.Interval) {
	at, _ := slices.BinarySearch(l.Keys, reach.Low)
	keys := append(slices.Clone(l.Keys[at:]), math.Inf(1))

	for i := 0; reach.Low+float64(i) <= reach.High; i++ {
		key := reach.Low + float64(i)
		name := strconv.FormatFloat(key+0, 'f', -1, 64)

		if keys[i] != key {
			FailAt(l.Site, l.File+" has no row "+name+", and the number that selects one can be "+
				reach.String()+"; add the row, or narrow the number with Clamp or Require")
		}
		if keys[i+1] == key {
			FailAt(l.Site, l.File+" has more than one row "+name+"; remove one")
		}
	}
}

package lower

import (
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A turn is a node that gets forms of its own.
type turn struct {
	node *formula.Node
	// last has the nodes whose forms no later turn reads.
	last []*formula.Node
}

// findKnown reports for each node whether the build knows its value. An encrypted one is known if
// its range is a point, like the larger of 5 and a number below 1.
func findKnown(f *formula.Formula, ranges formula.Results) []bool {
	varies := func(r interval.Interval) bool { return !r.IsPoint() }

	known := make([]bool, len(f.Nodes))
	for _, n := range f.Nodes {
		known[n.ID] = n.Place != formula.Encrypted || !slices.ContainsFunc(ranges[n.ID], varies)
	}
	return known
}

// schedule returns every Decrypt and the nodes whose forms it needs, in order.
//
// A linear node that only one linear node reads gets no turn, because that one looks through it.
// Otherwise each tap of a filter would copy the terms of all taps before it.
func (l *lowering) schedule(f *formula.Formula) []turn {
	readers := make([][]*formula.Node, len(f.Nodes))
	// owners has the node in whose turn each node is computed.
	owners := make([]int, len(f.Nodes))
	turns := make([]turn, len(f.Nodes))

	for _, n := range slices.Backward(f.Nodes) {
		own := readers[n.ID]
		if n.Op != formula.Decrypt && (own == nil || l.known[n.ID]) {
			continue
		}

		for _, source := range l.sources(n) {
			readers[source.ID] = append(readers[source.ID], n)
		}
		if len(own) == 1 && l.looksThrough(own[0], n) {
			owners[n.ID] = owners[own[0].ID]
			continue
		}

		owners[n.ID] = n.ID
		turns[n.ID].node = n

		last := n.ID
		for _, reader := range own {
			last = max(last, owners[reader.ID])
		}
		turns[last].last = append(turns[last].last, n)
	}
	return slices.DeleteFunc(turns, func(t turn) bool { return t.node == nil })
}

func (l *lowering) looksThrough(reader, n *formula.Node) bool {
	once := reader.Length <= n.Length
	return once && n.Op != formula.Sum && l.isLinear(n) && l.isLinear(reader)
}

// release forgets the forms that a turn has read for the last time, and counts its own.
func (l *lowering) release(t turn) {
	own := l.termsOf(t.node)
	for _, n := range t.last {
		l.terms -= l.termsOf(n)
		l.forms[n.ID] = nil
	}

	l.terms += own
	l.checkTerms(0)
}

func (l *lowering) termsOf(n *formula.Node) int {
	if n.Op == formula.Slice { // It shares the forms of its operand.
		return 0
	}

	terms := 0
	for _, f := range l.forms[n.ID] {
		terms += len(f.terms)
	}
	return terms
}

// checkTerms fails unless the planner's memory has room for that many more terms.
func (l *lowering) checkTerms(count int) {
	if l.terms+count > termsMax {
		l.fail("the elements of this value depend on more than " + strconv.Itoa(termsMax) +
			" encrypted numbers in all, which is the planner's limit; use shorter vectors or fewer " +
			"rows, or compute it before Encrypt")
	}
}

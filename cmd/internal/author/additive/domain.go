package additive

import (
	"fmt"
	"slices"
	"strings"
)

// A walker visits the parts of a tree that accepted rows can reach.
type walker struct {
	fields []Field
	// box has the values of each field that lead to the current node, and path the fields that were
	// tested on the way.
	box  []Interval
	path []int
}

func (m *Model) walker() *walker {
	w := &walker{fields: m.Fields}
	for i := range m.Fields {
		accepted, _ := m.Fields[i].Within(All())
		w.box = append(w.box, accepted)
	}
	return w
}

// children calls visit for each reachable child of a branch, while the box is that of the child.
func (w *walker) children(n *Node, visit func(child *Node)) {
	f := &w.fields[n.Field]
	outer := w.box[n.Field]
	w.path = append(w.path, n.Field)

	low := Missing
	for i, child := range n.Children {
		high := cutAt(n.Cuts, i)
		band, ok := f.Within(outer.intersect(Interval{low, high}))
		low = Above(high)

		// A term tests a derived field only where it has a number.
		if ok && (f.Formula == nil || band.High != Missing) {
			w.box[n.Field] = band
			visit(child)
		}
	}

	w.box[n.Field] = outer
	w.path = w.path[:len(w.path)-1]
}

// leaves calls visit for each reachable leaf, and with nil for each undefined region.
func (w *walker) leaves(n *Node, visit func(leaf *Node)) {
	if n == nil || n.IsLeaf() {
		visit(n)
		return
	}
	w.children(n, func(child *Node) { w.leaves(child, visit) })
}

// rebuild returns a tree without the branches that no accepted row takes, in which each leaf is
// replaced with a tree. Each new cut lies just below the smallest accepted value above it.
func (m *Model) rebuild(root *Node, replace func(leaf *Node, box []Interval) *Node) *Node {
	w := m.walker()
	var build func(n *Node) *Node
	build = func(n *Node) *Node {
		if n == nil {
			return nil
		}
		if n.IsLeaf() {
			return replace(n, w.box)
		}

		var cuts []float64
		var children []*Node
		onlyMissing := false
		w.children(n, func(child *Node) {
			band := w.box[n.Field]
			if onlyMissing {
				cuts = append(cuts, Missing)
			} else if children != nil {
				cuts = append(cuts, Below(band.Low))
			}
			children = append(children, build(child))
			onlyMissing = band.High == Missing
		})

		if children == nil {
			return nil
		}
		return Branch(n.Field, cuts, children)
	}
	return build(root)
}

// Narrow makes the fields refuse the values for which some term is always undefined: a missing
// value, categories, and the numbers beyond the outermost bands. If only single numbers remain,
// they become the field's codes.
//
// Any other undefined region is an error, because clients could not refuse its rows without knowing
// the secret bands.
func (m *Model) Narrow() error {
	for _, t := range m.Terms {
		if err := m.narrowTo(t); err != nil {
			return err
		}
	}

	for _, t := range m.Terms {
		if gap := m.gapIn(t.Root); gap != "" {
			return fmt.Errorf("%s has no value where %s", t.Name, gap)
		}
	}
	return nil
}

// narrowTo restricts the fields to the values with which a row can reach a leaf of a term.
func (m *Model) narrowTo(t Term) error {
	leaves := 0
	reached := make(map[int][]Interval)
	w := m.walker()
	w.leaves(t.Root, func(leaf *Node) {
		if leaf == nil {
			return
		}
		leaves++
		for _, field := range slices.Compact(slices.Sorted(slices.Values(w.path))) {
			reached[field] = append(reached[field], w.box[field])
		}
	})
	if leaves == 0 {
		return fmt.Errorf("%s has no value for any row that the rest of the model accepts", t.Name)
	}

	for field, bands := range reached {
		// A leaf whose path does not test the field takes all its values.
		if len(bands) == leaves {
			m.Fields[field].restrict(bands)
		}
	}
	return nil
}

// restrict makes the field accept no more than the hull of some bands, or only their codes.
func (f *Field) restrict(bands []Interval) {
	optional := f.Formula != nil
	points := true
	hull := nothing()
	codes := make(map[float64]bool)

	for _, band := range bands {
		optional = optional || band.Low == Missing
		numbers, ok := f.numbersIn(band)
		if !ok {
			continue
		}

		hull = hull.hull(numbers)
		points = points && numbers.Low == numbers.High
		codes[numbers.Low] = true
		for _, code := range f.codesIn(numbers) {
			codes[code] = true
		}
	}

	if points || f.Codes != nil {
		f.Codes = make([]float64, 0, len(codes))
		for code := range codes {
			f.Codes = append(f.Codes, code)
		}
		slices.Sort(f.Codes)
	}
	f.Optional = optional
	if !hull.empty() {
		f.Range = hull
	}
}

// gapIn describes accepted rows for which a tree is undefined, or returns "" if there are none.
func (m *Model) gapIn(root *Node) string {
	var conditions []string
	w := m.walker()
	w.leaves(root, func(leaf *Node) {
		if leaf != nil || conditions != nil {
			return
		}
		for _, field := range slices.Compact(slices.Sorted(slices.Values(w.path))) {
			conditions = append(conditions, m.Fields[field].Describe(w.box[field]))
		}
	})
	return strings.Join(conditions, " and ")
}

// Used reports for each field whether the answer can depend on it.
func (m *Model) Used() []bool {
	used := make([]bool, len(m.Fields))
	w := m.walker()
	for _, t := range m.Terms {
		w.leaves(t.Root, func(leaf *Node) {
			for _, field := range w.path {
				used[field] = true
			}
			for i := 0; leaf != nil && i < len(leaf.Parts); i++ {
				used[leaf.Parts[i].Field] = true
			}
		})
	}

	for i, f := range slices.Backward(m.Fields) {
		if used[i] && f.Formula != nil {
			f.Formula.fields(func(operand int) { used[operand] = true })
		}
	}
	return used
}

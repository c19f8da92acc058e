package importer

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// depthMax is the largest depth of trees that can be imported: a polynomial of that degree counts
// the conditions of a leaf.
const depthMax = 12

// term is a part of a condition: a slot of the client's vector times a number.
type term struct {
	slot   int
	factor float64
}

// leaf is a leaf of a tree: all its conditions hold, or it adds nothing.
type leaf struct {
	terms []term
	// constant is what the conditions count without the terms; need is how many there are.
	constant, need float64
	// adds is what the leaf adds to each score.
	adds []float64
}

// source is what a forest asks about: a column times a factor, and more; or a number for each
// category.
type source struct {
	column         int
	factor, offset float64
	// codes has the numbers of categories; offset is that of the others.
	codes []code
	// absent is the number without a value: NaN if nothing stands in for one.
	absent float64
	// words tells that it is how often a word is in a text.
	words bool
}

// code is the number of a category.
type code struct {
	slot   slot
	number float64
}

// depends reports whether a source is not the same for all rows.
func (s source) depends() bool {
	return s.factor != 0 || s.codes != nil || s.absent != s.offset
}

// lacks answers a branch's question without a number.
func (s source) lacks(b *onnx.Branch) bool {
	if math.IsNaN(s.absent) {
		return b.MissingYes
	}
	return holds(b, float64(float32(s.absent)))
}

// forest turns the trees of a model into layers.
type forest struct {
	trees   *onnx.Forest
	client  *client
	sources []source
	// asked are the edges that the trees ask about, by column, in the column's own unit: whether a
	// value is above them. edges are those that the client compares with.
	asked, edges map[int][]float32
	// reached has the columns of which the trees ask only whether a value reaches a number.
	reached map[int]bool
	// values are the sorted numbers of the rows.
	values map[int][]float32
	// first has the slot of each column's first edge, marks those of other slots.
	first map[int]int
	marks map[slot]int
	// slots are the client's vector.
	slots  []slot
	leaves []leaf
	depth  int
}

// forestNode returns the node with trees that a tensor follows from, if there is one.
func forestNode(m *onnx.Model, tensor string) *onnx.Node {
	for _, n := range needed(m, tensor) {
		if n.Forest != nil {
			return n
		}
	}
	return nil
}

// sourcesOf finds the column behind each element that a forest asks about.
func (m *mapper) sourcesOf(n *onnx.Node) ([]source, error) {
	in, err := m.affine(n.Inputs[0], []string{clientVector})
	if err != nil {
		return nil, err
	}
	out := make([]source, len(in.offset))
	for i := range out {
		out[i] = source{column: -1, offset: in.offset[i], absent: in.offset[i]}
		if len(in.parts) == 0 {
			continue
		}
		for c, w := range in.parts[0].weights[i*in.parts[0].cols:][:in.parts[0].cols] {
			if w == 0 {
				continue
			}
			s := m.client.slots[c]
			if out[i].column >= 0 && out[i].column != s.column {
				return nil, Problem{
					fmt.Sprintf("the trees of %s split on combinations of features, such as those of a PCA",
						n.Name),
					"train the trees on the original features",
				}
			}
			out[i].column = s.column
			out[i].add(s, w, in.offset[i])
		}
	}
	return out, nil
}

// add notes by what an element of the client's vector changes the source.
func (s *source) add(from slot, weight, offset float64) {
	switch from.kind {
	case slotEmpty:
		s.absent = offset + weight
	case slotValue:
		s.codes = append(s.codes, code{from, offset + weight})
	case slotNumber:
		s.factor = math.Ldexp(weight, -from.shift)
		s.offset -= s.factor * from.middle
	case slotTerm:
		s.words = true
	case slotSquare, slotStep, slotLeaf: // the client's vector has none yet
	}
}

// edge returns the largest number that is not above a branch's edge, in the unit of the column, and
// whether what is above it goes to Yes.
func (s source) edge(b *onnx.Branch) (edge float32, above bool) {
	edge = float32((b.Edge - s.offset) / s.factor)
	if (b.Test == "<" || b.Test == ">=") == (s.factor > 0) {
		edge = before(edge)
	}
	return edge, (b.Test == ">" || b.Test == ">=") == (s.factor > 0)
}

func before(v float32) float32 { return math.Nextafter32(v, float32(math.Inf(-1))) }

func after(v float32) float32 { return math.Nextafter32(v, float32(math.Inf(1))) }

// condition is what a branch asks, as terms that are 1 together if the answer is yes, and else 0.
type condition struct {
	terms    []term
	constant float64
}

func (c condition) not() condition {
	out := condition{constant: 1 - c.constant}
	for _, t := range c.terms {
		out.terms = append(out.terms, term{t.slot, -t.factor})
	}
	return out
}

// condition returns a branch's question.
func (f *forest) condition(b *onnx.Branch) condition {
	s := f.sources[b.Column]
	var c condition
	switch {
	case s.factor == 0:
		with := btoi(holds(b, s.offset))
		c.constant = float64(with)
		for _, other := range s.codes {
			if more := btoi(holds(b, other.number)) - with; more != 0 {
				c.terms = append(c.terms, term{f.marks[other.slot], float64(more)})
			}
		}
	case b.Test == "==" || b.Test == "!=":
		at := float32((b.Edge - s.offset) / s.factor)
		c.terms = []term{{f.slot(s.column, before(at)), 1}, {f.slot(s.column, at), -1}}
		if b.Test == "!=" {
			c = c.not()
		}
	default:
		edge, above := s.edge(b)
		c.terms = []term{{f.slot(s.column, edge), 1}}
		if !above {
			c = c.not()
		}
	}
	if empty, ok := f.marks[slot{kind: slotEmpty, column: s.column}]; ok {
		// Without a value all edges count as not reached.
		if more := float64(btoi(s.lacks(b))) - c.constant; more != 0 {
			c.terms = append(c.terms, term{empty, more})
		}
	}
	return c
}

// holds answers a branch's question.
func holds(b *onnx.Branch, v float64) bool {
	switch b.Test {
	case "<=":
		return v <= b.Edge
	case "<":
		return v < b.Edge
	case ">":
		return v > b.Edge
	case ">=":
		return v >= b.Edge
	case "==":
		return v == b.Edge
	}
	return v != b.Edge
}

// slot returns the slot of the edge that stands for one that was asked for.
func (f *forest) slot(column int, edge float32) int {
	at, _ := standIn(f.values[column], f.edges[column], edge)
	return f.first[column] + at
}

// ask collects the edges that the trees ask about.
func (f *forest) ask() {
	f.asked, f.reached = make(map[int][]float32), make(map[int]bool)
	for _, tree := range f.trees.Trees {
		for i := range tree {
			b := &tree[i]
			if b.Test == "" {
				continue
			}
			s := f.sources[b.Column]
			if s.factor == 0 {
				continue
			}
			c := s.column
			if b.Test == "==" || b.Test == "!=" {
				at := float32((b.Edge - s.offset) / s.factor)
				f.asked[c], f.reached[c] = append(f.asked[c], before(at), at), false
				continue
			}
			edge, _ := s.edge(b)
			reached := (b.Test == "<" || b.Test == ">=") == (s.factor > 0)
			f.reached[c] = reached && (f.reached[c] || f.asked[c] == nil)
			f.asked[c] = append(f.asked[c], edge)
		}
	}
	for c, edges := range f.asked {
		slices.Sort(edges)
		f.asked[c] = edges
	}
}

// plant walks the trees down to their leaves.
func (f *forest) plant() {
	for _, tree := range f.trees.Trees {
		f.walk(tree, 0, leaf{})
	}
}

func (f *forest) walk(tree onnx.Tree, at int, path leaf) {
	b := &tree[at]
	if b.Test == "" {
		path.adds = b.Adds
		f.leaves = append(f.leaves, path)
		f.depth = max(f.depth, int(path.need))
		return
	}
	yes := f.condition(b)
	for _, way := range []struct {
		to int
		c  condition
	}{{b.Yes, yes}, {b.No, yes.not()}} {
		f.walk(tree, way.to, leaf{
			terms: append(slices.Clip(path.terms), way.c.terms...), constant: path.constant + way.c.constant,
			need: path.need + 1,
		})
	}
}

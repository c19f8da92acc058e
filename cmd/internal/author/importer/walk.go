package importer

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// question is what a branch asks of a row: whether a number is above an edge, or is it, or whether
// a column has one of some categories.
type question struct {
	column     int
	comparison string
	edge       float32
	// missing tells that the answer is yes without a number.
	missing bool
	// values are the categories, with a separator between them.
	values string
}

func (q question) yes(row []cell) bool {
	v := float32(row[q.column].number)
	switch {
	case q.comparison == "":
		return slices.Contains(q.categories(), row[q.column].text)
	case v != v:
		return q.missing
	}
	return v > q.edge && q.comparison != recipe.Equal ||
		v == q.edge && q.comparison != recipe.Above
}

func (q question) categories() []string { return strings.Split(q.values, separator) }

// separator stands between the categories of a question: none has it.
const separator = "\x00"

// walk has the trees of a model as the client walks them: then all can see them.
type walk struct {
	trees []*recipe.Tree
	// questions are those of all trees, asked the place of each.
	questions []question
	asked     map[question]int
	named     map[string]question
	leaves    []leaf
}

func questionName(at int) string { return fmt.Sprintf("q%d", at) }

// name returns the name of a question, which is asked once for all trees.
func (w *walk) name(q question) string {
	at, known := w.asked[q]
	if !known {
		at = len(w.questions)
		w.asked[q], w.named[questionName(at)], w.questions = at, q, append(w.questions, q)
	}
	return questionName(at)
}

// grow appends the steps of a tree from a branch on.
func (w *walk) grow(sources []source, c *client, tree onnx.Tree, at int) (steps []string) {
	b := &tree[at]
	if b.Test == "" {
		w.leaves = append(w.leaves, leaf{adds: b.Adds})
		return []string{recipe.Leaf}
	}
	s := sources[b.Column]
	q, yes, no := question{column: s.column}, b.Yes, b.No
	switch {
	case s.codes != nil:
		if q.values = s.categories(b); !holds(b, s.offset) {
			break
		}
		yes, no = no, yes // it names those that go another way than all others
	case s.factor == 0:
		q.comparison, q.edge = recipe.Above, math.MaxFloat32
		if holds(b, s.offset) {
			yes, no = no, yes
		}
	case b.Test == "==" || b.Test == "!=":
		q.comparison, q.edge = recipe.Equal, float32((b.Edge-s.offset)/s.factor)
		if b.Test == "!=" {
			yes, no = no, yes
		}
	default:
		edge, above := s.edge(b)
		q.comparison, q.edge = recipe.Above, edge
		if !above {
			yes, no = no, yes
		}
	}
	if q.comparison != "" && s.column >= 0 && c.columns[s.column].empty {
		q.missing = s.lacks(b) == (yes == b.Yes)
	}
	if s.codes != nil && q.values == "" || s.codes == nil && s.factor == 0 && !q.missing {
		return w.grow(sources, c, tree, no) // all rows go there
	}
	steps = append([]string{w.name(q)}, w.grow(sources, c, tree, no)...)
	return append(steps, w.grow(sources, c, tree, yes)...)
}

// categories returns those for which a branch has another answer than for all others.
func (s source) categories(b *onnx.Branch) string {
	var out []string
	for _, c := range s.codes {
		if holds(b, c.number) != holds(b, s.offset) {
			out = append(out, c.slot.value)
		}
	}
	return strings.Join(out, separator)
}

// reached tells which leaves a row comes to.
func (w *walk) reached(row []cell) []bool {
	out := make([]bool, len(w.leaves))
	for _, t := range w.trees {
		out[t.To.Slot+t.Walk(func(name string) bool { return w.named[name].yes(row) })] = true
	}
	return out
}

// lines say what the client asks, and in which order.
func (w *walk) lines(c *client) (out []recipe.Line) {
	for i, q := range w.questions {
		name := c.columns[q.column].name
		if q.comparison == "" {
			out = append(out, &recipe.Is{Name: questionName(i), Field: name, Values: q.categories()})
			continue
		}
		out = append(out, &recipe.Question{
			Name: questionName(i), Of: recipe.Value{Field: numbersField, Key: name},
			Comparison: q.comparison, Edge: q.edge, Missing: q.missing,
		})
	}
	for _, t := range w.trees {
		out = append(out, t)
	}
	return out
}

// walkTrees lets the client walk the trees and send a number for each leaf: what the leaves add is
// all that a node computes with.
func (s *search) walkTrees(n *onnx.Node, sources []source, after affineMap, t *table) *fitted {
	w := &walk{asked: make(map[question]int), named: make(map[string]question)}
	for _, tree := range n.Forest.Trees {
		line := &recipe.Tree{To: recipe.Place{Vector: inputVector, Slot: len(w.leaves)}}
		line.Steps = w.grow(sources, t.client, tree, 0)
		w.trees = append(w.trees, line)
	}
	var slots []slot
	for i := range w.leaves {
		slots = append(slots, slot{kind: slotLeaf, of: i})
	}
	for _, other := range t.client.slots { // their lines say what a request may have
		if other.kind == slotEmpty || other.kind == slotValue && t.client.columns[other.column].long() {
			slots = append(slots, other)
		}
	}
	t.client.walk, t.client.slots = w, slots
	adds := addsOf(w.leaves, after).widened(len(slots))
	adds.atom = clientVector
	scores := affineMap{parts: []matrix{adds}, offset: after.offset}
	f := &fitted{gain: 1, limit: math.Inf(1)}
	f.layers = []fittedLayer{{kind: stepScores, arguments: []affineMap{scores}}}
	s.x = t.client.vectors(t.rows)
	f.fitScores(s.x)
	return f
}

// asksWords reports whether trees ask about counted words.
func asksWords(sources []source) bool {
	return slices.ContainsFunc(sources, func(s source) bool {
		return s.words
	})
}

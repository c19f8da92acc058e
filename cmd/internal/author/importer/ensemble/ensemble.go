package ensemble

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/cmd/internal/author/integral"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
)

// Ensemble holds all decision trees of a model, in terms of the request's features. The scores are
// the offset plus the values of the leaves that a row reaches, times the gains.
type Ensemble struct {
	Trees         []Tree
	Offset, Gains []float64
	Leaves, Depth int
	// positive is set if no score can be negative.
	positive bool
	// Doubtful has the columns in which [source.doubtful] holds for some branch.
	Doubtful map[int]bool
	// narrowed has the columns that are rounded to 32 bits, although the trained model may not.
	// trusted is set if the file's trees round only where the model does.
	narrowed map[int]bool
	trusted  bool
	// Reaches has a key for each feature that is tested. Its value is true if the model asks only
	// whether the feature reaches a number, as XGBoost does, and not whether it exceeds one.
	Reaches map[Feature]bool
	// Reasons is nil unless the leaves have effects.
	Reasons *report.Reasons
	// Additive is nil unless the trees are those of an additive model.
	Additive *additive.Forest
}

// New returns an ensemble without trees, whose scores begin at the offsets.
func New(offset []float64) *Ensemble {
	return &Ensemble{
		Offset: slices.Clone(offset), Gains: slices.Repeat([]float64{1}, len(offset)),
		Reaches: make(map[Feature]bool), narrowed: make(map[int]bool), Doubtful: make(map[int]bool),
	}
}

// Tree lists its nodes in preorder. A branch's subtree for no follows it directly.
type Tree []Node

// Node is a branch, or a leaf if it has values.
type Node struct {
	Question
	// Yes is the index of the subtree for yes.
	Yes    int
	Values []float64
	// Cover is [onnx.Branch.Cover], and Effects has a leaf's value for each reason.
	Cover   float64
	Effects []float64
}

// Read translates the trees of a model. Its scores must be affine in their outputs.
func Read(ctx context.Context, v *split.View, c *inputs.Client) (*Ensemble, error) {
	m := v.Mapper(ctx, c)
	nodes := graph.Forests(v.Model, v.Ending.Scores)
	atoms := []string{split.ClientVector}
	if len(v.Analysis.Steps) > 1 {
		return nil, nonlinear(v, nodes[0])
	}

	for _, n := range nodes {
		if len(v.Shape(n.Inputs[0])) == 0 || v.Shape(n.Outputs[0]) == nil {
			return nil, spec.Problem{What: fmt.Sprintf("the trees of %s do not make one prediction per row",
				n.Name)}
		}
		atoms = append(atoms, n.Outputs[0])
	}

	scores, err := m.Affine(v.Ending.Scores, atoms)
	if err != nil {
		return nil, err
	}

	scores = v.Ending.Mixed(scores)
	e := New(scores.Offset)
	e.trusted = v.Model.Producer == exporter
	known := make(map[string][]source)
	for _, part := range scores.Parts {
		at := slices.Index(atoms, part.Atom) - 1
		if at < 0 || len(graph.Forests(v.Model, nodes[at].Inputs[0])) > 0 {
			return nil, combined(nodes[0])
		}

		n := nodes[at]
		input := nodes[at].Inputs[0]
		weights := part.Dense()
		if known[input] == nil {
			known[input], err = sources(ctx, v.Model, c, input)
			if err != nil {
				return nil, err
			}
		}

		for _, t := range n.Forest.Trees {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			if err := e.add(n, t, known[input], c, weights); err != nil {
				return nil, err
			}
		}
	}

	if len(e.Reaches) == 0 {
		return nil, spec.Problem{
			What: "the trees have no splits, so the model answers the same to every request",
			Try:  "train it on more rows, or allow smaller leaves",
		}
	}
	return e, nil
}

// nonlinear returns the refusal of trees with a step that is neither affine nor the client's. It
// names the last operator that is a function of one number, since others combine the trees.
func nonlinear(v *split.View, trees *onnx.Node) spec.Problem {
	for _, n := range slices.Backward(graph.Needed(v.Model, v.Ending.Scores)) {
		if n.Kind() == onnx.Curve && len(graph.Forests(v.Model, n.Outputs[0])) < 2 &&
			!slices.Contains([]string{"Sigmoid", "Exp"}, n.Op) {
			return graph.ProblemOr(n, spec.Problem{
				What: "neither clients nor nodes can apply it exactly before or after trees",
				Try:  "export the model without this step, and apply it to the table or to the answers",
			})
		}
	}
	return combined(trees)
}

// combined is the refusal of a model whose scores are more than a weighted sum of trees.
func combined(n *onnx.Node) spec.Problem {
	return spec.Problem{
		What: fmt.Sprintf("the prediction is not a weighted sum of trees such as those of %s", n.Name),
		Try:  "import a single forest or boosted model instead of a combination of models",
	}
}

// add appends a tree of a node, without the branches that send all requests the same way. scores
// maps the node's output to the scores.
func (e *Ensemble) add(
	n *onnx.Node, t onnx.Tree, from []source, c *inputs.Client, scores num.Matrix,
) error {
	// yesOf is the index of the branch whose subtree for yes begins here, or -1.
	type visit struct{ at, yesOf, depth int }
	out := make(Tree, 0, len(t))
	for open := []visit{{yesOf: -1}}; len(open) > 0; {
		v := open[len(open)-1]
		open = open[:len(open)-1]
		if v.yesOf >= 0 {
			out[v.yesOf].Yes = len(out)
		}

		b := &t[v.at]
		if b.Test == "" {
			values := num.NewGrid(1, scores.Rows)
			if b.Adds != nil {
				values.AddProduct(num.Grid{Rows: 1, Cols: len(b.Adds), Values: b.Adds}, scores.Weights)
			}
			out = append(out, Node{Values: values.Values, Cover: b.Cover})
			e.Leaves, e.Depth = e.Leaves+1, max(e.Depth, v.depth)
			continue
		}

		s := &from[b.Column]
		if s.invalid || !num.Finite(s.factor) {
			return spec.Problem{
				What: fmt.Sprintf("the trees of %s split on a value that clients cannot compute from column %q",
					n.Name, c.Columns[s.Column].Name),
				Try: "train the trees on the original columns",
			}
		}

		q, inverted := s.question(n.Forest, b, &c.Columns[s.Column])
		yes := b.Yes
		no := b.No
		if inverted {
			yes, no = no, yes
		}
		if len(q.Thresholds) == 0 && !q.Missing {
			open = append(open, visit{no, -1, v.depth})
			continue
		}

		rounded := s.scaled || !n.Forest.Exact && !e.trusted
		if s.codes == nil && (rounded || c.Columns[s.Column].Calculated()) {
			e.narrowed[s.Column] = true
		}
		if s.doubtful(b) {
			e.Doubtful[s.Column] = true
		}

		reaches, seen := e.Reaches[q.Feature]
		e.Reaches[q.Feature] = (reaches || !seen) && (b.Test == "<" || b.Test == ">=") == (s.factor > 0)
		open = append(open, visit{yes, len(out), v.depth + 1}, visit{no, -1, v.depth + 1})
		out = append(out, Node{Question: q})
	}

	e.Trees = append(e.Trees, out)
	return nil
}

// Branches yields the questions of all trees.
func (e *Ensemble) Branches(yield func(*Question) bool) {
	for _, t := range e.Trees {
		for i := range t {
			if t[i].Values == nil && !yield(&t[i].Question) {
				return
			}
		}
	}
}

// Leaves yields the values of the tree's leaves.
func (t Tree) Leaves(yield func([]float64) bool) {
	for i := range t {
		if t[i].Values != nil && !yield(t[i].Values) {
			return
		}
	}
}

// centre moves the mean of each tree's leaves into the offset, because the noise of a score grows
// with the values that are multiplied. It returns the least and the greatest sum of the leaves.
func (e *Ensemble) centre() (low, high []float64) {
	low, high = make([]float64, len(e.Offset)), make([]float64, len(e.Offset))
	for _, t := range e.Trees {
		count := float64(len(t)/2 + 1)
		for k := range e.Offset {
			mean := 0.0
			least := math.Inf(1)
			greatest := math.Inf(-1)
			for values := range t.Leaves {
				mean += values[k] / count
				least, greatest = min(least, values[k]), max(greatest, values[k])
			}

			for values := range t.Leaves {
				values[k] -= mean
			}

			e.Offset[k] += mean
			low[k], high[k] = low[k]+least-mean, high[k]+greatest-mean
		}
	}
	return low, high
}

// Normalise centres the leaves and chooses the gains so that no request at all has a sum of leaves
// beyond [draft.ScoreSize]. With separate, each score gets a gain of its own, for numbers in
// different units.
func (e *Ensemble) Normalise(separate bool) error {
	const room = 1 + 0x1p-6 // for rounding and noise
	low, high := e.centre()
	e.positive = true
	for k := range e.Gains {
		e.positive = e.positive && e.Offset[k]+low[k] >= -num.Rounding*math.Abs(e.Offset[k])
		reach := max(-low[k], high[k])
		if !separate {
			reach = max(num.MaxAbs(low), num.MaxAbs(high))
		}

		if !num.Finite(reach) || !num.Finite(e.Offset[k]) {
			return spec.Problem{
				What: "a leaf of the trees has a value that is not finite",
				Try:  "train the model on finite targets",
			}
		}

		_, exponent := math.Frexp(max(reach, 0x1p-200) * room / draft.ScoreSize)
		e.Gains[k] = math.Ldexp(1, exponent)
	}

	for _, t := range e.Trees {
		for values := range t.Leaves {
			for k := range values {
				values[k] /= e.Gains[k]
			}
		}
	}

	return nil
}

// Scores returns the scores of some rows of a table without texts.
func (e *Ensemble) Scores(t *inputs.Table, rows []int) num.Grid {
	out := num.NewGrid(len(rows), len(e.Offset))
	for i, at := range rows {
		row := t.Rows[at]
		sums := out.Row(i)
		copy(sums, e.Offset)
		for _, nodes := range e.Trees {
			n := 0
			for nodes[n].Values == nil {
				q := &nodes[n].Question
				v := row[q.Column].Number
				if values := t.Client.Columns[q.Column].Values; values != nil {
					v = float64(slices.Index(values, row[q.Column].Text))
				}

				if q.Answer(v) {
					n = nodes[n].Yes
				} else {
					n++
				}
			}
			for k, v := range nodes[n].Values {
				sums[k] += float64(v * e.Gains[k])
			}
		}
	}
	return out
}

// Sums describes the results of each score. The ensemble must not be normalised yet. It returns nil
// if the trees only approximate the model.
func (e *Ensemble) Sums() []integral.Sum {
	if e.Additive != nil && e.Additive.Error > 0 {
		return nil
	}

	sums := make([]integral.Sum, len(e.Offset))
	for k := range sums {
		sums[k].Add(e.Offset[k])
		for _, t := range e.Trees {
			var term []float64
			for values := range t.Leaves {
				term = append(term, values[k])
			}
			sums[k].Add(term...)
		}
	}
	return sums
}

// CountsWords reports whether a tree tests the count of a term in a text.
func (e *Ensemble) CountsWords(c *inputs.Client) bool {
	for f := range e.Reaches {
		if c.Columns[f.Column].Text {
			return true
		}
	}
	return false
}

// ChooseReasonGain sets the gain of the leaves' effects. All groups share it, so that the module
// does not show which of them matter most.
func (e *Ensemble) ChooseReasonGain() {
	groups := e.Reasons.Count()
	bounds := make([]float64, 2*groups)
	for _, t := range e.Trees {
		largest := make([]float64, len(bounds))
		for _, n := range t {
			for g := 0; g < groups && n.Values != nil; g++ {
				largest[2*g] = max(largest[2*g], n.Effects[g])
				largest[2*g+1] = max(largest[2*g+1], -n.Effects[g])
			}
		}
		num.AddScaled(bounds, 1, largest)
	}

	e.Reasons.Gain = sealing.PublicGain(slices.Max(bounds))
}

// exporter is the producer of the files that Python's export writes. Their trees round a feature to
// 32 bits only if the trained model does.
const exporter = "cerberus_host"

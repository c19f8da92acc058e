package importer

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

// ensemble holds all decision trees of a model, in terms of the request's features. The scores are
// the offset plus the values of the leaves that a row reaches, times the gains.
type ensemble struct {
	trees         []tree
	offset, gains []float64
	leaves, depth int
	// positive is set if no score can be negative.
	positive bool
	// doubtful has the columns in which [source.doubtful] holds for some branch.
	doubtful map[int]bool
	// narrowed has the columns that are rounded to 32 bits, although the trained model may not.
	// trusted is set if the file's trees round only where the model does.
	narrowed map[int]bool
	trusted  bool
	// reaches has a key for each feature that is tested. Its value is true if the model asks only
	// whether the feature reaches a number, as XGBoost does, and not whether it exceeds one.
	reaches map[feature]bool
	// reasons is nil unless the leaves have effects.
	reasons *report.Reasons
	// additive is nil unless the trees are those of an additive model.
	additive *additive.Forest
}

// newEnsemble returns an ensemble without trees, whose scores begin at the offsets.
func newEnsemble(offset []float64) *ensemble {
	return &ensemble{
		offset: slices.Clone(offset), gains: slices.Repeat([]float64{1}, len(offset)),
		reaches: make(map[feature]bool), narrowed: make(map[int]bool), doubtful: make(map[int]bool),
	}
}

// tree lists its nodes in preorder. A branch's subtree for no follows it directly.
type tree []treeNode

// treeNode is a branch, or a leaf if it has values.
type treeNode struct {
	question
	// yes is the index of the subtree for yes.
	yes    int
	values []float64
	// cover is [onnx.Branch.Cover], and effects has a leaf's value for each reason.
	cover   float64
	effects []float64
}

// readEnsemble translates the trees of a model. Its scores must be affine in their outputs.
func readEnsemble(ctx context.Context, v *split.View, c *inputs.Client) (*ensemble, error) {
	m := v.Mapper(ctx, c)
	nodes, atoms := graph.Forests(v.Model, v.Ending.Scores), []string{split.ClientVector}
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
	e := newEnsemble(scores.Offset)
	e.trusted = v.Model.Producer == exporter
	known := make(map[string][]source)
	for _, part := range scores.Parts {
		at := slices.Index(atoms, part.Atom) - 1
		if at < 0 || len(graph.Forests(v.Model, nodes[at].Inputs[0])) > 0 {
			return nil, combined(nodes[0])
		}
		n, input, weights := nodes[at], nodes[at].Inputs[0], part.Dense()
		if known[input] == nil {
			if known[input], err = sources(ctx, v.Model, c, input); err != nil {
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
	if len(e.reaches) == 0 {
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
func (e *ensemble) add(
	n *onnx.Node, t onnx.Tree, from []source, c *inputs.Client, scores num.Matrix,
) error {
	// yesOf is the index of the branch whose subtree for yes begins here, or -1.
	type visit struct{ at, yesOf, depth int }
	out := make(tree, 0, len(t))
	for open := []visit{{yesOf: -1}}; len(open) > 0; {
		v := open[len(open)-1]
		open = open[:len(open)-1]
		if v.yesOf >= 0 {
			out[v.yesOf].yes = len(out)
		}
		b := &t[v.at]
		if b.Test == "" {
			values := num.NewGrid(1, scores.Rows)
			if b.Adds != nil {
				values.AddProduct(num.Grid{Rows: 1, Cols: len(b.Adds), Values: b.Adds}, scores.Weights)
			}
			out = append(out, treeNode{values: values.Values, cover: b.Cover})
			e.leaves, e.depth = e.leaves+1, max(e.depth, v.depth)
			continue
		}
		s := &from[b.Column]
		if s.invalid || !num.Finite(s.factor) {
			return spec.Problem{
				What: fmt.Sprintf("the trees of %s split on a value that clients cannot compute from column %q",
					n.Name, c.Columns[s.column].Name),
				Try: "train the trees on the original columns",
			}
		}
		q, inverted := s.question(n.Forest, b, &c.Columns[s.column])
		yes, no := b.Yes, b.No
		if inverted {
			yes, no = no, yes
		}
		if len(q.thresholds) == 0 && !q.missing {
			open = append(open, visit{no, -1, v.depth})
			continue
		}
		rounded := s.scaled || !n.Forest.Exact && !e.trusted
		if s.codes == nil && (rounded || c.Columns[s.column].Calculated()) {
			e.narrowed[s.column] = true
		}
		if s.doubtful(b) {
			e.doubtful[s.column] = true
		}
		reaches, seen := e.reaches[q.feature]
		e.reaches[q.feature] = (reaches || !seen) && (b.Test == "<" || b.Test == ">=") == (s.factor > 0)
		open = append(open, visit{yes, len(out), v.depth + 1}, visit{no, -1, v.depth + 1})
		out = append(out, treeNode{question: q})
	}
	e.trees = append(e.trees, out)
	return nil
}

// branches yields the questions of all trees.
func (e *ensemble) branches(yield func(*question) bool) {
	for _, t := range e.trees {
		for i := range t {
			if t[i].values == nil && !yield(&t[i].question) {
				return
			}
		}
	}
}

// leaves yields the values of the tree's leaves.
func (t tree) leaves(yield func([]float64) bool) {
	for i := range t {
		if t[i].values != nil && !yield(t[i].values) {
			return
		}
	}
}

// centre moves the mean of each tree's leaves into the offset, because the noise of a score grows
// with the values that are multiplied. It returns the least and the greatest sum of the leaves.
func (e *ensemble) centre() (low, high []float64) {
	low, high = make([]float64, len(e.offset)), make([]float64, len(e.offset))
	for _, t := range e.trees {
		count := float64(len(t)/2 + 1)
		for k := range e.offset {
			mean, least, greatest := 0.0, math.Inf(1), math.Inf(-1)
			for values := range t.leaves {
				mean += values[k] / count
				least, greatest = min(least, values[k]), max(greatest, values[k])
			}
			for values := range t.leaves {
				values[k] -= mean
			}
			e.offset[k] += mean
			low[k], high[k] = low[k]+least-mean, high[k]+greatest-mean
		}
	}
	return low, high
}

// normalise centres the leaves and chooses the gains so that no request at all has a sum of leaves
// beyond ScoreSize. With separate, each score gets a gain of its own, for numbers in different
// units.
func (e *ensemble) normalise(separate bool) error {
	const room = 1 + 0x1p-6 // for rounding and noise
	low, high := e.centre()
	e.positive = true
	for k := range e.gains {
		e.positive = e.positive && e.offset[k]+low[k] >= -num.Rounding*math.Abs(e.offset[k])
		reach := max(-low[k], high[k])
		if !separate {
			reach = max(num.MaxAbs(low), num.MaxAbs(high))
		}
		if !num.Finite(reach) || !num.Finite(e.offset[k]) {
			return spec.Problem{
				What: "a leaf of the trees has a value that is not finite",
				Try:  "train the model on finite targets",
			}
		}
		_, exponent := math.Frexp(max(reach, 0x1p-200) * room / draft.ScoreSize)
		e.gains[k] = math.Ldexp(1, exponent)
	}
	for _, t := range e.trees {
		for values := range t.leaves {
			for k := range values {
				values[k] /= e.gains[k]
			}
		}
	}
	return nil
}

// scores returns the scores of some rows of a table without texts.
func (e *ensemble) scores(t *inputs.Table, rows []int) num.Grid {
	out := num.NewGrid(len(rows), len(e.offset))
	for i, at := range rows {
		row, sums := t.Rows[at], out.Row(i)
		copy(sums, e.offset)
		for _, nodes := range e.trees {
			n := 0
			for nodes[n].values == nil {
				q := &nodes[n].question
				v := row[q.column].Number
				if values := t.Client.Columns[q.column].Values; values != nil {
					v = float64(slices.Index(values, row[q.column].Text))
				}
				if q.answer(v) {
					n = nodes[n].yes
				} else {
					n++
				}
			}
			for k, v := range nodes[n].values {
				sums[k] += float64(v * e.gains[k])
			}
		}
	}
	return out
}

// sums describes the results of each score. The ensemble must not be normalised yet. It returns nil
// if the trees only approximate the model.
func (e *ensemble) sums() []integral.Sum {
	if e.additive != nil && e.additive.Error > 0 {
		return nil
	}

	sums := make([]integral.Sum, len(e.offset))
	for k := range sums {
		sums[k].Add(e.offset[k])
		for _, t := range e.trees {
			var term []float64
			for values := range t.leaves {
				term = append(term, values[k])
			}
			sums[k].Add(term...)
		}
	}
	return sums
}

func (e *ensemble) countsWords(c *inputs.Client) bool {
	for f := range e.reaches {
		if c.Columns[f.column].Text {
			return true
		}
	}
	return false
}

// chooseReasonGain sets the gain of the leaves' effects. All groups share it, so that the module
// does not show which of them matter most.
func (e *ensemble) chooseReasonGain() {
	groups := e.reasons.Count()
	bounds := make([]float64, 2*groups)
	for _, t := range e.trees {
		largest := make([]float64, len(bounds))
		for _, n := range t {
			for g := 0; g < groups && n.values != nil; g++ {
				largest[2*g] = max(largest[2*g], n.effects[g])
				largest[2*g+1] = max(largest[2*g+1], -n.effects[g])
			}
		}
		num.AddScaled(bounds, 1, largest)
	}
	e.reasons.Gain = sealing.PublicGain(slices.Max(bounds))
}

// exporter is the producer of the files that Python's export writes. Their trees round a feature to
// 32 bits only if the trained model does.
const exporter = "cerberus_host"

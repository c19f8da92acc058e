package network

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// walk holds decision trees in the form in which a client walks them. The client sends 1 for the
// leaf that it reaches in each tree, and the node adds up the values of those leaves.
//
// Leaves of a tree that have the same values share a slot. A tree of a classifying forest then
// needs about one slot for each class.
type walk struct {
	features []recipe.Line
	trees    []*recipe.Walk
	// values has, for each tree, the values of each of its slots.
	values [][][]float64
	// first is the number of slots before those of the trees. They count the terms of texts.
	first int
}

// newWalk encodes the trees. It leaves the client only the slots that the trees read.
func newWalk(ctx context.Context, e *ensemble.Ensemble, c *inputs.Client) (*walk, error) {
	c.Slots = slices.DeleteFunc(c.Slots, func(s inputs.Slot) bool { return s.Kind != inputs.SlotTerm })
	w := &walk{first: len(c.Slots)}
	numbers := make(map[ensemble.Feature]int)
	for _, t := range e.Trees {
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		var (
			line   recipe.Walk
			values [][]float64
			key    []byte
		)

		slots := make(map[string]int)
		for _, n := range t {
			if n.Values == nil {
				if _, known := numbers[n.Feature]; !known {
					numbers[n.Feature] = len(w.features)
					w.features = append(w.features, featureLine(n.Feature, c))
				}
				line.AddBranch(numbers[n.Feature], n.Thresholds, n.Missing)
				continue
			}

			key = key[:0]
			for _, v := range n.Values {
				key = binary.LittleEndian.AppendUint64(key, math.Float64bits(v))
			}

			if at, shared := slots[string(key)]; shared {
				line.AddSharedLeaf(at)
				continue
			}

			slots[string(key)], values = len(values), append(values, n.Values)
			line.AddLeaf()
		}

		w.trees, w.values = append(w.trees, &line), append(w.values, values)
	}

	return w, nil
}

// featureLine returns the recipe's line for the feature.
func featureLine(f ensemble.Feature, c *inputs.Client) recipe.Line {
	switch col := &c.Columns[f.Column]; {
	case col.Text:
		at := f.Term + slices.IndexFunc(c.Slots, func(s inputs.Slot) bool { return s.Column == f.Column })
		return &recipe.Feature{
			Kind: recipe.FeatureElement, From: recipe.Place{Vector: inputs.VectorName, Slot: at},
			Shift: c.Slots[at].Shift,
		}
	case col.Values != nil:
		return &recipe.Feature{Kind: recipe.FeatureCategory, Of: col.Value(), Values: col.Values}
	default:
		return &recipe.Feature{Kind: recipe.FeatureNumber, Of: c.ComparedValue(f.Column)}
	}
}

// lines returns the recipe's lines for the client.
func (w *walk) lines() []recipe.Line {
	out := slices.Clone(w.features)
	for _, t := range w.trees {
		out = append(out, t)
	}
	return out
}

// inputName names the i-th input.
func inputName(i int) string {
	if i == 0 {
		return inputs.VectorName
	}
	return fmt.Sprint(inputs.VectorName, i)
}

// place distributes the trees over inputs of at most capacity slots, and returns the matrix from
// each input to the scores. It returns nil if that takes more inputs than a task may have.
func (w *walk) place(capacity int) []num.Matrix {
	lengths := []int{w.first}
	for i, t := range w.trees {
		if lengths[len(lengths)-1]+len(w.values[i]) > capacity {
			lengths = append(lengths, 0)
		}
		last := len(lengths) - 1
		t.To = recipe.Place{Vector: inputName(last), Slot: lengths[last]}
		lengths[last] += len(w.values[i])
	}

	if len(lengths) > abi.InputsMax || slices.Max(lengths) > capacity || lengths[0] == 0 {
		return nil
	}

	scores := len(w.values[0][0])
	parts := make([]num.Matrix, len(lengths))
	for at, length := range lengths {
		p := num.Matrix{Atom: inputName(at), Rows: scores, Cols: length}
		p.Weights = make([]float64, scores*length)
		for i, t := range w.trees {
			if t.To.Vector != p.Atom {
				continue
			}
			for slot, values := range w.values[i] {
				for k, v := range values {
					p.Weights[k*length+t.To.Slot+slot] = v
				}
			}
		}

		parts[at] = p
	}

	return parts
}

// smallerTrees returns the advice for trees that are larger than a limit by some ratio.
func smallerTrees(e *ensemble.Ensemble, ratio float64) string {
	const margin = 0.9
	each := int(margin * float64(e.Leaves) / ratio / float64(len(e.Trees)))
	if each < 8 {
		return fmt.Sprintf("train at most %d of the %d trees", int(margin*float64(len(e.Trees))/ratio),
			len(e.Trees))
	}
	return fmt.Sprintf("train them with at most %d leaves each (max_leaf_nodes in scikit-learn, "+
		"num_leaves in LightGBM, max_leaves in XGBoost)", each)
}

// walkTrees makes the Brain in which the client finds the leaves.
func (s *search) walkTrees(
	ctx context.Context, e *ensemble.Ensemble, t *inputs.Table,
) (*draft.Draft, error) {
	w, err := newWalk(ctx, e, t.Client)
	if err != nil {
		return nil, err
	}
	if err := t.Client.Readable(); err != nil {
		return nil, err
	}

	const placeBytes = len("x15 1048576") // The lines have no places yet.
	need := placeBytes*len(w.trees) + inputs.RecipeBytes(w.lines())
	if room := t.Client.Room(); need > room {
		return nil, spec.Problem{
			What: fmt.Sprintf("the trees have %d leaves and take %s in a recipe, which has room for %s",
				e.Leaves, show.Bytes(int64(need)), show.Bytes(int64(room))),
			Try: smallerTrees(e, float64(need)/float64(max(1, room))),
		}
	}

	sets := s.sets(nil)
	if len(sets) == 0 {
		_, err := fhe.ParamsByName(s.Options.Params)
		return nil, err
	}

	s.Options.Progress("compiling")
	if len(e.Offset) <= abi.OutputsMax {
		return s.walkWithDots(ctx, e, w, t, sets[0])
	}
	return s.walkWithMatrices(ctx, e, w, t, sets)
}

// walkFiles makes the files of a Brain whose node multiplies each input by its part.
func (s *search) walkFiles(
	e *ensemble.Ensemble, w *walk, t *inputs.Table, parts []num.Matrix, node *writer, dots bool,
) (*draft.Draft, *fitted) {
	scores := num.Affine{Parts: parts, Offset: make([]float64, len(e.Offset))}
	f := fittedTrees(e, fittedLayer{kind: graph.StepScores, arguments: []num.Affine{scores}})
	node.length = parts[0].Cols
	d := s.files(t, f, node, dots)
	for _, p := range parts[1:] {
		in := d.Manifest.Inputs[0]
		in.Name = p.Atom
		in.Length = p.Cols
		d.Manifest.Inputs = append(d.Manifest.Inputs, in)
		d.Recipe.Encode = append(d.Recipe.Encode, &recipe.Vector{Name: in.Name, Length: in.Length})
	}

	d.Recipe.Encode = append(d.Recipe.Encode, w.lines()...)
	return d, f
}

// walkWithDots computes each score as a dot product, which needs no keys.
func (s *search) walkWithDots(
	ctx context.Context, e *ensemble.Ensemble, w *walk, t *inputs.Table, params *fhe.Params,
) (*draft.Draft, error) {
	parts := w.place(abi.VectorLengthMax)
	if len(parts) != 1 {
		return nil, spec.Problem{
			What: fmt.Sprintf("the trees and their terms need more than %d slots", abi.VectorLengthMax),
			Try:  inputs.SmallerVocabulary,
		}
	}

	p := parts[0]
	// Fewer bits for the values leave more for the scale, and so a larger proven precision.
	for frac := walkFraction(p, len(e.Trees)); ; frac-- {
		node := &writer{lines: []recipe.Line{&recipe.Input{Result: "x", Vector: inputs.VectorName}}}
		node.fracMax = frac
		node.put("w", p.Weights, offsetBits, p.Rows, p.Cols)
		for k := range p.Rows {
			sum := node.name("r")
			node.lines = append(node.lines, &recipe.Weighted{
				Result: sum, Do: recipe.Dot, Weights: recipe.Weights{Tensor: "w", Offset: k * p.Cols},
				Count: p.Cols, A: "x",
			}, &recipe.Output{Output: draft.ScoreName(k, p.Rows), A: sum})
		}

		d, f := s.walkFiles(e, w, t, parts, node, true)
		out, err := draft.DeployDots(ctx, d, params, frac)
		if err == nil {
			return s.finish(ctx, f, out, offsetBits)
		}
		if frac <= walkFractionMin || ctx.Err() != nil {
			return nil, err
		}
	}
}

// walkFractionMin is the least number of fractional bits of a leaf's value, and of the input.
const walkFractionMin = 14

// walkFraction returns the fractional bits of the leaves' values that minimise the error of a
// score. They share [draft.DotBits] with the scale of the input. The rounding error grows with the
// number of trees, and the noise with the norm of the values, since slots that are 0 have noise
// too.
func walkFraction(p num.Matrix, trees int) int {
	const noise = 13 // four standard deviations of the noise of a fresh ciphertext
	squares := 0x1p-40
	for k := range p.Rows {
		_, row := p.Row(k)
		sum := 0.0
		for _, v := range row {
			sum += float64(v * v)
		}
		squares = max(squares, sum)
	}

	_, ratio := math.Frexp(float64(trees) / 4 / (noise * math.Sqrt(squares)))
	return min(max((draft.DotBits+ratio)/2, walkFractionMin), draft.DotBits-walkFractionMin)
}

// walkWithMatrices computes more scores than a task has outputs, as one vector.
func (s *search) walkWithMatrices(
	ctx context.Context, e *ensemble.Ensemble, w *walk, t *inputs.Table, sets []*fhe.Params,
) (*draft.Draft, error) {
	capacity := 0
	for _, params := range sets {
		capacity = max(1, min(params.Slots(), abi.VectorLengthMax/len(e.Offset)))
		parts := w.place(capacity)
		if parts == nil {
			continue
		}

		node := &writer{}
		sum := ""
		for _, p := range parts {
			tensor := node.name("w")
			product := node.name("r")
			node.put(tensor, p.Weights, offsetBits, p.Rows, p.Cols)
			node.lines = append(node.lines, &recipe.Input{Result: p.Atom, Vector: p.Atom}, &recipe.Matrix{
				Result: product, Weights: recipe.Weights{Tensor: tensor}, Rows: p.Rows, Columns: p.Cols,
				A: p.Atom,
			})
			sum = node.plus(sum, product)
		}

		node.lines = append(node.lines, &recipe.Output{Output: draft.ScoreVector, A: sum})
		d, f := s.walkFiles(e, w, t, parts, node, false)
		out, err := draft.Deploy(ctx, d, params)
		if err != nil {
			return nil, err
		}
		return s.finish(ctx, f, out, offsetBits)
	}

	slots := w.first
	largest := 0
	for _, values := range w.values {
		slots, largest = slots+len(values), max(largest, len(values))
	}

	room := abi.InputsMax * max(capacity-largest, capacity/2)
	return nil, spec.Problem{
		What: fmt.Sprintf("the trees have %d different leaves, and for %d scores a request has room for "+
			"%d vectors of %d", slots, len(e.Offset), abi.InputsMax, capacity),
		Try: smallerTrees(e, float64(e.Leaves)/float64(min(room, capacity*len(e.Trees)))),
	}
}

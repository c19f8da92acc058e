package network

import (
	"errors"
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// offsetBits is the size of offsets and coefficients, which are too few to be worth quantising.
const offsetBits = 32

// writer makes the recipe's lines for the node, and the tensors that they name.
type writer struct {
	weights
	lines []recipe.Line
	// results has the recipe's name for each atom.
	results map[string]string
	count   int
	// length is the number of slots if layers are written as diagonals, and layouts has the layouts of
	// their atoms. rotations caches the results of [writer.rotated].
	length    int
	layouts   map[string]layout
	rotations map[string]string
}

func (w *writer) name(prefix string) string {
	w.count++
	return fmt.Sprintf("%s%d", prefix, w.count)
}

// inputs writes the lines that name the client's vectors.
func (w *writer) inputs(f *fitted) {
	w.results = map[string]string{split.ClientVector: "x"}
	w.lines = append(w.lines, &recipe.Input{Result: "x", Vector: inputs.VectorName})
	if f.sphere != nil {
		w.results[factorAtom] = draft.FactorVector
		w.lines = append(w.lines, &recipe.Input{Result: draft.FactorVector, Vector: draft.FactorVector})
	}
}

// network writes the lines that compute the scores, for ciphertexts with that many slots.
func (w *writer) network(f *fitted, slots int) error {
	w.layouts, w.rotations = make(map[string]layout), make(map[string]string)
	w.inputs(f)
	spreads := f.spreads(slots)
	if spreads == len(f.layers) {
		return spec.Problem{
			What: fmt.Sprintf("the model has %d outputs, too many after a layer of this size",
				len(f.layers[spreads-1].arguments[0].Offset)),
			Try: "use a model with fewer outputs",
		}
	}

	if spreads > 0 {
		w.length = slots
		w.spreadInput(f.layers[0].arguments[0].Parts[0].Cols)
		if w.layouts[split.ClientVector].period > slots {
			return errSlots
		}
	}

	for i, l := range f.layers {
		if l.kind == graph.StepScores && f.errors != nil {
			w.separately(l.arguments[0], false)
			w.echo(f, recipe.Scale)
			break
		}

		args := make([]string, len(l.arguments))
		for at, a := range l.arguments {
			if i >= spreads {
				args[at] = w.affine(a)
				continue
			}
			if at == 0 {
				to, ok := arrange(withoutFactor(a), w.layouts, slots)
				if !ok {
					return errSlots
				}
				w.layouts[l.out] = to
			}
			args[at] = w.spread(a, w.layouts[l.out])
		}

		w.results[l.out] = w.activate(l, args)
	}

	return nil
}

// activate writes the lines that follow the matrices of a layer.
func (w *writer) activate(l fittedLayer, args []string) string {
	switch {
	case l.kind == graph.StepScores:
		w.lines = append(w.lines, &recipe.Output{Output: draft.ScoreVector, A: args[0]})
		return args[0]
	case l.kind == graph.StepProduct:
		return w.times(args[0], args[1])
	case len(l.series) > 0:
		return w.series(l.series, args[0], len(l.arguments[0].Offset))
	}

	var table []float64
	for k := range l.table.Rows {
		table = append(table, w.layouts[l.out].place(l.table.Row(k))...)
	}

	tensor := w.name("w")
	result := w.name("r")
	w.put(tensor, table, offsetBits, l.table.Rows, len(table)/l.table.Rows)
	w.lines = append(w.lines, &recipe.Curves{
		Result: result, Weights: recipe.Weights{Tensor: tensor}, Count: len(table),
		Degree: l.table.Rows + 1, A: args[0],
	})

	return result
}

// errSlots is returned if a layer does not fit into a ciphertext.
var errSlots = errors.New("a layer has more values than there are slots")

// weighted writes a [recipe.Weighted] line and its tensor.
func (w *writer) weighted(do string, values []float64, of string) string {
	tensor := w.name("w")
	result := w.name("r")
	w.put(tensor, values, offsetBits, len(values))
	w.lines = append(w.lines, &recipe.Weighted{
		Result: result, Do: do, Weights: recipe.Weights{Tensor: tensor}, Count: len(values), A: of,
	})
	return result
}

func (w *writer) affine(a num.Affine) string {
	sum := ""
	for _, p := range a.Parts {
		p = inLayout(p, w.layouts[p.Atom])
		tensor := w.name("w")
		result := w.name("r")
		w.put(tensor, p.Weights, w.bits, p.Rows, p.Cols)
		w.lines = append(w.lines, &recipe.Matrix{
			Result: result, Weights: recipe.Weights{Tensor: tensor}, Rows: p.Rows, Columns: p.Cols,
			A: w.results[p.Atom],
		})
		sum = w.plus(sum, result)
	}

	if num.MaxAbs(a.Offset) == 0 {
		return sum
	}
	return w.weighted(recipe.Plus, a.Offset, sum)
}

// inLayout returns the dense matrix for an input in the layout l.
func inLayout(m num.Matrix, l layout) num.Matrix {
	if l.slots == nil {
		return m.Dense()
	}
	out := num.Matrix{Atom: m.Atom, Rows: m.Rows, Cols: l.length}
	out.Weights = make([]float64, m.Rows*l.length)
	m.Each(func(row, col int, w *float64) { out.Weights[row*l.length+l.slots[col]] = *w })
	return out
}

// dots writes the lines of a linear model without any matrix: a product for each score, which needs
// no key. The weights share the smallest modulus with the client's numbers, so they have fewer
// bits.
func (w *writer) dots(f *fitted) {
	if f.sphere != nil {
		w.projectedDots(f)
		return
	}

	a := f.layers[0].arguments[0]
	p := a.Parts[0]
	w.inputs(f)
	w.fracMax = dotFraction(p.Weights)
	w.put("w", p.Weights, offsetBits, p.Rows, p.Cols)
	w.put("b", a.Offset, offsetBits, len(a.Offset))
	for r := range p.Rows {
		product := w.name("r")
		result := w.name("r")
		w.lines = append(w.lines, &recipe.Weighted{
			Result: product, Do: recipe.Dot, Weights: recipe.Weights{Tensor: "w", Offset: r * p.Cols},
			Count: p.Cols, A: "x",
		}, &recipe.Weighted{
			Result: result, Do: recipe.Plus, Weights: recipe.Weights{Tensor: "b", Offset: r}, Count: 1,
			A: product,
		}, &recipe.Output{Output: draft.ScoreName(r, p.Rows), A: result})
	}

	if f.over == nil {
		return
	}

	w.fracMax = min(w.fracMax, dotFraction(f.over.weights))
	w.put("s", f.over.weights, offsetBits, p.Cols)
	w.lines = append(w.lines, &recipe.Weighted{
		Result: "sum", Do: recipe.Dot, Weights: recipe.Weights{Tensor: "s"}, Count: p.Cols, A: "x",
	}, &recipe.Output{Output: draft.SumVector, A: "sum"})
}

// dotFraction returns the fractional bits of the weights of a dot product. They get a little less
// than half of [draft.DotBits], because the input has noise.
func dotFraction(weights []float64) int {
	_, exponent := math.Frexp(num.MaxAbs(weights))
	return max(0, (draft.DotBits-4-exponent)/2)
}

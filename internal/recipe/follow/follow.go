package follow

import (
	"errors"
	"sync"

	"github.com/cerberus-host/cerberus/internal/recipe"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// errRecipe is returned for a recipe that does not fit itself.
var errRecipe = errors.New("the recipe of this module is damaged: build it again")

type follower struct {
	text func() string
	// encoder and decode parse a section at the first call. They are the only state that outlasts a
	// run, and no run changes their results, so the runs of a table may share an instance.
	encoder func() (*encoder, error)
	decode  func() ([]recipe.Line, error)
}

// New returns the Brain of a recipe. text is not called before the first run, as the recipe comes
// into a module's memory after it was compiled.
func New(text func() string) brain.Brain {
	return follower{
		text: text,
		encoder: sync.OnceValues(func() (*encoder, error) {
			lines, err := recipe.ParseSection(text(), recipe.Encode)
			if err != nil {
				return nil, err
			}
			return newEncoder(lines)
		}),
		decode: sync.OnceValues(func() ([]recipe.Line, error) {
			return recipe.ParseSection(text(), recipe.Decode)
		}),
	}
}

// Infer records the Program.
func (f follower) Infer(g *brain.Graph) error {
	lines, err := recipe.ParseSection(f.text(), recipe.Infer)
	if err != nil {
		return err
	}
	v := make(map[string]brain.Vector, len(lines))
	for _, line := range lines {
		switch l := line.(type) {
		case *recipe.Input:
			v[l.Result] = g.Input(l.Vector)
		case *recipe.Matrix:
			m := g.Model(l.Weights.Tensor, l.Weights.Offset, l.Rows*l.Columns)
			if l.Batch == 0 {
				v[l.Result] = g.MatVec(m, v[l.A], l.Rows, l.Columns)
			} else {
				v[l.Result] = g.MatMul(m, v[l.A], l.Rows, l.Columns, l.Batch)
			}
		case *recipe.Weighted:
			v[l.Result] = weighted(g, l, v[l.A])
		case *recipe.Curves:
			v[l.Result] = curves(g, l, v[l.A])
		case *recipe.Pair:
			if l.Do == recipe.Times {
				v[l.Result] = g.Mul(v[l.A], v[l.B])
			} else {
				v[l.Result] = g.Add(v[l.A], v[l.B])
			}
		case *recipe.Rotate:
			v[l.Result] = g.Rotate(v[l.A], l.By)
		case *recipe.Bound:
			v[l.Result] = brain.Bound(g, v[l.A], l.Limit)
		case *recipe.Diagonals:
			table := g.Model(l.Weights.Tensor, l.Weights.Offset, l.Count())
			v[l.Result] = brain.Diagonals(g, v[l.A], table, l.Offsets, l.Blocks, l.Repeat, l.Length)
		case *recipe.Forest:
			table := g.Model(l.Weights.Tensor, l.Weights.Offset, l.Count)
			v[l.Result] = brain.Forest(g, v[l.A], table, l.Shape, l.Score)
		case *recipe.Output:
			g.Output(l.Output, v[l.A])
		default:
			return errRecipe
		}
	}
	return nil
}

func weighted(g *brain.Graph, l *recipe.Weighted, a brain.Vector) brain.Vector {
	w := g.Model(l.Weights.Tensor, l.Weights.Offset, l.Count)
	switch l.Do {
	case recipe.Dot:
		return g.Dot(a, w)
	case recipe.Plus:
		return g.Add(a, w)
	case recipe.Scale:
		return g.MulPlain(a, w)
	default:
		return g.Chebyshev(a, w, -1, 1, 0)
	}
}

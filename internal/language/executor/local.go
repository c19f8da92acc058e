package executor

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// NewLocal returns a Model and a Multiplier that computes its products in this process, with the
// same results as a node. model is the concatenation of all parts, whose digests the caller has
// checked; both results keep it. The Multiplier is safe for concurrent use.
func NewLocal(
	pool *cores.Pool, g *graph.Graph, manifest *abi.Manifest, model []byte,
) (*Model, *Local, error) {
	w := Weights{Tensors: manifest.Model.Tensors}
	for _, t := range w.Tensors {
		if t.Offset < 0 || t.Bytes() > int64(len(model))-t.Offset {
			return nil, nil, fmt.Errorf("%w: tensor %q ends after the model's %d bytes", ErrWeights, t.Name,
				len(model))
		}
		w.Data = append(w.Data, model[t.Offset:][:t.Bytes()])
	}
	l := &Local{pool: pool, matrices: make([]*mask.Matrix, len(g.Matrices))}
	errs := make([]error, len(g.Matrices))
	pool.Each(len(g.Matrices), func(i int) {
		m := g.Matrices[i]
		shape := mask.Shape{Rows: m.Rows, Cols: m.Cols}
		l.matrices[i], errs[i] = mask.NewMatrix(shape, w.Data[m.Tensor][:m.Rows*m.Cols])
	})
	for i, m := range g.Matrices {
		if errs[i] != nil {
			return nil, nil, fmt.Errorf("tensor %q: %w", w.Tensors[m.Tensor].Name, errs[i])
		}
		w.Scales = append(w.Scales, w.Data[m.Tensor][m.Rows*m.Cols:])
		w.RowSquare = append(w.RowSquare, l.matrices[i].RowSquare())
	}
	m, err := NewModel(g, w)
	if err != nil {
		return nil, nil, err
	}
	return m, l, nil
}

// Local is a [Multiplier] that multiplies in plaintext.
type Local struct {
	pool     *cores.Pool
	matrices []*mask.Matrix
}

// On returns a Local with the same matrices that runs on another pool, which may be nil.
func (l *Local) On(pool *cores.Pool) *Local { return &Local{pool: pool, matrices: l.matrices} }

// Multiply implements [Multiplier]. It never fails.
func (l *Local) Multiply(_ context.Context, matrix int, y, x []int32) error {
	l.matrices[matrix].Product(l.pool, y, x)
	return nil
}

package importer

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// layer is a step with its matrices: what stands between two levels of atoms.
type layer struct {
	step
	// arguments are the step's, in the atoms' own sizes; two for a product.
	arguments []affineMap
	// bend is that of a curve.
	bend bend
	// values are what the arguments are on the rows, by the original model.
	values []grid
}

// network is the model as atoms and layers. It does not depend on what the search chooses.
type network struct {
	layers []layer
	width  func(atom string) int
	// x has the client's vector for each row.
	x grid
}

// layersOf finds the matrices and curves of all steps.
func (m *mapper) layersOf(a *analysis, values func(tensor string) grid) (*network, error) {
	n := &network{width: m.width}
	atoms := []string{clientVector}
	for _, s := range a.steps {
		l := layer{step: s}
		for _, arg := range s.args {
			if err := m.fits(arg, atoms); err != nil && len(a.steps) > 1 {
				return nil, err
			}
			affine, err := m.thin(arg, atoms)
			if err != nil {
				return nil, err
			}
			if len(affine.parts) == 0 {
				return nil, fmt.Errorf("%w: %s does not depend on the input features", ErrModel, arg)
			}
			for i, p := range affine.parts {
				if len(a.steps) == 1 || p.rows*p.cols <= abi.VectorLengthMax {
					affine.parts[i] = p.full()
				}
			}
			l.arguments, l.values = append(l.arguments, affine), append(l.values, values(arg))
		}
		var err error
		if s.kind == stepCurve {
			if l.bend, err = m.bendOf(s.args[0], s.out); err != nil {
				return nil, err
			}
		}
		n.layers, atoms = append(n.layers, l), append(atoms, s.out)
	}
	return n, nil
}

// choice is what the search decides.
type choice struct {
	// degrees has that of each curve, in order; squares always have 2.
	degrees []int
	// margin is how much larger than on the rows an argument may be.
	margin float64
	// bits are those of a weight.
	bits int
}

// unitsMax is the largest layer whose units have an interval each: in a larger one, some unit of
// every other request would leave its own.
const unitsMax = 64

// reach returns how large an argument may be: one number for each unit, or the same for all.
func (l *layer) reach(arg int, rows []int, c choice) []float64 {
	top := l.values[arg].some(rows).largest()
	whole := max(most(top), 0x1p-20)
	if l.kind == stepCurve && l.bend.power == 0 {
		low, high := l.ends(rows)
		const part = 0.4 // of the margin: such a curve may be steep beyond the ends
		half := max((high-low)/2*(1+part*(c.margin-1)), 0x1p-20)
		return slices.Repeat([]float64{half}, len(top))
	}
	for i := range top {
		if l.kind == stepScores || len(top) > unitsMax {
			top[i] = whole
		}
		top[i] = max(top[i], whole/16) * c.margin
	}
	return top
}

// ends returns the smallest and the largest argument of a layer.
func (l *layer) ends(rows []int) (low, high float64) {
	v := l.values[0].some(rows).v
	return slices.Min(v), slices.Max(v)
}

// middle returns what is taken from the arguments of a curve whose interval need not have 0 in the
// middle.
func (l *layer) middle(rows []int) float64 {
	if l.kind != stepCurve || l.bend.power != 0 {
		return 0
	}
	low, high := l.ends(rows)
	return (low + high) / 2
}

// less returns the map less a number.
func (a affineMap) less(v float64) affineMap {
	a.offset = slices.Clone(a.offset)
	for i := range a.offset {
		a.offset[i] -= v
	}
	return a
}

// of returns the map's values for rows of the atoms.
func (a affineMap) of(atoms map[string]grid, rows int) grid {
	g := newGrid(rows, len(a.offset))
	for i := range g.rows {
		copy(g.row(i), a.offset)
	}
	for _, p := range a.parts {
		g.addMatrix(atoms[p.atom], p)
	}
	return g
}

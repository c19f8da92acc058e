package split

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// Mapper finds the matrices of a model. They come from evaluating the graph, so that no operator
// needs a rule of its own.
type Mapper struct {
	Model  *onnx.Model
	Client *inputs.Client
	Shape  func(tensor string) []int
	// cancelled returns an error once the import is to stop.
	cancelled func() error
}

// ClientVector names the client's vector among the atoms.
const ClientVector = ""

// ProbeValuesMax bounds the values that the graph is probed with at a time.
const ProbeValuesMax = 1 << 20

// Affine returns a tensor as a function of the atoms, with sparse matrices.
func (m *Mapper) Affine(tensor string, atoms []string) (num.Affine, error) {
	atoms = m.Reaching(tensor, atoms)
	offset, err := m.run(tensor, atoms, -1, 0, 1)
	if err != nil {
		return num.Affine{}, err
	}

	out := num.Affine{Offset: offset.Values, Shape: m.Shape(tensor)}
	for at, atom := range atoms {
		cols := m.Width(atom)
		var found []num.Entry
		step := max(1, ProbeValuesMax/max(cols, offset.Cols))
		for first := 0; first < cols; first += step {
			if err := m.cancelled(); err != nil {
				return num.Affine{}, err
			}

			g, err := m.run(tensor, atoms, at, first, min(step, cols-first))
			if err != nil {
				return num.Affine{}, err
			}

			for i := range g.Rows {
				for r, v := range g.Row(i) {
					if v != offset.Values[r] {
						found = append(found,
							num.Entry{Row: int32(r), Col: int32(first + i), Weight: v - offset.Values[r]})
					}
				}
			}

			if len(found) > weightsMax {
				return num.Affine{}, layerTooLarge(tensor, offset.Cols, cols)
			}
		}

		if len(found) > 0 {
			out.Parts = append(out.Parts, num.MatrixOf(atom, offset.Cols, cols, found))
		}
	}

	return out, nil
}

const (
	// weightsMax bounds the nonzero weights of a matrix, and cellsMax all its elements, each of which
	// is probed.
	weightsMax = 1 << 24
	cellsMax   = 1 << 28
)

func layerTooLarge(tensor string, rows, cols int) error {
	return spec.Problem{
		What: fmt.Sprintf(
			"the layer that produces %s has %d inputs and %d outputs, too many to extract its "+
				"weights",
			tensor, cols, rows),
		Try: "use smaller images, fewer channels or a larger stride",
	}
}

// Fits refuses a layer before it takes minutes to find its weights.
func (m *Mapper) Fits(tensor string, atoms []string) error {
	rows := num.Width(m.Shape(tensor))
	for _, atom := range m.Reaching(tensor, atoms) {
		if cols := m.Width(atom); rows > cellsMax/cols {
			return layerTooLarge(tensor, rows, cols)
		}
	}
	return nil
}

// Width returns the number of elements of an atom.
func (m *Mapper) Width(atom string) int {
	if atom == ClientVector {
		return len(m.Client.Slots)
	}
	return num.Width(m.Shape(atom))
}

// Reaching returns the atoms that a tensor depends on.
func (m *Mapper) Reaching(tensor string, atoms []string) []string {
	is := make(map[string]bool)
	for _, a := range atoms {
		is[a] = true
	}

	if is[tensor] {
		return []string{tensor}
	}

	want := map[string]bool{tensor: true}
	for _, n := range slices.Backward(graph.Needed(m.Model, tensor)) {
		for _, out := range n.Outputs {
			if want[out] && !is[out] {
				for _, in := range n.Inputs {
					want[in] = true
				}
			}
		}
	}

	var out []string
	if slices.ContainsFunc(m.Model.Inputs, func(in onnx.Value) bool { return want[in.Name] }) {
		out = append(out, ClientVector)
	}

	for _, a := range atoms {
		if want[a] && a != ClientVector {
			out = append(out, a)
		}
	}

	return out
}

// run evaluates a tensor for count rows. The atom with the index unit holds the unit vectors from
// first on, and all others are 0.
func (m *Mapper) run(tensor string, atoms []string, unit, first, count int) (num.Grid, error) {
	given := make(map[string]*onnx.Tensor)
	for at, atom := range atoms {
		g := num.NewGrid(count, m.Width(atom))
		if at == unit {
			for i := range count {
				g.Row(i)[first+i] = 1
			}
		}
		if atom != ClientVector {
			given[atom] = &onnx.Tensor{Shape: append([]int{count}, m.Shape(atom)...), Values: g.Values}
			continue
		}

		rows := make([][]inputs.Cell, count)
		for i := range rows {
			rows[i] = m.Client.Cells(g.Row(i))
		}

		maps.Copy(given, m.Client.Given(rows))
	}

	if t := given[tensor]; t != nil {
		return graph.GridOf(t), nil
	}
	if !slices.Contains(atoms, ClientVector) { // the number of rows may matter
		maps.Copy(given, m.Client.Given(make([][]inputs.Cell, count)))
	}

	values, err := m.Model.Run(given, tensor)
	if err != nil {
		return num.Grid{}, fmt.Errorf("%w: evaluate %s: %w", spec.ErrModel, tensor, err)
	}

	// A Squeeze removes the axis of a single row, so only the number of values is reliable.
	g := num.Grid{Rows: count, Cols: num.Width(m.Shape(tensor)), Values: values[tensor].Values}
	if len(g.Values) != g.Rows*g.Cols {
		return num.Grid{}, notPerRow(tensor)
	}
	return g, nil
}

// Mapper returns the mapper of the part of the model that follows a client's steps.
func (v *View) Mapper(ctx context.Context, c *inputs.Client) *Mapper {
	return &Mapper{Model: v.Model, Client: c, Shape: v.Shape, cancelled: ctx.Err}
}

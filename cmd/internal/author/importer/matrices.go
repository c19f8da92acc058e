package importer

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// mapper finds the matrices of a model. They come from evaluating the graph, so that no operator
// needs a rule of its own.
type mapper struct {
	model  *onnx.Model
	client *client
	shape  func(tensor string) []int
	// cancelled returns an error once the import is to stop.
	cancelled func() error
}

// clientVector names the client's vector among the atoms.
const clientVector = ""

// probeValuesMax bounds the values that the graph is probed with at a time.
const probeValuesMax = 1 << 20

// affine returns a tensor as a function of the atoms, with sparse matrices.
func (m *mapper) affine(tensor string, atoms []string) (affineMap, error) {
	atoms = m.reaching(tensor, atoms)
	offset, err := m.run(tensor, atoms, -1, 0, 1)
	if err != nil {
		return affineMap{}, err
	}
	out := affineMap{offset: offset.v, shape: m.shape(tensor)}
	for at, atom := range atoms {
		cols := m.width(atom)
		var found []entry
		step := max(1, probeValuesMax/max(cols, offset.cols))
		for first := 0; first < cols; first += step {
			if err := m.cancelled(); err != nil {
				return affineMap{}, err
			}
			g, err := m.run(tensor, atoms, at, first, min(step, cols-first))
			if err != nil {
				return affineMap{}, err
			}
			for i := range g.rows {
				for r, v := range g.row(i) {
					if v != offset.v[r] {
						found = append(found, entry{int32(r), int32(first + i), v - offset.v[r]})
					}
				}
			}
			if len(found) > weightsMax {
				return affineMap{}, layerTooLarge(tensor, offset.cols, cols)
			}
		}
		if len(found) > 0 {
			out.parts = append(out.parts, matrixOf(atom, offset.cols, cols, found))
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
	return Problem{
		fmt.Sprintf("the layer that produces %s has %d inputs and %d outputs, too many to extract its "+
			"weights",
			tensor, cols, rows),
		"use smaller images, fewer channels or a larger stride",
	}
}

// fits refuses a layer before it takes minutes to find its weights.
func (m *mapper) fits(tensor string, atoms []string) error {
	rows := width(m.shape(tensor))
	for _, atom := range m.reaching(tensor, atoms) {
		if cols := m.width(atom); rows > cellsMax/cols {
			return layerTooLarge(tensor, rows, cols)
		}
	}
	return nil
}

func (m *mapper) width(atom string) int {
	if atom == clientVector {
		return len(m.client.slots)
	}
	return width(m.shape(atom))
}

// reaching returns the atoms that a tensor depends on.
func (m *mapper) reaching(tensor string, atoms []string) []string {
	is := make(map[string]bool)
	for _, a := range atoms {
		is[a] = true
	}
	if is[tensor] {
		return []string{tensor}
	}
	want := map[string]bool{tensor: true}
	for _, n := range slices.Backward(needed(m.model, tensor)) {
		for _, out := range n.Outputs {
			if want[out] && !is[out] {
				for _, in := range n.Inputs {
					want[in] = true
				}
			}
		}
	}
	var out []string
	if slices.ContainsFunc(m.model.Inputs, func(in onnx.Value) bool { return want[in.Name] }) {
		out = append(out, clientVector)
	}
	for _, a := range atoms {
		if want[a] && a != clientVector {
			out = append(out, a)
		}
	}
	return out
}

// run evaluates a tensor for count rows. The atom with the index unit holds the unit vectors from
// first on, and all others are 0.
func (m *mapper) run(tensor string, atoms []string, unit, first, count int) (grid, error) {
	given := make(map[string]*onnx.Tensor)
	for at, atom := range atoms {
		g := newGrid(count, m.width(atom))
		if at == unit {
			for i := range count {
				g.row(i)[first+i] = 1
			}
		}
		if atom != clientVector {
			given[atom] = &onnx.Tensor{Shape: append([]int{count}, m.shape(atom)...), Values: g.v}
			continue
		}
		rows := make([][]cell, count)
		for i := range rows {
			rows[i] = m.client.cells(g.row(i))
		}
		maps.Copy(given, m.client.given(rows))
	}
	if t := given[tensor]; t != nil {
		return gridOf(t), nil
	}
	if !slices.Contains(atoms, clientVector) { // the number of rows may matter
		maps.Copy(given, m.client.given(make([][]cell, count)))
	}
	values, err := m.model.Run(given, tensor)
	if err != nil {
		return grid{}, fmt.Errorf("%w: evaluate %s: %w", ErrModel, tensor, err)
	}
	// A Squeeze removes the axis of a single row, so only the number of values is reliable.
	g := grid{count, width(m.shape(tensor)), values[tensor].Values}
	if len(g.v) != g.rows*g.cols {
		return grid{}, notPerRow(tensor)
	}
	return g, nil
}

// mapper returns the mapper of the part of the model that follows a client's steps.
func (v *view) mapper(ctx context.Context, c *client) *mapper {
	return &mapper{model: v.model, client: c, shape: v.shape, cancelled: ctx.Err}
}

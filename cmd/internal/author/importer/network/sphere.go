package network

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
)

// sphere describes the projection of the client's vector by a recipe's line sphere.
//
// A ReLU network is positively homogeneous in its inputs and biases together: multiplying both by a
// factor t multiplies the scores by t. The client chooses the t that puts its vector on the unit
// sphere, and divides the scores by it. The arguments of the activations then have about the same
// size for every request, however far out it lies, and low degrees are accurate.
type sphere recipe.Sphere

// factorAtom names the client's factor t among the atoms. The recipe calls it [draft.FactorVector].
const factorAtom = "\x00factor"

// sphereMax bounds the elements of a projected vector, each of which lengthens the recipe.
const sphereMax = 2048

// homogeneous reports whether the network has hidden layers, and all of them scale with their
// arguments.
func (n *network) homogeneous() bool {
	hidden := n.layers[:len(n.layers)-1]
	return len(hidden) > 0 && !slices.ContainsFunc(hidden, func(l layer) bool {
		return l.activation.power != 1
	})
}

// project rewrites a homogeneous network for projected vectors. x has the client's vectors of the
// rows that are not held out.
func (n *network) project(x num.Grid) {
	n.sphere = &sphere{
		Vector: inputs.VectorName, Factor: draft.FactorVector, Radius: 1, Axes: n.axes(x),
	}
	n.sphere.scale(x)
	n.sphere.enlarge(x)
	n.absorb(n.hasSpareColumn())
}

// absorb moves the axes into the first weights, and makes the biases weights of the factor. With
// inline, the first layer finds the factor behind the client's vector.
func (n *network) absorb(inline bool) {
	last := len(n.sphere.Axes) / 2
	if inline { // An element that is 0 before the projection becomes a copy of the factor.
		n.sphere.Axes = append(n.sphere.Axes, -1, 1/n.sphere.Radius)
	}
	for _, l := range n.layers {
		for k := range l.arguments {
			a := &l.arguments[k]
			first := slices.IndexFunc(a.Parts, func(p num.Matrix) bool {
				return p.Atom == split.ClientVector
			})
			if first >= 0 {
				a.Parts[first] = n.sphere.absorb(a.Parts[first], a.Offset)
			}

			bias := a.Offset
			a.Offset = make([]float64, len(bias))
			switch {
			case first >= 0 && inline:
				for r, b := range bias {
					a.Parts[first].Weights[r*(last+1)+last] = b
				}
			case num.MaxAbs(bias) > 0:
				a.Parts = append(a.Parts, num.Matrix{Atom: factorAtom, Rows: len(bias), Cols: 1, Weights: bias})
			}
		}
	}
}

// hasSpareColumn reports whether the client's vector can take one more element at almost no cost.
// The factor's own ciphertext is then needed only at lower levels, where it is smaller.
func (n *network) hasSpareColumn() bool {
	return !slices.ContainsFunc(n.parts(), func(p num.Matrix) bool {
		if p.Atom != split.ClientVector {
			return !fitsLine(p)
		}
		diagonals := min(num.Period(p.Rows), num.Period(p.Cols))
		p.Cols++
		return !fitsLine(p) || min(num.Period(p.Rows), num.Period(p.Cols)) > diagonals
	})
}

// axes returns a centre and a weight for each element of x. The weight is the norm of the element's
// weights in the model. The centre is the mean, rounded to about the standard deviation, so that a
// value that occurs in one row alone does not show in it.
func (n *network) axes(x num.Grid) []float64 {
	axes := make([]float64, 2*x.Cols)
	for _, p := range n.parts() {
		if p.Atom == split.ClientVector {
			p.Each(func(_, col int, w *float64) { axes[2*col+1] += float64(*w * *w) })
		}
	}

	means, deviations := num.Moments([]num.Grid{x})
	for c, mean := range means {
		step := math.Ldexp(1, num.ShiftFor(deviations[c]/2))
		axes[2*c], axes[2*c+1] = math.Round(mean/step)*step, math.Sqrt(axes[2*c+1])
	}

	return axes
}

// scale scales the weights of x's elements so that the median row has [report.TypicalSquares], and
// rounds them to two digits.
func (s *sphere) scale(x num.Grid) {
	squares := make([]float64, x.Rows)
	for i := range squares {
		for c, v := range x.Row(i) {
			u := (v - s.Axes[2*c]) * s.Axes[2*c+1]
			squares[i] += float64(u * u)
		}
	}

	slices.Sort(squares)
	// If most rows lie at the centre, the others decide.
	typical := max(squares[x.Rows/2], squares[x.Rows-1-x.Rows/16]/64)
	if typical == 0 {
		typical = 1
	}

	gain := math.Sqrt(report.TypicalSquares / coarse(typical))
	for c := range x.Cols {
		weight := strconv.FormatFloat(s.Axes[2*c+1]*gain, 'e', 1, 64)
		s.Axes[2*c+1], _ = strconv.ParseFloat(weight, 64)
	}
}

// enlarge chooses the radius at which most rows just fit into [-1, 1]. The elements of a long
// vector would otherwise be small, and lose more to noise.
func (s *sphere) enlarge(x num.Grid) {
	projected := s.atoms(x)[split.ClientVector]
	largest := make([]float64, x.Rows)
	for i := range largest {
		largest[i] = num.MaxAbs(projected.Row(i))
	}
	slices.Sort(largest)
	s.Radius = coarse(1 / max(largest[x.Rows-1-x.Rows/16], 1.0/16))
}

// absorb returns the matrix for centred and weighted elements, and adds the centres' share to bias.
func (s *sphere) absorb(p num.Matrix, bias []float64) num.Matrix {
	p.Each(func(row, col int, w *float64) {
		bias[row] += float64(*w * s.Axes[2*col])
		if weight := s.Axes[2*col+1]; weight != 0 {
			*w /= weight * s.Radius
		}
	})
	return p.Widened(len(s.Axes) / 2)
}

// declare adds the projection to a draft. The factor goes to the node as an input. Unless the
// client keeps it for decoding, it comes back as an output, which is the result echo.
func (s *sphere) declare(d *draft.Draft, echo string, kept bool) {
	m := d.Manifest
	r := d.Recipe
	m.Inputs = append(m.Inputs, abi.Input{
		Name: draft.FactorVector, Packing: abi.PackSlots, Length: 1, Bound: 1,
	})
	r.Encode = append(r.Encode, &recipe.Vector{Name: draft.FactorVector, Length: 1},
		(*recipe.Sphere)(s))

	// The line divides the scores by a square root, so it is needed twice.
	root := &recipe.Over{Output: draft.FactorVector, Gain: 1, Least: recipe.SphereFactorMin / 2}
	r.Decode = slices.Insert(r.Decode, len(m.Outputs), recipe.Line(root), recipe.Line(root))

	if kept {
		m.Model.Sealed.DecodedInput = draft.FactorVector
		return
	}
	m.Outputs = append(m.Outputs, abi.Output{Name: draft.FactorVector, Length: 1, Bound: 1})
	r.Infer = append(r.Infer, &recipe.Output{Output: draft.FactorVector, A: echo})
}

// atoms returns the atoms that the client makes of its vectors x. A nil sphere changes nothing.
func (s *sphere) atoms(x num.Grid) map[string]num.Grid {
	factors := num.Grid{Rows: x.Rows, Cols: 1, Values: slices.Repeat([]float64{1}, x.Rows)}
	if s == nil {
		return map[string]num.Grid{split.ClientVector: x, factorAtom: factors}
	}

	projected := num.NewGrid(x.Rows, len(s.Axes)/2)
	for i := range x.Rows {
		copy(projected.Row(i), x.Row(i))
		factors.Values[i] = follow.Project((*recipe.Sphere)(s), projected.Row(i))
	}

	return map[string]num.Grid{split.ClientVector: projected, factorAtom: factors}
}

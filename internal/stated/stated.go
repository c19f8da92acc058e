// Package stated computes the error that is stated for a Brain's outputs, and how far that error
// can move the answer. Clients and the tools of authors must agree on both.
package stated

import (
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// Sealed returns the largest error of each output of a sealed Brain under a scheme.
func Sealed(m *abi.Manifest, a about.Analysis, s *blind.Scheme) map[string]float64 {
	return addModelErrors(m, a, s.Errors())
}

// Garbled is like [Sealed] for garbled rows.
//
// The protocol's bound is tight, but the sealed leaves differ slightly from the trained ones. Each
// is rounded by half a unit, which is counted once for each step. Files also have 32-bit floats,
// and the import lowers a forest's probability by up to 2^-22 to break ties. Those errors grow with
// the score, and are covered up to 100 times the half-width of its range.
//
// Under CKKS the bound on the noise leaves that room, so the result never exceeds [Sealed].
func Garbled(
	m *abi.Manifest, a about.Analysis, f *garble.Face, shape *forest.Shape,
) map[string]float64 {
	const importUnits = 1 << (forest.Frac - 15)
	leaves := math.Ldexp(float64(min(f.Steps/2+importUnits, shape.Noise)), -forest.Frac)

	bounds := make(map[string]float64, len(m.Outputs))
	for _, o := range m.Outputs {
		bounds[o.Name] = f.ErrorBound() + leaves
	}
	return addModelErrors(m, a, bounds)
}

// addModelErrors adds the errors that the author states to those of a protocol.
func addModelErrors(
	m *abi.Manifest, a about.Analysis, bounds map[string]float64,
) map[string]float64 {
	own := Own(m.Outputs)
	for _, o := range m.Outputs {
		bounds[o.Name] += own[o.Name]
		bounds[o.Name] += min(max(a.Errors[o.Name], 0), 2*float64(o.Bound))
	}
	return bounds
}

// Largest is like [Sealed], with the largest error under any of the faces. It skips nil faces.
func Largest(m *abi.Manifest, a about.Analysis, faces ...*face.Face) (map[string]float64, error) {
	bounds := make(map[string]float64)
	for _, f := range faces {
		if f == nil {
			continue
		}

		scheme, err := blind.New(f, m.Outputs)
		if err != nil {
			return nil, err
		}
		for name, bound := range Sealed(m, a, scheme) {
			bounds[name] = max(bounds[name], bound)
		}
	}
	return bounds, nil
}

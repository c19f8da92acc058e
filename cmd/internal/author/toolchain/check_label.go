package toolchain

import (
	"context"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/enclosure"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// statedErrors returns the largest error of each output: that of any Plan of a sealed Brain, or the
// proven one of a public Brain with the given noise. It returns nil for invalid faces, which the
// check of the Plans refuses.
func (c *checker) statedErrors(noise fhe.Noise) map[string]float64 {
	m := c.report.manifest
	if !m.IsSealed() {
		return publicErrors(m, noise)
	}

	var analysis about.Analysis
	if c.texts != nil && c.texts.Analysis != nil {
		analysis = *c.texts.Analysis
	}
	faces, err := face.Read(c.file)
	if err != nil {
		return nil
	}
	bounds, _ := stated.Largest(m, analysis, faces.Row, faces.Block, faces.Long)
	delete(bounds, face.Flag)
	return bounds
}

// publicErrors returns the proven error of each output. For a Brain without proofs it returns a
// bound on the noise of an honest node.
func publicErrors(m *abi.Manifest, noise fhe.Noise) map[string]float64 {
	bounds := make(map[string]float64)
	for _, o := range noise.Outputs {
		bounds[o.Name] = o.Proven
		if m.NeedsRerun() {
			bounds[o.Name] = math.Ldexp(sealing.Deviations, -o.HonestBits)
		}
	}
	return bounds
}

// labelOpen reports whether the stated error could change the label of an answered sample. Like a
// client, it bounds the answers of a recipe, and tries any other decode at the ends of the error.
func (c *checker) labelOpen(
	ctx context.Context, args abi.Args, request *hostcall.Request, s *Sample,
) bool {
	p := c.programs[args.String()]
	label := s.Answer.Label
	if label == "" {
		return false
	}
	if p.recipe != nil {
		return enclosure.DecodeStrict(p.recipe.Decode, s.Outputs, p.bounds).Label != label
	}

	m := c.report.manifest
	outputs := m.OutputsFor(args)
	corners, _ := stated.PublicCorners(outputs, s.Outputs, m.LabelsFor(args), label)
	if m.IsSealed() {
		corners = stated.SealedCorners(outputs)
	}
	return corners == nil || slices.ContainsFunc(corners, func(up stated.Corner) bool {
		moved := stated.Moved(outputs, s.Outputs, p.bounds, up)
		a, err := p.module.WithRequest(request).RunDecode(ctx, args, moved)
		return err != nil || a.Label != label
	})
}

// knownRecipe returns the recipe of a module with one of this program's guests, or nil.
func knownRecipe(module []byte) *recipe.Recipe {
	taken := pack.Take(module)
	if taken == nil || taken.Guest.IsZero() {
		return nil
	}
	return taken.Recipe
}

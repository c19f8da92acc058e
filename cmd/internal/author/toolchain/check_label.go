package toolchain

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// statedErrors returns the largest error of each output: that of any Plan of a sealed Brain, or
// that of a public Brain's rounded scores with the given noise. It returns nil for invalid faces,
// which the check of the Plans refuses.
func (c *checker) statedErrors(args abi.Args, noise fhe.Noise) map[string]float64 {
	m := c.report.manifest
	if !m.IsSealed() {
		return stated.Rounded(stated.GridsOf(m, m.OutputsFor(args), noise).Steps())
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

// clientErrors returns [checker.statedErrors] as a client finds them. The noise by which a public
// Plan is admitted omits some errors, such as the loss that its manifest allows.
func (c *checker) clientErrors(v *registry.Variant) (map[string]float64, error) {
	if m := c.report.manifest; m.IsSealed() || m.Bootstraps() {
		return c.statedErrors(v.Args, v.Noise), nil
	}

	noise, err := v.Compiled.Guarantee()
	if err != nil {
		return nil, err
	}
	return c.statedErrors(v.Args, noise), nil
}

// unboundedWarning reports answers for which a client would state no error.
const unboundedWarning = "some answers have no known bound, because decode fails or is not " +
	"monotone within the stated error"

// stateError sets the error of an answered sample, and whether its label is open, as a client does.
func (c *checker) stateError(
	ctx context.Context, args abi.Args, request *hostcall.Request, s *Sample,
) {
	m, p := c.report.manifest, c.programs[args.String()]
	formula := stated.AgainstFormula(m)
	if s.Answer.Label == "" && !formula {
		return
	}

	module := p.module.WithRequest(request)
	decoder := stated.Decoder{
		Manifest: m, Args: args, Recipe: p.recipe,
		Run: func(values stated.Scores) (hostcall.Answer, error) {
			return module.RunDecode(ctx, args, values)
		},
		ErrorRun: func(values stated.Scores, radii map[string]float64) (hostcall.Answer, error) {
			return module.RunErrors(ctx, args, values, radii)
		},
	}

	// The bounds of a sealed Brain already include its own error.
	spread := decoder.Spread(*s.Answer, s.Outputs, p.bounds)
	if formula && !m.IsSealed() {
		spread = spread.Plus(decoder.Spread(*s.Answer, s.Outputs, stated.Own(m.OutputsFor(args))))
	}

	s.LabelOpen = s.Answer.Label != "" && !spread.Settled
	if !formula {
		return
	}

	s.Errors = spread.Numbers
	unbounded := spread.Err != nil && (!s.LabelOpen || m.Answer.Errors != "")
	if unbounded && !slices.Contains(c.report.Warnings, unboundedWarning) {
		c.report.Warnings = append(c.report.Warnings, unboundedWarning)
	}
}

// labelDoubt names the error that can leave a Brain's labels open.
func labelDoubt(m *abi.Manifest) string {
	if m != nil && stated.AgainstFormula(m) {
		return "the stated error"
	}
	return "the error of encryption"
}

// knownRecipe returns the recipe of a module with one of this program's guests, or nil.
func knownRecipe(module []byte) *recipe.Recipe {
	taken := pack.Take(module)
	if taken == nil || taken.Guest.IsZero() {
		return nil
	}
	return taken.Recipe
}

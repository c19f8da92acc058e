package toolchain

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/bounds"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// An analyser completes a sealed Brain with its own code, as the importer completes a recipe.
type analyser struct {
	sealing.Brain

	source *brainsrc.Brain
	plans  []*sealing.Plan
	// noise bounds the noise of each output that the faces do not state.
	noise map[string]float64
}

// analyse warns of the values of a Brain with its own code. It returns a public module unchanged.
// A sealed one gets its faces, blocks if it qualifies, and the [about.Analysis]. plans has its Plan
// for one row, or all Plans of its rules.
func analyse(
	o BuildOptions, file []byte, found []recorded, plans []*sealing.Plan, b *brainsrc.Brain,
) (_ []byte, err error) {
	m := b.Manifest
	if !m.IsSealed() && !b.Rounded() {
		return file, nil
	}
	a := &analyser{source: b, plans: plans, noise: make(map[string]float64)}
	a.Brain = sealing.Brain{Manifest: m, Program: found[0].program, Model: fhe.ReadModel(b.Model)}
	var ranges *bounds.Result
	for _, r := range found {
		if ranges, err = bounds.Of(r.program, a.Model, b.Rounding); err != nil {
			return nil, err
		}
		b.Warnings = slices.Compact(append(b.Warnings, coarseWeights(ranges, m, r.args)...))
	}
	if !m.IsSealed() {
		return file, nil
	}
	warnings := overflows(ranges, m, plans[0].Compiled.FactorMax)
	if o.planned != nil { // Its planner has closer ranges, and has kept all values within them.
		warnings = nil
		maps.Copy(a.noise, o.planned.Noise)
	}
	if b.Warnings = append(b.Warnings, warnings...); m.Bootstraps() { // It has a range flag instead.
		a.notef("no blocks: a Brain that bootstraps answers one row at a time")
		return attachSealed(file, facesOf(plans), a.Program, b)
	}
	if err := a.boundNoise(plans[0]); err != nil {
		return nil, err
	}
	if err := a.addBlocks(o, len(warnings) > 0, ranges.Factor); err != nil {
		return nil, err
	}
	if !m.StatesErrors() && slices.ContainsFunc(a.Program.Nodes, func(n fhe.Node) bool {
		return n.Op == fhe.NodeChebyshev
	}) {
		a.notef("the stated error omits that of the series' fit; declare it as the output's error_ppm")
	}
	stated := &about.Analysis{Overflows: len(warnings) > 0, Errors: make(map[string]float64)}
	for _, out := range m.Outputs {
		e := sealing.Coarse(a.noise[out.Name] + bounds.Hull(ranges.Outputs[out.Name]).Error)
		if e > 0 && !stated.Overflows {
			stated.Errors[out.Name] = min(e, 2*float64(out.Bound))
		}
	}
	return a.attach(file, stated)
}

func (a *analyser) notef(format string, args ...any) {
	a.source.Notes = append(a.source.Notes, fmt.Sprintf(format, args...))
}

// boundNoise raises a.noise to cover a Plan, and warns of a forest's shape that understates it.
func (a *analyser) boundNoise(p *sealing.Plan) error {
	if p.Face.Forest == nil {
		noise, err := p.Compiled.Noise()
		for _, o := range noise.Outputs {
			a.noise[o.Name] = max(a.noise[o.Name], math.Ldexp(sealing.Deviations, -o.HonestBits))
		}
		return err
	}
	f, err := a.Forest(a.Program.Nodes[a.Program.Outputs[0].Node])
	if err != nil {
		return err
	}
	stated := f.Shape
	f.Measure()
	warn := func(place, meaning string, have, want int) {
		a.source.Warnings = append(a.source.Warnings, fmt.Sprintf("the %s number of the forest's shape, "+
			"%s, is %d; set it to %d", place, meaning, have, want))
	}
	if lacking := f.Shape.Noise - stated.Noise; lacking > 0 {
		warn("fourth", "its noise", stated.Noise, f.Shape.Noise)
		for _, o := range a.Manifest.Outputs {
			a.noise[o.Name] = math.Ldexp(float64(lacking), -forest.Frac)
		}
	}
	if n := f.Shape.Copies; n > 0 && (stated.Copies == 0 || stated.Copies > n) {
		warn("fifth", "the answers that copy the model", stated.Copies, n)
	}
	return nil
}

// addBlocks adds the Plans for tables, or a note with the reason why there are none. factor is
// that of the [bounds.Result].
func (a *analyser) addBlocks(o BuildOptions, overflows bool, factor float64) error {
	isForest := a.Manifest.Params == abi.ParamsForest
	switch {
	case overflows:
		a.notef("no blocks, since one row that overflows could spoil the others, and answers state no " +
			"error; fix the warnings to get both")
		return nil
	case o.NoBlocks && !a.plans[0].Face.IsBlock():
		a.plans = a.plans[:1]
		return nil
	case !isForest:
		a.notef("no long blocks or certificates: only rules and forests have them")
	}
	for _, kind := range []sealing.Kind{sealing.Block, sealing.Long} {
		isKind := func(p *sealing.Plan) bool { return sealing.KindOf(p.Face) == kind }
		if slices.ContainsFunc(a.plans, isKind) {
			continue
		}
		name, compile := map[sealing.Kind]string{sealing.Long: "long "}[kind]+"blocks", a.Compile
		if o.Progress("compiling for " + name); isForest {
			compile = a.Preview
		}
		p, err := compile(kind)
		if err == nil && !isForest {
			err = a.checkBlock(p, factor)
		}
		if err != nil { // The Brain works without them.
			a.notef("no %s: %v", name, err)
			break
		}
		if a.plans = append(a.plans, p); !isForest {
			return a.boundNoise(p)
		}
	}
	return nil
}

// checkBlock checks the noise of a block against the tolerance. No proof covers a block, so it is
// that of an honest member.
func (a *analyser) checkBlock(p *sealing.Plan, factor float64) error {
	noise, err := p.Compiled.Noise()
	for i, o := range noise.Outputs {
		noise.Outputs[i].ProvenBits = o.HonestBits - bits.Len(sealing.Deviations-1)
	}
	if noise.FactorMax > 0 && factor > float64(noise.FactorMax) ||
		noise.Check(a.Manifest.Outputs, a.Manifest.ToleranceBits) != nil {
		return errors.New("they would not be precise enough; lower tolerance_bits")
	}
	return err
}

// attach returns the module with the analysis and the faces.
func (a *analyser) attach(file []byte, stated *about.Analysis) ([]byte, error) {
	full, err := sealing.EditAbout(file, func(s *about.Section) { s.Analysis = stated })
	if err == nil {
		full, err = attachSealed(full, facesOf(a.plans), a.Program, a.source)
	}
	if !errors.Is(err, about.ErrSection) {
		return full, err
	}
	a.source.Warnings = append(a.source.Warnings, "about.json leaves no room for the analysis, so the "+
		"Brain has no blocks and its answers may understate their error; shorten it")
	return attachSealed(file, facesOf(a.plans[:1]), a.Program, a.source)
}

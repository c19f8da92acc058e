package toolchain

import (
	"math"

	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/registry"
)

// A Summary gives the cost and the error of the Plan for one combination of public arguments.
type Summary struct {
	Args string `json:"public_arguments"`
	// Steps is the Plan's cost in FHE steps, and Baseline that without the compiler's passes.
	// Baseline is 0 if the Plan bootstraps, or cannot be compiled without the passes.
	Baseline float64 `json:"baseline_steps,omitempty"`
	Steps    float64 `json:"steps"`
	// Errors has the most by which encryption changes each output before decode. It lacks the outputs
	// that have no bound.
	Errors map[string]float64 `json:"errors"`
	// Proven reports that Errors holds even if the node cheats.
	Proven bool `json:"proven"`
}

func (c *checker) summary(v *registry.Variant) Summary {
	m, plan := c.report.manifest, v.Compiled.Plan
	s := Summary{
		Args: v.Args.String(), Steps: squeeze.Count(plan).Steps(), Errors: make(map[string]float64),
		Proven: !m.IsSealed() && !m.NeedsRerun(),
	}
	if plan.Params.Bootstraps() {
		return s
	}

	for output, bound := range c.programs[s.Args].bounds {
		if !math.IsInf(bound, 0) && !math.IsNaN(bound) {
			s.Errors[output] = bound
		}
	}

	unsqueezed, err := squeeze.Ablate(v.Program, c.model, squeeze.OptionsFor(m, v.Args).Baseline())
	if err == nil {
		s.Baseline = unsqueezed.Baseline.Counters.Steps()
	}
	return s
}

// sampledNumbers returns the names of the numbers in the answers to the sample requests. A Brain
// with labels need not declare those in its manifest.
func (r *CheckReport) sampledNumbers() (names []string) {
	for _, p := range r.Plans {
		if p.Sample.Answer == nil {
			continue
		}
		for _, n := range p.Sample.Answer.Numbers {
			names = append(names, n.Name)
		}
	}
	return names
}

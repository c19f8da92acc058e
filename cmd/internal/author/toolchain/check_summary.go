package toolchain

import (
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// A Summary gives the cost and the error of the Plan for one combination of public arguments.
type Summary struct {
	Args string `json:"public_arguments"`
	// Steps is the Plan's cost in FHE steps, and Baseline that without the compiler's passes.
	// Baseline is 0 if the Plan bootstraps, or cannot be compiled without the passes.
	Baseline float64 `json:"baseline_steps,omitempty"`
	Steps    float64 `json:"steps"`
	// Errors has the stated error of each output before decode. It lacks the outputs that have no
	// bound.
	Errors map[string]float64 `json:"errors"`
	// Proven reports that Errors holds even if the node cheats.
	Proven bool `json:"proven"`
	// Own reports that Errors includes the Brain's own error besides that of encryption, and Sampled
	// that the Brain's own error rests on samples.
	Own     bool `json:"own,omitempty"`
	Sampled bool `json:"sampled,omitempty"`
}

// An OutputError is the largest difference of an output from the exact formula.
type OutputError struct {
	Output string `json:"output"`
	// Own is the part that the manifest declares, and Whole adds that of encryption.
	Own   float64 `json:"own"`
	Whole float64 `json:"whole"`
}

// outputErrors returns the stated errors of the outputs that have a bound.
func (c *checker) outputErrors(v *registry.Variant) (list []OutputError) {
	m := c.report.manifest
	if m.Bootstraps() {
		return nil
	}

	outputs := m.OutputsFor(v.Args)
	own := stated.Own(outputs)
	for _, o := range outputs {
		whole, known := c.programs[v.Args.String()].bounds[o.Name]
		if !m.IsSealed() {
			whole += own[o.Name]
		}
		if known && !math.IsInf(whole, 0) && !math.IsNaN(whole) {
			list = append(list, OutputError{Output: o.Name, Own: own[o.Name], Whole: whole})
		}
	}
	return list
}

func (c *checker) summary(v *registry.Variant) Summary {
	m, plan := c.report.manifest, v.Compiled.Plan
	s := Summary{
		Args: v.Args.String(), Steps: squeeze.Count(plan).Steps(), Errors: make(map[string]float64),
		Proven: !m.IsSealed() && !m.NeedsRerun(),
		Own:    m.StatesErrors(), Sampled: m.Answer.Errors == abi.ErrorsSampled,
	}
	if plan.Params.Bootstraps() {
		return s
	}

	for _, e := range c.outputErrors(v) {
		s.Errors[e.Output] = e.Whole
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

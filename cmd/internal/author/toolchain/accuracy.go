package toolchain

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// checkAccuracy warns of each output that rounded constants and fitted series move by more than
// the tolerance. A Brain that cannot be checked still builds, with a note.
func checkAccuracy(
	ctx context.Context, o BuildOptions, sandbox *runtime.Runtime, found []recorded, b *brainsrc.Brain,
) {
	o.Progress("checking constants and series")
	warnings, err := accuracyWarnings(ctx, o, sandbox, found, b)
	b.Warnings = append(b.Warnings, warnings...)

	if err != nil {
		reason, _, _ := strings.Cut(err.Error(), "\n")
		b.Notes = append(b.Notes, "the accuracy of constants and series was not checked: "+reason)
	}
}

func accuracyWarnings(
	ctx context.Context, o BuildOptions, sandbox *runtime.Runtime, found []recorded, b *brainsrc.Brain,
) (warnings []string, _ error) {
	o.probe = true
	module, err := Compile(ctx, o)
	if err != nil {
		return nil, err
	}
	_, probed, err := infer(ctx, sandbox, code{module: module}, nil, b.Manifest)
	if err != nil {
		return nil, err
	}

	for i, r := range found {
		a := &accuracy{recorded: r, manifest: b.Manifest, model: fhe.ReadModel(b.Model)}
		if err := a.compare(probed[i].program); err != nil {
			return warnings, err
		}

		list, err := a.warnings(ctx)
		if err != nil {
			return warnings, err
		}
		for _, text := range list {
			if !slices.Contains(warnings, text) {
				warnings = append(warnings, text)
			}
		}
	}
	return warnings, nil
}

// accuracy compares one Program with what its author meant. It evaluates both on trial inputs, as
// interval arithmetic would warn of errors that no input has.
type accuracy struct {
	recorded

	manifest *abi.Manifest
	model    fhe.Model
	// constants are those that were rounded, and fits the series that have an error.
	constants []roundedConstant
	fits      []fittedSeries
}

// A roundedConstant is a node with the numbers that its author gave.
type roundedConstant struct {
	id    int
	meant []float64
}

// A fittedSeries is the node of a series, with its largest distance from its function.
type fittedSeries struct {
	id    int
	error float64
}

// compare finds the rounded constants and the fits in the Program of a probe.
func (a *accuracy) compare(probe *fhe.Program) error {
	if len(probe.Nodes) != len(a.program.Nodes) {
		return errProbeDiffers
	}

	for id, n := range a.program.Nodes {
		p := probe.Nodes[id]
		if p.Op != n.Op || p.A != n.A || p.B != n.B || p.Type != n.Type || p.Lo != n.Lo {
			return errProbeDiffers
		}

		if p.Hi != n.Hi {
			e := math.Ldexp(float64(p.Hi-n.Hi), -n.Frac)
			if e < 0 || e > fitErrorMax {
				return errProbeDiffers
			}
			a.fits = append(a.fits, fittedSeries{id, e})
		}

		if n.Op != fhe.NodeConstant || slices.Equal(numbersOf(p), numbersOf(n)) {
			continue
		}
		meant := numbersOf(p)
		for i, v := range numbersOf(n) {
			if math.Abs(v-meant[i]) > math.Ldexp(1, -n.Frac-1) {
				return errProbeDiffers
			}
		}
		a.constants = append(a.constants, roundedConstant{id, meant})
	}
	return nil
}

// numbersOf returns the numbers of an inline constant.
func numbersOf(n fhe.Node) []float64 {
	numbers := make([]float64, len(n.Values))
	for i, v := range n.Values {
		numbers[i] = math.Ldexp(float64(v), -n.Frac)
	}
	return numbers
}

// warnings returns one warning for each output that exceeds its tolerance in some trial.
func (a *accuracy) warnings(ctx context.Context) (list []string, _ error) {
	if len(a.constants)+len(a.fits) == 0 {
		return nil, nil
	}
	trials, err := a.runTrials(ctx)
	if err != nil {
		return nil, err
	}

	for _, o := range a.manifest.OutputsFor(a.args) {
		worst := slices.MaxFunc(trials, func(s, t *trial) int {
			return cmp.Compare(s.total(o.Name), t.total(o.Name))
		})
		allowed := math.Ldexp(float64(o.Bound), -cmp.Or(a.manifest.ToleranceBits, abi.AnswerBitsMin))
		allowed += float64(o.ErrorPPM) / 1e6 * float64(o.Bound)
		if total := worst.total(o.Name); total <= allowed {
			list = append(list, a.understated(o, total)...)
			continue
		}

		// If both kinds of error matter, each must shrink to half of the tolerance.
		var causes []string
		if worst.rounding[o.Name] > allowed/2 {
			causes = append(causes, a.blameConstant(ctx, o.Name, worst, allowed/2))
		}
		if worst.fitting(o.Name) > allowed/2 {
			causes = append(causes, a.blameFit(o.Name, worst, allowed/2))
		}
		list = append(list, fmt.Sprintf("output %q can be off by %.3g, more than its tolerance of %.3g, "+
			"and answers do not state that: %s", o.Name, worst.total(o.Name), allowed,
			strings.Join(causes, "; also, ")))
	}
	return list, nil
}

// understated warns of an error that is within the tolerance, but beyond what the manifest
// declares. Clients would state it as a bound against the exact formula.
func (a *accuracy) understated(o abi.Output, measured float64) []string {
	ppm := math.Ceil(measured / float64(o.Bound) * 1e6)
	if !stated.AgainstFormula(a.manifest) || ppm <= float64(max(o.ErrorPPM, 1)) {
		return nil
	}

	return []string{fmt.Sprintf("output %q can be off by %.3g, so its answers would understate their "+
		"error; raise its error_ppm from %d to at least %.0f", o.Name, measured, o.ErrorPPM, ppm)}
}

// blameConstant names the constant that moves an output most in the worst trial, and the
// fractional bits that bring the error of all constants within allowed.
func (a *accuracy) blameConstant(
	ctx context.Context, output string, worst *trial, allowed float64,
) string {
	var culprit roundedConstant
	largest, others := -1.0, 0
	for _, c := range a.constants {
		values := a.evaluate(a.refined([]roundedConstant{c}, abi.FracBitsMax), worst)
		effect := distance(values[output], worst.plain[output])
		if effect > 0 {
			others++
		}
		if effect > largest {
			culprit, largest = c, effect
		}
	}

	node := a.program.Nodes[culprit.id]
	have, at := numbersOf(node), 0
	for i, v := range culprit.meant {
		if math.Abs(v-have[i]) > math.Abs(culprit.meant[at]-have[at]) {
			at = i
		}
	}

	whom := "it"
	if others > 1 {
		whom = "it and the other rounded constants"
	}
	return fmt.Sprintf(
		"a constant of length %d with %d fractional bits rounds %.6g to %.6g; give %s at "+
			"least %d bits", len(have), node.Frac, culprit.meant[at], have[at], whom,
		a.sufficientBits(ctx, output, worst, allowed/adviceMargin))
}

// adviceMargin leaves room in the advised bits for a worse input than the trials have found.
const adviceMargin = 2

// sufficientBits returns the fewest fractional bits with which the constants keep an output within
// allowed. A lucky rounding does not count, so the next two numbers of bits must pass too.
func (a *accuracy) sufficientBits(
	ctx context.Context, output string, worst *trial, allowed float64,
) int {
	const run = 3

	passed := 0
	for frac := 1; frac < abi.FracBitsMax && ctx.Err() == nil; frac++ {
		if !a.suffices(ctx, frac, output, worst, allowed) {
			passed = 0
		} else if passed++; passed == run {
			return frac - run + 1
		}
	}
	return abi.FracBitsMax
}

// suffices reports whether constants of at least frac bits keep an output within allowed.
func (a *accuracy) suffices(
	ctx context.Context, frac int, output string, worst *trial, allowed float64,
) bool {
	finer := *a
	finer.program, finer.fits = a.refined(a.constants, frac), nil
	if distance(a.evaluate(finer.program, worst)[output], worst.meant[output]) > allowed {
		return false
	}

	// The new errors have other signs, so they need trials of their own.
	trials, err := finer.runTrials(ctx)
	return err != nil || !slices.ContainsFunc(trials, func(t *trial) bool {
		return t.rounding[output] > allowed
	})
}

// blameFit names the series that moves an output most in the worst trial, and the error of its fit
// that would be within allowed.
func (a *accuracy) blameFit(output string, worst *trial, allowed float64) string {
	at := 0
	for i, effect := range worst.fits {
		if effect[output] > worst.fits[at][output] {
			at = i
		}
	}

	f := a.fits[at]
	n := a.program.Nodes[f.id]
	series := fmt.Sprintf("the series of degree %d from %.6g to %.6g",
		a.program.Nodes[n.B].Type.Length-1, math.Ldexp(float64(n.Lo), -n.Frac),
		math.Ldexp(float64(n.Hi), -n.Frac))
	if f.error == fitErrorMax {
		return series + " has no useful fit; choose an interval on which its function is finite"
	}

	needed := f.error * allowed / worst.fitting(output)
	return fmt.Sprintf("%s misses its function by %.3g at its worst point; narrow its interval or "+
		"raise its degree until that is below %.2g, or compute the function in encode or decode", series,
		f.error, needed)
}

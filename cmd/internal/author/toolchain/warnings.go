package toolchain

import (
	"cmp"
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/bounds"
	"github.com/cerberus-host/cerberus/fhe"
)

// outputSlack is the factor by which an output may exceed its bound without a warning, because the
// range of a polynomial is slightly overestimated. It is within the room that an answer has, so a
// client refuses such a value rather than misreading it.
const outputSlack = 1 + 0x1p-8

// overflows returns a warning for each value of a sealed Brain that can leave its range. A client
// detects that only with a public model. factorMax is that of the Plan.
func overflows(r *bounds.Result, m *abi.Manifest, factorMax int) (list []string) {
	for _, e := range r.Excesses {
		fix := "widen that range"
		if e.Op == fhe.NodeCurves {
			fix = "scale the argument down"
		}
		list = append(list, fmt.Sprintf("the argument of %s number %d can be %.9g to %.9g, but is valid "+
			"only from %.9g to %.9g; %s, or lower the inputs' bounds", e.Op, e.Nth, e.Reach.Low,
			e.Reach.High, e.Valid.Low, e.Valid.High, fix))
	}
	if factorMax > 0 && r.Factor > float64(factorMax) {
		list = append(list, fmt.Sprintf("a factor of a product can reach %.6g, but its precision holds "+
			"only up to %d; lower tolerance_bits or the inputs' bounds", r.Factor, factorMax))
	}
	for _, o := range m.Outputs {
		reach := bounds.Hull(r.Outputs[o.Name]).Max()
		fix := fmt.Sprintf("set its bound to %.0f", math.Ceil(reach))
		if m.Params == abi.ParamsForest {
			fix = fmt.Sprintf("divide the leaves by %.2f, and multiply by that in decode",
				math.Ceil(100*reach)/100)
		}
		if !(reach <= float64(o.Bound)*outputSlack) { // also for NaN
			list = append(list, fmt.Sprintf("output %q can reach %.6g, beyond its bound %d, and would wrap "+
				"around; %s", o.Name, reach, o.Bound, fix))
		}
	}
	return list
}

// coarseWeights returns a warning for each output that the rounding of the weights can move by more
// than the manifest's tolerance.
func coarseWeights(r *bounds.Result, m *abi.Manifest, args abi.Args) (list []string) {
	for _, o := range m.OutputsFor(args) {
		allowed := math.Ldexp(float64(o.Bound), -cmp.Or(m.ToleranceBits, abi.AnswerBitsMin))
		if e := bounds.Hull(r.Outputs[o.Name]).Error; e > allowed {
			list = append(list, fmt.Sprintf("rounding the weights can move output %q by %.3g, more than its "+
				"tolerance of %.3g; scale each input to about 1 and its weight accordingly, or give the "+
				"tensor a larger frac", o.Name, e, allowed))
		}
	}
	return list
}

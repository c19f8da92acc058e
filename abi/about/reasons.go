package about

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
)

// Reasons describes the outputs in which a sealed Brain divides its score among groups of inputs.
// Its decode does not read them.
type Reasons struct {
	// Target is the adverse label, or the number of a regression. Low means that a low number is
	// adverse.
	Target string `json:"target"`
	Low    bool   `json:"low,omitempty"`
	// Scale is the unit of the effects: "log-odds", "score" or "number".
	Scale string `json:"scale"`
	// Groups has the names of the groups. The adverse effect of group i is Gain times the output
	// [ReasonOutput](i).
	Groups []string `json:"groups"`
	Gain   float64  `json:"gain"`
	// FitError is the error with which the effects approximate TreeSHAP, in their unit. It is 0 if
	// they are exact, or if the import did not measure it.
	FitError float64 `json:"fit_error,omitempty"`
	// Ordered ranks groups with equal effects in the order of Groups, as a PMML scorecard does.
	Ordered bool `json:"ordered,omitempty"`
}

// ReasonOutput returns the name of the output for a group of [Reasons].
func ReasonOutput(group int) string { return "reason" + strconv.Itoa(group+1) }

// Valid reports whether r is not nil, and describes the last outputs of a manifest.
func (r *Reasons) Valid(m *abi.Manifest) bool {
	if r == nil || len(r.Groups) == 0 || len(r.Groups) >= len(m.Outputs) ||
		m.Params != abi.ParamsForest || !(r.Gain > 0 && r.Gain <= math.MaxFloat32) ||
		!(r.FitError >= 0 && r.FitError <= math.MaxFloat32) ||
		!slices.Contains([]string{"log-odds", "score", "number"}, r.Scale) || !abi.ValidLabel(r.Target) {
		return false
	}
	for i, o := range m.Outputs[len(m.Outputs)-len(r.Groups):] {
		if o.Name != ReasonOutput(i) || o.Length != 1 || !abi.ValidLabel(r.Groups[i]) {
			return false
		}
	}
	return true
}

func (p *source) reasons(path string) (*Reasons, error) {
	r := new(Reasons)
	p.decoder.DisallowUnknownFields()
	if err := p.decoder.Decode(r); err != nil || !r.Valid(p.manifest) {
		return nil, p.errorf("%s does not match the manifest: import the model again", path)
	}
	return r, nil
}

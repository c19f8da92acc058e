package split

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// CheckOptions refuses the options that do not suit an evaluated model.
func (v *View) CheckOptions(t *inputs.Table, o spec.Options) error {
	return cmp.Or(v.checkCuts(t, o), o.CheckReasons(v.HasTrees()), v.checkGarbled(o.Garbled))
}

// CheckSealable refuses a model whose last steps have trained parameters, unless those may be
// public.
func (v *View) CheckSealable(publicLastSteps bool) error {
	if shown := v.Ending.Parameters(); shown != nil && !publicLastSteps {
		return spec.Problem{
			What: "clients would compute the model's last steps, such as a calibration of probabilities or " +
				"the weights of a vote, which makes their trained parameters public (" + show.List(shown) + ")",
			Try: "allow that with --public-last-steps, which keeps the rest of the model secret; " +
				"docs/reference/lending.md lists the calibrations that stay secret",
		}
	}
	return nil
}

// checkCuts refuses options for lists of cuts that do not suit the model.
func (v *View) checkCuts(t *inputs.Table, o spec.Options) error {
	if (o.PublicCuts || o.RoundCuts != 0) && !v.HasTrees() {
		return spec.Problem{What: "the model has no trees", Try: "omit --public-cuts and --round-cuts"}
	}
	for _, name := range slices.Sorted(maps.Keys(o.BinWidths)) {
		if !slices.ContainsFunc(t.Client.Columns, func(c inputs.Column) bool { return c.Name == name }) {
			return spec.Problem{
				What: fmt.Sprintf("the model has no column %.80q", name),
				Try:  "correct --bin-width",
			}
		}
	}
	return nil
}

// checkGarbled refuses garbled rows for a model without trees.
func (v *View) checkGarbled(garbled bool) error {
	if garbled && !v.HasTrees() {
		return spec.Problem{
			What: "only decision trees can be garbled, and the model has none",
			Try:  "omit --garbled",
		}
	}
	return nil
}

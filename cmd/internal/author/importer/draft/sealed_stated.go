package draft

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/internal/recipe/enclosure"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// statedBounds returns the error that clients state for each output, or nil if they state none that
// covers the whole difference from the trained model.
func (d *Draft) statedBounds() (map[string]float64, error) {
	if d.Manifest.StatesErrors() {
		return stated.Largest(d.Manifest, about.Analysis{}, d.Faces...)
	}

	var bounds map[string]float64
	if d.StatedError > 0 {
		bounds = make(map[string]float64)
		for _, o := range d.Manifest.Outputs {
			bounds[o.Name] = d.StatedError
		}
	}
	return bounds, nil
}

// stateErrors records the largest error that the Brain states for some results. It warns of exact
// trees for a regression whose stated errors are large beside its predictions.
func (d *Draft) stateErrors(results []map[string][]float64) error {
	const largeShare = 0.1

	bounds, err := d.statedBounds()
	if bounds == nil {
		return err
	}

	errs := make(map[string][]float64)
	sizes := make(map[string][]float64)
	for _, values := range results {
		for name, ends := range enclosure.Decode(d.Recipe.Decode, values, bounds).Numbers {
			if num.Finite(ends[0]) && num.Finite(ends[1]) {
				errs[name] = append(errs[name], num.Distance(ends[0], ends[1])/2)
				sizes[name] = append(sizes[name], math.Abs(ends[0]+ends[1])/2)
			}
		}
	}

	r := d.Report
	for _, name := range slices.Sorted(maps.Keys(errs)) {
		bound := judge.Summarise(name, errs[name], 0)
		median := judge.Summarise(name, sizes[name], 0).Typical
		r.Sealed.StatedError = max(r.Sealed.StatedError, bound.Largest)
		if d.StatedError > 0 && r.Regression && bound.Typical > largeShare*median {
			r.Warnings = append(r.Warnings, fmt.Sprintf("the stated error of %s is typically %s, but its "+
				"median is only %s; the error follows the largest leaves, so cap extreme targets or train "+
				"on their logarithm", name, show.Brief(bound.Typical), show.Brief(median)))
		}
	}
	return nil
}

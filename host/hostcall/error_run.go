package hostcall

import (
	"fmt"
	"slices"
)

// SetRadii turns a new run of decode into an error run, in which the guest states how far its
// answer can move if each element of an output is off by at most that output's radius. An output
// without a radius is exact. The manifest must have answer.errors, because any other guest would
// mistake the radius for a score.
func (r *Run) SetRadii(radii map[string]float64) error {
	if r.manifest.Answer.Errors == "" {
		return fmt.Errorf("%w: an error run needs answer.errors in the manifest", ErrGuest)
	}

	for name, values := range r.decode.results {
		radius := radii[name]
		if radius < 0 || !finite(radius) {
			return fmt.Errorf("%w: result %q has the radius %v", ErrGuest, name, radius)
		}

		// The vectors belong to the caller, so the radius is appended to a copy.
		r.decode.results[name] = append(slices.Clip(values), radius)
	}

	r.decode.errorRun = true
	return nil
}

// checkErrors fails an error run in which the guest has declared that a number has no bound.
func (r *Run) checkErrors() error {
	if !r.decode.errorRun {
		return nil
	}

	for _, n := range r.decode.answer.Numbers {
		if n.Value < 0 {
			return fmt.Errorf("%w: decode: the error of %q has no bound", ErrGuest, n.Name)
		}
	}
	for _, v := range r.decode.answer.Vectors {
		if slices.ContainsFunc(v.Values, func(bound float64) bool { return bound < 0 }) {
			return fmt.Errorf("%w: decode: the error of %q has no bound", ErrGuest, v.Name)
		}
	}
	return nil
}

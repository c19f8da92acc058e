package job

import (
	"context"
	"os"

	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
)

// EarlierName returns the name that earlier releases gave to a job, if that differs from its
// [Keys.Name]. They left --limit-key-use out, so the name also belongs to jobs without it.
func (k Keys) EarlierName(s Spec) (name Name, differs bool) {
	earlier := s
	earlier.Open.LimitKeyUse = false
	name = k.Name(earlier)
	return name, len(s.Open.Signers) == 0 && name != k.Name(s)
}

// OpenJob is [Keys.Open] for the job with a Spec. It also finds the job under its
// [Keys.EarlierName], unless those rows are known to lack a safeguard. The warning is "" unless
// they may lack one.
func (k Keys) OpenJob(
	ctx context.Context, dir string, s Spec, onWait func(),
) (_ *Entry, warning string, _ error) {
	name, required := k.Name(s), s.Safeguards()

	earlier, differs := k.EarlierName(s)
	if differs && !begun(dir, name) && begun(dir, earlier) {
		e, err := k.Open(ctx, dir, earlier, onWait)
		if err != nil {
			return nil, "", err
		}

		e.required = required
		stored := required
		if len(e.Rows) > 0 {
			stored = required.Stored(e.Safeguards)
		}
		if stored.Lacks(required) == "" {
			if warning = stored.Doubt(required); warning != "" {
				warning += "; if in doubt, remove " + earlier.String() + ".* from " + dir +
					" to ask all rows again"
			}
			return e, warning, nil
		}
		e.Close()
	}

	e, err := k.Open(ctx, dir, name, onWait)
	if err != nil {
		return nil, "", err
	}
	e.required = required
	return e, "", nil
}

// safeguardsWith returns the safeguards that hold for the rows of r and of next together.
func (r *Result) safeguardsWith(next Result) *safeguard.Set {
	switch {
	case len(r.Rows) == 0:
		return next.Safeguards
	case next.Safeguards != nil:
		return new(next.Safeguards.Stored(r.Safeguards).Merge(*next.Safeguards))
	case r.Safeguards != nil:
		return new(r.Safeguards.Stored(nil).Merge(*r.Safeguards))
	}
	return nil
}

// begun reports whether a cache has a finished or unfinished entry with a name.
func begun(dir string, name Name) bool {
	// An entry that is being finished gets its file before it loses its directory.
	e := &Entry{dir: dir, name: name}
	_, err := os.Stat(e.partialDir())
	return err == nil || e.exists(finished)
}

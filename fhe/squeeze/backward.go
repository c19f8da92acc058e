package squeeze

import (
	"errors"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/level"
)

// VersionBackward makes the Plans of [Version6] and [VersionCalc], and admits them by the bound on
// a decoded value: see [fhe.Compiled.Backward]. It is only the name of Plans that miss their
// manifest's tolerance without it, so programs that lack it can still use all others. A later
// version that changes Plans needs another such name, unless it has this rule from the start.
const VersionBackward Version = "cerberus-squeeze/11-backward"

func backwardRules() *rules {
	r := rules6()
	r.version, r.level = VersionBackward, level.BackwardBounds

	return r
}

// PlanLevel returns the lowest cluster level at which nodes admit a Plan by its noise.
func PlanLevel(c *fhe.Compiled) int {
	if c.Backward {
		return level.BackwardBounds
	}

	return 0
}

// BoundNoise is the last step of [CompileWith], for a Plan that was compiled without a tolerance.
// It bounds the factors, and passes the Plan to [VersionBackward] if it needs that. Whether it
// then meets its tolerance is left to the caller. The errors are those of [fhe.Compiled.Noise].
func BoundNoise(c *fhe.Compiled, opts Options) error {
	err := c.BoundFactors(opts.Outputs, opts.ToleranceBits)
	if err != nil || !opts.Backward {
		return err
	}

	if c.Values != nil { // One walk then finds both bounds, and clients need both.
		if _, err := c.Guarantee(); err != nil {
			return err
		}
	}

	noise, err := c.Noise()
	if err != nil {
		return err
	}
	if !errors.Is(noise.Check(opts.Outputs, opts.ToleranceBits), fhe.ErrNoise) {
		return nil
	}

	name, many := Version(c.Squeezer).one()
	if name != VersionDiagonals {
		name = VersionBackward
	}
	if many {
		name = name.Many()
	}
	c.Squeezer, c.Backward = string(name), true

	return c.BoundFactors(opts.Outputs, opts.ToleranceBits)
}

package client

import (
	"cmp"
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/abi"
)

// The keys for bootstrapping encrypt a short secret that opens the secret key, and a lying node can
// put bits of it into any score. A rerun rules that out. Without one, questions have their own
// secret key, and their scores are never compared with the plain result. See
// docs/security/threats.md.

const uncheckedNotice = "this answer is unchecked: the node could have changed it, or hidden " +
	"parts of your secret key in it. Do not show it to the node, or ask again because of it"

// Unchecked reports whether the Brain bootstraps and was opened without a rerun. Its answers may
// then contain parts of their secret key, so nothing that a node can observe may depend on them.
// It is false for a sealed Brain, whose answers always need that care.
func (b *Brain) Unchecked() bool {
	return b.manifest.Bootstraps() && b.attest != AttestRerun && !b.Sealed()
}

// toleranceBounds returns the most by which bootstrapping may change each output.
func (b *Brain) toleranceBounds(args abi.Args) map[string]float64 {
	bits := cmp.Or(b.manifest.ToleranceBits, abi.BootstrapToleranceBits)

	bounds := make(map[string]float64)
	for _, o := range b.manifest.OutputsFor(args) {
		bounds[o.Name] = math.Ldexp(float64(o.Bound), -bits)
	}
	return bounds
}

// checkTolerance refuses scores that are too far from the plain result, since bootstrapping has no
// noise bound. The error omits the difference, which is as secret as the scores.
func (b *Brain) checkTolerance(enc *encoded, values scores, e evidence) error {
	if !b.manifest.Bootstraps() || !e.rerun {
		return nil
	}
	bounds := b.toleranceBounds(enc.args)
	for _, o := range b.manifest.OutputsFor(enc.args) {
		allowed := bounds[o.Name]
		for i, want := range enc.plain[o.Name] {
			if !(math.Abs(values[o.Name][i]-want) <= allowed) { // also refuses NaN
				return fmt.Errorf("%w: the node computed correctly, but the noise of encryption moved "+
					"output %s by more than the Brain's tolerance of %.3g; its author must use smaller "+
					"bounds or lower tolerance_bits", ErrRefused, o.Name, allowed)
			}
		}
	}
	return nil
}

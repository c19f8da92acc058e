package client

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// The keys for bootstrapping encrypt a short secret that opens the secret key, and a lying node can
// put bits of it into any score. A rerun rules that out. Without one, questions have their own
// secret key, and their scores are never compared with the plain result. See
// docs/security/threats.md.

// uncheckedPrefix begins the names of the secret keys for questions without a rerun.
const uncheckedPrefix = "unchecked-"

const uncheckedNotice = "this answer is unchecked: the node could have changed it, or hidden " +
	"parts of your secret key in it. Do not show it to the node, or ask again because of it"

// Unchecked reports whether the Brain bootstraps and was opened without a rerun. Its answers may
// then contain parts of their secret key, so nothing that a node can observe may depend on them.
// It is false for a sealed Brain, whose answers always need that care.
func (b *Brain) Unchecked() bool {
	return b.manifest.Bootstraps() && b.attest != AttestRerun && !b.Sealed()
}

// separateKey keeps questions with and without a rerun under different secret keys.
func (b *Brain) separateKey() error {
	reserved := strings.HasPrefix(strings.ToLower(b.keyName), uncheckedPrefix) // disks may ignore case
	switch {
	case b.Unchecked() && !reserved:
		if most := abi.NameBytesMax - len(uncheckedPrefix); len(b.keyName) > most {
			return fmt.Errorf("%w: with --attest=none, choose a --key of at most %d bytes", ErrUsage, most)
		}
		b.keyName = uncheckedPrefix + b.keyName
	case b.manifest.Bootstraps() && strings.HasPrefix(strings.ToLower(b.keyName), sealedPrefix):
		return fmt.Errorf("%w: key %s is reserved for a sealed Brain: choose a --key that does not "+
			"begin with %q", ErrUsage, b.keyName, sealedPrefix)
	case b.manifest.Bootstraps() && !b.Unchecked() && reserved:
		return fmt.Errorf("%w: key %s is reserved for questions with --attest=none: choose a --key "+
			"that does not begin with %q", ErrUsage, b.keyName, uncheckedPrefix)
	}
	return nil
}

// checkTolerance refuses scores that are too far from the plain result, since bootstrapping has no
// noise bound. The error omits the difference, which is as secret as the scores.
func (b *Brain) checkTolerance(enc *encoded, values scores, e evidence) error {
	if !b.manifest.Bootstraps() || !e.rerun {
		return nil
	}
	bits := cmp.Or(b.manifest.ToleranceBits, abi.BootstrapToleranceBits)
	for _, o := range b.manifest.OutputsFor(enc.args) {
		allowed := math.Ldexp(float64(o.Bound), -bits)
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

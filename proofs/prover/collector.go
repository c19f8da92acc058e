package prover

import (
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// NewCollector is identity.NewCollector with the prover's kernels and cores: the witness is the
// same, and its derived values take a fraction of the time.
func (p *Prover) NewCollector(s *identity.System) *identity.Collector {
	c := identity.NewCollector(s)
	c.Accelerate(p.cfg.Cores, func(q uint64, logN int) (identity.Arithmetic, bool) {
		prime, err := kernel.NewPrime(p.path, q, logN)
		return prime, err == nil
	})
	return c
}

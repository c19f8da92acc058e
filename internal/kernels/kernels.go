// Package kernels selects the vector arithmetic with which a client encrypts and decrypts, and a
// member blinds.
package kernels

import (
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// NewPrime returns the fastest allowed arithmetic modulo a prime of a parameter set, in the set's
// kind of ring. It supports every prime of the named sets.
//
// An invalid [kernel.PathVariable] is an error only in the conjugate-invariant ring. Elsewhere it
// selects the portable kernels, because programs that run no native engine must work with it.
func NewPrime(p *fhe.Params, q uint64) (*kernel.Prime, error) {
	path, err := kernel.Detect()
	switch {
	case err != nil && p.Invariant():
		return nil, err
	case err != nil:
		return kernel.NewPrime(kernel.Portable, q, p.LogN())
	case p.Invariant():
		return kernel.NewInvariantPrime(path, q, p.LogN())
	default:
		return kernel.NewPrime(path, q, p.LogN())
	}
}

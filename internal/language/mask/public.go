package mask

import (
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// Public holds the uniform polynomials that all encryptions for one model share. It expands them
// from the model's digest when they are first needed. It is safe for concurrent use.
type Public struct {
	model abi.Digest

	mu    sync.Mutex
	polys [][]uint64

	// The stocks of a model share their buffers, which are freed with the model.
	preparations freeList[preparation]
	exchanges    cache[exchange]
}

// NewPublic returns the polynomials of the model whose module has the given digest.
func NewPublic(model abi.Digest) *Public { return &Public{model: model} }

// first returns the first n polynomials, transformed. The caller must not change them.
func (p *Public) first(n int) [][]uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.polys) < n {
		// A uniform polynomial has a uniform transform, so the residues serve as they are.
		p.polys = append(p.polys, expand(degree, q, p.model, "public", len(p.polys)))
	}
	return p.polys[:n:n]
}

// expand derives n uniform residues modulo q or t from a seed.
func expand(n int, modulus uint64, seed [32]byte, purpose string, index int) []uint64 {
	residues := make([]uint64, n)
	// The only error is a modulus out of range, and both moduli are constants.
	_ = rns.ExpandUniform(residues, modulus, seed, "cerberus/mask/v1/"+purpose, uint64(index))
	return residues
}

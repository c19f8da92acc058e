//go:build !amd64

package prover

import (
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

func newProjector(_ kernel.Path, matrix *protocol.Projection) projector {
	return newPortableProjector(matrix)
}

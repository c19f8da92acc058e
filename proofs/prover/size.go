package prover

import (
	"math/bits"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// openingRoom is more than an opening takes.
const openingRoom = 8 << 10

// ProofBytes returns about how many bytes a proof of a System has, and seldom too few, under a
// setup whose openings have that many elements.
func ProofBytes(s *identity.System, openingSize int) (int, error) {
	shape, err := protocol.NewShape(s, openingSize, openingRoom)
	if err != nil {
		return 0, err
	}
	return shape.BytesMax(), nil
}

// LeastBytes estimates the memory that a proof of a System needs however small Config.MemoryMax is,
// and with its whole witness in a file: for the public polynomials, the residues of the
// combinations and the quotients.
func LeastBytes(s *identity.System) int64 {
	polys := int64(s.Wires + len(s.Polys) - s.Quotients)
	for _, g := range s.Groups {
		polys += usualWords(s, g) * int64(g.Combinations()*(s.HBlocks+1))
	}

	const coefficientBytes, projectionBytes = 8, 16 * protocol.Rows
	projections := projectionBytes * int64(len(s.Polys)-s.Wires)
	return coefficientBytes*polys*int64(s.Plan.Params.N()) + projections
}

// HeldBytes returns how many bytes each task of a [Batch] holds at most while the others work,
// beside its witness and its public polynomials: the caller must budget that much for every task.
func HeldBytes(s *identity.System) int64 {
	combinations := 0
	for _, g := range s.Groups {
		combinations += g.Combinations()
	}
	// For each coefficient: what is left of the combinations until H is there, then pairs of
	// vectors for the sum-check; all the time quotients, H, L and what is opened.
	divided := 8 * wordsMax * combinations * s.HBlocks
	reduced := 2 * fr.Bytes << bits.Len(uint(len(s.Views)))
	always := 8*(len(s.Polys)-s.Quotients) + fr.Bytes*(s.HBlocks+3)
	return int64(s.Plan.Params.N()) * int64(max(divided, reduced)+always)
}

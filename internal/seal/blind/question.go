package blind

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

const (
	questionLabel  = "cerberus sealed question v1"
	statementLabel = "cerberus sealed answer v1"
)

// A Question is everything that determines an answer.
type Question struct {
	Module abi.Digest
	// KeySet is zero if the Plan needs no keys.
	KeySet abi.Digest
	// Inputs are the digests of the encrypted inputs, in the Plan's order.
	Inputs []abi.Digest
	// Zero is the result of [Scheme.EncryptZero].
	Zero []byte
}

// Digest returns a digest of all fields.
func (q *Question) Digest() abi.Digest {
	zero := abi.SumDigest(q.Zero)
	parts := [][]byte{q.Module[:], q.KeySet[:], zero[:]}
	for _, in := range q.Inputs {
		parts = append(parts, in[:])
	}
	return abi.LabelledDigest(questionLabel, parts...)
}

// Statement returns the digest that a member signs for its answer under the given seal.
func (q *Question) Statement(seal abi.Digest, answer []byte) abi.Digest {
	question, sum := q.Digest(), abi.SumDigest(answer)
	return abi.LabelledDigest(statementLabel, seal[:], question[:], sum[:])
}

// zeroInput describes the encryption of zero as an input of a Plan.
func zeroInput() fhe.PlanInput {
	return fhe.PlanInput{
		Name: "zero", Packing: abi.PackCoeffs, Length: 1, Bound: 1, Scale: fhe.ScaleOfBits(0), Count: 1,
	}
}

package blind

import (
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

const (
	questionLabel  = "cerberus sealed question v1"
	blockLabel     = "cerberus sealed block v1"
	longLabel      = "cerberus sealed long block v1"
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
	// Rows is the number of a block's rows to answer, or 0 for the Plan for one row.
	Rows int
	// Long selects the Plan for a long block.
	Long bool
}

// Digest returns a digest of all fields.
func (q *Question) Digest() abi.Digest {
	zero := abi.SumDigest(q.Zero)
	parts := [][]byte{q.Module[:], q.KeySet[:], zero[:]}
	for _, in := range q.Inputs {
		parts = append(parts, in[:])
	}
	label := blockLabel
	if q.Long {
		label = longLabel
	} else if q.Rows == 0 {
		return abi.LabelledDigest(questionLabel, parts...)
	}
	// With the masks of n rows, an unpaid signature for n+1 rows would confirm guesses of the last.
	return abi.LabelledDigest(label, append(parts, []byte(strconv.Itoa(q.Rows)))...)
}

// Statement returns the digest that a member signs for its answer under the given seal.
func (q *Question) Statement(seal abi.Digest, answer []byte) abi.Digest {
	return q.StatementOf(seal, abi.SumDigest(answer))
}

// StatementOf is [Question.Statement] for the answer with the given digest.
func (q *Question) StatementOf(seal, sum abi.Digest) abi.Digest {
	return Statement(seal, q.Digest(), sum)
}

// Statement is [Question.StatementOf] for the question with the given digest.
func Statement(seal, question, sum abi.Digest) abi.Digest {
	return abi.LabelledDigest(statementLabel, seal[:], question[:], sum[:])
}

// zeroInput describes the encryption of zero as an input of a Plan.
func zeroInput() fhe.PlanInput {
	return fhe.PlanInput{
		Name: "zero", Packing: abi.PackCoeffs, Length: 1, Bound: 1, Scale: fhe.ScaleOfBits(0), Count: 1,
	}
}

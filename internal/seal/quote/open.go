package quote

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// An Opening is the part of a quote that its signatures prove.
type Opening struct {
	// Signers are distinct members of the author's seal for the module.
	Signers []abi.Address
	// Outputs has a value for each output of the module. It is nil if the answer is damaged.
	Outputs []float64
}

// Open derives the question from the quote's keys and seed, checks that each signature covers it
// and the answer, and opens that. The face and the shape must be those of the quote's module.
//
// Anybody can make a seal, so the caller must check that the quote's author is the expected one.
func (q *Quote) Open(f *garble.Face, shape *forest.Shape) (*Opening, error) {
	if f == nil {
		return nil, invalidf("its module has no garbled rows")
	}
	if err := q.checkKeys(shape.Columns); err != nil {
		return nil, err
	}
	if len(q.Answer) != f.AnswerBytes() {
		return nil, invalidf("its answer has %d bytes instead of %d, so the file was cut or changed",
			len(q.Answer), f.AnswerBytes())
	}

	row := f.Hide(q.Keys, q.Seed)
	defer row.Wipe()

	signers, err := q.signers(garble.QuestionDigest(row.Question()))
	if err != nil {
		return nil, err
	}

	walk, err := row.Evaluate(q.Answer)
	if err != nil {
		return nil, invalidf("%v", err)
	}

	outputs, intact := walk.Run()
	if !intact {
		outputs = nil
	}
	return &Opening{Signers: signers, Outputs: outputs}, nil
}

// checkKeys refuses bits that a question omits, with which two rows would have the same question.
func (q *Quote) checkKeys(columns []forest.Column) error {
	if len(q.Keys) != len(columns) {
		return invalidf("it has %d keys for %d columns", len(q.Keys), len(columns))
	}
	for i, c := range columns {
		if q.Keys[i] > c.KeyMax() {
			return invalidf("key %d is too wide for its column", i+1)
		}
	}
	return nil
}

// signers returns the members that have signed the answer to a question.
func (q *Quote) signers(question abi.Digest) ([]abi.Address, error) {
	if len(q.Signatures) == 0 {
		return nil, invalidf("it has no signature")
	}
	answer := abi.SumDigest(q.Answer)

	var signers []abi.Address
	for _, s := range q.Signatures {
		record, err := seal.Parse([]byte(s.Seal))
		if err != nil {
			return nil, invalidf("%v", err)
		}
		if record.Kind != seal.Brain || record.Author != q.Author || record.Subject != q.Module {
			return nil, invalidf("its seal is that of another author or module")
		}
		if len(s.Value) != identity.SignatureBytes {
			return nil, invalidf("a signature has the wrong length")
		}

		statement := garble.Statement(record.Digest(), question, answer)
		signer, err := identity.Recover(statement, identity.Signature(s.Value))
		if err != nil || !record.HasMember(signer) {
			return nil, invalidf("no member of the seal has signed this answer for this row and seed")
		}
		if slices.Contains(signers, signer) {
			return nil, invalidf("member %s has signed it twice", signer)
		}
		signers = append(signers, signer)
	}
	return signers, nil
}

package libraries

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// errOtherAnswer is returned for an otherwise valid receipt that covers a different answer.
var errOtherAnswer = errors.New("it is for another answer")

// receiptFor returns the receipt that nodes must sign for a question and the received answers.
func (l *Library) receiptFor(req *cerberusv1.ScanRequest, answers [][]byte) attest.ScanReceipt {
	return attest.ScanReceipt{
		Cluster: l.Cluster, Header: l.Record.Digest,
		Questions: attest.QuestionsDigest(uint32(req.GetTable()), req.GetQuestions()),
		Answers:   attest.AnswersDigest(answers),
	}
}

// checkReceipt rejects a receipt that the node did not sign, or that differs from the expected one.
// Only the answer and the time are taken from the receipt itself.
func checkReceipt(n *served.Node, want attest.ScanReceipt, got *cerberusv1.ScanReceipt) error {
	signed := want
	signed.Node, signed.AtMS = n.Address, got.GetAtMs()
	var err error
	if signed.Answers, err = abi.DigestFromBytes(got.GetAnswerDigest()); err == nil {
		err = signed.Verify(got.GetSignature())
	}
	if err == nil && signed.Answers != want.Answers {
		err = errOtherAnswer
	}
	if err != nil {
		return fmt.Errorf("%w: the receipt of %s for the question is invalid, and nothing was fetched: "+
			"%w",
			base.ErrVerification, n, err)
	}
	return nil
}

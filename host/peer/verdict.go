package peer

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// checkVerdict returns an error unless the validator that a verdict names has signed it. Verdicts
// mark miners: a validator that is found to have lied must not be able to deny what it said.
func checkVerdict(body []byte) error {
	m := new(raftlogv1.JudgeTask)
	if err := proto.Unmarshal(body, m); err != nil {
		return fmt.Errorf("%w: malformed verdict", attest.ErrFormat)
	}
	if len(m.GetTaskId()) != len(abi.TaskID{}) || len(m.GetStatementDigest()) != abi.DigestBytes ||
		len(m.GetBundleDigest()) != abi.DigestBytes || len(m.GetValidator()) != abi.AddressBytes ||
		len(m.GetSignature()) != attest.SignatureBytes {
		return fmt.Errorf("%w: a field of the verdict has the wrong length", attest.ErrFormat)
	}
	verdict := attest.Verdict{
		Task: [32]byte(m.GetTaskId()), Statement: abi.Digest(m.GetStatementDigest()),
		Bundle: abi.Digest(m.GetBundleDigest()), Validator: abi.Address(m.GetValidator()),
		Accepted: m.GetAccepted(), Reason: m.GetReason(),
	}
	if err := verdict.Check(); err != nil {
		return err
	}
	signer, err := attest.Recover(verdict.SigningDigest(), attest.Signature(m.GetSignature()))
	if err == nil && signer != verdict.Validator {
		err = fmt.Errorf("%w: %s signed a verdict of %s", attest.ErrSignature, signer,
			verdict.Validator)
	}
	return err
}

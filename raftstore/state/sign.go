package state

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// NewSignedCommand is [NewCommand] for a caller that holds the signer's key. It signs, for the
// given cluster, the data that replicas verify: a signed transaction, an order with a price, the
// cost of a study, a verdict, and the commands reserved for admins and Brain owners. The nonce of a
// signed transaction has [NonceBytesMax] bytes and any other has [NonceBytesMin]. The expiry must
// be a whole second.
func NewSignedCommand[B Body](
	r Request, cluster string, sign func(abi.Digest) attest.Signature, body B,
) (*raftlogv1.Command, error) {
	over := func(what typed.What) []byte { return signTyped(r, cluster, sign, what) }
	switch m := any(body).(type) {
	case *raftlogv1.Act:
		what, refused := signedAct(m)
		if refused != nil {
			return nil, fmt.Errorf("%w: %w", ErrCommand, refused)
		}
		m.Signature = over(what)
	case *raftlogv1.SubmitTask:
		if m.GetMaxPrice() > 0 {
			m.OrderSignature = over(order.Ask(m))
		}
	case *raftlogv1.OpenStudy:
		if x, refused := parseStudy(cluster, r.Signer, m); refused == nil && x.Pay > 0 {
			m.OrderSignature = over(x.order(m))
		}
	case *raftlogv1.JudgeTask:
		v := attest.Verdict{Validator: r.Signer, Accepted: m.GetAccepted(), Reason: m.GetReason()}
		copy(v.Task[:], m.GetTaskId())
		copy(v.Statement[:], m.GetStatementDigest())
		copy(v.Bundle[:], m.GetBundleDigest())
		sig := sign(v.SigningDigest())
		m.Signature = sig[:]
	}
	cmd, err := NewCommand(r, body)
	if err == nil {
		SignBeside(cmd, cluster, sign)
	}
	return cmd, err
}

// SignBeside adds the signer's detached signature to a command if replicas may require one. Use it
// only in clusters whose level has receipts; lower levels refuse the signature.
func SignBeside(
	cmd *raftlogv1.Command, cluster string, sign func(abi.Digest) attest.Signature,
) {
	if !commandIndex().byKind[cmd.GetType()].has(signed) {
		return
	}
	r := cmd.GetRequest()
	cmd.Signature = signTyped(Request{
		Signer: abi.Address(r.GetSigner()), Nonce: r.GetNonce(), ExpiryMS: r.GetExpiryMs(),
	}, cluster, sign, &typed.Administer{
		Command: uint64(cmd.GetType()), Body: abi.SumDigest(cmd.GetBody()),
	})
}

func signTyped(
	r Request, cluster string, sign func(abi.Digest) attest.Signature, what typed.What,
) []byte {
	data := typed.Data{
		Cluster: typed.ClusterOf(cluster), From: r.Signer, What: what,
		Expires: uint64(r.ExpiryMS / millisPerSecond),
	}
	copy(data.Nonce[:], r.Nonce)
	sig := sign(data.Digest())
	return sig[:]
}

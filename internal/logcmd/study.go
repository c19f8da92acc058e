package logcmd

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/signed"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// OpenStudy returns the command that a request asks for, without the signature of its typed data.
// The error wraps [typed.ErrAmount].
func OpenStudy(req *cerberusv1.OpenStudyRequest) (*raftlogv1.OpenStudy, error) {
	t := req.GetTerms()
	pay, err := optionalAmount(t.GetPay())
	if err != nil {
		return nil, fmt.Errorf("pay: %w", err)
	}
	maxCost, err := optionalAmount(req.GetMaxCost())
	if err != nil {
		return nil, fmt.Errorf("max_cost: %w", err)
	}
	return &raftlogv1.OpenStudy{
		File: req.GetFile(), Nonce: req.GetNonce(), ReaderKey: req.GetReaderKey(), Name: t.GetName(),
		Aggregators: t.GetAggregators(), EndsMs: t.GetEndsMs(), Pay: pay, Issuer: t.GetIssuer(),
		Minimum: t.GetMinimum(), Most: t.GetMost(), Signature: req.GetSignature(), MaxCost: maxCost,
	}, nil
}

func optionalAmount(text string) (uint64, error) {
	if text == "" {
		return 0, nil
	}
	amount, err := typed.ParseAmount(text)
	return uint64(amount), err
}

// StudyOrder returns the typed data that the owner of a study with pay signs. cluster is the text
// of the cluster's ID.
func StudyOrder(cluster string, owner abi.Address, m *raftlogv1.OpenStudy) *typed.OpenStudy {
	opening := signed.Opening{
		Study: signed.StudyDigest(cluster, owner, m.GetReaderKey(), m.GetNonce(), m.GetFile()),
		Owner: owner,
		Terms: signed.Terms{
			Name: m.GetName(), Aggregators: make([]abi.Address, len(m.GetAggregators())),
			EndsMS: m.GetEndsMs(), Pay: m.GetPay(), Minimum: m.GetMinimum(), Most: m.GetMost(),
		},
	}
	// The node refuses addresses of another length.
	copy(opening.Issuer[:], m.GetIssuer())
	for i, a := range m.GetAggregators() {
		copy(opening.Aggregators[i][:], a)
	}
	return &typed.OpenStudy{
		Name: m.GetName(), Pay: typed.Amount(m.GetPay()), MaxCost: typed.Amount(m.GetMaxCost()),
		Opening: opening.Digest(),
	}
}

// EndorseStudy returns the command that a request asks for.
func EndorseStudy(req *cerberusv1.EndorseStudyRequest) *raftlogv1.EndorseStudy {
	return &raftlogv1.EndorseStudy{
		Study: req.GetStudy(), MembersDigest: req.GetMembersDigest(), Policy: req.GetPolicy(),
		Signature: req.GetSignature(),
	}
}

// AcceptStudy returns the command that a request asks for.
func AcceptStudy(req *cerberusv1.AcceptStudyRequest) *raftlogv1.AcceptStudy {
	return &raftlogv1.AcceptStudy{
		Study: req.GetStudy(), Key: req.GetKey(), ReaderKey: req.GetReaderKey(),
		Signature: req.GetSignature(),
	}
}

// Contribute returns the command that a request of caller asks for, without the blob's holders.
func Contribute(caller abi.Address, req *cerberusv1.ContributeRequest) *raftlogv1.Contribute {
	return &raftlogv1.Contribute{
		Study: req.GetStudy(), Blob: studyBlob(caller, req.GetData()),
		Commitments: req.GetCommitments(), Nullifier: req.GetNullifier(), Signature: req.GetSignature(),
	}
}

// Withdraw returns the command that a request asks for.
func Withdraw(req *cerberusv1.WithdrawRequest) *raftlogv1.Withdraw {
	return &raftlogv1.Withdraw{Study: req.GetStudy(), Signature: req.GetSignature()}
}

// CheckStudy returns the command that a request asks for.
func CheckStudy(req *cerberusv1.CheckStudyRequest) *raftlogv1.CheckStudy {
	return &raftlogv1.CheckStudy{
		Study: req.GetStudy(), ListDigest: req.GetListDigest(), Refused: req.GetRefused(),
		Signature: req.GetSignature(),
	}
}

// GiveShare returns the command that a request of caller asks for, without the blob's holders.
func GiveShare(caller abi.Address, req *cerberusv1.GiveShareRequest) *raftlogv1.GiveShare {
	return &raftlogv1.GiveShare{
		Study: req.GetStudy(), Blob: studyBlob(caller, req.GetData()), Signature: req.GetSignature(),
	}
}

// EndStudy returns the command that a request asks for.
func EndStudy(req *cerberusv1.EndStudyRequest) *raftlogv1.EndStudy {
	return &raftlogv1.EndStudy{
		Study: req.GetStudy(), Accused: req.GetAccused(), Reason: req.GetReason(),
		Signature: req.GetSignature(),
	}
}

// studyBlob describes a contribution or a share. The state machine replaces its owner with the
// study's, and sets its expiry.
func studyBlob(caller abi.Address, data []byte) *raftlogv1.CommitBlob {
	digest := abi.SumDigest(data)
	return &raftlogv1.CommitBlob{
		Digest: digest[:], SizeBytes: uint64(len(data)), Kind: raftlogv1.BlobKind_BLOB_KIND_STUDY,
		Owner: caller[:],
	}
}

package mandate_test

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/mandate"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const studyService = "/cerberus.v1.StudyService/"

func studyRows() []row {
	a, b, c, sig := fill(1, 32), fill(2, 32), fill(3, 32), fill(4, 65)
	who := fill(5, 20)
	return []row{
		{
			studyService + "OpenStudy",
			&cerberusv1.OpenStudyRequest{
				File: a, Nonce: b, ReaderKey: c, Signature: sig, MaxCost: "90",
				Terms: &cerberusv1.StudyTerms{
					Name: "poll", Aggregators: [][]byte{fill(6, 20)}, EndsMs: 7, Pay: "1.5", Issuer: who,
					Minimum: 20, Most: 50,
				},
			},
			raftlogv1.CommandType_COMMAND_TYPE_OPEN_STUDY,
			&raftlogv1.OpenStudy{
				File: a, Nonce: b, ReaderKey: c, Signature: sig, MaxCost: 90_000_000, Name: "poll",
				Aggregators: [][]byte{fill(6, 20)}, EndsMs: 7, Pay: 1_500_000, Issuer: who, Minimum: 20,
				Most: 50,
			},
			[]protoreflect.Name{"order_signature"},
		},
		{
			studyService + "EndorseStudy",
			&cerberusv1.EndorseStudyRequest{Study: a, MembersDigest: b, Policy: c, Signature: sig},
			raftlogv1.CommandType_COMMAND_TYPE_ENDORSE_STUDY,
			&raftlogv1.EndorseStudy{Study: a, MembersDigest: b, Policy: c, Signature: sig}, nil,
		},
		{
			studyService + "AcceptStudy",
			&cerberusv1.AcceptStudyRequest{Study: a, Key: b, ReaderKey: c, Signature: sig},
			raftlogv1.CommandType_COMMAND_TYPE_ACCEPT_STUDY,
			&raftlogv1.AcceptStudy{Study: a, Key: b, ReaderKey: c, Signature: sig}, nil,
		},
		{
			studyService + "Withdraw", &cerberusv1.WithdrawRequest{Study: a, Signature: sig},
			raftlogv1.CommandType_COMMAND_TYPE_WITHDRAW, &raftlogv1.Withdraw{Study: a, Signature: sig}, nil,
		},
		{
			studyService + "CheckStudy",
			&cerberusv1.CheckStudyRequest{Study: a, ListDigest: b, Refused: c, Signature: sig},
			raftlogv1.CommandType_COMMAND_TYPE_CHECK_STUDY,
			&raftlogv1.CheckStudy{Study: a, ListDigest: b, Refused: c, Signature: sig}, nil,
		},
		{
			studyService + "EndStudy",
			&cerberusv1.EndStudyRequest{Study: a, Accused: who, Reason: "unfit", Signature: sig},
			raftlogv1.CommandType_COMMAND_TYPE_END_STUDY,
			&raftlogv1.EndStudy{Study: a, Accused: who, Reason: "unfit", Signature: sig}, nil,
		},
	}
}

// studyBlobRows are the steps that enclose a blob.
func studyBlobRows(t testing.TB) []row {
	a, b, c, sig, data := fill(1, 32), fill(2, 32), fill(3, 32), fill(4, 65), fill(5, 9)
	digest, caller := abi.SumDigest(data), testKey(t, 1).Address()
	blob := &raftlogv1.CommitBlob{
		Digest: digest[:], SizeBytes: 9, Kind: raftlogv1.BlobKind_BLOB_KIND_STUDY, Owner: caller[:],
		Holders: [][]byte{fill(6, 20)},
	}
	return []row{
		{
			studyService + "Contribute",
			&cerberusv1.ContributeRequest{
				Study: a, Data: data, Commitments: b, Nullifier: c, Signature: sig,
			},
			raftlogv1.CommandType_COMMAND_TYPE_CONTRIBUTE,
			&raftlogv1.Contribute{Study: a, Blob: blob, Commitments: b, Nullifier: c, Signature: sig}, nil,
		},
		{
			studyService + "GiveShare", &cerberusv1.GiveShareRequest{Study: a, Data: data, Signature: sig},
			raftlogv1.CommandType_COMMAND_TYPE_GIVE_SHARE,
			&raftlogv1.GiveShare{Study: a, Blob: blob, Signature: sig}, nil,
		},
	}
}

// TestNodeChoosesOnlyTheHoldersOfAStudyBlob matters most for the kind, which could make a
// contribution public.
func TestNodeChoosesOnlyTheHoldersOfAStudyBlob(t *testing.T) {
	for _, r := range studyBlobRows(t) {
		signed := call(t, r.procedure, "application/proto", encode(t, r.request))
		blob := r.command.ProtoReflect().Descriptor().Fields().ByName("blob")
		for i := range blob.Message().Fields().Len() {
			f, forged := blob.Message().Fields().Get(i), proto.Clone(r.command)
			alter(forged.ProtoReflect().Mutable(blob).Message(), f)
			err := mandate.Check(signed, cluster(), command(t, r.kind, forged))
			if errors.Is(err, mandate.ErrMandate) == (f.Name() == "holders") {
				t.Errorf("%s with another %s: %v", r.procedure, f.Name(), err)
			}
		}
	}
}

package service

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// protoStudy converts a study. The public phases and causes have the numbers of the state's.
func protoStudy(s *state.Study, nowMS int64) *cerberusv1.Study {
	out := &cerberusv1.Study{
		Digest: s.Study[:], Owner: s.Owner[:], Phase: cerberusv1.StudyPhase(s.Phase(nowMS)),
		Terms: &cerberusv1.StudyTerms{
			Name: s.Name, Aggregators: logbook.Addresses(s.Aggregators), EndsMs: s.EndsMS,
			Issuer: addressBytes(s.Issuer), Minimum: s.Minimum, Most: s.Most,
		},
		OpenedMs: s.OpenedMS, EndedMs: s.EndedMS, Contributions: uint32(s.Contributions),
		Withdrawn: uint32(s.Withdrawn), Paid: uint32(s.Paid), Held: units(s.Held),
	}
	if s.Pay > 0 {
		out.Terms.Pay = units(s.Pay)
	}
	if end := s.End; end.Cause != 0 {
		out.End = &cerberusv1.StudyEnd{
			Cause: cerberusv1.StudyEndCause(end.Cause), Party: addressBytes(end.Party),
			Accused: addressBytes(end.Accused), Reason: end.Reason,
			Signature: signatureBytes(end.Signature),
		}
	}
	return out
}

// protoStudySteps converts a study with the statements of its owner, issuer and aggregators.
func protoStudySteps(s *state.Study, nowMS int64) *cerberusv1.GetStudyResponse {
	out := &cerberusv1.GetStudyResponse{Study: protoStudy(s, nowMS)}
	out.Opening = &cerberusv1.OpenStudyRequest{
		File: s.File, Nonce: s.Nonce, ReaderKey: s.ReaderKey, Terms: out.GetStudy().GetTerms(),
		Signature: s.Signature[:],
	}
	if e := s.Endorsement; e.Signature != (attest.Signature{}) {
		out.Endorsement = &cerberusv1.EndorseStudyRequest{
			Study: s.Study[:], MembersDigest: e.Members[:], Policy: e.Policy, Signature: e.Signature[:],
		}
	}
	for i, p := range s.Parties {
		a := &cerberusv1.StudyAggregator{Address: addressBytes(s.Aggregators[i])}
		if p.Accepted() {
			a.Acceptance = &cerberusv1.AcceptStudyRequest{
				Study: s.Study[:], Key: p.Key, ReaderKey: p.ReaderKey, Signature: p.AcceptSignature[:],
			}
		}
		if p.Checked() {
			a.Check = &cerberusv1.CheckStudyRequest{
				Study: s.Study[:], ListDigest: p.List[:], Refused: p.Refused,
				Signature: p.CheckSignature[:],
			}
		}
		if p.Shared() {
			a.Share = &cerberusv1.StudyShare{BlobDigest: p.Share[:], Signature: p.ShareSignature[:]}
		}
		out.Aggregators = append(out.Aggregators, a)
	}
	return out
}

// protoContribution omits the time of a contribution, which could identify a person.
func protoContribution(x *state.Contribution) *cerberusv1.Contribution {
	out := &cerberusv1.Contribution{
		Contributor: x.Contributor[:], BlobDigest: x.Blob[:], Commitments: x.Commitments,
		Signature: x.Signature[:], WithdrawalSignature: signatureBytes(x.WithdrawSignature),
		Refused: x.Refused, Paid: x.Paid,
	}
	if x.Nullifier != [32]byte{} {
		out.Nullifier = x.Nullifier[:]
	}
	return out
}

// addressBytes returns nil for the zero address.
func addressBytes(a abi.Address) []byte {
	if a.IsZero() {
		return nil
	}
	return a[:]
}

// signatureBytes returns nil for the zero signature.
func signatureBytes(s attest.Signature) []byte {
	if s == (attest.Signature{}) {
		return nil
	}
	return s[:]
}

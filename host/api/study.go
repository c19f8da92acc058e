package api

import (
	"context"

	"connectrpc.com/connect"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// StudyBlobBytesMax is the schema's limit for a contribution or a share. A follower forwards the
// whole call to the leader, so it must fit a proposal, also as JSON.
const StudyBlobBytesMax = 512 << 10

// Reasons about studies. The log has more, see package errcodes.
const (
	UnknownStudy      Reason = "unknown_study"
	NotInStudy        Reason = "not_in_study"
	CredentialInvalid Reason = "credential_invalid" //nolint:gosec // a reason, not a secret
)

func studyReasons() []ReasonRow {
	return []ReasonRow{
		{
			NotInStudy, connect.CodePermissionDenied,
			"The caller is not the study's owner, a site or an aggregator.",
			"Use the --home whose address the study names, or ask one of them for the result file.",
		},
		{
			CredentialInvalid, connect.CodePermissionDenied,
			"The proof of membership does not hold for this study, address and nullifier.",
			"Ask the issuer to check the list and the ranges with which it endorsed the study.",
		},
	}
}

// Studies is the backend of StudyService.
//
//nolint:interfacebloat // one method for each call
type Studies interface {
	OpenStudy(ctx context.Context, caller Caller, req *cerberusv1.OpenStudyRequest) error
	EndorseStudy(ctx context.Context, caller Caller, req *cerberusv1.EndorseStudyRequest) error
	AcceptStudy(ctx context.Context, caller Caller, req *cerberusv1.AcceptStudyRequest) error
	Contribute(ctx context.Context, caller Caller, req *cerberusv1.ContributeRequest) error
	Withdraw(ctx context.Context, caller Caller, req *cerberusv1.WithdrawRequest) error
	CheckStudy(ctx context.Context, caller Caller, req *cerberusv1.CheckStudyRequest) error
	GiveShare(ctx context.Context, caller Caller, req *cerberusv1.GiveShareRequest) error
	EndStudy(ctx context.Context, caller Caller, req *cerberusv1.EndStudyRequest) error
	ListStudies(ctx context.Context, caller Caller, req *cerberusv1.ListStudiesRequest) (
		*cerberusv1.ListStudiesResponse, error)
	GetStudy(ctx context.Context, caller Caller, req *cerberusv1.GetStudyRequest) (
		*cerberusv1.GetStudyResponse, error)
	ListContributions(ctx context.Context, caller Caller, req *cerberusv1.ListContributionsRequest) (
		*cerberusv1.ListContributionsResponse, error)
	ReadStudyBlob(ctx context.Context, caller Caller, req *cerberusv1.ReadStudyBlobRequest) (
		*cerberusv1.ReadStudyBlobResponse, error)
}

type studyService struct {
	caller  callers
	backend Studies
}

func (s studyService) OpenStudy(
	ctx context.Context, req *cerberusv1.OpenStudyRequest,
) (*cerberusv1.OpenStudyResponse, error) {
	return &cerberusv1.OpenStudyResponse{}, s.backend.OpenStudy(ctx, s.caller(ctx), req)
}

func (s studyService) EndorseStudy(
	ctx context.Context, req *cerberusv1.EndorseStudyRequest,
) (*cerberusv1.EndorseStudyResponse, error) {
	return &cerberusv1.EndorseStudyResponse{}, s.backend.EndorseStudy(ctx, s.caller(ctx), req)
}

func (s studyService) AcceptStudy(
	ctx context.Context, req *cerberusv1.AcceptStudyRequest,
) (*cerberusv1.AcceptStudyResponse, error) {
	return &cerberusv1.AcceptStudyResponse{}, s.backend.AcceptStudy(ctx, s.caller(ctx), req)
}

func (s studyService) Contribute(
	ctx context.Context, req *cerberusv1.ContributeRequest,
) (*cerberusv1.ContributeResponse, error) {
	return &cerberusv1.ContributeResponse{}, s.backend.Contribute(ctx, s.caller(ctx), req)
}

func (s studyService) Withdraw(
	ctx context.Context, req *cerberusv1.WithdrawRequest,
) (*cerberusv1.WithdrawResponse, error) {
	return &cerberusv1.WithdrawResponse{}, s.backend.Withdraw(ctx, s.caller(ctx), req)
}

func (s studyService) CheckStudy(
	ctx context.Context, req *cerberusv1.CheckStudyRequest,
) (*cerberusv1.CheckStudyResponse, error) {
	return &cerberusv1.CheckStudyResponse{}, s.backend.CheckStudy(ctx, s.caller(ctx), req)
}

func (s studyService) GiveShare(
	ctx context.Context, req *cerberusv1.GiveShareRequest,
) (*cerberusv1.GiveShareResponse, error) {
	return &cerberusv1.GiveShareResponse{}, s.backend.GiveShare(ctx, s.caller(ctx), req)
}

func (s studyService) EndStudy(
	ctx context.Context, req *cerberusv1.EndStudyRequest,
) (*cerberusv1.EndStudyResponse, error) {
	return &cerberusv1.EndStudyResponse{}, s.backend.EndStudy(ctx, s.caller(ctx), req)
}

func (s studyService) ListStudies(
	ctx context.Context, req *cerberusv1.ListStudiesRequest,
) (*cerberusv1.ListStudiesResponse, error) {
	return s.backend.ListStudies(ctx, s.caller(ctx), req)
}

func (s studyService) GetStudy(
	ctx context.Context, req *cerberusv1.GetStudyRequest,
) (*cerberusv1.GetStudyResponse, error) {
	return s.backend.GetStudy(ctx, s.caller(ctx), req)
}

func (s studyService) ListContributions(
	ctx context.Context, req *cerberusv1.ListContributionsRequest,
) (*cerberusv1.ListContributionsResponse, error) {
	return s.backend.ListContributions(ctx, s.caller(ctx), req)
}

func (s studyService) ReadStudyBlob(
	ctx context.Context, req *cerberusv1.ReadStudyBlobRequest,
) (*cerberusv1.ReadStudyBlobResponse, error) {
	return s.backend.ReadStudyBlob(ctx, s.caller(ctx), req)
}

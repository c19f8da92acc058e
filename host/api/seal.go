package api

import (
	"context"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// UnknownSeal is the reason for a name that no seal has.
const UnknownSeal Reason = "unknown_seal"

// Seals is the backend of SealService.
type Seals interface {
	PublishSeal(ctx context.Context, caller Caller, req *cerberusv1.PublishSealRequest) (
		*cerberusv1.PublishSealResponse, error)
	RemoveSeal(ctx context.Context, caller Caller, req *cerberusv1.RemoveSealRequest) error
	GetSeal(ctx context.Context, req *cerberusv1.GetSealRequest) (*cerberusv1.GetSealResponse, error)
	ListSeals(ctx context.Context, req *cerberusv1.ListSealsRequest) (
		*cerberusv1.ListSealsResponse, error)
}

type sealService struct {
	caller  callers
	backend Seals
}

func (s sealService) PublishSeal(
	ctx context.Context, req *cerberusv1.PublishSealRequest,
) (*cerberusv1.PublishSealResponse, error) {
	return s.backend.PublishSeal(ctx, s.caller(ctx), req)
}

func (s sealService) RemoveSeal(
	ctx context.Context, req *cerberusv1.RemoveSealRequest,
) (*cerberusv1.RemoveSealResponse, error) {
	if err := s.backend.RemoveSeal(ctx, s.caller(ctx), req); err != nil {
		return nil, err
	}
	return &cerberusv1.RemoveSealResponse{}, nil
}

func (s sealService) GetSeal(
	ctx context.Context, req *cerberusv1.GetSealRequest,
) (*cerberusv1.GetSealResponse, error) {
	return s.backend.GetSeal(ctx, req)
}

func (s sealService) ListSeals(
	ctx context.Context, req *cerberusv1.ListSealsRequest,
) (*cerberusv1.ListSealsResponse, error) {
	return s.backend.ListSeals(ctx, req)
}

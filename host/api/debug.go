package api

import (
	"context"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Debug is the backend of DebugService.
type Debug interface {
	GetProfile(ctx context.Context, caller Caller, req *cerberusv1.GetProfileRequest) (
		*cerberusv1.GetProfileResponse, error)
	GetDiagnostics(ctx context.Context, caller Caller) (*cerberusv1.GetDiagnosticsResponse, error)
}

type debugService struct {
	caller  callers
	backend Debug
}

func (s debugService) GetProfile(
	ctx context.Context, req *cerberusv1.GetProfileRequest,
) (*cerberusv1.GetProfileResponse, error) {
	return s.backend.GetProfile(ctx, s.caller(ctx), req)
}

func (s debugService) GetDiagnostics(
	ctx context.Context, _ *cerberusv1.GetDiagnosticsRequest,
) (*cerberusv1.GetDiagnosticsResponse, error) {
	return s.backend.GetDiagnostics(ctx, s.caller(ctx))
}

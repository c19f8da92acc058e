package api

import (
	"context"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Times is the backend of TimeService.
type Times interface {
	Time(ctx context.Context) (*cerberusv1.GetTimeResponse, error)
	SetTime(ctx context.Context, caller Caller, req *cerberusv1.SetTimeRequest) (
		*cerberusv1.SetTimeResponse, error)
	LiftBan(ctx context.Context, caller Caller, req *cerberusv1.LiftBanRequest) (
		*cerberusv1.LiftBanResponse, error)
}

type timeService struct {
	caller  callers
	backend Times
}

func (s timeService) GetTime(
	ctx context.Context, _ *cerberusv1.GetTimeRequest,
) (*cerberusv1.GetTimeResponse, error) {
	return s.backend.Time(ctx)
}

func (s timeService) SetTime(
	ctx context.Context, req *cerberusv1.SetTimeRequest,
) (*cerberusv1.SetTimeResponse, error) {
	return s.backend.SetTime(ctx, s.caller(ctx), req)
}

func (s timeService) LiftBan(
	ctx context.Context, req *cerberusv1.LiftBanRequest,
) (*cerberusv1.LiftBanResponse, error) {
	return s.backend.LiftBan(ctx, s.caller(ctx), req)
}

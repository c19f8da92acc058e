package api

import (
	"context"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// PollsMax bounds the polls of workers in flight. They do not count as unary calls.
	PollsMax = 4096
	// pollBytesMax bounds the body of a poll.
	pollBytesMax = 64 << 10
)

// Pools is the backend of PoolService and WorkerService.
type Pools interface {
	ListPools(ctx context.Context, caller Caller, req *cerberusv1.ListPoolsRequest) (
		*cerberusv1.ListPoolsResponse, error)
	SetPool(ctx context.Context, caller Caller, req *cerberusv1.SetPoolRequest) (
		*cerberusv1.SetPoolResponse, error)
	SetPoolStake(ctx context.Context, caller Caller, req *cerberusv1.SetPoolStakeRequest) (
		*cerberusv1.SetPoolStakeResponse, error)
	SetBrainMembers(ctx context.Context, caller Caller, req *cerberusv1.SetBrainMembersRequest) (
		*cerberusv1.SetBrainMembersResponse, error)
	Poll(ctx context.Context, caller Caller, req *cerberusv1.PollRequest) (
		*cerberusv1.PollResponse, error)
	Fetch(ctx context.Context, caller Caller, req *cerberusv1.FetchRequest) (
		*cerberusv1.FetchResponse, error)
	Report(ctx context.Context, caller Caller, req *cerberusv1.ReportRequest) (
		*cerberusv1.ReportResponse, error)
}

type poolService struct {
	caller  callers
	backend Pools
}

func (s poolService) ListPools(
	ctx context.Context, req *cerberusv1.ListPoolsRequest,
) (*cerberusv1.ListPoolsResponse, error) {
	return s.backend.ListPools(ctx, s.caller(ctx), req)
}

func (s poolService) SetPool(
	ctx context.Context, req *cerberusv1.SetPoolRequest,
) (*cerberusv1.SetPoolResponse, error) {
	return s.backend.SetPool(ctx, s.caller(ctx), req)
}

func (s poolService) SetPoolStake(
	ctx context.Context, req *cerberusv1.SetPoolStakeRequest,
) (*cerberusv1.SetPoolStakeResponse, error) {
	return s.backend.SetPoolStake(ctx, s.caller(ctx), req)
}

func (s poolService) SetBrainMembers(
	ctx context.Context, req *cerberusv1.SetBrainMembersRequest,
) (*cerberusv1.SetBrainMembersResponse, error) {
	return s.backend.SetBrainMembers(ctx, s.caller(ctx), req)
}

func (s poolService) Poll(
	ctx context.Context, req *cerberusv1.PollRequest,
) (*cerberusv1.PollResponse, error) {
	return s.backend.Poll(ctx, s.caller(ctx), req)
}

func (s poolService) Fetch(
	ctx context.Context, req *cerberusv1.FetchRequest,
) (*cerberusv1.FetchResponse, error) {
	return s.backend.Fetch(ctx, s.caller(ctx), req)
}

func (s poolService) Report(
	ctx context.Context, req *cerberusv1.ReportRequest,
) (*cerberusv1.ReportResponse, error) {
	return s.backend.Report(ctx, s.caller(ctx), req)
}

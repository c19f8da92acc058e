package api

import (
	"context"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Accounts is the backend of AccountService.
type Accounts interface {
	Act(ctx context.Context, caller Caller, req *cerberusv1.ActRequest) (
		*cerberusv1.ActResponse, error)
	GetAccount(ctx context.Context, caller Caller, req *cerberusv1.GetAccountRequest) (
		*cerberusv1.GetAccountResponse, error)
	ListAccounts(ctx context.Context, caller Caller, req *cerberusv1.ListAccountsRequest) (
		*cerberusv1.ListAccountsResponse, error)
	ListReceipts(ctx context.Context, caller Caller, req *cerberusv1.ListReceiptsRequest) (
		*cerberusv1.ListReceiptsResponse, error)
	GetReceipt(ctx context.Context, caller Caller, req *cerberusv1.GetReceiptRequest) (
		*cerberusv1.GetReceiptResponse, error)
	GetCheckpoint(ctx context.Context, req *cerberusv1.GetCheckpointRequest) (
		*cerberusv1.GetCheckpointResponse, error)
	SetBudget(ctx context.Context, caller Caller, req *cerberusv1.SetBudgetRequest) error
	EraseNames(ctx context.Context, caller Caller, req *cerberusv1.EraseNamesRequest) error
}

// Network is the backend of NetworkService.
type Network interface {
	GetNetwork(ctx context.Context, req *cerberusv1.GetNetworkRequest) (
		*cerberusv1.GetNetworkResponse, error)
	SetNetwork(ctx context.Context, caller Caller, req *cerberusv1.SetNetworkRequest) error
	IssueUnits(ctx context.Context, caller Caller, req *cerberusv1.IssueUnitsRequest) (
		*cerberusv1.IssueUnitsResponse, error)
	CorrectUnits(ctx context.Context, caller Caller, req *cerberusv1.CorrectUnitsRequest) (
		*cerberusv1.CorrectUnitsResponse, error)
}

type accountService struct {
	caller  callers
	backend Accounts
}

func (s accountService) Act(
	ctx context.Context, req *cerberusv1.ActRequest,
) (*cerberusv1.ActResponse, error) {
	return s.backend.Act(ctx, s.caller(ctx), req)
}

func (s accountService) GetAccount(
	ctx context.Context, req *cerberusv1.GetAccountRequest,
) (*cerberusv1.GetAccountResponse, error) {
	return s.backend.GetAccount(ctx, s.caller(ctx), req)
}

func (s accountService) ListAccounts(
	ctx context.Context, req *cerberusv1.ListAccountsRequest,
) (*cerberusv1.ListAccountsResponse, error) {
	return s.backend.ListAccounts(ctx, s.caller(ctx), req)
}

func (s accountService) ListReceipts(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest,
) (*cerberusv1.ListReceiptsResponse, error) {
	return s.backend.ListReceipts(ctx, s.caller(ctx), req)
}

func (s accountService) GetReceipt(
	ctx context.Context, req *cerberusv1.GetReceiptRequest,
) (*cerberusv1.GetReceiptResponse, error) {
	return s.backend.GetReceipt(ctx, s.caller(ctx), req)
}

func (s accountService) GetCheckpoint(
	ctx context.Context, req *cerberusv1.GetCheckpointRequest,
) (*cerberusv1.GetCheckpointResponse, error) {
	return s.backend.GetCheckpoint(ctx, req)
}

func (s accountService) SetBudget(
	ctx context.Context, req *cerberusv1.SetBudgetRequest,
) (*cerberusv1.SetBudgetResponse, error) {
	return &cerberusv1.SetBudgetResponse{}, s.backend.SetBudget(ctx, s.caller(ctx), req)
}

func (s accountService) EraseNames(
	ctx context.Context, req *cerberusv1.EraseNamesRequest,
) (*cerberusv1.EraseNamesResponse, error) {
	return &cerberusv1.EraseNamesResponse{}, s.backend.EraseNames(ctx, s.caller(ctx), req)
}

type networkService struct {
	caller  callers
	backend Network
}

func (s networkService) GetNetwork(
	ctx context.Context, req *cerberusv1.GetNetworkRequest,
) (*cerberusv1.GetNetworkResponse, error) {
	return s.backend.GetNetwork(ctx, req)
}

func (s networkService) SetNetwork(
	ctx context.Context, req *cerberusv1.SetNetworkRequest,
) (*cerberusv1.SetNetworkResponse, error) {
	return &cerberusv1.SetNetworkResponse{}, s.backend.SetNetwork(ctx, s.caller(ctx), req)
}

func (s networkService) IssueUnits(
	ctx context.Context, req *cerberusv1.IssueUnitsRequest,
) (*cerberusv1.IssueUnitsResponse, error) {
	return s.backend.IssueUnits(ctx, s.caller(ctx), req)
}

func (s networkService) CorrectUnits(
	ctx context.Context, req *cerberusv1.CorrectUnitsRequest,
) (*cerberusv1.CorrectUnitsResponse, error) {
	return s.backend.CorrectUnits(ctx, s.caller(ctx), req)
}

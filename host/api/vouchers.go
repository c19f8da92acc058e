package api

import (
	"context"

	"connectrpc.com/connect"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Reasons about vouchers and their sessions.
const (
	UnknownSession Reason = "unknown_session"
	SessionSpent   Reason = "session_spent"
	SessionLimit   Reason = "session_limit"
	PriceTooLow    Reason = "price_too_low"
)

func voucherReasons() []ReasonRow {
	return []ReasonRow{
		{
			UnknownSession, connect.CodeNotFound,
			"The session has ended, or belongs to another node.", "Open a new session at this node.",
		},
		{
			SessionSpent, connect.CodeFailedPrecondition,
			"The call needs more work than the session's voucher pays for.",
			"Send a voucher with a higher count first.",
		},
		{
			SessionLimit, connect.CodeResourceExhausted,
			"The account has too many sessions at the node, or they have used up its credit.",
			"End other conversations, use another node, or ask the operator to raise credit.",
		},
		{
			PriceTooLow, connect.CodeFailedPrecondition,
			"The Brain's price is below the node's minimum.",
			"Use another node, or ask the operator to lower min_price.",
		},
	}
}

// Vouchers is the backend of VoucherService.
type Vouchers interface {
	Pay(ctx context.Context, caller Caller, req *cerberusv1.PayRequest) (
		*cerberusv1.PayResponse, error)
	CloseSession(ctx context.Context, caller Caller, req *cerberusv1.CloseSessionRequest) (
		*cerberusv1.CloseSessionResponse, error)
}

type voucherService struct {
	caller  callers
	backend Vouchers
}

func (s voucherService) Pay(
	ctx context.Context, req *cerberusv1.PayRequest,
) (*cerberusv1.PayResponse, error) {
	return s.backend.Pay(ctx, s.caller(ctx), req)
}

func (s voucherService) CloseSession(
	ctx context.Context, req *cerberusv1.CloseSessionRequest,
) (*cerberusv1.CloseSessionResponse, error) {
	return s.backend.CloseSession(ctx, s.caller(ctx), req)
}

package api

import (
	"connectrpc.com/connect"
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

package api

import (
	"context"

	"connectrpc.com/connect"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Reasons for which a question to a seal is not asked.
const (
	NotAMember        Reason = "not_a_member"
	MemberAbsent      Reason = "member_absent"
	MemberFull        Reason = "member_full"
	SealInvalid       Reason = "seal_invalid"
	SealExpired       Reason = "seal_expired"
	SealReplaced      Reason = "seal_replaced"
	EnvelopeInvalid   Reason = "envelope_invalid"
	QuotaUsedUp       Reason = "quota_used_up"
	RepeatLimit       Reason = "repeat_limit"
	SealedBrainFailed Reason = "sealed_brain_failed"
)

func memberReasons() []ReasonRow {
	const again = "Ask the author to publish the seal again."
	return []ReasonRow{
		{
			NotAMember, connect.CodeFailedPrecondition,
			"The node does not serve the author's seals, or the seal or the call names other members.",
			"Call a node that the seal names as a member.",
		},
		{
			MemberAbsent, connect.CodeUnavailable,
			"The client cannot reach a member that it needs. Nodes do not send this reason.",
			"Try again later, or ask the author to name another member.",
		},
		{
			MemberFull, connect.CodeResourceExhausted,
			"The member's table of serials or of counts is full.",
			"Name another member, or ask the operator to give the node a new seal key.",
		},
		{
			SealInvalid, connect.CodeFailedPrecondition,
			"The seal is malformed, is not signed by its author, or is for another cluster or name.", again,
		},
		{
			SealExpired, connect.CodeFailedPrecondition, "The seal's last day has passed.",
			"Ask the author to renew it with `cerberus seal set`.",
		},
		{
			SealReplaced, connect.CodeFailedPrecondition,
			"The call is for a seal that its author has replaced.", "Ask again, with the newest seal.",
		},
		{
			EnvelopeInvalid, connect.CodeFailedPrecondition,
			"The envelope was changed, belongs to another seal, or is not encrypted to the member's " +
				"present seal key.", again,
		},
		{
			QuotaUsedUp, connect.CodeResourceExhausted,
			"The call exceeds the caller's quota, or the member's share of it. Time renews no quota.",
			"Ask the author to raise it with `cerberus seal set --allow`.",
		},
		{
			RepeatLimit, connect.CodeResourceExhausted,
			"The member has served the very same call too often.", "Blind or encrypt the question anew.",
		},
		{
			SealedBrainFailed, connect.CodeFailedPrecondition,
			"The member cannot compile or run the sealed Brain. The cause is withheld, because it could " +
				"reveal the model.", "Ask the member's operator for the cause in its log. Often it needs the " +
				"--memory-bytes that the Brain's report states.",
		},
	}
}

// Member is the backend of MemberService.
type Member interface {
	GetRecipient(ctx context.Context, caller Caller) (*cerberusv1.GetRecipientResponse, error)
	ConfirmSeal(ctx context.Context, caller Caller, req *cerberusv1.ConfirmSealRequest) (
		*cerberusv1.ConfirmSealResponse, error)
	GetQuota(ctx context.Context, caller Caller, req *cerberusv1.GetQuotaRequest) (
		*cerberusv1.GetQuotaResponse, error)
	Evaluate(ctx context.Context, caller Caller, req *cerberusv1.EvaluateRequest) (
		*cerberusv1.EvaluateResponse, error)
	Run(ctx context.Context, caller Caller, req *cerberusv1.RunRequest) (
		*cerberusv1.RunResponse, error)
}

type memberService struct {
	caller  callers
	backend Member
}

func (s memberService) GetRecipient(
	ctx context.Context, _ *cerberusv1.GetRecipientRequest,
) (*cerberusv1.GetRecipientResponse, error) {
	return s.backend.GetRecipient(ctx, s.caller(ctx))
}

func (s memberService) ConfirmSeal(
	ctx context.Context, req *cerberusv1.ConfirmSealRequest,
) (*cerberusv1.ConfirmSealResponse, error) {
	return s.backend.ConfirmSeal(ctx, s.caller(ctx), req)
}

func (s memberService) GetQuota(
	ctx context.Context, req *cerberusv1.GetQuotaRequest,
) (*cerberusv1.GetQuotaResponse, error) {
	return s.backend.GetQuota(ctx, s.caller(ctx), req)
}

func (s memberService) Evaluate(
	ctx context.Context, req *cerberusv1.EvaluateRequest,
) (*cerberusv1.EvaluateResponse, error) {
	return s.backend.Evaluate(ctx, s.caller(ctx), req)
}

func (s memberService) Run(
	ctx context.Context, req *cerberusv1.RunRequest,
) (*cerberusv1.RunResponse, error) {
	if len(req.GetInputs()) == 0 && len(req.GetRun()) == 0 {
		return nil, Refuse(InvalidArgument, "inputs", "a call needs at least one input, or a run to poll")
	}
	return s.backend.Run(ctx, s.caller(ctx), req)
}

package api

import (
	"connectrpc.com/connect"
)

// Reasons for which a question to a seal is not asked.
const (
	UnknownSeal       Reason = "unknown_seal"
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

package api

import (
	"connectrpc.com/connect"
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

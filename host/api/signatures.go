package api

import (
	"context"
	"errors"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// openProcedures are the calls that need no signature: they tell what everybody may know. Services
// look at who asks for a blob or a study.
func openProcedures() []string {
	return []string{
		cerberusv1connect.NodeServiceGetStatusProcedure,
		cerberusv1connect.NodeServiceListRolesProcedure,
		cerberusv1connect.NodeServiceListNodesProcedure,
		cerberusv1connect.NodeServiceGetPolicyProcedure,
		cerberusv1connect.TimeServiceGetTimeProcedure,
		cerberusv1connect.BlobServiceReadBlobProcedure,
		cerberusv1connect.BlobServiceStatBlobProcedure,
		cerberusv1connect.BrainServiceListBrainsProcedure,
		cerberusv1connect.BrainServiceGetBrainProcedure,
		cerberusv1connect.LibraryServiceListLibrariesProcedure,
		cerberusv1connect.SealServiceGetSealProcedure,
		cerberusv1connect.SealServiceListSealsProcedure,
		cerberusv1connect.StudyServiceListStudiesProcedure,
		cerberusv1connect.StudyServiceGetStudyProcedure,
		cerberusv1connect.StudyServiceListContributionsProcedure,
		cerberusv1connect.NetworkServiceGetNetworkProcedure,
		cerberusv1connect.PoolServiceListPoolsProcedure,
		cerberusv1connect.ExamServiceListExamsProcedure,
		cerberusv1connect.AccountServiceGetCheckpointProcedure,
		// Each of its calls carries the token of a session.
		cerberusv1connect.LanguageServiceTalkProcedure,
		// It carries a signature of its own.
		cerberusv1connect.AccountServiceActProcedure,
	}
}

// signatures refuses calls that nobody signed, unless they are among [openProcedures]. It comes
// after the check of the schema.
type signatures struct{}

func (signatures) check(ctx context.Context, procedure string) error {
	if CallerFrom(ctx).Anonymous() && !slices.Contains(openProcedures(), procedure) {
		return Refuse(Unauthenticated, "", "the call must be signed")
	}
	return nil
}

// nameSigner adds the caller's address to a denial that lacks it. A signature over the wrong bytes
// is valid for another address, so the address is the only sign of that mistake.
func (signatures) nameSigner(ctx context.Context, err error) error {
	denial, ok := errors.AsType[*Error](err)
	if !ok || denial.Reason != PermissionDenied {
		return err
	}
	caller := CallerFrom(ctx)
	if caller.Anonymous() || strings.Contains(denial.Message, caller.Address.String()) {
		return err
	}
	named := *denial
	named.Message += "; the call was signed by " + caller.Address.String()
	return &named
}

// WrapUnary implements connect.Interceptor.
func (s signatures) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		if err := s.check(ctx, req.Spec().Procedure); err != nil {
			return nil, err
		}
		resp, err := next(ctx, req)
		return resp, s.nameSigner(ctx, err)
	}
}

// WrapStreamingClient implements connect.Interceptor; a server makes no calls.
func (s signatures) WrapStreamingClient(
	next connect.StreamingClientFunc,
) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor.
func (s signatures) WrapStreamingHandler(
	next connect.StreamingHandlerFunc,
) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		return s.nameSigner(ctx, next(ctx, signedConn{conn, s.check(ctx, conn.Spec().Procedure)}))
	}
}

// signedConn lets nothing in or out of a stream that should have been signed and was not.
type signedConn struct {
	connect.StreamingHandlerConn

	refusal error
}

// Receive implements connect.StreamingHandlerConn. What is wrong with the message is said first, as
// for other calls.
func (c signedConn) Receive(message any) error {
	if err := c.StreamingHandlerConn.Receive(message); err != nil {
		return err
	}
	return c.refusal
}

// Send implements connect.StreamingHandlerConn.
func (c signedConn) Send(message any) error {
	if c.refusal != nil {
		return c.refusal
	}
	return c.StreamingHandlerConn.Send(message)
}

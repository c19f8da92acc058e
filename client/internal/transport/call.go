package transport

import (
	"context"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// callTimeout bounds one call. It allows for a chunk on a slow link, or for the node's validation
	// of a submission's inputs.
	callTimeout = 2 * time.Minute
	// registerTimeout bounds a registration, in which the node compiles every Plan.
	registerTimeout = 30 * time.Minute
	// longTaskTimeout bounds the calls in which a node replicates or loads keys for bootstrapping.
	// Their signatures are valid no longer.
	longTaskTimeout = 4 * time.Minute
	// longRunTimeout bounds the call in which a member bootstraps, after the runs in its queue.
	longRunTimeout = time.Hour
	// libraryTimeout exceeds a node's wait for a library to load.
	libraryTimeout = 30 * time.Second
)

type longTaskKey struct{}

// WithLongTask returns a context whose uploads and runs get longer timeouts. estimate describes the
// duration of the task, and may be empty.
func WithLongTask(ctx context.Context, estimate string) context.Context {
	return context.WithValue(ctx, longTaskKey{}, estimate)
}

// Estimate returns the estimate that was passed to [WithLongTask].
func Estimate(ctx context.Context) string {
	estimate, _ := ctx.Value(longTaskKey{}).(string)
	return estimate
}

// A retrier sets the deadline of a call, repeats an idempotent one after a broken connection, and
// fails over if a node refers the client to another.
type retrier struct {
	cluster *Cluster
	via     *failover
}

func (r retrier) interceptor() connect.UnaryInterceptorFunc {
	link := r.cluster.Link
	return func(next connect.UnaryFunc) connect.UnaryFunc {
		return func(ctx context.Context, req connect.AnyRequest) (resp connect.AnyResponse, err error) {
			call := func() (err error) {
				resp, err = r.try(ctx, next, req)
				return err
			}

			switch {
			case !repeatable(req.Spec()) || link.Timeout <= 0 || isMonitored(ctx):
				err = call()
			case r.via == r.cluster.via:
				err = link.Persist(ctx, call)
			default:
				err = link.Resume(ctx, call)
			}
			return resp, r.explainClock(ctx, err)
		}
	}
}

// try makes a call at each node once, or at the only node a few times in quick succession.
func (r retrier) try(
	ctx context.Context, next connect.UnaryFunc, req connect.AnyRequest,
) (connect.AnyResponse, error) {
	timeout := timeoutOf(ctx, req.Spec().Procedure)
	pause := retry.FirstPause

	for attempts, nodes := 1, 1; ; {
		at := r.via.current.Load()
		resp, err := callWithTimeout(ctx, timeout, next, req)
		if ctx.Err() == nil && base.Unanswered(err) {
			r.via.leave(at) // The failover does not see a response that breaks off.
		}

		switch {
		case err == nil:
			r.cluster.Link.MarkOnline()
			return resp, nil
		case isMonitored(ctx):
			return resp, err
		case nodes < len(r.via.all()) && (misplaced(err) || lacksSpace(req.Spec(), err)):
			nodes++
			r.via.leave(at)
		case attempts < retry.AttemptsMax && r.retriesQuickly(req.Spec(), err) &&
			ctxtime.Sleep(ctx, pause) == nil:
			attempts++
			pause *= 4
		default:
			return resp, err
		}
	}
}

// retriesQuickly reports whether another attempt at the only node may succeed at once.
func (r retrier) retriesQuickly(spec connect.Spec, err error) bool {
	if r.via.several() || !repeatable(spec) || !base.Broken(err) || base.SilentPeer(err) {
		return false
	}

	nodeHasWaited := connect.IsWireError(err) && r.cluster.Link.ShouldWait(err)
	return !nodeHasWaited
}

func timeoutOf(ctx context.Context, procedure string) time.Duration {
	switch procedure {
	case cerberusv1connect.BrainServiceRegisterModuleProcedure:
		return registerTimeout
	case cerberusv1connect.LibraryServiceGetLibraryProcedure:
		return libraryTimeout
	case cerberusv1connect.BlobServiceCommitUploadProcedure,
		cerberusv1connect.TaskServiceSubmitTaskProcedure:
		if ctx.Value(longTaskKey{}) != nil {
			return longTaskTimeout
		}
	case cerberusv1connect.MemberServiceRunProcedure:
		if ctx.Value(longTaskKey{}) != nil {
			return longRunTimeout
		}
	}
	return callTimeout
}

// misplaced reports whether a node refused a call, and changed nothing, because another one has
// to be asked.
func misplaced(err error) bool {
	return base.RefusedFor(err, base.WrongRegion, base.NotLeader)
}

// lacksSpace reports whether a node with a full disk refused a read, a new upload or a task, which
// another node may accept.
func lacksSpace(spec connect.Spec, err error) bool {
	return (spec.IdempotencyLevel == connect.IdempotencyNoSideEffects ||
		spec.Procedure == cerberusv1connect.BlobServiceStartUploadProcedure ||
		spec.Procedure == cerberusv1connect.TaskServiceSubmitTaskProcedure) &&
		base.RefusedFor(err, "disk_full")
}

func callWithTimeout(
	ctx context.Context, timeout time.Duration, next connect.UnaryFunc, req connect.AnyRequest,
) (connect.AnyResponse, error) {
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	return next(ctx, req)
}

// repeatable reports whether a call is idempotent. Each attempt is signed again, so the nonce does
// not prevent a retry. Status calls are left to their callers, which poll.
func repeatable(spec connect.Spec) bool {
	switch spec.Procedure {
	case cerberusv1connect.NodeServiceGetStatusProcedure:
		return false
	case cerberusv1connect.BlobServiceStartUploadProcedure,
		cerberusv1connect.BlobServicePutChunkProcedure,
		cerberusv1connect.BlobServiceCommitUploadProcedure,
		cerberusv1connect.BrainServiceRegisterModuleProcedure, // a known module is not added again
		cerberusv1connect.LibraryServiceScanProcedure,         // the same bytes again tell nothing new
		cerberusv1connect.AccountServiceActProcedure,          // a signed act applies once
		cerberusv1connect.VoucherServicePayProcedure,
		cerberusv1connect.VoucherServiceCloseSessionProcedure,
		cerberusv1connect.TaskServiceSubmitTaskProcedure: // it has an idempotency key
		return true
	}
	return spec.IdempotencyLevel == connect.IdempotencyNoSideEffects ||
		strings.HasPrefix(spec.Procedure, "/"+cerberusv1connect.StudyServiceName+"/")
}

package score

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/ingest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// codeHeader names the response header with the stable code of an error.
const codeHeader = "Cerberus-Error"

// These are parts of errors whose remedy does not follow from their codes.
var (
	errNotStarted = errors.New("the server has not started yet")
	errMoved      = errors.New("no longer offers this version")
)

func errorf(code connect.Code, format string, args ...any) *connect.Error {
	return connect.NewError(code, fmt.Errorf(format, args...))
}

func invalidf(format string, args ...any) error {
	return errorf(connect.CodeInvalidArgument, format, args...)
}

// exhaustedf returns the error of a call beyond a limit.
func exhaustedf(code, format string, args ...any) error {
	return withCode(code, errorf(connect.CodeResourceExhausted, format, args...))
}

func withCode(code string, e *connect.Error) *connect.Error {
	e.Meta().Set(codeHeader, code)
	return e
}

func errBusy() error {
	return exhaustedf("busy", "the server is at its limit of %d calls, %d rows or %d MiB in "+
		"progress; retry later", callsMax, waitingRowsMax, waitingBytesMax>>20)
}

func errQueueTimeout(timeout time.Duration) error {
	return exhaustedf("busy", "the call cannot start within the --queue-timeout of %v, and was "+
		"neither sent nor paid for; retry later, or ask the vendor for more capacity", timeout)
}

// errRow returns the error of a call that needs an answer for the row with index i.
func errRow(i int, r *scorev1.Result) error {
	return invalidf("the row with index %d: %s", i, r.GetError().GetMessage())
}

// errEnded returns the error of a call whose context has ended.
func errEnded(ctx context.Context) error {
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return ctx.Err()
	}
	return withCode(gateway.CodeTimeout, errorf(connect.CodeDeadlineExceeded, "the call's deadline "+
		"has passed; rows that were sent are still paid for, and a retry gets their answers if both "+
		"calls have the same %s", keyHeader))
}

// statusOf gives an error of the gateway its status. It returns this package's errors unchanged.
func statusOf(err error) *connect.Error {
	if own, ok := err.(*connect.Error); ok { //nolint:errorlint // A wrapped one is a node's.
		return own
	}
	e := gateway.Explain(err)
	code := e.Code
	if refusal, ok := errors.AsType[*client.RPCError](err); ok {
		code = cmp.Or(refusal.Reason, code)
	}
	status := cmp.Or(map[gateway.Kind]connect.Code{
		gateway.KindUsage: connect.CodeInvalidArgument, gateway.KindUnreachable: connect.CodeUnavailable,
		gateway.KindRefused: connect.CodeFailedPrecondition,
	}[e.Kind], connect.CodeInternal)
	switch code {
	case gateway.CodeCanceled:
		status = connect.CodeCanceled
	case gateway.CodeDiskFull:
		status = connect.CodeUnavailable
	case gateway.CodeBudget, gateway.CodeStorageQuota, quotaUsedUp, "too_few_units",
		"allowance_spent", "budget_spent", "busy", "loss_limit":
		status = connect.CodeResourceExhausted
	}

	// A line refers to the result of [jsonLines], which the caller has never seen.
	return withCode(code, errorf(status, "%s", ingest.TrimLine(e.Text)))
}

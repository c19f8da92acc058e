package hub

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// attemptsMax bounds the consecutive attempts that make no progress.
	attemptsMax = 5
	// retryAfterMax bounds the pause that a server can ask for, in seconds.
	retryAfterMax = 60
)

var (
	errGated = fmt.Errorf("%w: the model is gated; accept its terms on its page at the hub, "+
		"and set HF_TOKEN to a token of that account", ErrDenied)
	// errRange reports that the server will not continue a file at the requested offset.
	errRange = invalid("it does not have the requested range")
)

// invalid returns the error for a response that breaks the hub's protocol.
func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s; check HF_ENDPOINT and any proxy", ErrResponse, fmt.Sprintf(format, args...))
}

// A transientError is a failure that a retry may overcome.
type transientError struct {
	cause error
	pause time.Duration // the least that the server asks for
}

func (e *transientError) Error() string { return e.cause.Error() }

// statusError returns the error that a response's status stands for, if any.
func (c *client) statusError(response *http.Response) error {
	status, code := response.StatusCode, response.Header.Get("X-Error-Code")
	denied := status == http.StatusUnauthorized || status == http.StatusForbidden
	switch {
	case status == http.StatusOK, status == http.StatusPartialContent:
		return nil
	case status == http.StatusRequestedRangeNotSatisfiable:
		return errRange
	case status == http.StatusRequestTimeout, status == http.StatusTooManyRequests, status >= 500,
		denied && !c.isEndpoint(response.Request.URL): // A new request gets a new signed address.
		seconds, _ := strconv.Atoi(response.Header.Get("Retry-After"))
		return &transientError{
			cause: fmt.Errorf("%.100q answered with status %d", response.Request.URL.Host, status),
			pause: time.Duration(min(max(seconds, 0), retryAfterMax)) * time.Second,
		}
	case code == "GatedRepo":
		return errGated
	case code == "RevisionNotFound":
		return fmt.Errorf("the revision was %w; write a branch, a tag or a commit after the @", ErrNotFound)
	case status == http.StatusNotFound, code == "RepoNotFound",
		status == http.StatusUnauthorized && c.token == "": // The hub hides which models exist.
		return fmt.Errorf("%w at %s; check the name, and set HF_TOKEN if the model is private",
			ErrNotFound, c.endpoint.Host)
	case denied:
		return fmt.Errorf("%w by %s with status %d; check the name, and that HF_TOKEN is valid and "+
			"may read this model", ErrDenied, c.endpoint.Host, status)
	}
	return invalid("it has the status %d", status)
}

// retry calls attempt until it succeeds, fails for good, or has failed attemptsMax times in a row
// without progress. The pause between attempts doubles.
func (c *client) retry(ctx context.Context, attempt func() (progress bool, err error)) error {
	for failures := 1; ; failures++ {
		progress, err := attempt()
		transient, ok := errors.AsType[*transientError](err)
		switch {
		case !ok:
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		case progress:
			failures = 1
		case failures == attemptsMax:
			return fmt.Errorf("%w after %d attempts: %w; check the connection to %s, "+
				"and try again to resume", ErrNetwork, failures, transient.cause, c.endpoint.Host)
		}
		if err := retry.Sleep(ctx, max(c.retryDelay<<(failures-1), transient.pause)); err != nil {
			return err
		}
	}
}

package hub

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// attemptsMax bounds the consecutive attempts that make no progress.
	attemptsMax = 5
	// retryAfterMax bounds the pause that a server can ask for, in seconds.
	retryAfterMax = 300
)

var (
	errGated = fmt.Errorf("%w: the model is gated; accept its terms on its page at the hub, "+
		"and set HF_TOKEN to a token of that account", ErrDenied)
	errRateLimit = errors.New("the hub's rate limit was reached")
	// rateLimitReset matches the seconds until an exhausted quota returns, as in "api";r=0;t=55.
	rateLimitReset = regexp.MustCompile(`;\s*r\s*=\s*0\s*;\s*t\s*=\s*(\d+)`)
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
	case status == http.StatusTooManyRequests:
		return &transientError{cause: errRateLimit, pause: requestedPause(response.Header)}
	case status == http.StatusRequestTimeout, status >= 500,
		denied && !c.isEndpoint(response.Request.URL): // A new request gets a new signed address.
		return &transientError{
			cause: fmt.Errorf("%.100q answered with status %d", response.Request.URL.Host, status),
			pause: requestedPause(response.Header),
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
			"may read this model, or repeat `hf auth login`", ErrDenied, c.endpoint.Host, status)
	}
	return invalid("it has the status %d", status)
}

// requestedPause returns the wait that a response asks for.
func requestedPause(h http.Header) time.Duration {
	text := h.Get("Retry-After")
	if m := rateLimitReset.FindStringSubmatch(strings.Join(h.Values("Ratelimit"), ",")); m != nil {
		text = m[1]
	}
	seconds, _ := strconv.Atoi(text)
	return time.Duration(min(max(seconds, 0), retryAfterMax)) * time.Second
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
		case failures == attemptsMax && errors.Is(transient.cause, errRateLimit):
			return fmt.Errorf("%w: %w; try again later to resume, or set HF_TOKEN to the token of an "+
				"account with a higher limit", ErrNetwork, errRateLimit)
		case failures == attemptsMax:
			return fmt.Errorf("%w after %d attempts: %w; check the connection to %s, "+
				"and try again to resume", ErrNetwork, failures, transient.cause, c.endpoint.Host)
		}
		pause := max(c.retryDelay<<(failures-1), transient.pause)
		if c.notice != nil && errors.Is(transient.cause, errRateLimit) {
			c.notice(fmt.Sprintf("Waiting %v for the hub's rate limit.", pause))
		}
		if err := retry.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

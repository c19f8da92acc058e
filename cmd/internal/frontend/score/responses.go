package score

import (
	"cmp"
	"context"
	"net/http"
	"path"
	"strconv"
	"strings"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"

	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
)

// The values of the label "route".
const (
	routeScore       = "score"
	routeInvocations = "invocations"
	routeHealth      = "health"
	routeOther       = "other"
)

// codeOK is the label "code" of a success. Failures have the names of gRPC's codes.
const codeOK = "ok"

func routeOf(r *http.Request) string {
	switch path.Base(r.URL.Path) {
	case "invocations":
		return routeInvocations
	case "ping", "health", "livez", "readyz":
		return routeHealth
	}

	switch {
	case r.URL.Path == scorev1connect.ScoreServiceScoreProcedure:
		return routeScore
	case strings.HasPrefix(r.URL.Path, "/"+grpchealth.HealthV1ServiceName+"/"):
		return routeHealth
	}
	return routeOther
}

// countResponses counts every response, and logs each kind of failure about once a minute. It logs
// no message, since that of an invalid request can quote a row.
func (s *Server) countResponses(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		route := routeOf(r)
		if route == routeScore || route == routeInvocations {
			s.metrics.waiting.Inc()
			defer s.metrics.waiting.Dec()
		}

		response := &recorder{ResponseWriter: w}
		r = r.WithContext(context.WithValue(r.Context(), recorderKey{}, response))
		next.ServeHTTP(&remedyWriter{recorder: response, done: route == routeHealth}, r)

		code, detail := response.outcome()
		s.metrics.responses.WithLabelValues(route, code).Inc()

		const message = "a request failed"
		if code != codeOK && route != routeHealth && s.logDue(message, route, code) {
			s.config.Log.Warn(message, "route", route, "code", code, "detail", detail)
		}
	})
}

type recorderKey struct{}

// A recorder observes the outcome of a request.
type recorder struct {
	http.ResponseWriter

	status int
	// scored reports that [recordOutcome] has set err.
	scored bool
	err    error
}

// recordOutcome makes err the outcome of the request with the context ctx, whatever its status. The
// status of /invocations shows whether the model has refused a row, which metrics and logs must
// not.
func recordOutcome(ctx context.Context, err error) {
	if r, ok := ctx.Value(recorderKey{}).(*recorder); ok {
		r.scored = true
		r.err = err
	}
}

// WriteHeader implements [http.ResponseWriter].
func (r *recorder) WriteHeader(status int) {
	r.status = status
	r.ResponseWriter.WriteHeader(status)
}

// Unwrap supports [http.ResponseController].
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// outcome returns the label "code" of a finished response, and a finer cause if there is one.
func (r *recorder) outcome() (code, detail string) {
	if r.err != nil {
		return statusOf(r.err).Code().String(), codeOf(r.err)
	}
	if r.scored {
		return codeOK, ""
	}

	field := func(name string) string {
		return cmp.Or(r.Header().Get(name), r.Header().Get(http.TrailerPrefix+name))
	}
	if n, _ := strconv.ParseUint(field("Grpc-Status"), 10, 8); n > 0 {
		return connect.Code(n).String(), field(codeHeader)
	}
	if r.status < http.StatusBadRequest {
		return codeOK, ""
	}
	return codeOfStatus(r.status).String(), cmp.Or(field(codeHeader), http.StatusText(r.status))
}

// codeOfStatus classifies the HTTP status of a failure.
func codeOfStatus(status int) connect.Code {
	const clientClosedRequest = 499

	switch status {
	case http.StatusUnauthorized:
		return connect.CodeUnauthenticated
	case http.StatusForbidden:
		return connect.CodePermissionDenied
	case http.StatusNotFound:
		return connect.CodeNotFound
	case http.StatusRequestEntityTooLarge, http.StatusTooManyRequests:
		return connect.CodeResourceExhausted
	case clientClosedRequest:
		return connect.CodeCanceled
	case http.StatusInternalServerError:
		return connect.CodeInternal
	case http.StatusNotImplemented:
		return connect.CodeUnimplemented
	case http.StatusServiceUnavailable:
		return connect.CodeUnavailable
	case http.StatusGatewayTimeout:
		return connect.CodeDeadlineExceeded
	}
	return connect.CodeInvalidArgument
}

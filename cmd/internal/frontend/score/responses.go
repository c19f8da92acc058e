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

// countResponses gives every response an id, and counts it. It logs each call for scores that has a
// valid key, and each kind of failure about once a minute. It logs no error's message, since that
// of an invalid request can quote a row.
func (s *Server) countResponses(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began := s.config.Now()
		route := routeOf(r)
		scores := route == routeScore || route == routeInvocations
		authorized := s.authorized(r) // The keys may change during the call.
		if scores {
			s.metrics.waiting.Inc()
			defer s.metrics.waiting.Dec()
		}

		response := &recorder{ResponseWriter: w}
		response.id, response.replacedID = chooseID(r.Header)
		w.Header().Set(idHeader, response.id)

		r = r.WithContext(context.WithValue(r.Context(), recorderKey{}, response))
		next.ServeHTTP(&remedyWriter{recorder: response, done: route == routeHealth}, r)

		code, detail := response.outcome()
		s.metrics.responses.WithLabelValues(route, code).Inc()
		if scores && authorized {
			s.logCall(route, response, s.config.Now().Sub(began))
		}

		const message = "a request failed"
		if code != codeOK && route != routeHealth && s.logDue(message, route, code) {
			s.config.Log.Warn(message, "route", route, "code", code, "detail", detail,
				"id", response.id)
		}
	})
}

type recorderKey struct{}

// A recorder observes the outcome of a request.
type recorder struct {
	http.ResponseWriter

	// id and replacedID are the results of [chooseID].
	id         string
	replacedID bool

	status int
	// [recordOutcome] sets the rest. Until then, model is nil.
	model *model
	rows  int
	err   error
}

// recordOutcome makes err the outcome of the request with the context ctx, whatever its status. The
// status of /invocations shows whether the model has refused a row, which metrics and logs must
// not.
func recordOutcome(ctx context.Context, m *model, rows int, err error) {
	if r, ok := ctx.Value(recorderKey{}).(*recorder); ok {
		r.model = m
		r.rows = rows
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
	if r.model != nil {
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

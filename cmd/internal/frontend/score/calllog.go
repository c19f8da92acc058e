package score

import (
	"context"
	"crypto/rand"
	"net/http"
	"regexp"
	"time"
)

// idHeader names the header with the id of a call, in its request and in its response.
const idHeader = "X-Request-Id"

// validID matches the ids that proxies and tracing libraries generate. It admits nothing that could
// start a formula in a spreadsheet, or that needs quotes in a shell.
var validID = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._:=+/-]{0,127}$`)

// chooseID returns the id that a caller has proposed, or else a random one. It also reports whether
// a proposal was unusable, which must not fail a call that is otherwise valid.
func chooseID(header http.Header) (id string, replaced bool) {
	proposed := header.Values(idHeader)
	if len(proposed) == 1 && validID.MatchString(proposed[0]) {
		return proposed[0], false
	}
	return rand.Text(), len(proposed) > 0
}

// idOf returns the id of the request with the context ctx.
func idOf(ctx context.Context) string {
	if r, ok := ctx.Value(recorderKey{}).(*recorder); ok {
		return r.id
	}
	return ""
}

// logCall logs a finished call for scores. Nothing in the line depends on the values of valid rows,
// or on their answers.
func (s *Server) logCall(route string, r *recorder, latency time.Duration) {
	code, detail := r.outcome()
	fields := []any{"id", r.id, "route", route, "code", code}
	if detail != "" {
		fields = append(fields, "detail", detail)
	}
	if r.model != nil {
		fields = append(fields, "model", r.model.Name, "module", r.model.Module)
	}
	if r.rows > 0 {
		fields = append(fields, "rows", r.rows)
	}
	if r.Header().Get(replayedHeader) != "" {
		fields = append(fields, "replayed", true)
	}
	if r.replacedID {
		fields = append(fields, "replaced_id", true)
	}

	fields = append(fields, "milliseconds", latency.Milliseconds())
	s.config.Log.Info("a call ended", fields...)
}

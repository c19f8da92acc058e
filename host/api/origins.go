package api

import (
	"net/http"
	"slices"
	"strings"
)

const (
	// askedHeaders are those that a client in a browser sends. The signature is one of them, so
	// a page signs with a key that it has: nothing here rests on cookies.
	askedHeaders = "Cerberus-Max-Staleness, Cerberus-Signature, Cerberus-Typed-Signature, " +
		"Connect-Accept-Encoding, Connect-Content-Encoding, Connect-Protocol-Version, " +
		"Connect-Timeout-Ms, Content-Type, Grpc-Timeout, Traceparent, User-Agent, X-Grpc-Web, " +
		"X-User-Agent"
	// toldHeaders are those of an answer that a page may read.
	toldHeaders = "Grpc-Message, Grpc-Status, Grpc-Status-Details-Bin"
	// preflightAge is how many seconds a browser may remember the answer to a preflight.
	preflightAge = "7200"
)

// Origins wraps next with CORS headers that allow the given origins; browsers block all others.
// Without origins it has no effect.
func Origins(allowed []string, next http.Handler) http.Handler {
	if len(allowed) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Add("Vary", "Origin")
		origin := r.Header.Get("Origin")
		preflight := r.Method == http.MethodOptions &&
			r.Header.Get("Access-Control-Request-Method") != ""
		if !slices.Contains(allowed, strings.ToLower(origin)) {
			if preflight {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			next.ServeHTTP(w, r)
			return
		}
		h.Set("Access-Control-Allow-Origin", origin)
		if !preflight {
			h.Set("Access-Control-Expose-Headers", toldHeaders)
			next.ServeHTTP(w, r)
			return
		}
		h.Set("Access-Control-Allow-Methods", "GET, POST")
		h.Set("Access-Control-Allow-Headers", askedHeaders)
		h.Set("Access-Control-Max-Age", preflightAge)
		w.WriteHeader(http.StatusNoContent)
	})
}

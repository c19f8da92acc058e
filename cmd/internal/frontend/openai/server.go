package openai

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

const (
	// requestsMax bounds the completions that are being read, queued, computed or written.
	requestsMax = 16
	// ioTimeout bounds the reading of a request and each write of a response.
	ioTimeout = 30 * time.Second
	// shutdownTimeout is how long callers have to read their errors when the server stops.
	shutdownTimeout = 2 * time.Second
	headerBytesMax  = 64 << 10
)

// Config configures [Serve].
type Config struct {
	// Slot computes the answers, with the model of Source.
	Slot   *gateway.ChatSlot
	Source gateway.ChatSource
	// Name is the model's name in requests and responses.
	Name string
	// Key is the bearer token that every request must have.
	Key string
	// Port is the listener's port, which the Host header of a request must name.
	Port string
	// Hosts and Origins are accepted in addition to the loopback addresses.
	Hosts, Origins []string
	// Defaults apply where a request sets no value. A request cannot change Strict.
	Defaults client.ChatOptions
	Now      func() time.Time
	// Warn receives the warnings of each response and the errors of nodes. It may be called
	// concurrently.
	Warn func(string)
}

// server handles the requests.
type server struct {
	Config
	started time.Time
	// admitted has an element for each completion in progress.
	admitted chan struct{}
}

func newServer(c Config) *server {
	return &server{Config: c, started: c.Now(), admitted: make(chan struct{}, requestsMax)}
}

// Serve answers requests on l until ctx ends, which also cancels a running answer. It closes l.
func Serve(ctx context.Context, l net.Listener, c Config) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	web := &http.Server{
		Handler: newServer(c).routes(ctx), ReadTimeout: ioTimeout, MaxHeaderBytes: headerBytesMax,
	}
	c.Slot.Warm(ctx, c.Source)
	failed := make(chan error, 1)
	go func() { failed <- web.Serve(l) }()
	select {
	case err := <-failed:
		return errors.Join(fmt.Errorf("serve the API: %w", err), web.Close())
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	if web.Shutdown(grace) != nil {
		return web.Close()
	}
	return nil
}

// routes returns the handler of all requests. Answers are computed under life.
func (s *server) routes(life context.Context) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/chat/completions", func(w http.ResponseWriter, r *http.Request) {
		s.complete(life, w, r)
	})
	mux.HandleFunc("GET /v1/models", func(w http.ResponseWriter, _ *http.Request) {
		s.send(w, http.StatusOK, map[string]any{"object": "list", "data": []modelInfo{s.info()}})
	})
	mux.HandleFunc("GET /v1/models/{name...}", func(w http.ResponseWriter, r *http.Request) {
		if name := r.PathValue("name"); name != s.Name {
			s.fail(w, unknownModel(name, s.Name))
			return
		}
		s.send(w, http.StatusOK, s.info())
	})
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.fail(w, newError(http.StatusNotFound, "unknown_url", "%.10s %.80q is not supported; this "+
			"server has POST /v1/chat/completions and GET /v1/models", r.Method, r.URL.Path))
	})
	guard := loopback.Guard{Port: s.Port, Names: s.Hosts, Origins: s.Origins}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		origin := r.Header.Get("Origin")
		admitted := slices.Contains(s.Origins, origin)
		if admitted {
			w.Header().Set("Access-Control-Allow-Origin", origin)
		}
		switch err := guard.Check(r); {
		case err != nil:
			s.fail(w, newError(http.StatusForbidden, "not_local", "%v; connect directly to the base URL "+
				"that `cerberus chat --serve` printed, or admit the caller with --allow-host or "+
				"--allow-origin", err))
		case admitted && r.Method == http.MethodOptions: // a CORS preflight has no key
			w.Header().Set("Access-Control-Allow-Headers", r.Header.Get("Access-Control-Request-Headers"))
			w.WriteHeader(http.StatusNoContent)
		case !loopback.Authorized(r, s.Key):
			w.Header().Set("WWW-Authenticate", "Bearer")
			s.fail(w, newError(http.StatusUnauthorized, "invalid_api_key", "the API key is missing or "+
				"wrong; use the key that `cerberus chat --serve` printed or read from CERBERUS_API_KEY"))
		default:
			mux.ServeHTTP(w, r)
		}
	})
}

// modelInfo is an entry of /v1/models.
type modelInfo struct {
	ID      string `json:"id"`
	Object  string `json:"object"`
	Created int64  `json:"created"`
	OwnedBy string `json:"owned_by"`
}

func (s *server) info() modelInfo {
	return modelInfo{ID: s.Name, Object: "model", Created: s.started.Unix(), OwnedBy: "cerberus"}
}

// send writes a whole response.
func (s *server) send(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	s.extendDeadline(w)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) //nolint:errchkjson // it fails only if the caller is gone
}

// fail writes an error as a whole response.
func (s *server) fail(w http.ResponseWriter, err error) {
	e := asError(err)
	if e.status == http.StatusBadGateway {
		w.Header().Set("X-Should-Retry", "false") // OpenAI's libraries retry every 5xx otherwise
	}
	s.send(w, e.status, errorBody{e})
}

// extendDeadline keeps a caller that does not read from occupying its place for ever.
func (s *server) extendDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(s.Now().Add(ioTimeout)) // the write fails too
}

package score

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"
	"connectrpc.com/grpcreflect"
	"golang.org/x/sync/semaphore"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
)

const (
	bodyBytesMax, headerBytesMax = 4 << 20, 64 << 10
	// These bound the calls in progress, and their rows and bodies.
	callsMax, waitingRowsMax, waitingBytesMax = 1024, 4 * gateway.BatchRowsMax, 8 * bodyBytesMax
	// readingMax bounds the calls whose rows are read at the same time.
	readingMax = 4
	// ioTimeout bounds the reading of a request and the writing of each writeBytesMax of a response.
	ioTimeout, idleTimeout = 30 * time.Second, 10 * time.Minute
	writeBytesMax          = 64 << 10
)

// Config configures a [Server].
type Config struct {
	Gateway *gateway.Gateway
	// Names are the references of the models, as in [gateway.Gateway.Open].
	Names []string
	// Keys are the bearer tokens of which calls must have one. The server reloads them.
	Keys *apikeys.Set
	// TLS is nil on a loopback address.
	TLS  *tls.Config
	Rows client.RowOptions
	// Predictions selects the MLflow reply of a classifier: [Label], [Probabilities] or [Positive].
	Predictions string
	// QueueTimeout limits how long a call of up to [client.FailoverRowsMax] rows waits behind other
	// calls. Zero means no limit.
	QueueTimeout time.Duration
	// Replies selects the store for idempotency keys. The server sets its secret, log and clock.
	Replies replies.Config
	// Record, if not nil, keeps a quote of each paid row. The Gateway must only garble.
	Record *quotes.Recorder
	Log    *slog.Logger
	Now    func() time.Time

	// AwaitNode returns when a node is ready. It precedes each attempt to open the models.
	AwaitNode func(ctx context.Context) error
	// KeepTrying repeats a failed attempt, unless its error is a [client.ErrUsage].
	KeepTrying bool
	// OnStarted is called when the models are open and their keys are ready.
	OnStarted func() error
}

// A Server answers the calls for some models.
type Server struct {
	config  Config
	models  []*model
	metrics *metrics
	replies *replies.Cache
	proofs  proofs
	// transfers bounds the memory of proofs.
	transfers *transfers
	// calls, rows and bytes enforce the limits on calls in progress. reading bounds the tables that
	// are parsed at once, which takes many times their size.
	calls, rows, bytes, reading *semaphore.Weighted
	// work returns the context of work that outlasts its caller. Questions need [Server.workFor].
	work func() context.Context
	// logged has the time at which each kind of failure was last logged.
	logged sync.Map

	startup *startup
	// wasReady reports that all models have been ready at some time.
	wasReady, stopping atomic.Bool
	refreshTimeout     time.Duration
}

// New returns a Server. It contacts no node.
func New(c Config) *Server {
	s := &Server{
		config: c, calls: semaphore.NewWeighted(callsMax), rows: semaphore.NewWeighted(waitingRowsMax),
		bytes: semaphore.NewWeighted(waitingBytesMax), reading: semaphore.NewWeighted(readingMax),
		startup: newStartup(), refreshTimeout: refreshTimeout,
		replies: openReplies(c), proofs: newProofs(c.Gateway.Client()), transfers: newTransfers(),
	}
	s.metrics = newMetrics(s)
	s.metrics.addReplies(s.replies)
	return s
}

// Serve opens the models, and answers calls on l until drain is closed. It then finishes those in
// progress, and closes the Gateway. The end of ctx cancels the calls. monitor, if not nil, gets
// /metrics and the probes without TLS or a key, until Serve returns.
func (s *Server) Serve(ctx context.Context, l, monitor net.Listener, drain <-chan struct{}) error {
	ctx, cancel := context.WithCancel(ctx)
	s.work = func() context.Context { return ctx }

	_, port, _ := net.SplitHostPort(l.Addr().String())
	if s.config.TLS != nil {
		l = tls.NewListener(l, s.config.TLS)
	}
	web := s.httpServer(s.guard(port, s.routes()))
	probes := s.httpServer(s.monitoring())

	var listeners, background sync.WaitGroup
	defer func() {
		s.stopping.Store(true)
		_ = web.Close() // No call can be answered any more.
		cancel()
		s.finishWork(ctx)
		background.Wait()
		s.config.Gateway.Close(ctx)
		_ = probes.Close()
		listeners.Wait()
	}()

	failed := make(chan error, 3)
	listeners.Go(func() { failed <- fmt.Errorf("serve the API: %w", web.Serve(l)) })
	if monitor != nil {
		listeners.Go(func() { failed <- fmt.Errorf("serve the metrics: %w", probes.Serve(monitor)) })
	}
	background.Go(func() { s.replies.Watch(ctx) })
	background.Go(func() { s.config.Keys.Watch(ctx, s.config.Log) })
	background.Go(func() {
		if err := s.start(ctx); err != nil {
			failed <- err
			return
		}
		for _, m := range s.models {
			background.Go(func() { s.maintain(s.workFor(m), m) })
			background.Go(func() { s.watchNodes(ctx, m) })
			background.Go(func() { s.watchPayment(ctx, m) })
		}
	})

	select {
	case err := <-failed:
		return err
	case <-drain:
	}

	s.stopping.Store(true)
	if s.startup.err() != nil && !s.config.KeepTrying {
		return fmt.Errorf("open the models: %w", context.Canceled)
	}
	// Shutdown does not wait for a call whose HTTP/2 connection is gone.
	err := errors.Join(web.Shutdown(ctx), s.calls.Acquire(ctx, callsMax))
	s.finishWork(ctx)
	return cmp.Or(err, ctx.Err())
}

func (s *Server) httpServer(h http.Handler) *http.Server {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Server{
		Handler: trailersOnly(s.countResponses(withDeadline(h))), Protocols: protocols,
		HTTP2:       &http.HTTP2Config{MaxConcurrentStreams: 2 * callsMax},
		ReadTimeout: ioTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: headerBytesMax,
		ErrorLog: slog.NewLogLogger(s.config.Log.Handler(), slog.LevelDebug),
	}
}

func (s *Server) monitoring() *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", s.metrics.handler)
	s.addProbes(mux)
	return mux
}

// routes returns the handler of all calls. Only health checks and /version need no key.
func (s *Server) routes() http.Handler {
	// A compressed body would evade the limit on waiting bytes.
	limits := connect.WithHandlerOptions(connect.WithReadMaxBytes(bodyBytesMax),
		connect.WithCompression("gzip", nil, nil))

	keyed := http.NewServeMux()
	keyed.Handle("GET /metrics", s.metrics.handler)
	codecs := connect.WithHandlerOptions(
		connect.WithCodec(jsonCodec{"json"}), connect.WithCodec(jsonCodec{"json; charset=utf-8"}))
	prefix, scores := scorev1connect.NewScoreServiceHandler(s, limits, codecs)
	keyed.Handle(prefix, s.afterStart(s.shedJSON(scores)))
	prefix, bundles := scorev1connect.NewProofServiceHandler(s, limits, codecs)
	keyed.Handle(prefix, s.afterStart(s.limitProofs(bundles)))
	for _, base := range []string{"", "/models/{model}"} {
		keyed.Handle("POST "+base+"/invocations", s.afterStart(http.HandlerFunc(s.invoke)))
	}
	reflector := grpcreflect.NewStaticReflector(
		scorev1connect.ScoreServiceName, scorev1connect.ProofServiceName)
	keyed.Handle(grpcreflect.NewHandlerV1(reflector, limits))
	keyed.Handle(grpcreflect.NewHandlerV1Alpha(reflector, limits))

	open := http.NewServeMux()
	open.Handle("/", s.admit(keyed))
	s.addProbes(open)
	open.HandleFunc("GET /version", writeVersion)
	open.HandleFunc("GET /models/{model}/version", writeVersion)
	open.HandleFunc("GET /health", s.pingStarted)
	open.HandleFunc("GET /models/{model}/health", s.pingStarted)
	open.HandleFunc("GET /models/{model}/ping", s.pingStarted)
	open.HandleFunc("GET /models/{model}/readyz", s.readyz)
	open.Handle(grpchealth.NewHandler(grpcHealth{s}, limits, connect.WithReadMaxBytes(1<<10)))
	return open
}

// guard refuses the requests of web pages, and plaintext that has come from another machine.
func (s *Server) guard(port string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		if r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != "" {
			refuse(w, r, errorf(connect.CodePermissionDenied, "browsers cannot call this service; call "+
				"it from your application's server"))
		} else if err := (loopback.Guard{Port: port}).Check(r); err != nil && s.config.TLS == nil {
			refuse(w, r, errorf(connect.CodePermissionDenied, "%w; connect directly to the printed "+
				"address, or serve with --tls-cert and --tls-key", err))
		} else {
			next.ServeHTTP(deadlineWriter{w, s.config.Now}, r)
		}
	})
}

func (s *Server) authorized(r *http.Request) bool {
	return s.config.Keys.Contains(loopback.BearerToken(r))
}

// admit checks the key, and counts a call and its body against the limits.
func (s *Server) admit(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !s.authorized(r):
			w.Header().Set("WWW-Authenticate", "Bearer")
			refuse(w, r, errorf(connect.CodeUnauthenticated, "the API key is missing or wrong; send "+
				"`Authorization: Bearer KEY` with the server's CERBERUS_API_KEY, or a key of its --api-keys"))
		case r.URL.Path == "/metrics":
			next.ServeHTTP(w, r)
		case !s.calls.TryAcquire(1):
			s.metrics.latency.WithLabelValues("", connect.CodeResourceExhausted.String()).Observe(0)
			refuse(w, r, errBusy())
		default:
			defer s.calls.Release(1)
			body := &countedBody{ReadCloser: r.Body, limit: s.bytes}
			defer func() { s.bytes.Release(body.read) }()
			r = r.WithContext(r.Context()) // The server still needs the original body.
			r.Body = body
			next.ServeHTTP(w, r)
		}
	})
}

// refuse writes an error in the protocol of a request.
func refuse(w http.ResponseWriter, r *http.Request, err error) {
	remedyOf(err).write(w.Header()) // A remedyWriter would see gRPC's error too late.

	if strings.HasSuffix(r.URL.Path, "/invocations") {
		writeError(w, err)
	} else {
		_ = connect.NewErrorWriter().Write(w, r, err) // It fails only if the caller is gone.
	}
}

// A countedBody takes the bytes that are read from a limit that all calls share.
type countedBody struct {
	io.ReadCloser

	limit *semaphore.Weighted
	read  int64
}

// Read implements [io.Reader].
func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	more := min(int64(n), bodyBytesMax-b.read) // The rest of a larger body is discarded.
	if !b.limit.TryAcquire(more) {
		return 0, errBusy()
	}
	b.read += more
	return n, err
}

// A deadlineWriter keeps a caller that does not read from holding its place for ever. One that
// reads slowly may take as long as it needs.
type deadlineWriter struct {
	http.ResponseWriter

	now func() time.Time
}

// Write implements [io.Writer].
func (w deadlineWriter) Write(p []byte) (written int, _ error) {
	control := http.NewResponseController(w.ResponseWriter)
	for part := range slices.Chunk(p, writeBytesMax) {
		_ = control.SetWriteDeadline(w.now().Add(ioTimeout))
		n, err := w.ResponseWriter.Write(part)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// Flush implements [http.Flusher].
func (w deadlineWriter) Flush() { _ = http.NewResponseController(w.ResponseWriter).Flush() }

// Unwrap supports [http.ResponseController].
func (w deadlineWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

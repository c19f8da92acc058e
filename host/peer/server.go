package peer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"buf.build/go/protovalidate"
	"connectrpc.com/connect"
	"connectrpc.com/validate"
	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/internal/clock"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1/peerv1connect"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Log is the interface that a leading raftstore.Node serves to other nodes.
type Log interface {
	ProposeHere(ctx context.Context, cmd *raftlogv1.Command) (state.Response, error)
	ReadIndexHere(ctx context.Context) (raftstore.LogIndex, error)
}

// Beats receives heartbeats from members and responds with the list of voters.
type Beats interface {
	Heartbeat(ctx context.Context, from abi.Address, beat *peerv1.HeartbeatRequest) error
	Voters(ctx context.Context) ([]abi.Address, error)
	// Latest returns each member's latest heartbeat, if this node leads.
	Latest(ctx context.Context) ([]*peerv1.Beat, error)
	// ReportLinks returns the response to a probe.
	ReportLinks(caller abi.Address) LinkReport
}

// Blobs gives and takes blobs. The methods answer those of [Peers] with the same names.
type Blobs interface {
	ReadBlob(ctx context.Context, to abi.Address, d abi.Digest, offset int64, limit int) (
		data []byte, total int64, err error)
	CopyBlob(ctx context.Context, from abi.Address, c Copy) error
	SignHolding(ctx context.Context, to abi.Address, d abi.Digest) (
		text []byte, sig identity.Signature, err error)
}

// Forming serves cluster bootstrap. The callers need not be members.
type Forming interface {
	Announce(ctx context.Context, from abi.Address, req *peerv1.AnnounceRequest) (
		*peerv1.AnnounceResponse, error)
	Grant(ctx context.Context, from abi.Address, req *peerv1.GrantRequest) error
	Join(ctx context.Context, from abi.Address, req *peerv1.JoinRequest) (
		*peerv1.JoinResponse, error)
}

// Receipts signs roots of the receipts, see [Peers.SignCheckpoint].
type Receipts interface {
	SignCheckpoint(ctx context.Context, text string) (identity.Signature, error)
}

// ServerConfig configures the server. All fields but Receipts, TraceTask, Levels, Errors and
// Messages are required.
type ServerConfig struct {
	Log     Log
	Beats   Beats
	Blobs   Blobs
	Forming Forming
	// Receipts may be nil; then nothing is signed.
	Receipts Receipts
	// TraceTask receives the calls of [Peers.TraceTask]; nil leaves the service out.
	TraceTask func(id abi.TaskID, parent trace.SpanContext)
	// Member reports whether a node may call everything. It must be quick.
	Member func(abi.Address) bool
	// Cluster returns the id that clients sign their calls for, nil while there is none.
	Cluster func() []byte
	// Now is the clock that this node reports to its peers.
	Now func() time.Time
	// Levels are as in port.Config: members whose program is too old are refused.
	Levels *port.Levels
	// Errors are as in [Config].
	Errors []Sentinel
	// Messages receives unexpected errors; nil drops them.
	Messages *slog.Logger
}

const (
	// requestBytesMax bounds a request: the longest proposal, and what little is around it.
	requestBytesMax = proposalBytesMax + 64<<10
	// streamsMax is how many requests one connection may have under way.
	streamsMax = 256
	// strangersMax bounds the requests of nodes that are no members, and strangerTimeout how
	// long each may take to arrive.
	strangersMax    = 64
	strangerTimeout = 10 * time.Second
	// serverIdle closes connections that nobody uses.
	serverIdle = 10 * time.Minute
	// headerBytesMax bounds the header of a request.
	headerBytesMax = 8 << 10
)

// NewServer returns the server for the connections of port.Port.Peers. It returns [ErrConfig].
func NewServer(cfg ServerConfig) (*http.Server, error) {
	if cfg.Log == nil || cfg.Beats == nil || cfg.Blobs == nil || cfg.Forming == nil ||
		cfg.Member == nil || cfg.Cluster == nil || cfg.Now == nil {
		return nil, fmt.Errorf("%w: a required field is missing", ErrConfig)
	}
	if cfg.Messages == nil {
		cfg.Messages = slog.New(slog.DiscardHandler)
	}
	validator, err := protovalidate.New()
	if err != nil {
		return nil, fmt.Errorf("compile the rules of the schema: %w", err)
	}
	rules := validate.NewInterceptor(validate.WithValidator(validator),
		validate.WithoutErrorDetails())
	s := &service{ServerConfig: cfg, words: append(Sentinels(), cfg.Errors...)}
	mux := http.NewServeMux()
	mux.Handle(peerv1connect.NewPeerServiceHandler(s, connect.WithHandlerOptions(
		connect.WithReadMaxBytes(requestBytesMax),
		connect.WithCompression("gzip", nil, nil),
		connect.WithRecover(s.recovered),
		connect.WithConditionalHandlerOptions(func(spec connect.Spec) []connect.HandlerOption {
			switch spec.Procedure {
			case peerv1connect.PeerServiceProposeProcedure, peerv1connect.PeerServiceReadIndexProcedure:
				return nil // they come by the thousand, and their handlers check all there is
			}
			return []connect.HandlerOption{connect.WithInterceptors(rules)}
		}),
	)))
	if cfg.TraceTask != nil {
		mux.Handle(peerv1connect.NewTraceServiceHandler(traceService(cfg.TraceTask),
			connect.WithReadMaxBytes(traceBytesMax), connect.WithCompression("gzip", nil, nil),
			connect.WithRecover(s.recovered), connect.WithInterceptors(rules)))
	}
	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	return &http.Server{
		Handler: s.guard(mux), ConnContext: port.Context, Protocols: protocols,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: streamsMax},
		ReadHeaderTimeout: strangerTimeout, IdleTimeout: serverIdle, MaxHeaderBytes: headerBytesMax,
		ErrorLog: slog.NewLogLogger(cfg.Messages.Handler(), slog.LevelDebug),
	}, nil
}

// errInternal is what another node hears of an error that nobody foresaw.
var errInternal = errors.New("internal error; see the node's log")

// service answers PeerService.
type service struct {
	ServerConfig

	words vocabulary
}

var _ peerv1connect.PeerServiceHandler = (*service)(nil)

// guard refuses who may not call, before anything of the request is read.
func (s *service) guard(next http.Handler) http.Handler {
	refuse := connect.NewErrorWriter()
	strangers := make(chan struct{}, strangersMax)
	current := &currency{levels: s.Levels, log: s.Messages}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, ok := port.PeerFrom(r.Context())
		var err error
		switch {
		case ok && s.Member(caller):
			if !forming(r.URL.Path) {
				err = current.check(r.Context(), caller, toldLevel(r))
			}
			if err == nil {
				next.ServeHTTP(w, r)
				return
			}
		case ok && forming(r.URL.Path):
			select {
			case strangers <- struct{}{}:
				defer func() { <-strangers }()
				// A writer without deadlines is one of a test; it needs none.
				_ = http.NewResponseController(w).SetReadDeadline(clock.System().Add(strangerTimeout))
				next.ServeHTTP(w, r)
				return
			default:
				err = fmt.Errorf("%w: too many concurrent requests", raftstore.ErrUnavailable)
			}
		default:
			err = fmt.Errorf("%w: %s is not a member of the cluster", ErrRefused, caller)
		}
		if err := refuse.Write(w, r, s.words.encode(err)); err != nil {
			s.Messages.DebugContext(r.Context(), "writing the response failed", "error", err)
		}
	})
}

// forming tells the procedures that are for nodes which are no members yet.
func forming(procedure string) bool {
	switch procedure {
	case peerv1connect.PeerServiceAnnounceProcedure, peerv1connect.PeerServiceGrantProcedure,
		peerv1connect.PeerServiceJoinProcedure:
		return true
	}
	return false
}

// failed returns what the caller gets of an error.
func (s *service) failed(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	if known := s.words.encode(err); known != nil {
		return known
	}
	if ctx.Err() != nil {
		return connect.NewError(connect.CodeDeadlineExceeded, errors.New("the request timed out"))
	}
	s.Messages.ErrorContext(ctx, "another node's request failed", "error", err)
	return connect.NewError(connect.CodeInternal, errInternal)
}

func (s *service) recovered(
	ctx context.Context, spec connect.Spec, _ http.Header, cause any,
) error {
	s.Messages.ErrorContext(ctx, "handler panicked", "procedure", spec.Procedure, "cause",
		fmt.Sprint(cause))
	return connect.NewError(connect.CodeInternal, errInternal)
}

// caller is who calls; guard has seen to it that there is somebody.
func caller(ctx context.Context) abi.Address {
	a, _ := port.PeerFrom(ctx)
	return a
}

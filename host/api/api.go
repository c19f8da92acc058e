package api

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"

	"buf.build/go/protovalidate"
	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"
	"connectrpc.com/grpcreflect"
	"connectrpc.com/validate"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/delivery"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// MessageBytesMax bounds one request message; a chunk of a blob is a quarter of it.
const MessageBytesMax = 4 << 20

// Config configures the handler. Caller and Authenticate are required.
type Config struct {
	// A service gets only requests that match the schema, and finds their signer with [CallerFrom].
	// It rejects one with an [*Error]. A service that is nil is not served.
	Nodes       cerberusv1connect.NodeServiceHandler
	Blobs       cerberusv1connect.BlobServiceHandler
	Brains      cerberusv1connect.BrainServiceHandler
	Tasks       cerberusv1connect.TaskServiceHandler
	Libraries   cerberusv1connect.LibraryServiceHandler
	Accounts    cerberusv1connect.AccountServiceHandler
	Checkpoints cerberusv1connect.CheckpointServiceHandler
	Network     cerberusv1connect.NetworkServiceHandler
	Times       cerberusv1connect.TimeServiceHandler
	Vouchers    cerberusv1connect.VoucherServiceHandler
	Seals       cerberusv1connect.SealServiceHandler
	Member      cerberusv1connect.MemberServiceHandler
	Studies     cerberusv1connect.StudyServiceHandler
	Exams       cerberusv1connect.ExamServiceHandler
	Pools       cerberusv1connect.PoolServiceHandler
	Workers     cerberusv1connect.WorkerServiceHandler
	Debug       cerberusv1connect.DebugServiceHandler
	Language    cerberusv1connect.LanguageServiceHandler
	// Talk serves the streams of LanguageService.Talk, in place of that method. Nothing has
	// authenticated or limited a stream, so it must set the deadlines and bound its reads.
	Talk func(ctx context.Context, stream Stream) error

	// Interceptors wrap every call whose signature is valid or absent, and see its final error.
	Interceptors []connect.Interceptor
	// Authenticate wraps a handler with the check of signatures: it refuses forged requests and
	// puts the caller into the context, where Caller finds it.
	Authenticate func(http.Handler) http.Handler
	// Caller returns who signed, or the zero Caller.
	Caller func(ctx context.Context) Caller
	// Ready says whether health checks answer "serving"; nil means always.
	Ready func() bool
	// Log receives errors that callers may not see; nil drops them.
	Log *slog.Logger
	// RequestsMax and WatchesMax bound the unary calls and the streams in flight; 0 means
	// the defaults.
	RequestsMax, WatchesMax int
	// BuyerOf returns the same address for all accounts that count as one buyer. If it is set, half of
	// RequestsMax more calls are admitted for buyers that have few in flight.
	BuyerOf func(account abi.Address) abi.Address
}

// New builds the handler of all services. It fails only if the schema's own rules cannot be
// compiled.
func New(cfg Config) (http.Handler, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	validator, err := protovalidate.New()
	if err != nil {
		return nil, fmt.Errorf("compile the rules of the schema: %w", err)
	}
	limits := connect.WithHandlerOptions(
		connect.WithReadMaxBytes(MessageBytesMax),
		// Ciphertexts and keys do not compress, and a decompressor is one more thing to
		// bomb: no compression at all.
		connect.WithCompression("gzip", nil, nil),
		connect.WithRecover(cfg.recovered),
	)
	outer := connect.WithInterceptors(cfg.Interceptors...)
	options := connect.WithHandlerOptions(limits, outer, connect.WithInterceptors(
		&errorInterceptor{log: cfg.Log}, staleReader{},
		validate.NewInterceptor(validate.WithValidator(validator), validate.WithoutErrorDetails()),
		signatures{},
	))

	mux := cfg.route(options)
	explainScoring(mux)
	mux.Handle(grpchealth.NewHandler(healthChecker{cfg.Ready}, limits))
	reflector := grpcreflect.NewStaticReflector(serviceNames()...)
	mux.Handle(grpcreflect.NewHandlerV1(reflector, limits))
	mux.Handle(grpcreflect.NewHandlerV1Alpha(reflector, limits))

	guarded := cfg.guard(cfg.Authenticate(cfg.identify(cfg.assignSeats(mux))))
	return cfg.withTalk(guarded, limits), nil
}

// route returns a mux with the services of cerberus.v1.
func (cfg Config) route(options connect.HandlerOption) *http.ServeMux {
	mux := http.NewServeMux()
	mount(mux, cerberusv1connect.NewNodeServiceHandler, cfg.Nodes, options)
	mount(mux, cerberusv1connect.NewBlobServiceHandler, cfg.Blobs, options)
	mount(mux, cerberusv1connect.NewBrainServiceHandler, cfg.Brains, options)
	mount(mux, cerberusv1connect.NewTaskServiceHandler, cfg.Tasks, options)
	mount(mux, cerberusv1connect.NewLibraryServiceHandler, cfg.Libraries, options)
	mount(mux, cerberusv1connect.NewAccountServiceHandler, cfg.Accounts, options)
	mount(mux, cerberusv1connect.NewCheckpointServiceHandler, cfg.Checkpoints, options)
	mount(mux, cerberusv1connect.NewNetworkServiceHandler, cfg.Network, options)
	mount(mux, cerberusv1connect.NewTimeServiceHandler, cfg.Times, options)
	mount(mux, cerberusv1connect.NewVoucherServiceHandler, cfg.Vouchers, options)
	mount(mux, cerberusv1connect.NewSealServiceHandler, cfg.Seals, options)
	mount(mux, cerberusv1connect.NewStudyServiceHandler, cfg.Studies, options)
	mount(mux, cerberusv1connect.NewExamServiceHandler, cfg.Exams, options)
	mount(mux, cerberusv1connect.NewPoolServiceHandler, cfg.Pools, options)
	mount(mux, cerberusv1connect.NewWorkerServiceHandler, cfg.Workers, options)
	mount(mux, cerberusv1connect.NewDebugServiceHandler, cfg.Debug, options)
	mount(mux, cerberusv1connect.NewLanguageServiceHandler, cfg.Language, options)
	mount(mux, newMemberHandler, cfg.Member, options)
	return mux
}

// mount adds a service to mux, unless it is nil.
func mount[S any](
	mux *http.ServeMux, newHandler func(S, ...connect.HandlerOption) (string, http.Handler),
	service S, options connect.HandlerOption,
) {
	if any(service) != nil {
		mux.Handle(newHandler(service, options))
	}
}

// newMemberHandler also tells the member when a response has left the server's memory.
func newMemberHandler(
	member cerberusv1connect.MemberServiceHandler, options ...connect.HandlerOption,
) (string, http.Handler) {
	path, handler := cerberusv1connect.NewMemberServiceHandler(member, options...)
	return path, delivery.Track(handler)
}

func serviceNames() []string {
	return []string{
		cerberusv1connect.NodeServiceName, cerberusv1connect.BlobServiceName,
		cerberusv1connect.BrainServiceName, cerberusv1connect.TaskServiceName,
		cerberusv1connect.LibraryServiceName, cerberusv1connect.AccountServiceName,
		cerberusv1connect.NetworkServiceName, cerberusv1connect.LanguageServiceName,
		cerberusv1connect.VoucherServiceName, cerberusv1connect.DebugServiceName,
		cerberusv1connect.TimeServiceName, cerberusv1connect.SealServiceName,
		cerberusv1connect.MemberServiceName, cerberusv1connect.StudyServiceName,
		cerberusv1connect.PoolServiceName, cerberusv1connect.WorkerServiceName,
		cerberusv1connect.ExamServiceName, cerberusv1connect.CheckpointServiceName,
	}
}

// recovered answers a request whose handler panicked. What it panicked with may hold
// anything and goes to the log only.
func (cfg Config) recovered(
	ctx context.Context, spec connect.Spec, _ http.Header, cause any,
) error {
	cfg.Log.ErrorContext(ctx, "handler panicked", "procedure", spec.Procedure, "cause",
		fmt.Sprint(cause))
	return Refuse(Internal, "", "internal error; see the node's log").connect()
}

// healthChecker answers grpc.health.v1 for the node and each of its services.
type healthChecker struct{ ready func() bool }

// Check implements grpchealth.Checker.
func (h healthChecker) Check(
	_ context.Context, req *grpchealth.CheckRequest,
) (*grpchealth.CheckResponse, error) {
	known := req.Service == ""
	for _, name := range serviceNames() {
		known = known || name == req.Service
	}
	if !known {
		return nil, connect.NewError(connect.CodeNotFound,
			fmt.Errorf("service %.80q is unknown", req.Service))
	}
	if h.ready != nil && !h.ready() {
		return &grpchealth.CheckResponse{Status: grpchealth.StatusNotServing}, nil
	}
	return &grpchealth.CheckResponse{Status: grpchealth.StatusServing}, nil
}

// errorInterceptor turns the errors of everything inside it into what a caller may see.
type errorInterceptor struct{ log *slog.Logger }

// WrapUnary implements connect.Interceptor.
func (e *errorInterceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		resp, err := next(ctx, req)
		if err != nil {
			return nil, connectError(ctx, e.log, req.Spec().Procedure, err)
		}
		return resp, nil
	}
}

// WrapStreamingClient implements connect.Interceptor; a server makes no calls.
func (e *errorInterceptor) WrapStreamingClient(
	next connect.StreamingClientFunc,
) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler implements connect.Interceptor.
func (e *errorInterceptor) WrapStreamingHandler(
	next connect.StreamingHandlerFunc,
) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		if err := next(ctx, conn); err != nil {
			return connectError(ctx, e.log, conn.Spec().Procedure, err)
		}
		return nil
	}
}

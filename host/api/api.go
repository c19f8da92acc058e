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

// Config configures the handler. The backends, Caller and Authenticate are required.
type Config struct {
	Nodes  Nodes
	Blobs  Blobs
	Brains Brains
	Tasks  Tasks
	// Catalogue lists Brains with their summaries. Without it, they are listed without.
	Catalogue Catalogue
	// Libraries answers encrypted questions.
	Libraries Libraries
	// Accounts and Network answer for units, licences and receipts.
	Accounts Accounts
	Network  Network
	// Language computes the products of language Brains. Without it, LanguageService is not served.
	Language Language
	// Vouchers takes payments for calls outside the log; nil leaves the service out.
	Vouchers Vouchers
	// Seals publishes and lists seals; nil leaves the service out.
	Seals Seals
	// Member serves the seals that the node is a member of; nil leaves the service out.
	Member Member
	// Studies runs studies; nil leaves the service out.
	Studies Studies
	// Pools manages pools and serves their workers; nil leaves both services out.
	Pools Pools
	// Exams and Checkpoints may be nil, which leaves their service out.
	Exams       Exams
	Checkpoints Checkpoints
	// Debug serves profiles and diagnostics; nil leaves the service out.
	Debug Debug
	// Interceptors wrap every call whose signature is valid or absent, and see its final error.
	Interceptors []connect.Interceptor
	// Authenticate wraps a handler with the check of signatures: it refuses forged requests and
	// puts the caller into the context, where Caller finds it.
	Authenticate func(http.Handler) http.Handler
	// Caller returns who signed, or the zero Caller.
	Caller func(ctx context.Context) Caller
	// Times serves TimeService; nil leaves it out.
	Times Times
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
		signatures{cfg.Caller},
	))
	mux := http.NewServeMux()
	c := callers(callers(cfg.Caller).located)
	nodes := nodeService{caller: c, backend: cfg.Nodes}
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(nodes, options))
	mux.Handle(cerberusv1connect.NewBlobServiceHandler(blobService{c, cfg.Blobs}, options))
	brains := brainService{c, cfg.Brains, cfg.Catalogue}
	mux.Handle(cerberusv1connect.NewBrainServiceHandler(brains, options))
	mux.Handle(cerberusv1connect.NewTaskServiceHandler(taskService{c, cfg.Tasks}, options))
	mux.Handle(cerberusv1connect.NewLibraryServiceHandler(libraryService{c, cfg.Libraries}, options))
	mux.Handle(cerberusv1connect.NewAccountServiceHandler(accountService{c, cfg.Accounts}, options))
	mux.Handle(cerberusv1connect.NewNetworkServiceHandler(networkService{c, cfg.Network}, options))
	if cfg.Times != nil {
		mux.Handle(cerberusv1connect.NewTimeServiceHandler(timeService{c, cfg.Times}, options))
	}
	if cfg.Vouchers != nil {
		mux.Handle(cerberusv1connect.NewVoucherServiceHandler(voucherService{c, cfg.Vouchers}, options))
	}
	if cfg.Seals != nil {
		mux.Handle(cerberusv1connect.NewSealServiceHandler(sealService{c, cfg.Seals}, options))
	}
	if cfg.Member != nil {
		member := memberService{caller: c, backend: cfg.Member}
		path, handler := cerberusv1connect.NewMemberServiceHandler(member, options)
		mux.Handle(path, delivery.Track(handler))
	}
	if cfg.Studies != nil {
		mux.Handle(cerberusv1connect.NewStudyServiceHandler(studyService{c, cfg.Studies}, options))
	}
	if cfg.Exams != nil {
		service := examService{c, cfg.Exams}
		mux.Handle(cerberusv1connect.NewExamServiceHandler(service, options))
	}
	if cfg.Checkpoints != nil {
		service := checkpointService{c, cfg.Checkpoints}
		mux.Handle(cerberusv1connect.NewCheckpointServiceHandler(service, options))
	}
	if cfg.Pools != nil {
		mux.Handle(cerberusv1connect.NewPoolServiceHandler(poolService{c, cfg.Pools}, options))
		mux.Handle(cerberusv1connect.NewWorkerServiceHandler(poolService{c, cfg.Pools}, options))
	}
	if cfg.Debug != nil {
		mux.Handle(cerberusv1connect.NewDebugServiceHandler(debugService{c, cfg.Debug}, options))
	}
	explainScoring(mux)
	mux.Handle(grpchealth.NewHandler(healthChecker{cfg.Ready}, limits))
	reflector := grpcreflect.NewStaticReflector(serviceNames()...)
	mux.Handle(grpcreflect.NewHandlerV1(reflector, limits))
	mux.Handle(grpcreflect.NewHandlerV1Alpha(reflector, limits))
	guarded := cfg.guard(cfg.Authenticate(cfg.assignSeats(mux)))
	return cfg.withLanguage(guarded, mux, limits, options), nil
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

package language

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// The defaults of [Limits].
const (
	StreamsPerAccountMax     = 32
	StreamsMax               = 512
	BufferBytesPerAccountMax = 128 << 20
	BufferBytesMax           = 512 << 20
	HeaderTimeout            = 10 * time.Second
	StreamTimeout            = 2 * time.Minute
)

// collectBytes is how much a request must load to be followed by a garbage collection.
const collectBytes = 64 << 20

// Limits bounds the streams of a [Server]. A field that is 0 has its default.
type Limits struct {
	// StreamsPerAccount and Streams bound the streams that have presented a valid token.
	StreamsPerAccount, Streams int64
	// BufferBytesPerAccount and BufferBytes bound the memory of the calls in progress. Further calls
	// wait.
	BufferBytesPerAccount, BufferBytes int64
	// HeaderTimeout is how long a new stream may take to present a valid token.
	HeaderTimeout time.Duration
	// StreamTimeout is how long a stream may be idle, and how long it may take for each of these:
	// waiting for memory, receiving a request, computing, and sending a response.
	StreamTimeout time.Duration
}

// Session is a paid session.
type Session struct {
	Account abi.Address
	Brain   abi.BrainID
	Module  abi.Digest
}

// Sessions are the paid sessions of a node. Its methods are safe for concurrent use.
type Sessions interface {
	// Lookup returns the session of a token.
	Lookup(token []byte) (Session, error)
	// Spend charges work to the session of a token.
	Spend(ctx context.Context, token []byte, work uint64) error
}

// Brains are the registered Brains. Its methods are safe for concurrent use.
type Brains interface {
	// Serves returns an error unless the node may compute for a version of a Brain now.
	Serves(brain abi.BrainID, module abi.Digest) error
	// Model returns the model of a module that the node serves.
	Model(ctx context.Context, module abi.Digest) (*Model, error)
}

// Config configures a [Server]. All fields but Cores and Limits are required.
type Config struct {
	Sessions Sessions
	Brains   Brains
	Blobs    ReadRange
	Cores    *cores.Pool
	Now      func() time.Time
	// MemoryBytes bounds the loaded matrices and their hints.
	MemoryBytes int64
	Limits      Limits
}

// Server answers the calls of language Brains. It is safe for concurrent use.
type Server struct {
	// closing is done once Close has been called.
	closing    context.Context //nolint:containedctx // it only signals
	endStreams context.CancelFunc

	cfg      Config
	store    store
	computer *computer
	streams  *quota
	buffers  buffers

	prepared, multiplied, received, sent atomic.Int64

	// mu orders the start of requests with Close, which waits for them.
	mu       sync.Mutex
	closed   bool
	requests sync.WaitGroup
}

// New returns a Server without matrices.
func New(cfg Config) *Server {
	l := &cfg.Limits
	l.HeaderTimeout = cmp.Or(l.HeaderTimeout, HeaderTimeout)
	l.StreamTimeout = cmp.Or(l.StreamTimeout, StreamTimeout)
	closing, endStreams := context.WithCancel(context.Background())
	return &Server{
		closing: closing, endStreams: endStreams,
		cfg: cfg, computer: newComputer(cfg.Cores, cfg.Now),
		store: store{
			blobs: cfg.Blobs, cores: cfg.Cores, now: cfg.Now, limit: cfg.MemoryBytes,
			loading: make(chan struct{}, 1), matrices: map[matrixKey]*matrix{},
		},
		streams: newQuota(
			cmp.Or(l.StreamsPerAccount, StreamsPerAccountMax), cmp.Or(l.Streams, StreamsMax),
		),
		buffers: buffers{quota: newQuota(
			cmp.Or(l.BufferBytesPerAccount, BufferBytesPerAccountMax), cmp.Or(l.BufferBytes, BufferBytesMax),
		)},
	}
}

// begin registers a request. If it succeeds, the caller must call s.requests.Done.
func (s *Server) begin() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	s.requests.Add(1)
	return nil
}

// Close ends the streams, waits for the other requests, whose contexts the caller must cancel, and
// frees all matrices. It must be called only once.
func (s *Server) Close() {
	s.endStreams()
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.requests.Wait()
	s.computer.most.Close()
	s.Retain(func(abi.Digest) bool { return false })
}

// Load loads count matrices of a model, starting with first, and returns how many of them are
// ready. It stops at the first one that does not fit, and returns [ErrMemory] if that leaves none.
func (s *Server) Load(ctx context.Context, model *Model, first, count int) (int, error) {
	if err := s.begin(); err != nil {
		return 0, err
	}
	defer s.requests.Done()
	if n := len(model.Graph.Matrices); first < 0 || count < 1 || count > n-first {
		return 0, fmt.Errorf("%w: the Brain has %d matrices", ErrCall, n)
	}
	defer func(before int64) {
		// Computing hints leaves garbage that a quiet node would keep for minutes.
		if s.store.loadedBytes()-before >= collectBytes {
			debug.FreeOSMemory()
		}
	}(s.store.loadedBytes())
	for i := range count {
		m, err := s.store.acquire(ctx, model, first+i)
		if i > 0 && errors.Is(err, ErrMemory) {
			return i, nil
		}
		if err != nil {
			return 0, err
		}
		// Holding it to the end keeps a slow load from evicting its own first matrices.
		defer s.store.release(m)
	}
	return count, nil
}

// Retain frees the matrices of all modules but those for which keep returns true. Calls in progress
// finish first.
func (s *Server) Retain(keep func(module abi.Digest) bool) { s.store.retain(keep) }

// MemoryBytes returns the limit for loaded matrices.
func (s *Server) MemoryBytes() int64 { return s.cfg.MemoryBytes }

// Stats describes the work of a [Server].
type Stats struct {
	// Prepared and Multiplied count the calls that were computed, and ReceivedBytes and SentBytes the
	// data of their requests and responses.
	Prepared, Multiplied, ReceivedBytes, SentBytes int64
	// Streams is the number of open streams with a session.
	Streams int64
	// LoadedBytes is the memory of the loaded matrices, and BufferBytes that of the calls in progress.
	LoadedBytes, BufferBytes int64
}

// Stats returns the current figures.
func (s *Server) Stats() Stats {
	return Stats{
		Prepared: s.prepared.Load(), Multiplied: s.multiplied.Load(),
		ReceivedBytes: s.received.Load(), SentBytes: s.sent.Load(), Streams: s.streams.used(),
		LoadedBytes: s.store.loadedBytes(), BufferBytes: s.buffers.quota.used(),
	}
}

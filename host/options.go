package host

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// ErrOptions is returned by [Open] when a required option is missing.
var ErrOptions = errors.New("invalid node options")

// Options configures a [Node]. Config and Now are required; the zero value of every other field is
// its default.
type Options struct {
	// Config is the operator's configuration.
	Config config.Config
	// Engine executes Plans; nil means the one that the configuration names.
	Engine fhe.Engine
	// GPU says how the program of the engine for GPUs is run, if the configuration names that engine.
	GPU cuda.Options
	// Now is the node's clock.
	Now func() time.Time
	// Random is the source of keys, nonces and the cluster's id; nil means crypto/rand.
	Random io.Reader
	// Log receives messages; nil drops them.
	Log *slog.Logger
	// Version is the version that GetStatus reports.
	Version string
	// Setup is the setup for proving results and judging proofs; nil means that this node does
	// neither. An operator who gives a development setup accepts it.
	Setup *opening.Setup
	// Prepared, if not nil, is closed by the caller when others may rely on the node: until then it
	// serves and says that it is not ready.
	Prepared <-chan struct{}
	// Compiler is the command line of a process that compiles one module, which package
	// host/runtime describes; nil means that modules are compiled in the node's process, and a
	// compiler crash kills the node.
	Compiler []string
	// LimitMemory holds the whole process to Config.MemoryBytes while the node runs, by setting the Go
	// runtime's memory limit and shrinking caches. Leave it unset if the process does other work.
	LimitMemory bool
	// TracerProvider receives OpenTelemetry spans; nil turns tracing off. [Node.Close] flushes it.
	TracerProvider trace.TracerProvider

	// The fields below are for tests.

	// AllowInsecureParams lets modules register whose parameter set is not secure.
	AllowInsecureParams bool
	// Compilers are the versions of the compiler that the node has, newest first; nil for all.
	Compilers []squeeze.Version
	// FreeBytes replaces the question for free disk space.
	FreeBytes func() (int64, error)
	// Step is called after every change of a file of log, snapshots and blobs, with the
	// change's name, from any goroutine.
	Step func(name string)
	// SnapshotEntries is how many log entries lead to a snapshot, SnapshotInterval how often
	// they are counted; 0 is the log's default.
	SnapshotEntries  uint64
	SnapshotInterval time.Duration
	// GuestTimeout bounds one run of a guest; 0 is the sandbox's default.
	GuestTimeout time.Duration
	// OwedProofsMax is how many proofs that clients wait for the node owes before it takes no more of
	// them; 0 means as many as take a minute.
	OwedProofsMax int
	// ChoresInterval is how often uploads, tasks and blobs are collected; 0 means every ten
	// minutes.
	ChoresInterval time.Duration
	// TasksKept is how many tasks are kept before the oldest ended ones go early; 0 means
	// [state.RoomTasks].
	TasksKept int
	// ChallengeInterval is the least time between two challenges of this node, if it is a
	// validator; 0 means ten minutes.
	ChallengeInterval time.Duration
	// Connect opens the connections to other nodes; nil means TCP.
	Connect func(ctx context.Context, network, endpoint string) (net.Conn, error)
	// LevelsBehind is how many of the levels that this program knows the node says not to know, as
	// an older program.
	LevelsBehind uint32
	// AnyPeers lets the node work with all programs that support the cluster's level, however old.
	// Tests need it for a cluster whose nodes differ in LevelsBehind.
	AnyPeers bool
	// Heartbeat is how long the node waits for a sign of the leader before it looks for another
	// one, the same on all nodes; 0 is the log's default.
	Heartbeat time.Duration
	// SilenceMax is how long a node may be silent before its tasks go to others; 0 means ten
	// seconds.
	SilenceMax time.Duration
	// RepairInterval is how often copies are counted, RepairDelay how long a node may be away
	// before its copies are made again; 0 is the default of package replica.
	RepairInterval, RepairDelay time.Duration
}

const (
	choresIntervalDefault    = 10 * time.Minute
	challengeIntervalDefault = 10 * time.Minute
)

// withDefaults checks the options and fills in what is missing.
func (o Options) withDefaults() (Options, error) {
	if err := o.Config.Validate(); err != nil {
		return Options{}, err
	}
	if o.Now == nil {
		return Options{}, fmt.Errorf("%w: Now is required", ErrOptions)
	}
	if o.Random == nil {
		o.Random = rand.Reader
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.ChoresInterval == 0 {
		o.ChoresInterval = choresIntervalDefault
	}
	if o.TasksKept == 0 {
		o.TasksKept = state.RoomTasks
	}
	if o.ChallengeInterval == 0 {
		o.ChallengeInterval = challengeIntervalDefault
	}
	if o.Config.Workers == 0 {
		o.Config.Workers = max(1, runtime.GOMAXPROCS(0)/2)
	}
	if o.Config.MemoryBytes == 0 {
		o.Config.MemoryBytes = memoryBudget(os.DirFS("/"))
		o.Config.SealMemoryBytes = cmp.Or(o.Config.SealMemoryBytes, o.Config.MemoryBytes)
	}
	o.Config.SealMemoryBytes = cmp.Or(o.Config.SealMemoryBytes, 2*o.share())
	if o.Config.LibraryMemoryBytes == 0 {
		o.Config.LibraryMemoryBytes = max(1, o.Config.MemoryBytes/4)
	}
	if o.Config.LanguageMemoryBytes == 0 {
		o.Config.LanguageMemoryBytes = max(1, o.Config.MemoryBytes/2)
	}
	return o, nil
}

// The files of a data directory.
func (o Options) path(name string) string { return filepath.Join(o.Config.DataDir, name) }

// share returns a part of the memory budget. Compiled Plans, loaded Plans, loaded keys,
// running tasks and proofs may each take a fifth. LimitMemory shrinks the caches if the sum is too
// large.
func (o Options) share() int64 { return max(1, o.Config.MemoryBytes/5) }

// sealExcess returns the memory by which runs of seals may exceed the memory budget.
func (o Options) sealExcess() int64 { return max(0, o.Config.SealMemoryBytes-2*o.share()) }

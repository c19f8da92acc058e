package host

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/engines"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/bucket"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/internal/chores"
	"github.com/cerberus-host/cerberus/host/internal/gauges"
	"github.com/cerberus-host/cerberus/host/internal/library"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/page"
	"github.com/cerberus-host/cerberus/host/internal/pulse"
	"github.com/cerberus-host/cerberus/host/internal/service"
	"github.com/cerberus-host/cerberus/host/internal/timekeeper"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/proofs/attest"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

func (n *Node) open(ctx, last context.Context) error {
	key, created, err := identity.LoadOrCreateKey(n.opts.path("node.key"), n.opts.Random)
	if err != nil {
		return err
	}
	if created {
		n.opts.Log.InfoContext(ctx, "generated the node's key", "node", key.Address())
	}
	n.clock = timekeeper.New(key.Address(), n.opts.Now)
	n.book = &logbook.Book{
		Key: key, Now: n.opts.Now, Log: n.opts.Log, Random: logbook.Shared(n.opts.Random),
		Last: last, Clock: n.clock.Clock,
	}
	n.book.Tracer = n.newTracer()
	if err := n.openNetwork(ctx); err != nil {
		return err
	}
	if n.book.Raft, err = raftstore.Open(n.raftConfig(key.Address())); err != nil {
		return fmt.Errorf("open log: %w", err)
	}
	n.clock.Attach(n.book.Raft, n.net.peers)
	if err := n.openMeeting(); err != nil {
		return err
	}
	n.store, err = blob.Open(blob.Config{
		Dir: n.opts.path("blobs"), FS: n.blobFS(), Now: n.opts.Now,
		FloorBytes: n.opts.Config.DiskFloorBytes, TotalBytesMax: n.opts.Config.BlobBytesMax,
	})
	if err != nil {
		return err
	}
	if err := n.openReplicas(ctx); err != nil {
		return err
	}
	metrics, err := telemetry.NewMetrics(api.Procedures())
	if err != nil {
		return err
	}
	n.engines, err = engines.Open(ctx, engines.Config{
		Own: n.opts.Engine, Choice: n.opts.Config.Engine, GPU: n.opts.GPU, Cores: n.cores,
		SealGPU: n.opts.Config.SealGPU, Metrics: metrics, Log: n.opts.Log,
	})
	if err != nil {
		return err
	}
	compiledBytes, poolBytes := n.opts.sandboxBytes()
	n.sandbox, err = runtime.New(ctx, runtime.Config{
		CacheDir: n.opts.path("compiled"), RunTimeout: n.opts.GuestTimeout,
		Compiler: n.opts.Compiler, CompiledBytesMax: compiledBytes, PoolBytesMax: poolBytes,
		Observe: func(r runtime.Report) { metrics.GuestRun(r.Err) },
	})
	if err != nil {
		return fmt.Errorf("open sandbox: %w", err)
	}
	handler, err := n.wire(metrics)
	if err != nil {
		return err
	}
	n.server = api.NewServer(handler, clock.System)
	return n.servePeers()
}

// openReplicas connects the store of this node with those of the others.
func (n *Node) openReplicas(ctx context.Context) (err error) {
	fs := n.blobFS()
	n.journal, err = holdings.Open(holdings.Config{
		Dir: n.opts.path("blobs"), FS: fs, Fail: n.store.Fail,
		Now: attest.Moment{ClockMS: n.opts.Now().UnixMilli()},
	})
	if err != nil {
		return err
	}
	cold, err := n.openBucket(ctx)
	if err != nil {
		return err
	}
	key := n.book.Key
	n.replicas, err = replica.New(replica.Config{
		Local: n.store, Journal: n.journal, Directory: catalog.Directory{Book: n.book},
		Peers: linkedPeers{catalog.BlobPeers{Book: n.book, Peers: n.net.peers}, n}, Self: n.book.Self(),
		Sign: func(d abi.Digest) attest.Signature { return attest.Signature(key.Sign(d)) },
		Now:  n.opts.Now, Log: n.opts.Log, Dir: n.opts.path("blobs"), FS: fs, Cold: cold,
		CacheBytesMax:  n.opts.Config.BlobCacheBytesMax,
		RepairInterval: n.opts.RepairInterval, RepairDelay: n.opts.RepairDelay,
	})
	return err
}

// openBucket returns the store behind this node's disk; nil if there is none. One that does not
// answer now is no reason not to start.
func (n *Node) openBucket(ctx context.Context) (replica.Cold, error) {
	if n.opts.Config.Bucket == "" {
		return nil, nil //nolint:nilnil // no bucket is an ordinary configuration
	}
	b, err := bucket.New(bucket.Config{
		Address: n.opts.Config.Bucket, CredentialsFile: n.opts.Config.BucketCredentials,
		Node: n.book.Self(),
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
	defer cancel()
	err = b.Check(ctx)
	if errors.Is(err, bucket.ErrBucket) {
		n.opts.Log.WarnContext(ctx, "the bucket is unavailable", "error", err)
		err = nil
	}
	return b, err
}

// bucketTimeout bounds how long a start waits for the bucket.
const bucketTimeout = 10 * time.Second

// beat tells another node, which should be the leader, that this one is alive.
func (n *Node) beat(ctx context.Context, to raftstore.Member) error {
	stats, err := n.book.Raft.Stats()
	if err != nil {
		return err
	}
	err = n.net.peers.Heartbeat(ctx, to, &peerv1.HeartbeatRequest{
		AppliedIndex: uint64(stats.AppliedIndex), Version: n.opts.Version,
		DiskFreeBytes: int64(stats.FreeBytes), Level: n.net.levels.Known(), Health: n.health(),
	})
	n.outdated(err)
	return err
}

func (n *Node) raftConfig(self abi.Address) raftstore.Config {
	cfg := raftstore.Config{
		Dir: n.opts.path("raft"), NodeID: self, Now: n.opts.Now, Log: n.opts.Log,
		OnFatal:         func(err error) { n.fail(fmt.Errorf("log: %w", err)) },
		FreeBytesFloor:  uint64(n.opts.Config.DiskFloorBytes),
		SnapshotEntries: n.opts.SnapshotEntries, SnapshotInterval: n.opts.SnapshotInterval,
		Peers: n.net.peers, Endpoint: n.net.endpoint, Heartbeat: n.opts.Heartbeat,
		OnLevel: n.net.peers.Need, Stamp: n.clock.Stamp,
	}
	if len(n.opts.Config.Join) == 0 {
		cfg.Members = []raftstore.Member{{Address: self, Endpoint: n.net.endpoint}}
	}
	if n.opts.FreeBytes != nil {
		cfg.FreeBytes = func() (uint64, error) {
			free, err := n.opts.FreeBytes()
			return uint64(max(0, free)), err
		}
	}
	if n.opts.Step != nil {
		cfg.Faults = stepFaults(n.opts.Step)
	}
	return cfg
}

// stepFaults tells a test of the log's steps.
type stepFaults func(name string)

// Step implements raftstore.Faults.
func (f stepFaults) Step(name string) error {
	f(name)
	return nil
}

// blobFS is the operating system's, with what a test put in its place.
func (n *Node) blobFS() blob.FS {
	disk := blob.Disk{Step: n.opts.Step}
	if n.opts.FreeBytes == nil {
		return disk
	}
	return freeFS{disk, n.opts.FreeBytes}
}

// freeFS answers the question for free space differently.
type freeFS struct {
	blob.Disk

	free func() (int64, error)
}

// Free implements blob.FS.
func (f freeFS) Free(string) (int64, error) { return f.free() }

// wire connects the parts and returns the handler of all that is served.
func (n *Node) wire(metrics *telemetry.Metrics) (handler http.Handler, err error) {
	reg := registry.New(registry.Config{
		Sandbox: n.sandbox, Blobs: n.replicas.For(holdings.Run), Encoder: encode.New(),
		ReadRange: n.readModel,
		Supports:  n.engines.Supports, AllowInsecure: n.opts.AllowInsecureParams,
		CompiledBytesMax: n.opts.share(), RunBytes: n.engines.RunBytes,
		// An engine has them in its own form, too.
		ConstantBytesMax: 2 * n.opts.share(), Versions: n.opts.Compilers,
		MemoryBytes: n.opts.Config.MemoryBytes,
	})
	w := worker.New(worker.Config{
		Blobs: n.replicas.For(holdings.Run), Variants: reg, Engines: n.engines, Now: n.opts.Now,
		PlanBytesMax: n.opts.share(), KeyBytesMax: n.opts.share(),
	})
	removed := func() { n.fail(ErrRemoved) }
	n.pulse = pulse.New(pulse.Config{
		Book: n.book, Beat: n.beat, AskVoters: n.net.peers.Voters, Removed: removed,
		SilenceMax: n.opts.SilenceMax, Booted: n.isBooted, Vouches: n.meeting.Vouches,
		AskBeats: n.net.peers.Beats, Version: n.opts.Version, Level: n.net.levels.Known(),
		Health: n.health, Probe: n.net.peers.Probe,
	})
	records := &catalog.Catalog{
		Book: n.book, Replicas: n.replicas, Retention: n.opts.Config.TaskRetention,
	}
	n.shelf = library.New(library.Config{
		Blobs: service.LibraryBlobs{Store: n.replicas}, Now: n.opts.Now,
		MemoryBytesMax: n.opts.Config.LibraryMemoryBytes,
	})
	n.receipts, n.vouchers = n.openReceipts(), n.openVouchers()
	workers := 0
	if n.opts.Config.Has(config.RoleMiner) {
		workers = n.opts.Config.Workers
	}
	n.service = service.New(service.Config{
		Book: n.book, Store: n.store, Catalog: records, Pulse: n.pulse, Registry: reg, Worker: w,
		Shelf: n.shelf, Receipts: n.receipts,
		Metrics: metrics, Version: n.opts.Version, Engines: n.engines.Names(), Ready: n.ready,
		Serving: n.serving, Workers: workers,
		Cores: n.cores.Cores(), MemoryBytes: n.opts.Config.MemoryBytes,
		MakeRoom: func(ctx context.Context, need catalog.Need) { n.chores.MakeRoom(ctx, need) },
		CanMakeRoom: func(ctx context.Context, need catalog.Need) bool {
			return n.chores.CanMakeRoom(ctx, need)
		},
	})
	if err := errors.Join(n.openLanguage(metrics), n.openMember(metrics)); err != nil {
		return nil, err
	}
	if err := n.wireWork(reg, w, records, metrics); err != nil {
		return nil, err
	}
	if err := errors.Join(n.openGovernor(metrics), n.openBackups(metrics)); err != nil {
		return nil, err
	}
	n.chores = chores.New(chores.Config{
		Book: n.book, Store: n.store, Replicas: n.replicas,
		Listeners: n.listeners(), Retention: n.opts.Config.TaskRetention,
		Interval: n.opts.ChoresInterval, TasksKept: n.opts.TasksKept, Drop: n.net.peers.Drop,
		Removed: removed, OthersWant: n.pulse.OthersWant,
	})
	return n.serve(metrics)
}

// serve returns the handler of the public API, the probes, the metrics and the status page.
func (n *Node) serve(metrics *telemetry.Metrics) (http.Handler, error) {
	verifier := identity.Verifier{
		Cluster: n.book.Cluster, BodyBytesMax: api.MessageBytesMax, Refuse: n.service.RefuseSignature,
	}
	authenticate := func(h http.Handler) http.Handler { return n.clock.Authenticate(verifier, h) }
	status, err := page.New(n.service.Page(), n.opts.Now, n.opts.Log)
	if err != nil {
		return nil, err
	}
	pools := n.service.Pools(n.relay)
	public, err := api.New(api.Config{
		Nodes:       n.service.Nodes,
		Blobs:       n.service.Blobs,
		Brains:      n.service.Brains,
		Tasks:       n.service.Tasks,
		Libraries:   n.service.Libraries,
		Accounts:    n.service.Accounts,
		Checkpoints: n.service.Accounts,
		Network:     n.service.Network,
		Times:       n.service.Times(n.clock.Clock),
		Vouchers:    n.service.Vouchers(n.vouchers),
		Seals:       n.service.Seals(),
		Member:      n.member,
		Studies:     n.service.Studies(),
		Exams:       n.service.Exams(),
		Pools:       pools,
		Workers:     pools,
		Language:    n.language,
		Talk:        n.language.ServeTalk,
		Debug: n.service.Debug(func() (*cerberusv1.GetDiagnosticsResponse, error) {
			return n.diagnostics(metrics)
		}),

		Interceptors: n.book.Tracer.Interceptors(),
		Authenticate: authenticate,
		Caller:       service.Signer,
		Ready:        func() bool { return n.accepting() == nil },
		Log:          n.opts.Log,
		BuyerOf:      n.buyerOf(),
	})
	if err != nil {
		return nil, err
	}
	err = gauges.Register(metrics, gauges.Parts{
		Book: n.book, Miner: n.miner, Store: n.store, Replicas: n.replicas, Pulse: n.pulse,
		Port: n.net.port, Ready: n.accepting, Health: n.service.Nodes.Health,
		Survey: n.service.Nodes.SurveyHere,
	})
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	probes := telemetry.Probes(n.live, n.accepting)
	mux.Handle("/livez", probes)
	mux.Handle("/readyz", probes)
	mux.Handle("GET /metrics", metrics.Handler())
	mux.Handle("GET /{$}", status)
	for _, path := range page.Paths()[1:] {
		mux.Handle("GET "+path, status)
	}
	mux.Handle("/", api.Origins(n.opts.Config.AllowedOrigins, public))
	return metrics.Observe(n.holdRequests(mux), n.opts.Log, n.opts.Now), nil
}

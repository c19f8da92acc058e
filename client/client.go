package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"
	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/sysinfo"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// DefaultNode is the address of a node on this machine.
const DefaultNode = "http://127.0.0.1:7411"

// NodesMax is the maximum number of addresses in [Config.Node].
const NodesMax = transport.NodesMax

// DefaultRetryTimeout is the default of [Config.RetryTimeout], three minutes.
const DefaultRetryTimeout = retry.DefaultTimeout

// clusterIDBytes is the length of a cluster's id.
const clusterIDBytes = 32

// readyPause is the polling interval for a node that is not ready yet.
const readyPause = 200 * time.Millisecond

// Config configures a [Client]. Every field is optional.
type Config struct {
	// Node is the base URL of any node of the cluster, or of several, separated by commas: when one
	// cannot be reached, the client fails over to the next. Empty means [DefaultNode].
	Node string
	// Store keeps keys, pins and caches; nil means a [MemStore], which lasts only as long as the
	// client.
	Store Store
	// Identity, if not nil, is the signing key, and is never written to the store. By default the
	// client uses the store's key. [identity.ParseKey] parses the content of a key file.
	Identity *IdentityKey
	// Sandbox runs the modules' encode and decode. If nil, the client creates its own.
	Sandbox *Sandbox
	// Transport makes the HTTP requests. If nil, the client uses one like http.DefaultTransport that
	// also accepts nodes' self-signed certificates and pins their addresses.
	Transport http.RoundTripper
	// Rand is the source of keys, seeds and nonces; nil means crypto/rand.
	Rand io.Reader
	// Now is the clock for timings and signature expiries; nil means time.Now.
	Now func() time.Time
	// AllowInsecureParams lets Brains ask for parameter sets below 128-bit security; for tests.
	AllowInsecureParams bool
	// Compilers lists the compiler versions to try, newest first; nil means all. It is for tests.
	Compilers []squeeze.Version
	// AllowDevelopmentSetup accepts attestations under a development setup, whose creator can forge
	// them. It is for experiments only. [OpenOptions.AllowDevelopmentSetup] sets it for one Brain.
	AllowDevelopmentSetup bool
	// MaxStaleness, if not 0, allows reads that are stale by up to that long, at most a day, also
	// from a node without a leader. Writes always use the newest state. The resolution is a
	// millisecond.
	MaxStaleness time.Duration
	// RetryTimeout is how long a call is repeated while the nodes, which have answered before, are
	// unreachable or have no leader. It then fails with [ErrUnreachable]. Zero means
	// [DefaultRetryTimeout], except with a Transport or with nodes on this machine only; there, and if
	// it is negative, a call gets a few quick attempts. Only a positive value also limits how long a
	// submitted task is awaited during an outage.
	RetryTimeout time.Duration
	// OnEvent, if not nil, receives the progress events of all requests. It may be called
	// concurrently, and must not call the client. [WithEvents] is for one request.
	OnEvent func(Event)
	// TracerProvider receives OpenTelemetry spans for the calls of a question, and for calls whose
	// context has a span. They hold only data that the node observes: procedures, times and HTTP
	// statuses. With nil the client records nothing and sends no trace header.
	TracerProvider trace.TracerProvider
}

// Client talks to one cluster, at one node at a time. It is safe for concurrent use.
type Client struct {
	// node is [Config.Node], and addresses holds the base URLs in it.
	node      string
	addresses []string
	// config is the caller's, for [Client.WithIdentity].
	config Config

	// env has the identity, store, randomness and clock for the internal packages.
	env base.Env

	// store wraps overlay, which wraps the store of the config.
	store   Store
	overlay *overlayStore

	sandbox *runtime.Runtime
	// ownSandbox reports that Close must close the sandbox.
	ownSandbox atomic.Bool
	rand       io.Reader
	now        func() time.Time
	// freeMemory and freeDisk are replaced in tests.
	freeMemory func() int64
	freeDisk   func(dir string) (int64, error)
	// effort starts measuring the CPU time of the calling thread.
	effort func() effort
	// insecure allows the weak parameter sets for tests.
	insecure bool
	// compilers are tried one after the other.
	compilers []squeeze.Version
	// development allows development setups.
	development bool
	// systems caches the verification data of recently checked Plans.
	systems bundle.Systems
	// projections keeps the matrix of the batch whose proof was checked last.
	projections bundle.Projections
	// comparing is held while key commitments are compared with their key set.
	comparing ctxmutex.Mutex

	identity  *identity.Key
	transport *transport.Cluster

	nodes  cerberusv1connect.NodeServiceClient
	blobs  cerberusv1connect.BlobServiceClient
	brains cerberusv1connect.BrainServiceClient
	tasks  cerberusv1connect.TaskServiceClient
	// libraries is for publishing libraries. Questions use connections to single nodes.
	libraries cerberusv1connect.LibraryServiceClient
	seals     cerberusv1connect.SealServiceClient
	studies   cerberusv1connect.StudyServiceClient
	accounts  cerberusv1connect.AccountServiceClient
	network   cerberusv1connect.NetworkServiceClient
	debug     cerberusv1connect.DebugServiceClient
	times     cerberusv1connect.TimeServiceClient
	pools     cerberusv1connect.PoolServiceClient
	exams     cerberusv1connect.ExamServiceClient
	history   cerberusv1connect.CheckpointServiceClient
	workers   cerberusv1connect.WorkerServiceClient

	// downloadedAtOnce is the size in bytes up to which a library's texts are downloaded at its first
	// question.
	downloadedAtOnce int64
	// checkOneIn is the mean number of library searches per spot check of the node; 0 disables all
	// checks but the first.
	checkOneIn int

	// lockMu guards the pins in the store, and acceptNodes, the addresses at which another node may
	// take the place of the pinned one.
	lockMu      sync.Mutex
	acceptNodes []string

	// answerMemories has an [exchange.AnswerMemory] for each author's address.
	answerMemories sync.Map
	// lastMemory is the latest result of [Client.recentFreeMemory].
	lastMemory atomic.Pointer[memoryReading]

	// keptNotices has a key for each notice of a kept version that was sent.
	keptNotices sync.Map

	// paddingMu serialises updates of the padding levels in the store.
	paddingMu sync.Mutex

	// answers collects the tasks whose results the cluster may discard.
	answers confirming

	// described holds the nodes' descriptions of Brains that were not opened yet.
	described describedModules

	keyring *keyring.Keyring
	// keepKeys and anyControls are set by tests, whose Brains have small keys and no controls.
	keepKeys, anyControls bool
	// exactScores is set by tests, to leave the tasks of a release that neither rounded nor renewed.
	exactScores bool
}

// New creates a client, and generates its signing key if neither cfg nor the store has one. It
// does not contact a node.
func New(cfg Config) (*Client, error) { return newClient(cfg, cfg.Identity) }

// newClient creates a client that signs with key, or with the store's key if that is nil.
func newClient(cfg Config, key *identity.Key) (*Client, error) {
	cfg.Node = cmp.Or(cfg.Node, DefaultNode)
	nodes, err := transport.ParseNodes(cfg.Node)
	if err != nil {
		return nil, err
	}
	if cfg.Store == nil {
		cfg.Store = NewMemStore()
	}
	overlay := &overlayStore{Store: cfg.Store}
	c := &Client{
		node: cfg.Node, addresses: transport.URLs(nodes), store: tellingStore{overlay}, overlay: overlay,
		sandbox: cfg.Sandbox, rand: cfg.Rand, now: cfg.Now,
		insecure:    cfg.AllowInsecureParams,
		development: cfg.AllowDevelopmentSetup, downloadedAtOnce: downloadedAtOnce,
		checkOneIn: checkOneIn, comparing: ctxmutex.New(), config: cfg, identity: key,
	}
	if c.compilers = cfg.Compilers; c.compilers == nil {
		c.compilers = squeeze.Versions()
	}
	if c.rand == nil {
		c.rand = rand.Reader
	}
	if c.now == nil {
		c.now = time.Now
	}
	c.freeMemory, c.freeDisk = freeMemory, sysinfo.FreeDisk
	c.effort = func() effort { return beginEffort(c.now) }
	if c.identity == nil {
		if c.identity, err = c.loadIdentity(); err != nil {
			return nil, err
		}
	}
	if c.sandbox == nil {
		if c.sandbox, err = runtime.New(context.Background(), runtime.Config{}); err != nil {
			return nil, fmt.Errorf("open sandbox: %w", err)
		}
		c.ownSandbox.Store(true)
	}

	c.env = base.Env{Identity: c.identity, Store: c.store, Rand: c.rand, Now: c.now}
	if cfg.OnEvent != nil {
		c.env.OnEvent = func(e base.Event) { cfg.OnEvent(Event(e)) }
	}
	c.dial(cfg, nodes)
	c.keyring = keyring.New(&c.env, c.blobs)
	c.keyring.CheckDisk = c.checkDisk
	return c, nil
}

// dial creates the transports and the clients of the services.
func (c *Client) dial(cfg Config, nodes []*url.URL) {
	c.transport = transport.New(transport.Config{
		Env: &c.env, Nodes: nodes, PinNode: c.pinNode, AnswerBytesMax: blind.ForestAnswerBytesMax,
		Transport: cfg.Transport, RetryTimeout: cfg.RetryTimeout, MaxStaleness: cfg.MaxStaleness,
		TracerProvider: cfg.TracerProvider,
	})

	httpClient, opts := c.transport.HTTP, c.transport.Options
	c.nodes = cerberusv1connect.NewNodeServiceClient(httpClient, c.addresses[0], opts)
	c.blobs = cerberusv1connect.NewBlobServiceClient(httpClient, c.addresses[0], opts)
	c.brains = cerberusv1connect.NewBrainServiceClient(httpClient, c.addresses[0], opts)
	c.tasks = cerberusv1connect.NewTaskServiceClient(httpClient, c.addresses[0], opts)
	c.libraries = cerberusv1connect.NewLibraryServiceClient(httpClient, c.addresses[0], opts)
	c.seals = cerberusv1connect.NewSealServiceClient(httpClient, c.addresses[0], opts)
	c.studies = cerberusv1connect.NewStudyServiceClient(httpClient, c.addresses[0], opts)
	c.accounts = cerberusv1connect.NewAccountServiceClient(httpClient, c.addresses[0], opts)
	c.network = cerberusv1connect.NewNetworkServiceClient(httpClient, c.addresses[0], opts)
	c.debug = cerberusv1connect.NewDebugServiceClient(httpClient, c.addresses[0], opts)
	c.times = cerberusv1connect.NewTimeServiceClient(httpClient, c.addresses[0], opts)
	c.exams = cerberusv1connect.NewExamServiceClient(httpClient, c.addresses[0], opts)
	c.history = cerberusv1connect.NewCheckpointServiceClient(httpClient, c.addresses[0], opts)
	c.pools = cerberusv1connect.NewPoolServiceClient(httpClient, c.addresses[0], opts)
	c.workers = cerberusv1connect.NewWorkerServiceClient(httpClient, c.addresses[0],
		connect.WithInterceptors(connect.UnaryInterceptorFunc(asRPCErrors)), opts)
}

// Close overwrites the secret keys in memory and closes the client's connections. Requests in
// flight may fail with [ErrClosed], and later ones always do. Close does not affect the store, or a
// sandbox or transport that the caller supplied. If the store may not last, Close first deletes the
// key sets that the client has generated for sealed Brains from the cluster. Nodes see when Close
// is called.
func (c *Client) Close() {
	c.keyring.RevokeTemporary()
	c.transport.Close()
	c.keyring.Close()
	c.overlay.close()
	if c.ownSandbox.Swap(false) {
		// Its code is in memory only: there is nothing to save that could fail.
		_ = c.sandbox.Close(context.Background())
	}
}

// Node returns the base URL of the node currently in use.
func (c *Client) Node() string { return c.transport.Node() }

// Address returns the address of the client's identity key.
func (c *Client) Address() abi.Address { return c.identity.Address() }

// closing attributes an error to [Client.Close] if that caused it. Errors of an ended context are
// left unchanged.
func (c *Client) closing(ctx context.Context, err *error) {
	if *err != nil && c.transport.Closed() && ctx.Err() == nil && !errors.Is(*err, ErrClosed) {
		*err = fmt.Errorf("%w: %s", ErrClosed, (*err).Error())
	}
}

// connection holds the cluster information from the first call to a node.
type connection struct {
	id [clusterIDBytes]byte
	// cluster is the id in hex.
	cluster string
	// setup is the digest of the setup that the cluster proves under; zero if it has none.
	setup  abi.Digest
	status *cerberusv1.GetStatusResponse
}

// connect asks the node for its cluster and pins it; later calls are signed for it.
func (c *Client) connect(ctx context.Context, acceptNew bool) (*connection, error) {
	c.acceptOthers(acceptNew)
	var status *cerberusv1.GetStatusResponse
	err := c.transport.Link.Persist(ctx, func() (err error) {
		status, err = c.askStatus(ctx)
		return err
	})
	if err != nil {
		return nil, base.WrapRPC("ask "+c.node+" for its status", err)
	}
	if len(status.GetClusterId()) == 0 && !status.GetReady() {
		return nil, base.Explain(fmt.Errorf("%w: the node at %s has no cluster yet: %s", ErrUnreachable,
			c.node, base.Clean(status.GetNotReadyReason())),
			ProblemUnreachable, "message", status.GetNotReadyReason())
	}
	if n := len(status.GetClusterId()); n != clusterIDBytes {
		return nil, fmt.Errorf("%w: the node's cluster id has %d bytes instead of %d",
			ErrVerification, n, clusterIDBytes)
	}
	id := hex.EncodeToString(status.GetClusterId())
	if err := c.pinCluster(id, acceptNew); err != nil {
		return nil, err
	}
	c.transport.SetID(typed.Cluster(status.GetClusterId()))
	conn := &connection{
		id: [clusterIDBytes]byte(status.GetClusterId()), cluster: id, status: status,
	}
	if s := status.GetSetup(); s != nil {
		if conn.setup, err = abi.DigestFromBytes(s.GetDigest()); err != nil {
			return nil, fmt.Errorf("%w: the cluster's setup: %w", ErrVerification, err)
		}
	}
	return conn, nil
}

// askStatus selects a node and returns its status. It prefers a node that is ready, unless stale
// reads are allowed, and then one that knows its cluster.
func (c *Client) askStatus(ctx context.Context) (
	status *cerberusv1.GetStatusResponse, err error,
) {
	for asked := range 2*len(c.addresses) - 1 {
		status, err = c.nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
		usable := status.GetReady() || c.config.MaxStaleness > 0 || asked >= len(c.addresses)-1
		if err != nil || usable && len(status.GetClusterId()) > 0 {
			break
		}
		c.transport.Leave(c.transport.Position())
	}
	return status, err
}

// Connect pins the node's cluster at first contact and returns the node's status.
func (c *Client) Connect(
	ctx context.Context, acceptNew bool,
) (*cerberusv1.GetStatusResponse, error) {
	conn, err := c.connect(ctx, acceptNew)
	if err != nil {
		return nil, err
	}
	return conn.status, nil
}

// WaitReady waits until the node, or one of several, answers and takes tasks, or ctx ends.
func (c *Client) WaitReady(ctx context.Context) error {
	reason := "it does not answer"
	for asked := 1; ; asked++ {
		status, err := c.nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
		switch err = base.WrapRPC(phases.WaitForNode, err); {
		case err == nil && status.GetReady():
			return nil
		case err == nil:
			reason = base.Clean(status.GetNotReadyReason())
			c.transport.Leave(c.transport.Position()) // another one may be ready
			if asked < len(c.addresses) {
				continue
			}
		case !errors.Is(err, ErrUnreachable):
			return err
		case ctx.Err() == nil: // else the end of the waiting is all that it tells
			reason = strings.TrimPrefix(err.Error(), phases.WaitForNode+": ")
		}
		c.event(ctx, Event{Phase: phases.WaitForNode, Detail: reason})
		if ctxtime.Sleep(ctx, readyPause) == nil {
			continue
		}
		if errors.Is(ctx.Err(), context.Canceled) {
			return fmt.Errorf("wait for the node: %w", ctx.Err())
		}
		return base.Explain(fmt.Errorf("%w: the node at %s is not ready: %s", ErrUnreachable, c.node, reason),
			ProblemUnreachable, "message", reason)
	}
}

package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/sysinfo"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// DefaultNode is the address of a node on this machine.
const DefaultNode = "http://127.0.0.1:7411"

// NodesMax is the maximum number of addresses in [Config.Node].
const NodesMax = transport.NodesMax

// DefaultRetryTimeout is the default of [Config.RetryTimeout], three minutes.
const DefaultRetryTimeout = retry.DefaultTimeout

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
	conn *connection.Conn
	// config is the caller's, for [Client.WithIdentity].
	config Config

	sandbox *runtime.Runtime
	// ownSandbox reports that Close must close the sandbox.
	ownSandbox atomic.Bool
	// freeMemory and freeDisk are replaced in tests.
	freeMemory func() int64
	freeDisk   func(dir string) (int64, error)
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

	// tables has the thresholds for libraries and lists, which tests change.
	tables served.Limits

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
	if cfg.Store == nil {
		cfg.Store = NewMemStore()
	}

	conn, err := connection.New(connection.Config{
		Env: cfg.env(key), Node: cfg.Node,
		Transport: transport.Config{
			Transport: cfg.Transport, RetryTimeout: cfg.RetryTimeout, MaxStaleness: cfg.MaxStaleness,
			TracerProvider: cfg.TracerProvider, AnswerBytesMax: blind.ForestAnswerBytesMax,
		},
	})
	if err != nil {
		return nil, err
	}

	c := &Client{
		conn: conn, config: cfg, sandbox: cfg.Sandbox, insecure: cfg.AllowInsecureParams,
		development: cfg.AllowDevelopmentSetup, tables: served.DefaultLimits(),
		comparing: ctxmutex.New(), freeMemory: freeMemory, freeDisk: sysinfo.FreeDisk,
		answers: confirming{calling: ctxmutex.New()},
	}
	if c.compilers = cfg.Compilers; c.compilers == nil {
		c.compilers = squeeze.Versions()
	}

	if c.sandbox == nil {
		if c.sandbox, err = runtime.New(context.Background(), runtime.Config{}); err != nil {
			return nil, fmt.Errorf("open sandbox: %w", err)
		}
		c.ownSandbox.Store(true)
	}

	c.keyring = keyring.New(&conn.Env, conn.Blobs)
	c.keyring.CheckDisk = c.checkDisk
	return c, nil
}

// env returns the environment of a client, with the defaults for its randomness and its clock.
func (cfg *Config) env(key *identity.Key) base.Env {
	env := base.Env{Identity: key, Store: cfg.Store, Rand: cfg.Rand, Now: cfg.Now}
	if env.Rand == nil {
		env.Rand = rand.Reader
	}
	if env.Now == nil {
		env.Now = time.Now
	}

	if onEvent := cfg.OnEvent; onEvent != nil {
		env.OnEvent = func(e base.Event) { onEvent(Event(e)) }
	}
	return env
}

// Close overwrites the secret keys in memory and closes the client's connections. Requests in
// flight may fail with [ErrClosed], and later ones always do. Close does not affect the store, or a
// sandbox or transport that the caller supplied. If the store may not last, Close first deletes the
// key sets that the client has generated for sealed Brains from the cluster. Nodes see when Close
// is called.
func (c *Client) Close() {
	c.keyring.RevokeTemporary()
	c.conn.Close()
	c.keyring.Close()
	if c.ownSandbox.Swap(false) {
		// Its code is in memory only: there is nothing to save that could fail.
		_ = c.sandbox.Close(context.Background())
	}
}

// Node returns the base URL of the node currently in use.
func (c *Client) Node() string { return c.conn.Transport.Node() }

// Address returns the address of the client's identity key.
func (c *Client) Address() abi.Address { return c.conn.Address() }

// Connect pins the node's cluster at first contact and returns the node's status.
func (c *Client) Connect(
	ctx context.Context, acceptNew bool,
) (*cerberusv1.GetStatusResponse, error) {
	conn, err := c.conn.Connect(ctx, acceptNew)
	if err != nil {
		return nil, err
	}
	return conn.Status, nil
}

// WaitReady waits until the node, or one of several, answers and takes tasks, or ctx ends.
func (c *Client) WaitReady(ctx context.Context) error { return c.conn.WaitReady(ctx) }

// Connection returns what the packages in this directory share. Other programs have no use for it.
func (c *Client) Connection() *connection.Conn { return c.conn }

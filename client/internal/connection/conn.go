package connection

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// Config configures a [Conn]. Package client documents the fields.
type Config struct {
	// Env may lack the identity, which is then the store's.
	Env base.Env
	// Transport needs neither its Env, nor its nodes and their pins.
	Transport transport.Config
	Node      string
}

// A Conn is one identity's connection to one cluster. It is safe for concurrent use.
type Conn struct {
	base.Env

	// Effort starts to measure the CPU time of the calling thread. Tests replace it.
	Effort func() effort.Meter

	// Node has the base URLs of the nodes as the user gave them, and Addresses has each one.
	Node      string
	Addresses []string
	Transport *transport.Cluster

	Nodes     cerberusv1connect.NodeServiceClient
	Blobs     cerberusv1connect.BlobServiceClient
	Brains    cerberusv1connect.BrainServiceClient
	Tasks     cerberusv1connect.TaskServiceClient
	Libraries cerberusv1connect.LibraryServiceClient
	Seals     cerberusv1connect.SealServiceClient
	Studies   cerberusv1connect.StudyServiceClient
	Accounts  cerberusv1connect.AccountServiceClient
	Network   cerberusv1connect.NetworkServiceClient
	Debug     cerberusv1connect.DebugServiceClient
	Times     cerberusv1connect.TimeServiceClient
	Pools     cerberusv1connect.PoolServiceClient
	Exams     cerberusv1connect.ExamServiceClient
	History   cerberusv1connect.CheckpointServiceClient

	// PinsMu guards the pins in the store, and acceptNodes, the addresses at which another node may
	// take the place of the pinned one.
	PinsMu      sync.Mutex
	acceptNodes []string

	overlay *overlayStore
	// stale allows reads from a node that is not ready.
	stale bool
}

// New creates a connection, and generates its signing key if there is none. It contacts no node.
func New(cfg Config) (*Conn, error) {
	nodes, err := transport.ParseNodes(cfg.Node)
	if err != nil {
		return nil, err
	}

	c := &Conn{
		Env: cfg.Env, Node: cfg.Node, Addresses: transport.URLs(nodes),
		overlay: &overlayStore{Store: cfg.Env.Store}, stale: cfg.Transport.MaxStaleness > 0,
	}
	c.Store = tellingStore{c.overlay}
	c.Effort = func() effort.Meter { return effort.Begin(c.Now) }
	if c.Identity == nil {
		if c.Identity, err = c.loadIdentity(); err != nil {
			return nil, err
		}
	}

	cfg.Transport.Env, cfg.Transport.Nodes, cfg.Transport.PinNode = &c.Env, nodes, c.PinNode
	c.Transport = transport.New(cfg.Transport)
	c.dial()
	return c, nil
}

// dial creates the clients of the services.
func (c *Conn) dial() {
	http, url, opts := c.Transport.HTTP, c.Addresses[0], c.Transport.Options
	c.Nodes = cerberusv1connect.NewNodeServiceClient(http, url, opts)
	c.Blobs = cerberusv1connect.NewBlobServiceClient(http, url, opts)
	c.Brains = cerberusv1connect.NewBrainServiceClient(http, url, opts)
	c.Tasks = cerberusv1connect.NewTaskServiceClient(http, url, opts)
	c.Libraries = cerberusv1connect.NewLibraryServiceClient(http, url, opts)
	c.Seals = cerberusv1connect.NewSealServiceClient(http, url, opts)
	c.Studies = cerberusv1connect.NewStudyServiceClient(http, url, opts)
	c.Accounts = cerberusv1connect.NewAccountServiceClient(http, url, opts)
	c.Network = cerberusv1connect.NewNetworkServiceClient(http, url, opts)
	c.Debug = cerberusv1connect.NewDebugServiceClient(http, url, opts)
	c.Times = cerberusv1connect.NewTimeServiceClient(http, url, opts)
	c.Pools = cerberusv1connect.NewPoolServiceClient(http, url, opts)
	c.Exams = cerberusv1connect.NewExamServiceClient(http, url, opts)
	c.History = cerberusv1connect.NewCheckpointServiceClient(http, url, opts)
}

// Close closes the connections to the nodes, and overwrites the files that exist only in memory.
func (c *Conn) Close() {
	c.Transport.Close()
	c.overlay.close()
}

// EnableOverlay keeps in memory the pins, caches and keys that the store cannot write. onError, if
// not nil, receives the first error for each file.
func (c *Conn) EnableOverlay(onError func(error)) { c.overlay.enable(onError) }

// Address returns the address of the identity.
func (c *Conn) Address() abi.Address { return c.Identity.Address() }

// Closing attributes an error to [Conn.Close] if that caused it. Errors of an ended context are
// left unchanged.
func (c *Conn) Closing(ctx context.Context, err *error) {
	if *err != nil && c.Transport.Closed() && ctx.Err() == nil && !errors.Is(*err, base.ErrClosed) {
		*err = fmt.Errorf("%w: %s", base.ErrClosed, (*err).Error())
	}
}

package service

import (
	"context"
	"errors"
	"net/http"
	"os"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/internal/library"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/page"
	"github.com/cerberus-host/cerberus/host/internal/pulse"
	"github.com/cerberus-host/cerberus/host/internal/receipts"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

// replayNonces is how many nonces of reads and chunks are remembered, about 100 MB.
const replayNonces = 1 << 19

// ErrStarting is why a node is not ready that has not finished its start.
var ErrStarting = errors.New("the node is starting")

// Config configures a [Service]. All fields are required.
type Config struct {
	Book     *logbook.Book
	Store    *blob.Store
	Catalog  *catalog.Catalog
	Pulse    *pulse.Pulse
	Registry *registry.Registry
	Worker   *worker.Worker
	Metrics  *telemetry.Metrics
	// Shelf has the collections of texts that the node answers from.
	Shelf *library.Shelf
	// Receipts is the cluster's receipt store.
	Receipts *receipts.Store
	// Version and Engines are reported in the node's status.
	Version string
	Engines []string
	// Workers is how many tasks the node runs at once; 0 if it runs none.
	Workers int
	// Cores and MemoryBytes are the node's. They limit the proofs of the Brains that it registers.
	Cores       int
	MemoryBytes int64
	// Ready returns nil, or why the node takes no tasks now.
	Ready func() error
	// MakeRoom prunes delivered answers so that this node can store an owner's bytes.
	MakeRoom func(context.Context, catalog.Need)
	// CanMakeRoom reports whether MakeRoom could meet a need.
	CanMakeRoom func(context.Context, catalog.Need) bool
	// Uploaded, if not nil, is told of every key set that was uploaded.
	Uploaded func(abi.Digest)
	// Serving ends when the node stops; streams end with it.
	Serving context.Context //nolint:containedctx // it is the node's life, not a request's
}

// Service holds the backends of the API.
type Service struct {
	Nodes  *Nodes
	Blobs  *Blobs
	Brains *Brains
	Tasks  *Tasks
	// Libraries also listens for changes to libraries in the log.
	Libraries *Libraries
	Accounts  *Accounts
	Network   *Network

	base    *base
	workers int
}

// New creates the backends of the API.
func New(cfg Config) *Service {
	f := &base{
		Book: cfg.Book, pulse: cfg.Pulse, replay: identity.NewReplay(cfg.Book.Time, replayNonces),
	}
	blobs := &Blobs{
		base: f, store: cfg.Store, catalog: cfg.Catalog, metrics: cfg.Metrics, uploaded: cfg.Uploaded,
		makeRoom: cfg.MakeRoom, canMakeRoom: cfg.CanMakeRoom,
	}
	tasks := &Tasks{
		base: f, blobs: blobs, worker: cfg.Worker, registry: cfg.Registry,
		prepares: make(chan struct{}, preparesMax), serving: cfg.Serving,
	}
	return &Service{
		base: f, workers: cfg.Workers,
		Nodes: &Nodes{
			base: f, store: cfg.Store, blobs: blobs, version: cfg.Version,
			engines: cfg.Engines, ready: cfg.Ready, surveying: ctxmutex.New(),
		},
		Blobs: blobs,
		Brains: &Brains{
			base: f, registry: cfg.Registry, blobs: blobs, sections: newSectionCache(),
			proofLimits: worker.ProofLimits{Cores: cfg.Cores, MemoryBytes: cfg.MemoryBytes},
			mines:       cfg.Workers > 0,
		},
		Tasks:     tasks,
		Libraries: &Libraries{base: f, shelf: cfg.Shelf, blobs: blobs},
		Accounts:  &Accounts{base: f, receipts: cfg.Receipts, tasks: tasks},
		Network:   &Network{base: f, receipts: cfg.Receipts},
	}
}

// Page returns the data source of the status page.
func (s *Service) Page() page.Source {
	return statusPage{s.Nodes, s.Network.receipts, s.workers}
}

// Signer hands the verified signer to the API.
func Signer(ctx context.Context) api.Caller {
	c, ok := identity.CallerFrom(ctx)
	if !ok {
		return api.Caller{}
	}
	return api.Caller{Address: c.Address, Nonce: c.Nonce[:], ExpiryMS: c.ExpiryMS}
}

// RefuseSignature answers a request whose signature does not hold.
func (s *Service) RefuseSignature(w http.ResponseWriter, r *http.Request, err error) {
	var refused *api.Error
	if !errors.As(refusal(err), &refused) {
		refused = api.Refuse(api.InvalidSignature, "", "%s", err)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		refused = api.Refuse(api.DeadlineExceeded, "", "the request's body stopped arriving")
		refused.Fix = "Check the network, and send the request again."
	}
	if s.base.Cluster() == nil {
		// No signature can be checked yet; a client tries again.
		refused = api.Refuse(api.NotReady, "", "%s", ErrStarting)
	}
	if err := api.WriteError(w, r, refused); err != nil {
		s.base.Log.DebugContext(r.Context(), "writing the response failed", "error", err)
	}
}

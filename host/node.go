package host

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/engines"
	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/backups"
	"github.com/cerberus-host/cerberus/host/internal/challenge"
	"github.com/cerberus-host/cerberus/host/internal/chores"
	"github.com/cerberus-host/cerberus/host/internal/datadir"
	"github.com/cerberus-host/cerberus/host/internal/library"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/memory"
	"github.com/cerberus-host/cerberus/host/internal/pool"
	"github.com/cerberus-host/cerberus/host/internal/pulse"
	"github.com/cerberus-host/cerberus/host/internal/receipts"
	"github.com/cerberus-host/cerberus/host/internal/seal/member"
	"github.com/cerberus-host/cerberus/host/internal/service"
	"github.com/cerberus-host/cerberus/host/internal/timekeeper"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/host/miner"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/host/validator"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/startup"
	"github.com/cerberus-host/cerberus/internal/wording"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// shutdownTimeout bounds how long requests in flight may take when the node stops, and how
	// long after them it tries to record what its work came to.
	shutdownTimeout = 5 * time.Second
	// clusterIDBytes is the length of a cluster's id.
	clusterIDBytes = 32
)

var (
	// ErrStarting is why a node is not ready that has not finished its start.
	ErrStarting = service.ErrStarting
	// ErrPreparing is why a node is not ready that waits for [Options.Prepared].
	ErrPreparing = errors.New("its first Brains are being registered")
	// ErrStopped is returned by [Node.Wait] after [Node.Close], and is why a closed node is
	// not ready.
	ErrStopped = errors.New("the node is stopped")
	// ErrStopping is why a node is not ready that lets its last tasks end.
	ErrStopping = errors.New("the node is stopping")
	// ErrRemoved is returned by [Node.Wait] when the cluster has removed the node.
	ErrRemoved = errors.New("the cluster has removed this node; to join again, keep this data " +
		"directory and start with a new token and another --data-dir")
)

// Node is a running node. Its methods are safe for concurrent use; Start is called once.
type Node struct {
	opts Options
	book *logbook.Book
	// clock keeps cluster time.
	clock *timekeeper.Keeper
	// gate is nil unless the node is prepared while it serves, and late unless its setup is a part of
	// that preparation.
	gate *startup.Gate
	late *lateSetup
	// setup is [Options.Setup], or the late setup once it has arrived.
	setup atomic.Pointer[opening.Setup]

	net      network
	meeting  *form.Meeting
	pulse    *pulse.Pulse
	store    *blob.Store
	journal  *holdings.Journal
	replicas *replica.Store
	sandbox  *runtime.Runtime
	// cores are shared by engine and prover.
	cores   *cores.Pool
	engines *engines.Set
	// shelf has the collections of texts that the node answers from.
	shelf *library.Shelf
	// receipts are those of what ended in the cluster.
	receipts *receipts.Store
	service  *service.Service
	miner    *miner.Miner
	// relay serves the workers of pools.
	relay *pool.Relay
	// vouchers has the sessions of calls outside the log.
	vouchers *voucher.Book
	// member serves the seals of the authors whom the operator has named.
	member *member.Member
	// language computes the products of language Brains.
	language *service.Language
	judge    *validator.Judge
	measures *challenge.Measures
	chores   *chores.Chores
	server   *http.Server
	// backups is nil without scheduled backups, and governor without [Options.LimitMemory].
	backups  *backups.Schedule
	governor *memory.Governor
	// caches each evict some values, and report whether there were any.
	caches []func() bool
	// expiries each evict the values that have not been used since their previous call.
	expiries  []func()
	forgetter *forgetter
	tail      logTail
	// keep stores and records what belongs to a task's proof. Tests have it keep forged ones.
	keep func(ctx context.Context, data []byte, t *state.Task) (abi.Digest, error)

	// serving ends when the node begins to stop; streams end with it.
	serving     context.Context //nolint:containedctx // it is the node's own life
	stopServing context.CancelFunc
	// booted is closed when the node takes tasks.
	booted chan struct{}
	// fatal is closed, once, when the node has to stop; cause says why.
	fatal chan struct{}
	cause atomic.Pointer[error]
	// tooOld is what the cluster answers if it does not take this program any more.
	tooOld atomic.Pointer[error]
	stop   context.CancelFunc
	// endLast ends the last records, see core.last.
	endLast context.CancelFunc
	// work is what ends with stop, listening what ends with the port.
	work, listening sync.WaitGroup

	closing  sync.Once
	closeErr error
}

// Open opens the data directory and binds the address; nothing is served yet. The steps that
// another process or a damaged disk can make fail run in this order: key, log (which locks the
// directory), blobs, sandbox, address.
func Open(ctx context.Context, opts Options) (*Node, error) {
	opts, err := opts.withDefaults()
	if err != nil {
		return nil, err
	}
	if err := datadir.Prepare(opts.Config.DataDir); err != nil {
		return nil, err
	}
	n := &Node{
		opts: opts, booted: make(chan struct{}), fatal: make(chan struct{}), cores: cores.New(0),
	}
	n.setup.Store(opts.Setup)
	n.gate = startup.GateOf(ctx)
	if n.gate != nil && n.gate.HasLateSetup() {
		n.late = new(lateSetup)
	}
	if n.opts.Log, err = n.tail.tee(opts.Log); err != nil {
		return nil, err
	}
	n.serving, n.stopServing = context.WithCancel(context.WithoutCancel(ctx))
	last, endLast := context.WithCancel(context.WithoutCancel(ctx))
	n.endLast = endLast
	if err := n.open(ctx, last); err != nil {
		return nil, errors.Join(err, n.release())
	}
	if err := datadir.Label(opts.Config.DataDir, n.book.Self()); err != nil {
		return nil, errors.Join(err, n.release())
	}
	return n, nil
}

// Start serves requests and begins to work. It does not wait: until the log has a leader and the
// cluster an id, requests are answered with "not_ready". ctx carries values only; [Node.Close]
// stops the work that Start began.
func (n *Node) Start(ctx context.Context) error {
	ctx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	n.listening.Go(func() {
		if err := n.net.port.Serve(); err != nil {
			n.fail(fmt.Errorf("listen: %w", err))
		}
	})
	for _, s := range []struct {
		server *http.Server
		from   net.Listener
	}{{n.server, n.net.port.Public()}, {n.net.server, n.net.port.Peers()}} {
		n.listening.Go(func() {
			if err := s.server.Serve(s.from); !errors.Is(err, http.ErrServerClosed) {
				n.fail(fmt.Errorf("serve: %w", err))
			}
		})
	}
	n.work.Go(func() {
		select {
		case <-n.store.Failed():
			n.fail(n.store.Err())
		case <-ctx.Done():
		}
	})
	n.work.Go(func() {
		if err := n.boot(ctx); err != nil && ctx.Err() == nil {
			n.fail(fmt.Errorf("start: %w", err))
		}
	})
	n.work.Go(func() { n.saveBackups(ctx) })
	if n.governor != nil {
		n.work.Go(func() { n.governor.Run(ctx) })
	}
	n.opts.Log.InfoContext(ctx, "serving", "address", n.Addr(), "node", n.book.Self())
	return nil
}

// fail records why the node has to stop, once.
func (n *Node) fail(err error) {
	if n.cause.CompareAndSwap(nil, &err) {
		n.opts.Log.Error("the node is stopping", "error", err)
		close(n.fatal)
	}
}

// live returns nil unless the node has to be restarted.
func (n *Node) live() error {
	if err := n.cause.Load(); err != nil {
		return *err
	}
	if since, stalled := n.book.Raft.Stalled(); stalled {
		return fmt.Errorf("%w: a write has been pending since %s", errStalled,
			since.UTC().Format(time.RFC3339))
	}
	return nil
}

// errStalled is why a node is not live whose disk hangs.
var errStalled = errors.New(wording.DiskStalled)

// ready returns nil if the node takes tasks, or why it does not.
func (n *Node) ready() error {
	if err := n.live(); err != nil {
		return err
	}
	select {
	case <-n.booted:
	default:
		return ErrStarting
	}
	if n.opts.Prepared != nil {
		select {
		case <-n.opts.Prepared:
		default:
			return ErrPreparing
		}
	}
	if n.book.Stopping.Load() {
		return ErrStopping
	}
	if err := n.tooOld.Load(); err != nil {
		return *err
	}
	if err := n.pulse.Detached(); err != nil {
		return err
	}
	if !n.book.Raft.Ready() {
		return raftstore.ErrUnavailable
	}
	return nil
}

// Addr returns the address that the node listens on.
func (n *Node) Addr() net.Addr { return n.net.port.Addr() }

// Address returns the node's identity.
func (n *Node) Address() abi.Address { return n.book.Self() }

// WaitReady waits until the node takes tasks. It returns the context's error, or why the
// node had to stop.
func (n *Node) WaitReady(ctx context.Context) error {
	select {
	case <-n.booted:
		return nil
	case <-n.fatal:
		return n.live()
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrStarting, ctx.Err())
	}
}

// Wait waits until ctx ends, and returns nil, or until the node has to stop, and returns
// why: a failed disk, or [ErrStopped] after [Node.Close].
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case <-n.fatal:
		return n.live()
	}
}

// Close stops the node: another one leads and takes the tasks that come, those that run here end
// or go to others, then there are no more requests, and last the log and the sandbox are closed.
// It takes [config.Config].StopTimeout at most, and some seconds. It may be called more than
// once, and before Start.
func (n *Node) Close() error {
	n.closing.Do(func() {
		if n.cause.Load() == nil && n.isBooted() {
			n.drain()
		}
		stopped := ErrStopped
		if n.cause.CompareAndSwap(nil, &stopped) {
			close(n.fatal)
		}
		n.closeErr = n.release()
	})
	return n.closeErr
}

func (n *Node) isBooted() bool {
	select {
	case <-n.booted:
		return true
	default:
		return false
	}
}

// drain lets what runs here end, for as long as the operator gives it. The node still serves:
// whoever watches a task here hears of its end. It hands over leadership first, so that the
// outcomes go through a leader that stays.
func (n *Node) drain() {
	n.book.Stopping.Store(true)
	n.opts.Log.Info("the node is stopping", "stop_timeout", n.opts.Config.StopTimeout)
	ctx, cancel := context.WithTimeout(n.book.Last, n.opts.Config.StopTimeout)
	defer cancel()
	n.handOver(ctx)
	n.miner.Drain(ctx)
}

// handOver has another voter lead. If none can, the log tries once more when it is closed.
func (n *Node) handOver(ctx context.Context) {
	if !n.book.Leading() || len(n.book.Raft.Members().List()) < 2 {
		return
	}
	if err := n.book.Raft.Members().Lead(ctx, abi.Address{}); err != nil {
		n.opts.Log.InfoContext(ctx, "leadership transfer failed", "error", err)
	}
}

// release closes what was opened: the public first, then the work, then the log, which hands
// over leadership and needs the port for that.
func (n *Node) release() error {
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	var errs []error
	n.stopServing()
	if n.server != nil && n.stop != nil {
		if err := n.server.Shutdown(ctx); err != nil {
			// Streams that do not end by themselves are cut off.
			errs = append(errs, n.server.Close())
		}
	}
	if n.stop != nil {
		n.endWork()
	}
	n.endLast()
	if n.language != nil {
		n.language.Close()
	}
	if n.member != nil {
		errs = append(errs, n.member.Close())
	}
	if n.shelf != nil {
		n.shelf.Close()
	}
	if n.replicas != nil {
		n.replicas.Close()
	}
	if n.book != nil && n.book.Raft != nil {
		errs = append(errs, n.book.Raft.Close())
	}
	if n.net.server != nil {
		errs = append(errs, n.net.server.Close())
	}
	if n.net.port != nil {
		errs = append(errs, n.net.port.Close())
	}
	n.listening.Wait()
	if n.journal != nil {
		errs = append(errs, n.journal.Close())
	}
	if n.sandbox != nil {
		errs = append(errs, n.sandbox.Close(ctx))
	}
	if n.engines != nil {
		errs = append(errs, n.engines.Close())
	}
	n.cores.Close()
	n.flushTraces()
	return errors.Join(errs...)
}

// endWork ends what the node does by itself, waits until that is recorded, and gives the rest to
// others, all within the time that there is for it.
func (n *Node) endWork() {
	late := time.AfterFunc(shutdownTimeout, n.endLast)
	defer late.Stop()
	n.stop()
	n.work.Wait()
	if n.book.Stopping.Load() {
		if err := n.miner.HandBack(n.book.Last); err != nil {
			n.opts.Log.Warn("returning this node's tasks to the queue failed",
				"error", err)
		}
	}
}

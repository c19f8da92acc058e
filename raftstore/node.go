package raftstore

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// proposalsMax bounds the proposals that are under way.
const proposalsMax = 4096

// Node is one member of the cluster. All its methods are safe for concurrent use.
type Node struct {
	cfg       Config
	log       *logStore
	snapshots *snapshotStore
	fsm       *fsm

	// library is the current run of the raft library; starting is held while another one
	// replaces it.
	library  atomic.Pointer[library]
	starting ctxmutex.Mutex
	// incoming are connections from other members, for whichever run there is.
	incoming chan net.Conn
	// wedged asks for another run of the library and says why: it is stuck.
	wedged chan string

	lead      *leadership
	followers *followers
	fresh     freshness
	members   *Members

	// secured is the level that no older program can go behind; securing guards it.
	secured  int
	securing ctxmutex.Mutex
	// raising is held while the level is raised, or a backup restored.
	raising ctxmutex.Mutex

	// told keeps the library from repeating itself.
	told *told

	proposals chan struct{}
	// here asks this node as the leader for a read index, away asks another one.
	here, away *question

	fatal   atomic.Pointer[error]
	stopped chan struct{}
	stop    sync.Once
	workers sync.WaitGroup
	closing sync.Once
	closed  error
}

// Open starts a node. An empty directory becomes a cluster of Config.Members, or waits for the
// others to make contact if there are none; without Peers it becomes a cluster of this one voter. A
// crash at any moment leaves a directory that can be opened again. It returns ErrCorrupt, and
// serves nothing, if a file is damaged, [state.ErrLevel] if the cluster's level is above the
// highest that this program supports, and ErrLocked if another process has it open.
//
// A leader is there after one to three heartbeats; see [Node.WaitReady].
func Open(cfg Config) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg.withDefaults(), fsm: newFSM(cfg.Now), incoming: make(chan net.Conn),
		wedged: make(chan string, 1),
		lead:   newLeadership(), proposals: make(chan struct{}, proposalsMax),
		stopped: make(chan struct{}), told: &told{now: cfg.Now},
		starting: ctxmutex.New(), securing: ctxmutex.New(), raising: ctxmutex.New(),
	}
	n.followers, n.members = newFollowers(n.cfg.Now), &Members{node: n, changing: ctxmutex.New()}
	n.fsm.fatal = n.onFatal
	n.here, n.away = newQuestion(n.proveLeadership), newQuestion(n.askLeader)
	if n.cfg.Disk == nil {
		disk, err := openDir(n.cfg.Dir, n.cfg.Faults)
		if err != nil {
			return nil, fmt.Errorf("open node: %w", err)
		}
		n.cfg.Disk = disk
	}
	var err error
	if n.log, err = openLog(n.cfg.Disk, n.cfg.Faults, n.onFatal); err != nil {
		return nil, err
	}
	n.log.stall.now = n.cfg.Now
	n.fsm.needs = &n.log.needs
	n.log.needs.follow(n.cfg.OnLevel)
	if err := n.start(); err != nil {
		return nil, errors.Join(err, n.log.close())
	}
	return n, nil
}

// start brings everything up on the opened log.
func (n *Node) start() (err error) {
	n.snapshots, err = openSnapshots(n.cfg.Disk, n.cfg.Faults, n.onFatal)
	if err != nil {
		return err
	}
	if err := n.checkLevel(); err != nil {
		return err
	}
	if err := n.checkContinuity(); err != nil {
		return err
	}
	if err := n.bootstrap(n.cfg.Members); err != nil {
		return err
	}
	if err := n.startLibrary(); err != nil {
		return err
	}
	n.workers.Go(func() { n.here.serve(n.stopped) })
	n.workers.Go(func() { n.away.serve(n.stopped) })
	n.workers.Go(n.followLevel)
	if n.cfg.Peers != nil {
		n.workers.Go(n.accept)
		n.workers.Go(n.restartWedged)
	}
	return nil
}

// raftID is the node's name in raft.
func (n *Node) raftID() raft.ServerID { return raft.ServerID(n.cfg.NodeID.String()) }

// onFatal stops the node after a storage failure, or at a level that it does not know. It runs
// on whatever goroutine found that out, so it waits for nothing.
func (n *Node) onFatal(err error) {
	if !n.fatal.CompareAndSwap(nil, &err) {
		return
	}
	n.lead.setReady(0)
	if l := n.library.Load(); l != nil {
		l.end()
	}
	n.cfg.OnFatal(err)
}

// watchLeadership follows the elections of one run of the library.
func (n *Node) watchLeadership(l *library) {
	for {
		select {
		case <-l.ended:
			n.lead.setReady(0)
			return
		case leads := <-l.raft.LeaderCh():
			if n.lead.ready() != 0 {
				n.fresh.led(n.freshSince()) // its state is as good as that of a follower
			}
			n.lead.setReady(0)
			if leads {
				n.becomeReady(l)
			}
		}
	}
}

// becomeReady waits until everything that was committed before this term is applied, and no older
// program can go on from an earlier level: a crash may have come between the two.
func (n *Node) becomeReady(l *library) {
	term := l.raft.CurrentTerm()
	if err := n.takeOver(l); err != nil {
		n.cfg.Log.Warn("leadership was lost before the node became ready", "error", err)
		return
	}
	for !n.trySecure() {
		if !l.pause(n.cfg.Heartbeat) || l.raft.State() != raft.Leader {
			return
		}
	}
	// The term is that of the barrier only if it was the same before and after it.
	if l.raft.CurrentTerm() == term && n.fatal.Load() == nil {
		n.lead.setReady(term)
		n.members.correctSelf(l)
	}
}

// Ready reports whether this node can answer proposals and reads as far as it knows: it leads and
// has applied all earlier committed entries, or it knows the leader.
func (n *Node) Ready() bool {
	if n.usable() != nil {
		return false
	}
	leader, _ := n.lead.current()
	return n.lead.ready() != 0 || (!leader.IsZero() && leader != n.cfg.NodeID)
}

// WaitReady waits until the node has answered a read. It returns the context's error, or why
// the node never will be ready.
func (n *Node) WaitReady(ctx context.Context) error {
	for {
		changed := n.lead.next()
		err := n.Read(ctx, func(*state.View) error { return nil })
		if err == nil || errors.Is(err, ErrFailed) || errors.Is(err, ErrClosed) {
			return err
		}
		// A leader that is not ready yet, or that cannot be reached, changes nothing here.
		again := time.NewTimer(n.cfg.Heartbeat / 4)
		select {
		case <-ctx.Done():
			again.Stop()
			return fmt.Errorf("%w: %w", ErrUnavailable, ctx.Err())
		case <-changed:
		case <-again.C:
		}
		again.Stop()
	}
}

// usable returns ErrClosed or ErrFailed if the node does not work any more.
func (n *Node) usable() error {
	if err := n.fatal.Load(); err != nil {
		return *err
	}
	select {
	case <-n.stopped:
		return ErrClosed
	default:
		return nil
	}
}

// Leader returns the address of the leader, and false while none is known.
func (n *Node) Leader() (abi.Address, bool) {
	leader, _ := n.lead.current()
	return leader, !leader.IsZero()
}

// Snapshot writes a snapshot now, if there is anything new.
func (n *Node) Snapshot() error {
	if err := n.usable(); err != nil {
		return err
	}
	l := n.library.Load()
	err := l.answer(func() raft.Future { return l.raft.Snapshot() })
	if err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return fmt.Errorf("snapshot: %w", errors.Join(err, n.usable()))
	}
	return nil
}

// Close stops the node and releases its files, and closes Config.Peers. A leader hands over
// first, which takes two heartbeats at most. The node stays a member. Proposals under way end
// with ErrMaybeApplied.
func (n *Node) Close() error {
	n.closing.Do(func() {
		n.handOver()
		n.stop.Do(func() { close(n.stopped) })
		n.starting.Lock()
		err := n.library.Load().wait()
		// A worker may be waiting to restart raft. It now finds the node stopped, and returns.
		n.starting.Unlock()
		if n.cfg.Peers != nil {
			err = errors.Join(err, n.cfg.Peers.Close())
		}
		n.workers.Wait()
		n.fsm.hub.close()
		n.closed = errors.Join(err, n.log.close())
	})
	return n.closed
}

// Stats describes a node for operators.
type Stats struct {
	// Leads reports whether this node is the leader. Ready is the result of [Node.Ready].
	Leads, Ready bool
	Term         uint64
	// CommitIndex is the last entry that this node knows to be committed, AppliedIndex the
	// last one whose effect is in its state.
	CommitIndex, AppliedIndex LogIndex
	// FirstIndex and LastIndex bound the log.
	FirstIndex, LastIndex LogIndex
	// LogBytes is the size of the log on the disk.
	LogBytes int64
	// FreeBytes is the free space of the disk, and FreeBytesFloor the threshold below which work is
	// refused.
	FreeBytes, FreeBytesFloor uint64
	// Proposals counts those under way.
	Proposals int
}

// Stats returns figures of the node as they are now.
func (n *Node) Stats() (Stats, error) {
	if err := n.usable(); err != nil {
		return Stats{}, err
	}
	free, err := n.cfg.FreeBytes()
	if err != nil {
		return Stats{}, err
	}
	r := n.library.Load().raft
	first, _ := n.log.FirstIndex()
	last, _ := n.log.LastIndex()
	return Stats{
		Leads: r.State() == raft.Leader, Ready: n.Ready(), Term: r.CurrentTerm(),
		CommitIndex: LogIndex(r.CommitIndex()), AppliedIndex: n.fsm.appliedIndex(),
		FirstIndex: LogIndex(first), LastIndex: LogIndex(last),
		LogBytes: n.log.tables.SizeBytes(), FreeBytes: free,
		FreeBytesFloor: n.cfg.FreeBytesFloor, Proposals: len(n.proposals),
	}, nil
}

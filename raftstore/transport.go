package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// rpcTimeoutMin is the least time that another node has for an answer. It has to write
	// entries to its disk first.
	rpcTimeoutMin = time.Second
	// rpcHeartbeats is that time in heartbeats.
	rpcHeartbeats = 10
	// connsPooled is how many idle connections are kept for each member.
	connsPooled = 3
)

// errRefused is the answer to a request that no member sends.
var errRefused = errors.New("refused: malformed request")

// newTransport makes the transport of one run of the library: the only place that does.
func (n *Node) newTransport(ended <-chan struct{}, store *aheadStore,
) (raft.Transport, *streamLayer) {
	self := raft.ServerAddress(n.cfg.NodeID.String())
	if n.cfg.Peers == nil {
		_, alone := raft.NewInmemTransport(self)
		return alone, nil
	}
	streams := newStreamLayer(n)
	network := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: streams, ServerAddressProvider: identities{}, MaxPool: connsPooled,
		Timeout: max(rpcTimeoutMin, rpcHeartbeats*n.cfg.Heartbeat),
		// Without pipelining: a follower whose disk stalls could wedge it for good (raft issue
		// 612), and the batches are large enough without.
		MaxRPCsInFlight: 1,
		Logger:          &slogAdapter{log: n.cfg.Log, name: "raft-net", told: n.told},
	})
	t := &transport{
		NetworkTransport: network, node: n, store: store, ended: ended,
		requests: make(chan raft.RPC), received: make(chan struct{}),
	}
	go t.receive()
	return t, streams
}

// identities makes the library name members by who they are, not by where they are. So a
// vote is bound to the node and not to an endpoint that another node may get later, and a
// connection is never used for another member than it leads to.
type identities struct{}

// ServerAddr implements raft.ServerAddressProvider.
func (identities) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	return raft.ServerAddress(id), nil
}

// transport is the library's transport with an eye on what passes: the answers that this
// node gets as leader, and the requests that it gets as follower.
type transport struct {
	*raft.NetworkTransport

	node     *Node
	store    *aheadStore
	ended    <-chan struct{}
	requests chan raft.RPC
	// received is closed when receive has returned.
	received chan struct{}
	wedge    wedge
	// notices has the calls of announceCommit.
	notices sync.WaitGroup

	// beats is held for reading while a heartbeat is handled.
	beats  sync.RWMutex
	closed bool
}

var (
	_ raft.Transport   = (*transport)(nil)
	_ raft.WithPreVote = (*transport)(nil)
	_ raft.WithClose   = (*transport)(nil)
)

// AppendEntries implements raft.Transport. It also carries the heartbeats. While the own disk
// hangs nothing is sent, not even without entries, so that the others elect another leader.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress,
	args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if _, stalled := t.node.Stalled(); stalled {
		return errStalled
	}
	number, at := t.node.followers.begin()
	if err := t.NetworkTransport.AppendEntries(id, target, args, resp); err != nil {
		return err
	}
	var index LogIndex
	if resp.Success {
		index = LogIndex(args.PrevLogEntry) + LogIndex(len(args.Entries))
	}
	t.node.followers.answered(id, number, at, args.Term, resp.Term == args.Term, index)
	if len(args.Entries) == 0 {
		return nil
	}
	last := args.Entries[len(args.Entries)-1]
	if resp.Success {
		notice := *args // the library reuses args
		notice.Entries, notice.LeaderCommitIndex = nil, last.Index
		notice.PrevLogEntry, notice.PrevLogTerm = last.Index, last.Term
		t.notices.Go(func() { t.announceCommit(id, target, &notice) })
	}
	// The library counts the follower's copy when this returns, and the own one already.
	return t.store.settle(last.Index, t.ended)
}

// announceCommit sends a follower the commit index as soon as its last entry is committed. The
// library sends the same request, but only after [Config.CommitPause].
func (t *transport) announceCommit(
	id raft.ServerID, target raft.ServerAddress, notice *raft.AppendEntriesRequest,
) {
	ctx, stop := context.WithTimeout(context.Background(), t.node.cfg.CommitPause)
	defer stop()
	if t.node.fsm.wait(ctx, LogIndex(notice.LeaderCommitIndex), t.ended) != nil {
		return
	}
	if l := t.node.library.Load(); l != nil && isCurrent(notice, l.raft) {
		// After a failure, the library's next request carries the index.
		_ = t.AppendEntries(id, target, notice, new(raft.AppendEntriesResponse))
	}
}

// A logPosition is the progress of the library's log.
type logPosition interface {
	CommitIndex() uint64
	LastIndex() uint64
	CurrentTerm() uint64
}

// isCurrent reports whether the entry that a notice names is committed, and is the last one.
//
// In a later term, another leader's entry may have been committed at that index. Terms only grow,
// so the term is read last.
func isCurrent(notice *raft.AppendEntriesRequest, log logPosition) bool {
	index := notice.LeaderCommitIndex
	return log.CommitIndex() == index && log.LastIndex() == index && log.CurrentTerm() == notice.Term
}

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress,
	args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader,
) error {
	number, at := t.node.followers.begin()
	if err := t.NetworkTransport.InstallSnapshot(id, target, args, resp, data); err != nil {
		return err
	}
	var index LogIndex
	if resp.Success {
		index = LogIndex(args.LastLogIndex)
	}
	t.node.followers.answered(id, number, at, args.Term, resp.Term == args.Term, index)
	return nil
}

// SetHeartbeatHandler implements raft.Transport. The handler runs beside the library's own
// goroutines, and nobody waits for it when they end.
func (t *transport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		t.beats.RLock()
		defer t.beats.RUnlock()
		if t.closed {
			rpc.Respond(nil, raft.ErrRaftShutdown)
			return
		}
		handle(rpc)
	})
}

// Close implements raft.WithClose, once the run has ended. After it no request is handled any
// more: the storage may be closed.
func (t *transport) Close() error {
	err := t.NetworkTransport.Close()
	<-t.received
	t.notices.Wait()
	t.beats.Lock()
	defer t.beats.Unlock()
	t.closed = true
	return err
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.requests }

// receive hands requests to the library one after the other. That loses nothing, because the
// library's main goroutine answers each before it takes the next. Heartbeats go past it.
func (t *transport) receive() {
	defer close(t.received)
	for {
		select {
		case rpc := <-t.NetworkTransport.Consumer():
			t.handle(rpc)
		case <-t.ended:
			return
		}
	}
}

// handle passes a request to the library, and returns the library's answer to the sender.
//
// If the run ends first, the request gets no answer, and its connection is closed with the run. An
// answer would let the connection's goroutine read on while the library still reads a snapshot.
func (t *transport) handle(rpc raft.RPC) {
	if err := checkRequest(&rpc); err != nil {
		t.node.cfg.Log.Warn("rejected a member's request", "error", err)
		go refuse(rpc)
		return
	}
	if refusal := t.node.refuseVote(rpc.Command); refusal != nil {
		rpc.Respond(refusal, nil)
		return
	}
	t.node.admitCandidate(rpc.Command)
	at := t.node.cfg.Now()
	answers := make(chan raft.RPCResponse, 1)
	inner := rpc
	inner.RespChan = answers
	select {
	case t.requests <- inner:
	case <-t.ended:
		return
	}
	select {
	case answer := <-answers:
		// Some of the entries that the answer is about may have come from this node itself.
		if err := t.store.settle(^uint64(0), t.ended); err != nil {
			answer = raft.RPCResponse{Error: err}
		}
		if req, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && answer.Error == nil {
			if resp, ok := answer.Response.(*raft.AppendEntriesResponse); ok && resp.Success {
				t.node.heardCommit(at, LogIndex(req.LeaderCommitIndex),
					LogIndex(req.PrevLogEntry)+LogIndex(len(req.Entries)))
			}
		}
		t.node.settle(rpc.Command, answer.Response)
		if t.wedge.saw(rpc.Command, answer) {
			t.node.restart("the follower cannot use the snapshots that it receives")
		}
		rpc.RespChan <- answer
	case <-t.ended:
	}
}

// refuse answers a malformed request, once the snapshot that may follow it is through: the
// other end reads no answer before.
func refuse(rpc raft.RPC) {
	if rpc.Reader != nil {
		// The connection bounds it, and breaks if the other end does not go on.
		_, _ = io.Copy(io.Discard, rpc.Reader)
	}
	rpc.Respond(nil, errRefused)
}

// checkRequest refuses what the library would panic on, or what would make the log refuse
// to be written: a node that sends it must not stop this one.
func checkRequest(rpc *raft.RPC) error {
	switch req := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		for i, l := range req.Entries {
			if l == nil || l.Index != req.PrevLogEntry+uint64(i)+1 || l.Term > req.Term {
				return fmt.Errorf("%w: the entries after %d are not consecutive", errRefused,
					req.PrevLogEntry)
			}
			if err := checkEntry(l); err != nil {
				return err
			}
		}
	case *raft.InstallSnapshotRequest:
		if req.Size < 0 || req.SnapshotVersion != 1 || req.LastLogIndex == 0 {
			return fmt.Errorf("%w: a snapshot of %d bytes at entry %d", errRefused, req.Size,
				req.LastLogIndex)
		}
		return checkConfiguration(req.Configuration)
	}
	return nil
}

func checkEntry(l *raft.Log) error {
	if recordHeaderBytes+len(l.Data)+len(l.Extensions) > recordBytesMax {
		return fmt.Errorf("%w: entry %d has %d bytes", errRefused, l.Index, len(l.Data))
	}
	switch l.Type {
	case raft.LogCommand, raft.LogNoop, raft.LogBarrier:
		return nil
	case raft.LogConfiguration:
		return checkConfiguration(l.Data)
	case raft.LogAddPeerDeprecated, raft.LogRemovePeerDeprecated:
	}
	return fmt.Errorf("%w: entry %d is of type %d", errRefused, l.Index, l.Type)
}

func checkConfiguration(b []byte) error {
	c, err := decodeConfiguration(b)
	if err != nil || len(b) > configurationBytesMax || len(c.Servers) == 0 {
		return fmt.Errorf("%w: a malformed configuration", errRefused)
	}
	return nil
}

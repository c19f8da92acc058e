package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Propose submits a command through the leader, and returns its response once it is on stable
// storage on a majority and has been applied. If the state machine refuses the command, Propose
// returns both the response and an [*state.Error]. After any other error the command was not
// applied, except for ErrMaybeApplied (alone or with ErrFailed), which leaves the outcome unknown.
// The caller then retries the same command on any node, and it is applied once. ErrUnavailable
// means that no leader is currently available.
func (n *Node) Propose(ctx context.Context, cmd *raftlogv1.Command) (state.Response, error) {
	if n.cfg.Peers == nil || n.leads() {
		resp, err := n.ProposeHere(ctx, cmd)
		if errors.Is(err, ErrNotLeader) {
			err = errNoAnswer
		}
		return resp, err
	}
	if err := n.usable(); err != nil {
		return state.Response{}, err
	}
	if err := ctx.Err(); err != nil {
		return state.Response{}, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	leader, reign := n.lead.current()
	if leader.IsZero() {
		// Whoever answers a read leads.
		_, err := n.away.get(ctx, n.stopped)
		leader, reign = n.lead.current()
		if leader.IsZero() || leader == n.cfg.NodeID {
			return state.Response{}, cmp.Or(err, errNoAnswer)
		}
	}
	// A leader that others have replaced does not answer if it is cut off. What became of the
	// command is open then, and its successor knows.
	asked, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(reign, cancel)()
	resp, err := n.cfg.Peers.Propose(asked, n.locate(leader), cmd)
	if err == nil && cmd.GetType() == raftlogv1.CommandType_COMMAND_TYPE_RAISE_LEVEL {
		return resp, n.finishRaise(ctx)
	}
	if err = elsewhere(err); errors.Is(err, ErrUnavailable) {
		n.lead.guess(abi.Address{})
	}
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", err, ctx.Err())
	}
	return resp, err
}

// elsewhere returns what an error of the leader means to a caller on this node: that the
// leader is closed, or its disk broken, is no reason to give up.
func elsewhere(err error) error {
	var refused *state.Error
	switch {
	case err == nil, errors.As(err, &refused), errors.Is(err, ErrDiskFull),
		errors.Is(err, state.ErrCommand):
		return err
	case errors.Is(err, ErrMaybeApplied):
		return ErrMaybeApplied
	case errors.Is(err, ErrNotLeader), errors.Is(err, ErrUnavailable), errors.Is(err, ErrClosed),
		errors.Is(err, ErrFailed):
		return errNoAnswer
	}
	// Whatever it is, it does not say that the command was not applied.
	return fmt.Errorf("%w: %w", ErrMaybeApplied, err)
}

// ProposeHere is Propose on the leader alone: it stamps the command, see [Config.Stamp]. On another
// node it returns ErrNotLeader, or ErrUnavailable while none leads. It serves [Peers.Propose].
func (n *Node) ProposeHere(ctx context.Context, cmd *raftlogv1.Command) (state.Response, error) {
	if cmd.GetType() == raftlogv1.CommandType_COMMAND_TYPE_RAISE_LEVEL {
		return n.raiseHere(ctx, cmd)
	}
	return n.proposeHere(ctx, cmd)
}

func (n *Node) proposeHere(ctx context.Context, cmd *raftlogv1.Command) (state.Response, error) {
	if err := n.usable(); err != nil {
		return state.Response{}, err
	}
	if err := ctx.Err(); err != nil {
		return state.Response{}, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	l := n.library.Load()
	if l.raft.State() != raft.Leader {
		if _, known := n.Leader(); !known {
			return state.Response{}, ErrUnavailable
		}
		return state.Response{}, ErrNotLeader
	}
	if _, stalled := n.Stalled(); stalled {
		return state.Response{}, fmt.Errorf("%w: %w", ErrUnavailable, errStalled)
	}
	if err := n.checkDisk(cmd); err != nil {
		return state.Response{}, err
	}
	at, err := n.stamp(cmd)
	if err != nil {
		return state.Response{}, err
	}
	command, err := state.EncodeCommand(cmd, at.UnixMilli())
	if err != nil {
		return state.Response{}, err
	}
	select {
	case n.proposals <- struct{}{}:
	default:
		return state.Response{}, fmt.Errorf("%w: %d proposals are in flight", ErrUnavailable,
			proposalsMax)
	}
	return n.await(ctx, l, command)
}

// outcome is how a proposal ended.
type outcome struct {
	resp state.Response
	err  error
}

// await hands a command to the batcher and waits for the outcome, the context's end, a disk
// that hangs, or the end of the library's run, which may lose it. The proposal's place is given
// back when the outcome is known or never will be, not when the caller leaves.
func (n *Node) await(ctx context.Context, l *library, command []byte) (state.Response, error) {
	done := make(chan outcome, 1)
	select {
	case l.batcher.queue <- proposal{command, done}: // there is room, while the run goes on
	case <-l.ended:
	}
	select {
	case o := <-done:
		<-n.proposals
		return o.resp, o.err
	case <-l.ended:
		<-n.proposals
		return state.Response{}, errors.Join(ErrMaybeApplied, n.usable())
	case <-ctx.Done():
	case <-n.log.stall.begun():
	}
	go func() {
		select {
		case <-done:
		case <-l.ended:
		}
		<-n.proposals
	}()
	if ctx.Err() != nil {
		return state.Response{}, fmt.Errorf("%w: %w", ErrMaybeApplied, ctx.Err())
	}
	return state.Response{}, fmt.Errorf("%w: %w", ErrMaybeApplied, errStalled)
}

// proposeError sorts the library's errors by whether the entry may have been applied.
// Everything that is not known to come before the entry was handed over leaves it open.
func (n *Node) proposeError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		return ErrNotLeader
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return errors.Join(fmt.Errorf("%w: %w", ErrMaybeApplied, err), n.usable())
}

// HardFloorDivisor divides [Config.FreeBytesFloor] to give the free space below which a leader
// accepts no command at all.
const HardFloorDivisor = 4

// checkDisk refuses new work when the disk is nearly full, early enough that what ends or
// removes work can still be recorded.
func (n *Node) checkDisk(cmd *raftlogv1.Command) error {
	free, err := n.cfg.FreeBytes()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	floor := n.cfg.FreeBytesFloor
	switch cmd.GetType() {
	case raftlogv1.CommandType_COMMAND_TYPE_COMMIT_BLOB:
		if free < floor && commitsProof(cmd) {
			floor /= HardFloorDivisor
		}
	case raftlogv1.CommandType_COMMAND_TYPE_REGISTER_MODULE,
		raftlogv1.CommandType_COMMAND_TYPE_PUBLISH_LIBRARY,
		raftlogv1.CommandType_COMMAND_TYPE_PUBLISH_SEAL,
		raftlogv1.CommandType_COMMAND_TYPE_OPEN_STUDY,
		raftlogv1.CommandType_COMMAND_TYPE_CONTRIBUTE,
		raftlogv1.CommandType_COMMAND_TYPE_SUBMIT_TASK,
		raftlogv1.CommandType_COMMAND_TYPE_ASSIGN_WORK,
		raftlogv1.CommandType_COMMAND_TYPE_LEASE_TASK:
	default:
		floor /= HardFloorDivisor
	}
	if free < floor {
		return fmt.Errorf("%w: %d bytes are free, the minimum is %d", ErrDiskFull, free, floor)
	}
	return nil
}

// commitsProof reports whether a CommitBlob names a part of a proof, which ends accepted work.
func commitsProof(cmd *raftlogv1.Command) bool {
	var commit raftlogv1.CommitBlob
	err := proto.Unmarshal(cmd.GetBody(), &commit)
	return err == nil && commit.GetKind() == raftlogv1.BlobKind_BLOB_KIND_BUNDLE
}

package service

import (
	"context"
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// handOverTimeout bounds how long a removal waits for copies. It is below the timeouts of clients
// and of common proxies.
const handOverTimeout = 45 * time.Second

// beats holds the latest heartbeat of each node.
type beats = map[abi.Address]*peerv1.Beat

// ListNodes implements NodeService.
func (b *Nodes) ListNodes(
	ctx context.Context, req *cerberusv1.ListNodesRequest,
) (*cerberusv1.ListNodesResponse, error) {
	if req.GetSurvey() {
		return b.surveyLatest(ctx, req.GetAfterRemoval())
	}

	out := &cerberusv1.ListNodesResponse{}
	return out, b.read(ctx, b.lister(b.heard(ctx), out))
}

// heard returns the leader's heartbeats. A request for a stale read does not wait for the leader.
func (b *Nodes) heard(ctx context.Context) beats {
	_, stale := api.Staleness(ctx)
	return b.pulse.Heard(ctx, !stale)
}

// lister returns a reader of the state that fills in out.
func (b *Nodes) lister(heard beats, out *cerberusv1.ListNodesResponse) func(*state.View) error {
	suffrage := make(map[abi.Address]cerberusv1.Suffrage)
	for _, m := range b.Raft.Members().List() {
		suffrage[m.Address] = cerberusv1.Suffrage_SUFFRAGE_NONVOTER
		if m.Voter {
			suffrage[m.Address] = cerberusv1.Suffrage_SUFFRAGE_VOTER
		}
	}
	leader, _ := b.Raft.Leader()
	return func(v *state.View) error {
		for _, n := range v.Nodes() {
			node := protoNode(v, &n)
			node.Leader = n.Address == leader
			node.Suffrage = cerberusv1.Suffrage_SUFFRAGE_NONE
			if s, known := suffrage[n.Address]; known {
				node.Suffrage = s
			}
			beat := heard[n.Address]
			node.Version, node.LevelKnown = beat.GetVersion(), beat.GetLevel()
			if node.Health = beat.GetHealth(); node.GetHealth() != nil {
				node.ClockOffsetMs = node.GetHealth().GetTimeMs() - beat.GetHeardMs()
			}
			if !node.GetLeader() {
				node.HeardMs = beat.GetHeardMs()
			}
			out.Nodes = append(out.Nodes, node)
		}
		out.Health = b.health(v, out.GetNodes())
		return nil
	}
}

func protoNodes(v *state.View) (nodes []*cerberusv1.Node) {
	for _, n := range v.Nodes() {
		nodes = append(nodes, protoNode(v, &n))
	}
	return nodes
}

func protoNode(v *state.View, n *state.Node) *cerberusv1.Node {
	running, owed := v.Work(n.Address)
	out := &cerberusv1.Node{
		Address: n.Address[:], Endpoint: n.Endpoint, Voter: n.Voter, Miner: n.Miner,
		Validator: n.Validator, Alive: !n.Released, Region: n.Region, JoinedMs: n.JoinedMS,
		TasksRunning: uint64(running), ProofsOwed: uint64(owed), SpeedMilli: n.SpeedMilli,
		SpeedMs: n.SpeedMS,
	}
	if n.Region != "" {
		out.RegionSignature = n.RegionSignature[:]
	}
	if !n.Account.IsZero() {
		out.Account = n.Account[:]
	}
	if k, ok := v.Conduct(n.Address); ok {
		out.SlashMarks = k.ProofsRejected
	}
	return out
}

// AddToken implements NodeService.
func (b *Nodes) AddToken(
	ctx context.Context, req *cerberusv1.AddTokenRequest,
) (*cerberusv1.AddTokenResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return nil, err
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.AddToken(req, caller.ExpiryMS))
	return &cerberusv1.AddTokenResponse{}, err
}

// RemoveNode implements NodeService.
func (b *Nodes) RemoveNode(
	ctx context.Context, req *cerberusv1.RemoveNodeRequest,
) (*cerberusv1.RemoveNodeResponse, error) {
	caller := api.CallerFrom(ctx)
	// A node may remove itself.
	if err := b.permit(ctx, caller, state.RoleNode, state.RoleAdmin); err != nil {
		return nil, err
	}
	if err := b.handOver(ctx, caller, req); err != nil {
		return nil, err
	}
	if b.expiredEarly(caller) {
		err := b.removeForRepair(ctx, caller, logcmd.RemoveNode(req))
		return &cerberusv1.RemoveNodeResponse{}, err
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.RemoveNode(req))
	return &cerberusv1.RemoveNodeResponse{}, err
}

// handOver saves the blobs that the removal of a live node would lose.
func (b *Nodes) handOver(
	ctx context.Context, caller api.Caller, req *cerberusv1.RemoveNodeRequest,
) error {
	node := abi.Address(req.GetAddress())
	// Any node gets this far, and must not be able to move the blobs of others.
	var entitled bool
	err := b.Raft.ReadStale(func(v *state.View) error {
		n, _ := v.Node(caller.Address)
		entitled = caller.Address == node || n.Voter || v.May(caller.Address, state.RoleAdmin)
		return nil
	})
	if err != nil || !entitled || req.GetForce() {
		return refusal(err)
	}
	ctx, stop := context.WithTimeout(ctx, handOverTimeout)
	defer stop()
	err = b.blobs.catalog.Replicas.HandOver(ctx, node)
	if !errors.Is(err, replica.ErrCopies) {
		return refusal(err)
	}
	return &api.Error{
		Reason: api.TooFewCopies, Message: "the node was not removed: " + err.Error(),
		Fix: "Run the command again to continue copying, or add --force to give those blobs up.",
	}
}

// TransferLeadership implements NodeService. Only the leader can do it: others pass the call on.
func (b *Nodes) TransferLeadership(
	ctx context.Context, req *cerberusv1.TransferLeadershipRequest,
) (*cerberusv1.TransferLeadershipResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return nil, err
	}
	var to abi.Address
	if len(req.GetAddress()) > 0 {
		if len(req.GetAddress()) != abi.AddressBytes {
			return nil, api.Refuse(api.InvalidArgument, "address", "%d bytes are not an address",
				len(req.GetAddress()))
		}
		to = abi.Address(req.GetAddress())
	}
	if b.Leading() {
		if err := b.note(ctx, caller, &raftlogv1.NoteAction{
			Action: raftlogv1.Action_ACTION_TRANSFER_LEADERSHIP, Subject: req.GetAddress(),
		}); err != nil {
			return nil, err
		}
	}
	err := b.Raft.Members().Lead(ctx, to)
	if errors.Is(err, raftstore.ErrMembership) {
		return nil, api.Refuse(api.UnknownNode, "address", "%s does not vote", to)
	}
	return &cerberusv1.TransferLeadershipResponse{}, refusal(err)
}

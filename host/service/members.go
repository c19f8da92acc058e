package service

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Members implements api.Nodes.
func (b *Nodes) Members(ctx context.Context) (*cerberusv1.ListNodesResponse, error) {
	out := &cerberusv1.ListNodesResponse{}
	suffrage := make(map[abi.Address]cerberusv1.Suffrage)
	for _, m := range b.Raft.Members().List() {
		suffrage[m.Address] = cerberusv1.Suffrage_SUFFRAGE_NONVOTER
		if m.Voter {
			suffrage[m.Address] = cerberusv1.Suffrage_SUFFRAGE_VOTER
		}
	}
	leader, _ := b.Raft.Leader()
	_, old := api.Staleness(ctx) // who takes an older answer does not wait for the leader
	heard := b.pulse.Heard(ctx, !old)
	err := b.read(ctx, func(v *state.View) error {
		out.Health = b.health(v)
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
		return nil
	})
	return out, err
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

// AddToken implements api.Nodes.
func (b *Nodes) AddToken(
	ctx context.Context, caller api.Caller, req *cerberusv1.AddTokenRequest,
) error {
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return err
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.AddToken(req, caller.ExpiryMS))
	return err
}

// RemoveNode implements api.Nodes.
func (b *Nodes) RemoveNode(
	ctx context.Context, caller api.Caller, req *cerberusv1.RemoveNodeRequest,
) error {
	// A node may remove itself.
	if err := b.permit(ctx, caller, state.RoleNode, state.RoleAdmin); err != nil {
		return err
	}
	if b.expiredEarly(caller) {
		return b.removeForRepair(ctx, caller, logcmd.RemoveNode(req))
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.RemoveNode(req))
	return err
}

// TransferLeadership implements api.Nodes. Only the leader can do it: others pass the call on.
func (b *Nodes) TransferLeadership(
	ctx context.Context, caller api.Caller, req *cerberusv1.TransferLeadershipRequest,
) error {
	if err := b.once(caller); err != nil {
		return err
	}
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return err
	}
	var to abi.Address
	if len(req.GetAddress()) > 0 {
		if len(req.GetAddress()) != abi.AddressBytes {
			return api.Refuse(api.InvalidArgument, "address", "%d bytes are not an address",
				len(req.GetAddress()))
		}
		to = abi.Address(req.GetAddress())
	}
	if b.Leading() {
		if err := b.note(ctx, caller, &raftlogv1.NoteAction{
			Action: raftlogv1.Action_ACTION_TRANSFER_LEADERSHIP, Subject: req.GetAddress(),
		}); err != nil {
			return err
		}
	}
	err := b.Raft.Members().Lead(ctx, to)
	if errors.Is(err, raftstore.ErrMembership) {
		return api.Refuse(api.UnknownNode, "address", "%s does not vote", to)
	}
	return refusal(err)
}

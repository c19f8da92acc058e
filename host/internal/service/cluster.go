package service

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Nodes answers NodeService.
type Nodes struct {
	*base

	store   *blob.Store
	blobs   *Blobs
	version string
	engines []string
	// ready returns nil, or why the node takes no tasks now.
	ready func() error
	// surveying is held during a survey and the pause after it.
	surveying ctxmutex.Mutex
}

var _ cerberusv1connect.NodeServiceHandler = (*Nodes)(nil)

// GetStatus implements NodeService. It answers even while the node is not ready, from local state.
func (b *Nodes) GetStatus(
	_ context.Context, _ *cerberusv1.GetStatusRequest,
) (*cerberusv1.GetStatusResponse, error) {
	self := b.Self()
	out := &cerberusv1.GetStatusResponse{
		ClusterId: b.Cluster(), NodeAddress: self[:], Version: b.version,
		Engines: b.engines, RaftState: "follower", TimeMs: b.Now().UnixMilli(),
		LevelKnown: b.pulse.Level, Health: b.pulse.Report(),
	}
	if err := b.ready(); err != nil {
		out.NotReadyReason = err.Error()
	} else {
		out.Ready = true
	}
	stats, err := b.Raft.Stats()
	if errors.Is(err, raftstore.ErrFailed) || errors.Is(err, raftstore.ErrClosed) {
		return out, nil
	}
	if err != nil {
		return nil, refusal(err)
	}
	if stats.Leads {
		out.RaftState = "leader"
	}
	leader, known := b.Raft.Leader()
	if known {
		out.LeaderAddress = leader[:]
	}
	out.CommitIndex, out.AppliedIndex = uint64(stats.CommitIndex), uint64(stats.AppliedIndex)
	held, err := b.store.Stats()
	if err != nil {
		return nil, err
	}
	out.BlobBytes, out.DiskFreeBytes = held.Bytes, held.FreeBytes
	out.DiskFloorBytes = held.FloorBytes
	out.BucketFailing = b.blobs.catalog.Replicas.Stats().ColdFailing
	return out, b.Raft.ReadStale(func(v *state.View) error {
		counts := v.Counts()
		out.Level = uint32(v.Level())
		out.TasksQueued, out.TasksRunning = uint64(counts.Queued), uint64(counts.Running)
		out.Setup = protoSetup(v.Setup())
		for _, t := range v.Tables() {
			out.Tables = append(out.Tables, &cerberusv1.Table{
				Name: t.Name, Used: uint64(t.Used), Max: uint64(t.Max),
			})
		}
		if n, ok := v.Node(leader); ok {
			out.LeaderEndpoint = n.Endpoint
		}
		self, _ := v.Node(b.Self())
		out.Region = self.Region
		out.Attestations = protoAttestationCounts(v.Totals(), counts.Proving, counts.Proved)
		return nil
	})
}

// SetRole implements NodeService.
func (b *Nodes) SetRole(
	ctx context.Context, req *cerberusv1.SetRoleRequest,
) (*cerberusv1.SetRoleResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return nil, err
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.SetRole(req))
	return &cerberusv1.SetRoleResponse{}, err
}

// ListRoles implements NodeService.
func (b *Nodes) ListRoles(
	ctx context.Context, _ *cerberusv1.ListRolesRequest,
) (*cerberusv1.ListRolesResponse, error) {
	out := &cerberusv1.ListRolesResponse{}
	err := b.read(ctx, func(v *state.View) error {
		out.OpenToClients = v.Policy().OpenClients
		for _, a := range v.Accounts() {
			account := &cerberusv1.Account{Address: a.Address[:]}
			for _, r := range a.Roles.List() {
				// A node's role is not one that people hold.
				if r != state.RoleNode {
					account.Roles = append(account.Roles, cerberusv1.Role(r))
				}
			}
			if len(account.GetRoles()) > 0 {
				out.Accounts = append(out.Accounts, account)
			}
		}
		return nil
	})
	return out, err
}

package admin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// BackupBytesMax bounds a backup of the replicated state.
const BackupBytesMax = 1 << 30

// Nodes lists the nodes of the cluster, sorted by address.
func (c *Client) Nodes(ctx context.Context) ([]*cerberusv1.Node, error) {
	return c.conn.Transport.ListNodes(ctx)
}

// NodeRoles are the roles that a node may have in a cluster.
type NodeRoles struct{ Voter, Miner, Validator bool }

// AddToken registers a join token by the SHA-256 digest of its secret. One node that knows the
// secret may join within life, with at most the given roles. It needs the admin role.
func (c *Client) AddToken(
	ctx context.Context, secret abi.Digest, roles NodeRoles, life time.Duration,
) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Nodes.AddToken(ctx, &cerberusv1.AddTokenRequest{
		SecretDigest: secret[:], LifeMs: life.Milliseconds(), Voter: roles.Voter,
		Miner: roles.Miner, Validator: roles.Validator,
	})
	return base.WrapRPC("create token", err)
}

// RemoveNode ends a node's membership. It needs the admin role.
// A live node first hands over the blobs that no other live node holds.
func (c *Client) RemoveNode(ctx context.Context, node abi.Address) error {
	return c.removeNode(ctx, node, false)
}

// ForceRemoveNode is [Client.RemoveNode] without the handover, so it may lose blobs.
func (c *Client) ForceRemoveNode(ctx context.Context, node abi.Address) error {
	return c.removeNode(ctx, node, true)
}

func (c *Client) removeNode(ctx context.Context, node abi.Address, force bool) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	req := &cerberusv1.RemoveNodeRequest{Address: node[:], Force: force}
	_, err := c.conn.Nodes.RemoveNode(ctx, req)
	return base.WrapRPC("remove node", err)
}

// TransferLeadership hands leadership to a voter; the zero address lets the leader choose.
// It needs the admin role.
func (c *Client) TransferLeadership(ctx context.Context, to abi.Address) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	req := &cerberusv1.TransferLeadershipRequest{}
	if !to.IsZero() {
		req.Address = to[:]
	}
	_, err := c.conn.Nodes.TransferLeadership(ctx, req)
	return c.toLeader(ctx, base.WrapRPC("transfer leadership", err))
}

// toLeader adds the leader's location to a not_leader error. It returns other errors unchanged.
func (c *Client) toLeader(ctx context.Context, err error) error {
	var refused *client.RPCError
	if !errors.As(err, &refused) || refused.Reason != base.NotLeader {
		return err
	}
	status, statusErr := c.conn.Nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
	if statusErr != nil || status.GetLeaderEndpoint() == "" {
		return err // its own fix is there
	}
	told := *refused
	leader := transport.EndpointURL(base.Clean(status.GetLeaderEndpoint()))
	told.Fix = "go to the leader: --node " + leader
	return &told
}

// Backup returns a backup of the replicated state: roles, Brains, tasks, and the digests of
// their blobs, not the blobs. It needs the admin role.
func (c *Client) Backup(ctx context.Context) ([]byte, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	resp, err := c.conn.Nodes.CreateBackup(ctx, &cerberusv1.CreateBackupRequest{})
	if err != nil {
		return nil, base.WrapRPC("create backup", err)
	}
	digest, err := abi.DigestFromBytes(resp.GetDigest())
	if err != nil {
		return nil, fmt.Errorf("%w: the backup: %w", client.ErrVerification, err)
	}
	data, err := c.conn.Download(ctx, digest, BackupBytesMax)
	return data, base.WrapRPC("download backup", err)
}

// Restore replaces the replicated state of the whole cluster by that of a backup of this
// cluster. It needs the admin role, before and after.
func (c *Client) Restore(ctx context.Context, backup []byte) error {
	return c.restore(ctx, backup, false)
}

// RestoreNew gives a new cluster the roles, limits and Brains of a lost one, from its backup. The
// new cluster keeps its name, nodes and admins; it must not have any Brains or tasks yet. It needs
// the admin role.
func (c *Client) RestoreNew(ctx context.Context, backup []byte) error {
	return c.restore(ctx, backup, true)
}

func (c *Client) restore(ctx context.Context, backup []byte, newCluster bool) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	digest := abi.SumDigest(backup)
	_, err := c.conn.Upload(ctx, cerberusv1.BlobKind_BLOB_KIND_BACKUP, digest, backup, nil,
		c.conn.Progress(ctx, "upload backup"))
	if err != nil {
		return base.WrapRPC("upload backup", err)
	}
	c.conn.Emit(ctx, base.Event{Phase: "restore"})
	_, err = c.conn.Nodes.RestoreBackup(ctx, &cerberusv1.RestoreBackupRequest{
		Digest: digest[:], NewCluster: newCluster,
	})
	return c.toLeader(ctx, base.WrapRPC("restore backup", err))
}

package admin

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Health returns the faults that the cluster's state shows, such as Brains whose modules are
// lost. It returns nil if the node runs a release that does not report them.
func (c *Client) Health(ctx context.Context) (*cerberusv1.ClusterHealth, error) {
	return c.survey(ctx, nil)
}

// HealthAfterRemoval predicts the result of [Client.Health] just after [Client.RemoveNode], or with
// force after [Client.ForceRemoveNode]. The result is a prediction only if its Surveyed field is
// set.
func (c *Client) HealthAfterRemoval(
	ctx context.Context, node abi.Address, force bool,
) (*cerberusv1.ClusterHealth, error) {
	return c.survey(ctx, &cerberusv1.RemoveNodeRequest{Address: node[:], Force: force})
}

func (c *Client) survey(
	ctx context.Context, removal *cerberusv1.RemoveNodeRequest,
) (*cerberusv1.ClusterHealth, error) {
	resp, err := c.conn.Nodes.ListNodes(ctx,
		&cerberusv1.ListNodesRequest{Survey: true, AfterRemoval: removal})
	if err != nil {
		return nil, base.WrapRPC("list nodes", err)
	}
	return resp.GetHealth(), nil
}

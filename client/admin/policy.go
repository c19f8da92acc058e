package admin

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Policy returns the limits of the cluster that admins may change.
func (c *Client) Policy(ctx context.Context) (*cerberusv1.Policy, error) {
	resp, err := c.conn.Nodes.GetPolicy(ctx, &cerberusv1.GetPolicyRequest{})
	return resp.GetPolicy(), base.WrapRPC("read the policy", err)
}

// SetPolicy changes the limits that a request names, and returns all limits after the change. It
// needs the admin role.
func (c *Client) SetPolicy(
	ctx context.Context, req *cerberusv1.SetPolicyRequest,
) (*cerberusv1.Policy, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	resp, err := c.conn.Nodes.SetPolicy(ctx, req)
	return resp.GetPolicy(), base.WrapRPC("change the policy", err)
}

package admin

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Roles lists the accounts that hold roles, sorted by address, and reports whether accounts without
// a role may act as clients.
func (c *Client) Roles(ctx context.Context) (*cerberusv1.ListRolesResponse, error) {
	resp, err := c.conn.Nodes.ListRoles(ctx, &cerberusv1.ListRolesRequest{})
	return resp, base.WrapRPC("list roles", err)
}

// SetRole grants or revokes a role. It needs the admin role.
func (c *Client) SetRole(
	ctx context.Context, account abi.Address, role cerberusv1.Role, grant bool,
) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Nodes.SetRole(ctx, &cerberusv1.SetRoleRequest{
		Address: account[:], Role: role, Grant: grant,
	})
	return base.WrapRPC("set role", err)
}

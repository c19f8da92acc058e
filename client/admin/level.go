package admin

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// RaiseLevel raises the cluster level and returns the resulting level. Older releases can then no
// longer take part in the cluster. Level 0 means the highest that all members support. It needs the
// admin role.
func (c *Client) RaiseLevel(ctx context.Context, level uint32) (uint32, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return 0, err
	}
	resp, err := c.conn.Nodes.RaiseLevel(ctx, &cerberusv1.RaiseLevelRequest{Level: level})
	if err != nil {
		return 0, c.toLeader(ctx, base.WrapRPC("raise the level", err))
	}
	return resp.GetLevel(), nil
}

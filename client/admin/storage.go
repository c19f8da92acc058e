package admin

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Storage returns how much of its storage quota the caller uses. For an admin, the other accounts
// that store the most follow. Nodes of earlier releases report none.
func (c *Client) Storage(ctx context.Context) ([]*cerberusv1.StorageUse, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}

	resp, err := c.conn.Accounts.GetAccount(ctx, &cerberusv1.GetAccountRequest{WithStorage: true})
	return resp.GetStorage(), base.WrapRPC("read the use of storage", err)
}

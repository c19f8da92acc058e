package admin

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Network returns the cluster's rules for units, its books, and figures of the last 24 hours.
func (c *Client) Network(ctx context.Context) (*cerberusv1.GetNetworkResponse, error) {
	resp, err := c.conn.Network.GetNetwork(ctx, &cerberusv1.GetNetworkRequest{})
	return resp, base.WrapRPC("read the rules for units", err)
}

// SetNetwork changes the cluster's rules for units. It needs the admin role.
func (c *Client) SetNetwork(ctx context.Context, terms *cerberusv1.Terms) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Network.SetNetwork(ctx, &cerberusv1.SetNetworkRequest{Terms: terms})
	return base.WrapRPC("change the rules for units", err)
}

// IssueUnits creates units, or pays them from the common fund, and returns the number of the
// receipt. It needs the admin role.
func (c *Client) IssueUnits(
	ctx context.Context, req *cerberusv1.IssueUnitsRequest,
) (uint64, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return 0, err
	}
	resp, err := c.conn.Network.IssueUnits(ctx, req)
	return resp.GetReceipt(), base.WrapRPC("issue units", err)
}

// CorrectUnits undoes a payment that is still held, or, with [Booked.Reversal], an issue of units.
// It returns the number of the new receipt, and needs the admin role.
func (c *Client) CorrectUnits(
	ctx context.Context, req *cerberusv1.CorrectUnitsRequest,
) (uint64, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return 0, err
	}
	resp, err := c.conn.Network.CorrectUnits(ctx, req)
	return resp.GetReceipt(), base.WrapRPC(fmt.Sprintf("correct receipt %d", req.GetReceipt()), err)
}

package admin

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Slots lists the slots that are in use, or licensed but empty.
func (c *Client) Slots(ctx context.Context) (brains, empty []*cerberusv1.Brain, err error) {
	resp, err := c.conn.Brains.ListBrains(ctx, &cerberusv1.ListBrainsRequest{})
	if err != nil {
		return nil, nil, base.WrapRPC("list Brains", err)
	}
	return resp.GetBrains(), resp.GetEmpty(), nil
}

// ReclaimBrain gives notice to a licence that has been idle for 180 days, and returns the end of
// the notice. If that has passed, it ends the licence and returns the zero time. All numbers must
// be taken.
func (c *Client) ReclaimBrain(ctx context.Context, id abi.BrainID) (time.Time, error) {
	now, err := c.Checkpoint(ctx)
	if err != nil {
		return time.Time{}, err
	}
	resp, err := c.conn.History.ReclaimBrain(ctx, &cerberusv1.ReclaimBrainRequest{
		Brain: uint32(id), Checkpoint: now.Text(), Signatures: now.Signatures,
	})
	if resp.GetNoticeEndsMs() == 0 {
		return time.Time{}, base.WrapRPC("reclaim the Brain", err)
	}
	return time.UnixMilli(resp.GetNoticeEndsMs()), nil
}

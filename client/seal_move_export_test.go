package client

import "context"

// MoveWithoutWaiting is [Client.Move] after all sessions of the old address must have ended.
func (c *Client) MoveWithoutWaiting(ctx context.Context, move Move) (*Moved, error) {
	m := c.newMover(move)
	m.bookingTimeout, m.recoveryTimeout = 0, 0
	return m.move(ctx)
}

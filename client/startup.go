package client

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/startup"
)

// connectToOpen is [Client.connect] for a caller that is about to open a Brain. A node that is
// being prepared answers an early call without its setup. That will do for a seal, but a public
// Brain would then answer without a proof, so it has to wait for the complete status.
func (c *Client) connectToOpen(
	ctx context.Context, name string, acceptNew bool,
) (*connection.Contact, error) {
	conn, err := c.conn.Connect(ctx, acceptNew)
	if err != nil || startup.PassOf(ctx) == "" || !startup.MayBeIncomplete(conn.Status) {
		return conn, err
	}
	if _, err := seals.Find(ctx, c.conn, name); err == nil {
		return conn, nil
	}

	reason := conn.Status.GetHealth().GetNotReadyReason()
	c.event(ctx, Event{Phase: phases.WaitForNode, Detail: base.Clean(reason)})
	return c.conn.Connect(startup.WithoutPass(ctx), acceptNew)
}

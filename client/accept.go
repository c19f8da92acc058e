package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
)

// AcceptModule pins the Brain of this name to a module that the caller has reviewed or registered.
// Unlike [OpenOptions.AcceptNew], it accepts no other module, and no change of cluster or setup.
func (c *Client) AcceptModule(ctx context.Context, name string, module abi.Digest) (err error) {
	defer c.closing(ctx, &err)
	status, err := c.connect(ctx, false)
	if err != nil {
		return err
	}
	return c.pinModule(status.cluster, name, module, true)
}

package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
)

// Lock holds the values that the client pinned at first use: the cluster and the node at each
// address, each Brain's module, and each cluster's setup. It is stored as indented JSON, so that
// people can read and review it.
type Lock = connection.Lock

// Pins returns a copy of the client's pins, which the caller may modify.
func (c *Client) Pins() (*Lock, error) { return c.conn.Pins() }

// AcceptChange replaces the pin that p reports as "old" with the value that it reports as "new". It
// accepts nothing else, so a further change since the user's review is reported again. p.Code must
// be [ProblemBrainChanged], [ProblemClusterChanged], [ProblemCertificateChanged] or
// [ProblemSetupChanged]. A cluster that has stopped proving cannot be accepted this way.
// AcceptChange returns [ErrChanged] if the old value is no longer pinned.
func (c *Client) AcceptChange(p Problem) error { return c.conn.AcceptChange(p) }

// AcceptModule pins the Brain of this name to a module that the caller has reviewed or registered.
// Unlike [OpenOptions.AcceptNew], it accepts no other module, and no change of cluster or setup.
func (c *Client) AcceptModule(ctx context.Context, name string, module abi.Digest) (err error) {
	defer c.conn.Closing(ctx, &err)
	status, err := c.conn.Connect(ctx, false)
	if err != nil {
		return err
	}
	return c.conn.PinModule(status.Cluster, name, module, true)
}

package client

import (
	"context"
	"encoding/hex"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// TrustOwnSetup trusts a development setup that the caller generated itself, for the cluster of the
// client's node and for no other. Clients with this store then accept that cluster's proofs under
// that setup without [Config.AllowDevelopmentSetup], until [Client.RemoveSetup]. key is the setup's
// verifying key, and must not come from a node. `cerberus dev` calls this for the node that it
// runs.
func (c *Client) TrustOwnSetup(ctx context.Context, key []byte) (err error) {
	defer c.conn.Closing(ctx, &err)
	setup, err := ReadSetup(key)
	if err != nil {
		return err
	}
	if setup.Kind != string(opening.SetupDevelopment) {
		return fmt.Errorf("%w: %s is not a development setup", ErrUsage, setup.Digest)
	}
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return err
	}
	if _, err := c.TrustSetup(key); err != nil {
		return err
	}
	return c.conn.Store.Write(ownSetupName(hex.EncodeToString(conn.ID[:]), setup.Digest), nil)
}

// ownsSetup reports whether [Client.TrustOwnSetup] holds for a setup and a cluster, whose id is in
// hex. A store that cannot be read permits nothing.
func (c *Client) ownsSetup(cluster string, d abi.Digest) bool {
	if _, err := c.conn.Store.Read(ownSetupName(cluster, d)); err != nil {
		return false
	}
	trusted, err := c.TrustsSetup(d)
	return err == nil && trusted
}

const ownSuffix = ".own"

func ownSetupName(cluster string, d abi.Digest) string {
	return setupName(d, "."+cluster+ownSuffix)
}

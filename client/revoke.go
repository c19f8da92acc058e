package client

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// RevokeKeys deletes, on every node of the cluster, the key sets that this client made from a
// secret key, and returns the nodes' receipts. No node can compute on the key's ciphertexts until
// the next request sends a key set again. It is refused while an open task needs one.
func (c *Client) RevokeKeys(ctx context.Context, name, params string) (*Placement, error) {
	sets, err := c.madeKeySets(name, params)
	if err != nil {
		return nil, err
	}
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	var lines []*cerberusv1.Holding
	for _, set := range sets {
		resp, err := c.conn.Blobs.RevokeBlob(ctx, &cerberusv1.RevokeBlobRequest{Digest: set.Digest[:]})
		err = base.WrapRPC("revoke "+set.Name, err)
		if base.RefusedFor(err, "unknown_blob") {
			continue // it was never sent, or is forgotten
		}
		if err != nil {
			return nil, err
		}
		lines = append(lines, resp.GetHoldings()...)
	}
	return newPlacement(conn.Cluster, "", sets, lines)
}

// madeKeySets lists the key sets in the store that were made from a secret key.
func (c *Client) madeKeySets(name, params string) ([]PlacedBlob, error) {
	stored, err := c.keyring.KeySets(name, params)
	var sets []PlacedBlob
	for _, set := range stored {
		sets = append(sets, PlacedBlob{Name: "key set " + set.Name, Digest: set.Digest})
	}
	return sets, err
}

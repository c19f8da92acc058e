package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// sampleTextBytes is the length of the texts in a sample request.
const sampleTextBytes = 40

// Health returns the faults that the cluster's state shows, such as Brains whose modules are
// lost. It returns nil if the node runs a release that does not report them.
func (c *Client) Health(ctx context.Context) (*cerberusv1.ClusterHealth, error) {
	return c.survey(ctx, nil)
}

// HealthAfterRemoval predicts the result of [Client.Health] just after [Client.RemoveNode], or with
// force after [Client.ForceRemoveNode]. The result is a prediction only if its Surveyed field is
// set.
func (c *Client) HealthAfterRemoval(
	ctx context.Context, node abi.Address, force bool,
) (*cerberusv1.ClusterHealth, error) {
	return c.survey(ctx, &cerberusv1.RemoveNodeRequest{Address: node[:], Force: force})
}

func (c *Client) survey(
	ctx context.Context, removal *cerberusv1.RemoveNodeRequest,
) (*cerberusv1.ClusterHealth, error) {
	resp, err := c.conn.Nodes.ListNodes(ctx,
		&cerberusv1.ListNodesRequest{Survey: true, AfterRemoval: removal})
	if err != nil {
		return nil, base.WrapRPC("list nodes", err)
	}
	return resp.GetHealth(), nil
}

// SampleRequest returns a synthetic request that fits the Brain's schema, for checking that a
// cluster answers. The Brain may decline it, or find its numbers out of range.
func (b *Brain) SampleRequest() ([]byte, error) {
	combinations := b.manifest.Combinations()
	if len(combinations) == 0 {
		return nil, fmt.Errorf("%w: Brain %s accepts no public arguments", ErrRefused, b.name)
	}
	inputs := b.texts.Words("", b.manifest).Inputs
	return syntheticRequest(b.manifest, b.texts, combinations[0], func(bytes int) string {
		return commonWords(min(bytes, sampleTextBytes))
	}, func(name string) float64 { return numberWithin(inputs[name].Range) })
}

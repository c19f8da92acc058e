package cluster

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/health"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ErrNoSurvey means that a node's report on the cluster's health is incomplete.
var ErrNoSurvey = errors.New(
	"this node's release does not report missing copies, studies or the members of seals")

// RemovalRisks describes the risks that the removal of a node would add or change. With force, the
// node would not hand over its blobs.
func RemovalRisks(
	ctx context.Context, c *client.Client, node abi.Address, force bool,
) ([]string, error) {
	nodes, err := admin.New(c).Nodes(ctx)
	if err != nil {
		return nil, err
	}

	isNode := func(n *cerberusv1.Node) bool { return bytes.Equal(n.GetAddress(), node[:]) }
	if !slices.ContainsFunc(nodes, isNode) {
		return nil, usage.Errorf("%s is not a member: see `cerberus cluster nodes`", node)
	}

	before, err := admin.New(c).Health(ctx)
	if err != nil {
		return nil, err
	}

	after, err := admin.New(c).HealthAfterRemoval(ctx, node, force)
	if err != nil {
		return nil, err
	}
	if !after.GetSurveyed() {
		return nil, ErrNoSurvey
	}

	known := health.Risks(before, nodes)
	added := slices.DeleteFunc(health.Risks(after, nodes), func(r *cerberusv1.Risk) bool {
		return slices.ContainsFunc(known, func(k *cerberusv1.Risk) bool { return proto.Equal(k, r) })
	})
	return health.Describe(added), nil
}

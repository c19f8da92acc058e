package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// parseRegions checks, sorts and copies the names of regions.
func parseRegions(list []string) ([]string, error) {
	for _, r := range list {
		if !abi.ValidName(r) {
			return nil, fmt.Errorf("%w: %.80q is not a valid region name", ErrUsage, r)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(list))), nil
}

// whereTo adds the nodes in the allowed regions to a wrong_region error. It returns other errors
// unchanged.
func (b *Brain) whereTo(ctx context.Context, err error) error {
	var refused *RPCError
	if len(b.regions) == 0 || !errors.As(err, &refused) || refused.Reason != base.WrongRegion {
		return err
	}
	nodes, listErr := b.client.conn.Transport.ListNodes(ctx)
	if listErr != nil {
		return err // its own fix is there
	}
	told := *refused
	told.Fix = regionFix(nodes, b.regions)
	return &told
}

// regionFix suggests a node in one of the regions, preferably a live one, or else lists the
// available regions.
func regionFix(nodes []*cerberusv1.Node, wanted []string) string {
	var there, silent, regions []string
	for _, n := range nodes {
		region := base.Clean(n.GetRegion())
		switch {
		case !slices.Contains(wanted, n.GetRegion()):
			if region != "" {
				regions = append(regions, region)
			}
		case n.GetAlive():
			there = append(there, "--node "+EndpointURL(base.Clean(n.GetEndpoint()))+" ("+region+")")
		default:
			silent = append(silent, base.Clean(n.GetEndpoint()))
		}
	}
	slices.Sort(regions)
	switch {
	case len(there) > 0:
		return "Use a node in that region: " + strings.Join(there, ", or ")
	case len(silent) > 0:
		return "The nodes in that region do not respond: " + strings.Join(silent, ", ")
	case len(regions) > 0:
		return "No node declares " + strings.Join(wanted, " or ") + "; there are " +
			strings.Join(slices.Compact(regions), ", ")
	default:
		return "No node of this cluster declares a region"
	}
}

// EndpointURL returns the base URL for a node's endpoint, HOST:PORT. The scheme is http for a
// loopback host, and https otherwise.
func EndpointURL(endpoint string) string {
	return transport.EndpointURL(endpoint)
}

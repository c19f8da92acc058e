package transport

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// NodesMax is the most nodes that a client names, or learns from one list.
const NodesMax = 16

// ParseNodes reads base URLs that are separated by commas.
func ParseNodes(list string) ([]*url.URL, error) {
	parts := strings.Split(list, ",")
	if len(parts) > NodesMax {
		return nil, fmt.Errorf("%w: %d node addresses, at most %d", base.ErrUsage, len(parts), NodesMax)
	}

	nodes := make([]*url.URL, len(parts))
	for i, part := range parts {
		part = strings.TrimSuffix(strings.TrimSpace(part), "/")
		if strings.Contains(part, "@") { // The error must not quote a password.
			return nil, fmt.Errorf("%w: node address %d must not have a user name or password",
				base.ErrUsage, i+1)
		}

		u, err := url.Parse(part)
		if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") ||
			u.Path != "" || u.RawQuery != "" {
			return nil, fmt.Errorf("%w: node address %.80q is not http://HOST:PORT or https://…",
				base.ErrUsage, part)
		}
		if slices.ContainsFunc(nodes[:i], func(v *url.URL) bool { return *v == *u }) {
			return nil, fmt.Errorf("%w: node address %s is listed twice", base.ErrUsage, u)
		}
		nodes[i] = u
	}
	return nodes, nil
}

// URLs formats the result of [ParseNodes].
func URLs(nodes []*url.URL) []string {
	list := make([]string, len(nodes))
	for i, u := range nodes {
		list[i] = u.String()
	}
	return list
}

// EndpointURL returns the base URL for HOST:PORT, with TLS unless the host is a loopback address.
func EndpointURL(endpoint string) string {
	host, _, err := net.SplitHostPort(endpoint)
	if err == nil && (host == "localhost" || net.ParseIP(host).IsLoopback()) {
		return "http://" + endpoint
	}
	return "https://" + endpoint
}

// A Node is the possible location of a node. Its address is zero if the user named the URL.
type Node struct {
	URL     string
	Address abi.Address
}

// Named returns the nodes that the user named, beginning with the one in use.
func (c *Cluster) Named() []Node { return c.nodesFromCurrent(len(c.via.nodes)) }

// nodesFromCurrent returns n nodes in the order of failover, beginning with the one in use.
func (c *Cluster) nodesFromCurrent(n int) []Node {
	position := c.Position()
	list := make([]Node, n)
	for i := range list {
		list[i].URL = c.via.node(position + uint32(i)).String()
	}
	return list
}

// Listed returns the nodes of the cluster as one of them lists them, live nodes first.
func (c *Cluster) Listed(ctx context.Context) ([]Node, error) {
	nodes, err := c.ListNodes(ctx)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(nodes, func(a, b *cerberusv1.Node) int {
		return base.CompareBool(b.GetAlive(), a.GetAlive())
	})

	var list []Node
	for _, n := range nodes[:min(len(nodes), NodesMax)] {
		if len(n.GetAddress()) == abi.AddressBytes && n.GetEndpoint() != "" {
			list = append(list, Node{EndpointURL(n.GetEndpoint()), abi.Address(n.GetAddress())})
		}
	}
	return list, nil
}

// ListNodes returns the cluster's records of its nodes.
func (c *Cluster) ListNodes(ctx context.Context) ([]*cerberusv1.Node, error) {
	resp, err := c.nodes.ListNodes(ctx, &cerberusv1.ListNodesRequest{})
	if err != nil {
		return nil, base.WrapRPC("list nodes", err)
	}
	return resp.GetNodes(), nil
}

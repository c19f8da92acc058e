package cluster

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/offer"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/identity"
)

// defaultPort is that of [config.ListenDefault].
const defaultPort = "7411"

// A Vendor founds a cluster of its own nodes.
type Vendor struct {
	Client *client.Client
	// Store is the client's store, and Home its directory.
	Store client.Store
	Home  string
}

// A VendorFounding is the JSON form of "cerberus cluster init --vendor".
type VendorFounding struct {
	*Founding

	Nodes []FoundingNode `json:"nodes"`
}

// A FoundingNode is a vendor's node with the name of its configuration file.
type FoundingNode struct {
	OwnNode

	Config string `json:"config"`
}

// nodeConfig has the settings of a vendor's node, under the keys of [config.Settings].
type nodeConfig struct {
	DataDir       string      `json:"data_dir"`
	Listen        string      `json:"listen"`
	Advertise     string      `json:"advertise"`
	Join          []string    `json:"join"`
	Expect        int         `json:"expect"`
	TokenFile     string      `json:"token_file"`
	SetupDir      string      `json:"setup_dir"`
	VendorAddress abi.Address `json:"vendor_address"`
	VendorHome    string      `json:"vendor_home,omitempty"`
}

// Init is like the function [Init], but also writes a directory for each host, with all that its
// node needs, and records the nodes in the store. The first node gets the vendor's home.
func (v Vendor) Init(
	ctx context.Context, dir string, hosts []string, onStep func(done, total int, what string),
) (*VendorFounding, error) {
	endpoints, err := parseEndpoints(hosts)
	if err != nil {
		return nil, usage.Errorf("--vendor: %w", err)
	}

	home, err := filepath.Abs(v.Home)
	if err != nil {
		return nil, fmt.Errorf("find your home directory: %w", err)
	}

	recorded, err := OwnNodes(v.Store)
	if err != nil {
		return nil, err
	}
	if recorded != nil {
		return nil, usage.Errorf("your home already records the nodes of a cluster; use another --home, "+
			"or remove %s if you have given them up", filepath.Join(home, OwnNodesFile))
	}

	founding, err := Init(ctx, v.Client, dir, onStep)
	if err != nil {
		return nil, err
	}

	result := &VendorFounding{Founding: founding}
	var nodes []OwnNode
	for i, endpoint := range endpoints {
		settings := nodeConfig{
			Listen: listenAddress(endpoint), Advertise: endpoint, Join: endpoints, Expect: len(endpoints),
			VendorAddress: founding.Admin,
		}
		if i == 0 {
			settings.VendorHome = home
		}

		node, err := writeNode(filepath.Join(dir, fmt.Sprint("node", i+1)), founding, settings)
		if err != nil {
			return nil, fmt.Errorf("write the directory of node %d: %w", i+1, err)
		}
		result.Nodes = append(result.Nodes, node)
		nodes = append(nodes, node.OwnNode)
	}

	return result, recordOwnNodes(v.Store, nodes)
}

// parseEndpoints returns each host as HOST:PORT.
func parseEndpoints(hosts []string) ([]string, error) {
	if len(hosts) == 0 || len(hosts) > config.VotersMax {
		return nil, fmt.Errorf("name 1 to %d hosts, not %d", config.VotersMax, len(hosts))
	}

	var endpoints []string
	for _, text := range hosts {
		endpoint := strings.ToLower(strings.TrimSpace(text))
		if _, _, err := net.SplitHostPort(endpoint); err != nil {
			endpoint = net.JoinHostPort(strings.Trim(endpoint, "[]"), defaultPort)
		}

		host, _, _ := net.SplitHostPort(endpoint)
		switch {
		case offer.CheckURL("https://"+endpoint) != nil:
			return nil, fmt.Errorf("%.80q is not HOST or HOST:PORT", text)
		case net.ParseIP(host).IsUnspecified():
			return nil, fmt.Errorf("nobody can connect to %s; give the machine's name or address", host)
		case slices.Contains(endpoints, endpoint):
			return nil, fmt.Errorf("%s is named twice; give each node on one machine its own port", endpoint)
		case len(endpoints) > 0 && isLoopback(endpoint) != isLoopback(endpoints[0]):
			return nil, fmt.Errorf("%s and %s cannot reach each other; use loopback addresses for all "+
				"nodes or for none", endpoints[0], endpoint)
		}
		endpoints = append(endpoints, endpoint)
	}
	return endpoints, nil
}

func isLoopback(endpoint string) bool {
	host, _, _ := net.SplitHostPort(endpoint)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// listenAddress returns where the node of an endpoint listens. Behind NAT the endpoint is no
// address of the machine, so a node that others must reach listens on all of them.
func listenAddress(endpoint string) string {
	if isLoopback(endpoint) {
		return endpoint
	}

	_, port, _ := net.SplitHostPort(endpoint)
	return net.JoinHostPort("0.0.0.0", port)
}

// writeNode creates a node's directory with its key, its configuration, and copies of the token and
// the setup. The configuration has relative paths, so that the directory can be moved.
func writeNode(dir string, f *Founding, settings nodeConfig) (FoundingNode, error) {
	const data, token, setup = "data", "founding.token", "setup"
	if err := os.MkdirAll(filepath.Join(dir, data), 0o700); err != nil {
		return FoundingNode{}, err
	}

	key, _, err := identity.LoadOrCreateKey(filepath.Join(dir, data, "node.key"), rand.Reader)
	if err != nil {
		return FoundingNode{}, err
	}

	secret, err := os.ReadFile(f.TokenFile)
	if err != nil {
		return FoundingNode{}, err
	}
	if err := userfile.Create(filepath.Join(dir, token), secret, 0o600); err != nil {
		return FoundingNode{}, err
	}
	if err := os.CopyFS(filepath.Join(dir, setup), os.DirFS(f.SetupDir)); err != nil {
		return FoundingNode{}, err
	}

	settings.DataDir = config.DirPrefix + data
	settings.TokenFile = config.DirPrefix + token
	settings.SetupDir = config.DirPrefix + setup
	text, err := json.MarshalIndent(settings, "", "  ")
	if err != nil {
		return FoundingNode{}, err
	}

	node := FoundingNode{
		OwnNode: OwnNode{Address: key.Address(), URL: "https://" + settings.Advertise},
		Config:  filepath.Join(dir, "node.json"),
	}
	return node, userfile.Create(node.Config, append(text, '\n'), 0o600)
}

package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/offer"
	"github.com/cerberus-host/cerberus/internal/seal"
)

const (
	// OwnNodesFile is the name of the record in the vendor's store.
	OwnNodesFile = "own-nodes.json"

	ownNodesFormat   = 1
	ownNodesBytesMax = 16 << 10
)

// An OwnNode is a node whose key the vendor has generated. Its address is therefore known without
// the word of any node.
type OwnNode struct {
	Address abi.Address `json:"address"`
	// URL is where clients reach the node.
	URL string `json:"url"`
}

// ownNodes is the content of [OwnNodesFile].
type ownNodes struct {
	Format int       `json:"format"`
	Nodes  []OwnNode `json:"nodes"`
}

// OwnNodes returns the nodes that [Vendor.Init] has recorded in a store, or nil if there are none.
func OwnNodes(store client.Store) ([]OwnNode, error) {
	data, err := store.Read(OwnNodesFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	nodes, err := parseOwnNodes(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %s in your home: %w; correct it, or restore it from a backup",
			client.ErrStore, OwnNodesFile, err)
	}
	return nodes, nil
}

func parseOwnNodes(data []byte) ([]OwnNode, error) {
	if len(data) > ownNodesBytesMax {
		return nil, fmt.Errorf("it has more than %d bytes", ownNodesBytesMax)
	}

	var record ownNodes
	if err := json.Unmarshal(data, &record); err != nil {
		return nil, err
	}
	if record.Format != ownNodesFormat {
		return nil, fmt.Errorf("it has format %d, and this program reads format %d", record.Format,
			ownNodesFormat)
	}
	if n := len(record.Nodes); n == 0 || n > seal.MembersMax {
		return nil, fmt.Errorf("it has %d nodes, not 1 to %d", n, seal.MembersMax)
	}

	for i, n := range record.Nodes {
		same := func(other OwnNode) bool { return other.Address == n.Address }
		if n.Address.IsZero() || slices.ContainsFunc(record.Nodes[:i], same) {
			return nil, fmt.Errorf("the address of node %d is missing or repeated", i+1)
		}
		if err := offer.CheckURL(n.URL); err != nil {
			return nil, err
		}
	}
	return record.Nodes, nil
}

// recordOwnNodes writes the record, which must not exist yet.
func recordOwnNodes(store client.Store, nodes []OwnNode) error {
	data, err := json.MarshalIndent(ownNodes{Format: ownNodesFormat, Nodes: nodes}, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", OwnNodesFile, err)
	}
	return store.Create(OwnNodesFile, append(data, '\n'))
}

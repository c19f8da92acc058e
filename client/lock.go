package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// lockFile is the name of the pins in the store.
const lockFile = "brains.lock"

// Lock holds the values that the client pinned at first use. It is stored as indented JSON, so that
// people can read and review it.
type Lock struct {
	// Clusters maps a node's address, as it was typed, to the cluster's id in hex.
	Clusters map[string]string `json:"clusters"`
	// Nodes maps the https address of a node to the address of its key, as its certificate showed it
	// at first contact, or to "authority" if a trusted CA issued the certificate.
	Nodes map[string]string `json:"nodes,omitempty"`
	// Brains maps a cluster's id and a Brain's name or number as it was typed, joined by "/",
	// to the module digest.
	Brains map[string]abi.Digest `json:"brains"`
	// Setups maps a cluster's id to the digest of its proving setup. The pin detects a cluster that
	// changed its setup or stopped proving; it does not make the setup trusted.
	Setups map[string]abi.Digest `json:"setups,omitempty"`
}

func (c *Client) readLock() (*Lock, error) {
	b, err := c.store.Read(lockFile)
	if errors.Is(err, fs.ErrNotExist) {
		return &Lock{Clusters: map[string]string{}, Brains: map[string]abi.Digest{}}, nil
	}
	if err != nil {
		return nil, err
	}
	text, err := ingest.Text(b) // people edit it
	if err != nil {
		return nil, fmt.Errorf("%w: %s is corrupt: %w; rename it to pin again", ErrStore, lockFile, err)
	}
	l := new(Lock)
	dec := json.NewDecoder(strings.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(l); err != nil {
		return nil, fmt.Errorf("%w: %s is corrupt: %w; rename it to pin again", ErrStore, lockFile, err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: %s is corrupt: it has trailing data; rename it to pin again",
			ErrStore, lockFile)
	}
	if l.Clusters == nil || l.Brains == nil {
		return nil, fmt.Errorf("%w: %s lacks a section; rename it to pin again", ErrStore, lockFile)
	}
	return l, nil
}

func (c *Client) writeLock(l *Lock) error { return writeIndented(c.store, lockFile, l) }

// pinCluster checks the cluster's id against the one seen first at each of the addresses.
func (c *Client) pinCluster(id string, acceptNew bool) error {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	l, err := c.readLock()
	if err != nil {
		return err
	}
	changed := false
	for _, node := range c.addresses {
		old, seen := l.Clusters[node]
		if seen && old != id && !acceptNew {
			return base.Explain(fmt.Errorf("%w: %w: the node at %s belongs to cluster %.16s…, not to %.16s… as "+
				"before; if you expected that, retry with --accept-new",
				ErrRefused, ErrChanged, node, id, old),
				ProblemClusterChanged, "node", node, "old", old, "new", id)
		}
		changed = changed || old != id
		l.Clusters[node] = id
	}
	if !changed {
		return nil
	}
	return c.writeLock(l)
}

// pinModule checks a Brain's module digest against the pinned one. ref is the reference as the user
// typed it: the pin must not depend on a name that the node chooses.
func (c *Client) pinModule(cluster, ref string, module abi.Digest, acceptNew bool) error {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	l, err := c.readLock()
	if err != nil {
		return err
	}
	name := cluster + "/" + ref
	old, seen := l.Brains[name]
	switch {
	case seen && old.Equal(module):
		return nil
	case seen && !acceptNew:
		return base.Explain(fmt.Errorf("%w: %w: Brain %s now runs %s, not %s as at first use; review the "+
			"change, then retry with --accept-new", ErrRefused, ErrChanged, ref, module, old),
			ProblemBrainChanged, "brain", ref, "old", old.String(), "new", module.String())
	}
	l.Brains[name] = module
	return c.writeLock(l)
}

// pinSetup checks the digest of a cluster's proving setup, zero if it has none, against the pinned
// one, so that a node cannot stop proving unnoticed.
func (c *Client) pinSetup(cluster string, setup abi.Digest, acceptNew bool) error {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	l, err := c.readLock()
	if err != nil {
		return err
	}
	old, seen := l.Setups[cluster]
	switch {
	case seen && old.Equal(setup), !seen && setup.IsZero():
		return nil
	case seen && !acceptNew && setup.IsZero():
		return base.Explain(fmt.Errorf("%w: %w: the cluster proved its results under setup %s and now has "+
			"no setup; if you expected that, ask once with --accept-new --attest=rerun", ErrRefused,
			ErrChanged, old), ProblemSetupChanged, "old", old.String())
	case seen && !acceptNew:
		return base.Explain(fmt.Errorf("%w: %w: the cluster now proves under setup %s, not under %s as at "+
			"first use; if you expected that, retry with --accept-new", ErrRefused, ErrChanged, setup,
			old), ProblemSetupChanged, "old", old.String(), "new", setup.String())
	}
	if l.Setups == nil {
		l.Setups = make(map[string]abi.Digest)
	}
	l.Setups[cluster] = setup
	if setup.IsZero() {
		delete(l.Setups, cluster)
	}
	return c.writeLock(l)
}

// acceptOthers grants or withdraws permission to replace the pinned node, once at each address.
func (c *Client) acceptOthers(accept bool) {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	c.acceptNodes = nil
	if accept {
		c.acceptNodes = slices.Clone(c.addresses)
	}
}

// pinNode checks the peer at an address against the one pinned at first contact. A certificate from
// a CA may replace a pinned node, but a self-signed one may not replace a CA's.
func (c *Client) pinNode(node, who string) error {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	l, err := c.readLock()
	if err != nil {
		return err
	}
	old, seen := l.Nodes[node]
	accepted := slices.Contains(c.acceptNodes, node)
	c.acceptNodes = slices.DeleteFunc(c.acceptNodes, func(a string) bool { return a == node })
	switch {
	case seen && old == who:
		return nil
	case seen && who != transport.ByAuthority && !accepted:
		before := "was node " + old
		if old == transport.ByAuthority {
			before = "had a certificate from an authority"
		}
		return &base.LocalError{Cause: base.Explain(fmt.Errorf("%w: %w: %s is node %s now, but %s at first contact: "+
			"it may be an impostor; if you expected the change, retry with --accept-new",
			ErrRefused, ErrChanged, node, who, before),
			ProblemCertificateChanged, "node", node, "old", old, "new", who)}
	}
	if l.Nodes == nil {
		l.Nodes = make(map[string]string)
	}
	l.Nodes[node] = who
	return c.writeLock(l)
}

package connection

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

// The files of the store that a server may keep in memory: see [Conn.EnableOverlay].
const (
	// LockFile has the [Lock].
	LockFile = "brains.lock"
	// SealsFile has the pins of seals, and PricesFile the prices that were last accepted. Their keys
	// are the cluster's id and a name, joined by "/". That of a price may be a module's digest.
	SealsFile  = "seals.lock"
	PricesFile = "prices.json"
	// PaddingFolder has the times to which modules are padded.
	PaddingFolder = "cache/padding/"
)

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

func (c *Conn) readLock() (*Lock, error) {
	b, err := c.Store.Read(LockFile)
	if errors.Is(err, fs.ErrNotExist) {
		return &Lock{Clusters: map[string]string{}, Brains: map[string]abi.Digest{}}, nil
	}
	if err != nil {
		return nil, err
	}
	text, err := ingest.Text(b) // people edit it
	if err != nil {
		return nil, fmt.Errorf("%w: %s is corrupt: %w; rename it to pin again", base.ErrStore, LockFile, err)
	}
	l := new(Lock)
	dec := json.NewDecoder(strings.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(l); err != nil {
		return nil, fmt.Errorf("%w: %s is corrupt: %w; rename it to pin again", base.ErrStore, LockFile, err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: %s is corrupt: it has trailing data; rename it to pin again",
			base.ErrStore, LockFile)
	}
	if l.Clusters == nil || l.Brains == nil {
		return nil, fmt.Errorf("%w: %s lacks a section; rename it to pin again", base.ErrStore, LockFile)
	}
	return l, nil
}

func (c *Conn) writeLock(l *Lock) error { return WriteIndented(c.Store, LockFile, l) }

// PinCluster checks the cluster's id against the one seen first at each of the addresses.
func (c *Conn) PinCluster(id string, acceptNew bool) error {
	c.PinsMu.Lock()
	defer c.PinsMu.Unlock()
	l, err := c.readLock()
	if err != nil {
		return err
	}
	changed := false
	for _, node := range c.Addresses {
		old, seen := l.Clusters[node]
		if seen && old != id && !acceptNew {
			return base.Explain(fmt.Errorf("%w: %w: the node at %s belongs to cluster %.16s…, not to %.16s… as "+
				"before; if you expected that, retry with --accept-new",
				base.ErrRefused, base.ErrChanged, node, id, old),
				base.ProblemClusterChanged, "node", node, "old", old, "new", id)
		}
		changed = changed || old != id
		l.Clusters[node] = id
	}
	if !changed {
		return nil
	}
	return c.writeLock(l)
}

// PinModule checks a Brain's module digest against the pinned one. ref is the reference as the user
// typed it: the pin must not depend on a name that the node chooses.
func (c *Conn) PinModule(cluster, ref string, module abi.Digest, acceptNew bool) error {
	c.PinsMu.Lock()
	defer c.PinsMu.Unlock()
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
			"change, then retry with --accept-new", base.ErrRefused, base.ErrChanged, ref, module, old),
			base.ProblemBrainChanged, "brain", ref, "old", old.String(), "new", module.String())
	}
	l.Brains[name] = module
	return c.writeLock(l)
}

// PinSetup checks the digest of a cluster's proving setup, zero if it has none, against the pinned
// one, so that a node cannot stop proving unnoticed.
func (c *Conn) PinSetup(cluster string, setup abi.Digest, acceptNew bool) error {
	c.PinsMu.Lock()
	defer c.PinsMu.Unlock()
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
			"no setup; if you expected that, ask once with --accept-new --attest=rerun", base.ErrRefused,
			base.ErrChanged, old), base.ProblemSetupChanged, "old", old.String())
	case seen && !acceptNew:
		return base.Explain(fmt.Errorf("%w: %w: the cluster now proves under setup %s, not under %s as at "+
			"first use; if you expected that, retry with --accept-new", base.ErrRefused, base.ErrChanged, setup,
			old), base.ProblemSetupChanged, "old", old.String(), "new", setup.String())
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
func (c *Conn) acceptOthers(accept bool) {
	c.PinsMu.Lock()
	defer c.PinsMu.Unlock()
	c.acceptNodes = nil
	if accept {
		c.acceptNodes = slices.Clone(c.Addresses)
	}
}

// PinNode checks the peer at an address against the one pinned at first contact. A certificate from
// a CA may replace a pinned node, but a self-signed one may not replace a CA's.
func (c *Conn) PinNode(node, who string) error {
	c.PinsMu.Lock()
	defer c.PinsMu.Unlock()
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
			base.ErrRefused, base.ErrChanged, node, who, before),
			base.ProblemCertificateChanged, "node", node, "old", old, "new", who)}
	}
	if l.Nodes == nil {
		l.Nodes = make(map[string]string)
	}
	l.Nodes[node] = who
	return c.writeLock(l)
}

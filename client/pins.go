package client

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

// Pins returns what the client pinned at first use. The caller may change it: it is a copy.
func (c *Client) Pins() (*Lock, error) {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	return c.readLock()
}

// AcceptChange pins what a problem names as new in the place of what it names as old, and nothing
// else: whatever came after the person looked at the change is told again. The problem is one of
// [ProblemBrainChanged], [ProblemClusterChanged], [ProblemCertificateChanged] and
// [ProblemSetupChanged]; that a cluster proves nothing any more cannot be accepted so. It is
// refused with [ErrChanged] if the old one is not pinned any more.
func (c *Client) AcceptChange(p Problem) error {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	l, err := c.readLock()
	if err != nil {
		return err
	}
	cluster := l.Clusters[c.addresses[0]]
	switch p.Code {
	case ProblemClusterChanged:
		err = repin(l.Clusters, p.Values["node"], p, readCluster)
	case ProblemCertificateChanged:
		err = repin(l.Nodes, p.Values["node"], p, readNode)
	case ProblemBrainChanged:
		err = repin(l.Brains, cluster+"/"+p.Values["brain"], p, abi.ParseDigest)
	case ProblemSetupChanged:
		err = repin(l.Setups, cluster, p, abi.ParseDigest)
	default:
		err = fmt.Errorf("%w: %.40q is not a change that can be accepted", ErrUsage, p.Code)
	}
	if err != nil {
		return err
	}
	return c.writeLock(l)
}

// repin replaces a pin that is still the old one.
func repin[V comparable](
	pins map[string]V, name string, p Problem, read func(string) (V, error),
) error {
	was, err := read(p.Values["old"])
	is, newErr := read(p.Values["new"])
	if err := cmp.Or(err, newErr); err != nil {
		return fmt.Errorf("%w: %w", ErrUsage, err)
	}
	if now, seen := pins[name]; !seen || now != was {
		return fmt.Errorf("%w: %w: the pin of %.80q has changed again: review it again",
			ErrRefused, ErrChanged, name)
	}
	pins[name] = is
	return nil
}

// readCluster takes the id of a cluster.
func readCluster(id string) (string, error) {
	_, err := abi.ParseDigest("sha256:" + id) // it has the same form
	return id, err
}

// readNode takes what is pinned for a node.
func readNode(who string) (string, error) {
	if who == byAuthority {
		return who, nil
	}
	_, err := abi.ParseAddress(who)
	return who, err
}

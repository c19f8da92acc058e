package connection

import (
	"cmp"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
)

// Pins returns a copy of the client's pins, which the caller may modify.
func (c *Conn) Pins() (*Lock, error) {
	c.PinsMu.Lock()
	defer c.PinsMu.Unlock()
	return c.readLock()
}

// AcceptChange replaces the pin that p reports as "old" with the value that it reports as "new".
func (c *Conn) AcceptChange(p base.Problem) error {
	c.PinsMu.Lock()
	defer c.PinsMu.Unlock()
	l, err := c.readLock()
	if err != nil {
		return err
	}
	cluster := l.Clusters[c.Addresses[0]]
	switch p.Code {
	case base.ProblemClusterChanged:
		err = repin(l.Clusters, p.Values["node"], p, readCluster)
	case base.ProblemCertificateChanged:
		err = repin(l.Nodes, p.Values["node"], p, readNode)
	case base.ProblemBrainChanged:
		err = repin(l.Brains, cluster+"/"+p.Values["brain"], p, abi.ParseDigest)
	case base.ProblemSetupChanged:
		err = repin(l.Setups, cluster, p, abi.ParseDigest)
	default:
		err = fmt.Errorf("%w: %.40q is not a change that can be accepted", base.ErrUsage, p.Code)
	}
	if err != nil {
		return err
	}
	return c.writeLock(l)
}

// repin replaces a pin that is still the old one.
func repin[V comparable](
	pins map[string]V, name string, p base.Problem, read func(string) (V, error),
) error {
	was, err := read(p.Values["old"])
	is, newErr := read(p.Values["new"])
	if err := cmp.Or(err, newErr); err != nil {
		return fmt.Errorf("%w: %w", base.ErrUsage, err)
	}
	if now, seen := pins[name]; !seen || now != was {
		return fmt.Errorf("%w: %w: the pin of %.80q has changed again: review it again",
			base.ErrRefused, base.ErrChanged, name)
	}
	pins[name] = is
	return nil
}

// readCluster parses a cluster id.
func readCluster(id string) (string, error) {
	_, err := abi.ParseDigest("sha256:" + id) // it has the same form
	return id, err
}

// readNode parses the pin of a node.
func readNode(who string) (string, error) {
	if who == transport.ByAuthority {
		return who, nil
	}
	_, err := abi.ParseAddress(who)
	return who, err
}

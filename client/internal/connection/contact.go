package connection

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ClusterIDBytes is the length of a cluster's id.
const ClusterIDBytes = 32

// readyPause is the polling interval for a node that is not ready yet.
const readyPause = 200 * time.Millisecond

// oldestMinor is the minor version of the oldest release whose nodes a client works with.
const oldestMinor = 8

// A Contact holds the cluster ID, the setup and the status that a node has reported.
type Contact struct {
	ID [ClusterIDBytes]byte
	// Cluster is the id in hex.
	Cluster string
	// Setup is the digest of the setup that the cluster proves under; zero if it has none.
	Setup  abi.Digest
	Status *cerberusv1.GetStatusResponse
}

// Connect asks the node for its cluster and pins it; later calls are signed for it.
func (c *Conn) Connect(ctx context.Context, acceptNew bool) (*Contact, error) {
	c.acceptOthers(acceptNew)
	var status *cerberusv1.GetStatusResponse
	err := c.Transport.Link.Persist(ctx, func() (err error) {
		status, err = c.askStatus(ctx)
		return err
	})
	if err != nil {
		return nil, base.WrapRPC("ask "+c.Node+" for its status", err)
	}
	if err := c.checkRelease(status.GetVersion()); err != nil {
		return nil, err
	}
	if len(status.GetClusterId()) == 0 && !status.GetReady() {
		return nil, base.Explain(fmt.Errorf("%w: the node at %s has no cluster yet: %s", base.ErrUnreachable,
			c.Node, base.Clean(status.GetNotReadyReason())),
			base.ProblemUnreachable, "message", status.GetNotReadyReason())
	}
	if n := len(status.GetClusterId()); n != ClusterIDBytes {
		return nil, fmt.Errorf("%w: the node's cluster id has %d bytes instead of %d",
			base.ErrVerification, n, ClusterIDBytes)
	}
	id := hex.EncodeToString(status.GetClusterId())
	if err := c.PinCluster(id, acceptNew); err != nil {
		return nil, err
	}
	c.Transport.SetID(typed.Cluster(status.GetClusterId()))
	contact := &Contact{
		ID: [ClusterIDBytes]byte(status.GetClusterId()), Cluster: id, Status: status,
	}
	if s := status.GetSetup(); s != nil {
		if contact.Setup, err = abi.DigestFromBytes(s.GetDigest()); err != nil {
			return nil, fmt.Errorf("%w: the cluster's setup: %w", base.ErrVerification, err)
		}
	}
	return contact, nil
}

// askStatus selects a node and returns its status. It prefers a node that is ready, unless stale
// reads are allowed, and then one that knows its cluster.
func (c *Conn) askStatus(ctx context.Context) (
	status *cerberusv1.GetStatusResponse, err error,
) {
	for asked := range 2*len(c.Addresses) - 1 {
		status, err = c.Nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
		usable := status.GetReady() || c.stale || asked >= len(c.Addresses)-1
		if err != nil || usable && len(status.GetClusterId()) > 0 {
			break
		}
		c.Transport.Leave(c.Transport.Position())
	}
	return status, err
}

// WaitReady waits until the node, or one of several, answers and takes tasks, or ctx ends.
func (c *Conn) WaitReady(ctx context.Context) error {
	reason := "it does not answer"
	for asked := 1; ; asked++ {
		status, err := c.Nodes.GetStatus(ctx, &cerberusv1.GetStatusRequest{})
		switch err = base.WrapRPC(phases.WaitForNode, err); {
		case err == nil && status.GetReady():
			return nil
		case err == nil:
			reason = base.Clean(status.GetNotReadyReason())
			c.Transport.Leave(c.Transport.Position()) // another one may be ready
			if asked < len(c.Addresses) {
				continue
			}
		case !errors.Is(err, base.ErrUnreachable):
			return err
		case ctx.Err() == nil: // else the end of the waiting is all that it tells
			reason = strings.TrimPrefix(err.Error(), phases.WaitForNode+": ")
		}
		c.Emit(ctx, base.Event{Phase: phases.WaitForNode, Detail: reason})
		if ctxtime.Sleep(ctx, readyPause) == nil {
			continue
		}
		if errors.Is(ctx.Err(), context.Canceled) {
			return fmt.Errorf("wait for the node: %w", ctx.Err())
		}
		return base.Explain(fmt.Errorf("%w: the node at %s is not ready: %s", base.ErrUnreachable, c.Node, reason),
			base.ProblemUnreachable, "message", reason)
	}
}

// checkRelease refuses a node of a release before 0.8.0. Those up to 0.4.0 call themselves "devel".
func (c *Conn) checkRelease(version string) error {
	var minor int
	parsed, _ := fmt.Sscanf(version, "0.%d.", &minor)
	if version != "devel" && (parsed == 0 || minor >= oldestMinor) {
		return nil
	}

	return fmt.Errorf("%w: the node at %s runs a release before 0.8.0; ask its operator to upgrade it, "+
		"or use a client of 0.8.0 until then", base.ErrRefused, c.Transport.Node())
}

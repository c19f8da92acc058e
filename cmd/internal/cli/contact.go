package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/startup"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// StatusTimeout is how long [Env.Contact] waits for the status of one address.
const StatusTimeout = 10 * time.Second

// NodeContact is a node that answered at one of the client's addresses.
type NodeContact struct {
	// URL is the node's address, and Status its answer.
	URL    string
	Status *cerberusv1.GetStatusResponse
	// Offset is how far its clock is ahead of this machine's.
	Offset time.Duration
}

// Contact asks the node at one address for its status, through a client of its own. It pins the
// node as any first use does.
func (env *Env) Contact(ctx context.Context, address string) (_ NodeContact, err error) {
	one := *env
	one.Node = address
	conn, err := one.Open(ctx)
	if err != nil {
		return NodeContact{}, err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(ctx)) }()

	bounded, stop := context.WithTimeout(ctx, StatusTimeout)
	defer stop()

	s, err := conn.Connect(startup.WithEarlyPass(bounded), env.AcceptNew)
	if err != nil && bounded.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w: %s has not answered for %s: the node is frozen or cut off",
			client.ErrUnreachable, address, StatusTimeout)
	}
	if err == nil && startup.MayBeIncomplete(s) { // The node is not frozen, so it may take longer.
		defer env.showStarting(conn)()
		s, err = conn.Connect(startup.WithoutPass(ctx), env.AcceptNew)
	}

	return NodeContact{conn.Node(), s, time.Until(time.UnixMilli(s.GetTimeMs()))}, err
}

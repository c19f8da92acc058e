package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// statusTimeout is how long doctor waits for the status of one address.
const statusTimeout = 10 * time.Second

// NodeContact is a node that answered at one of the client's addresses.
type NodeContact struct {
	url    string
	status *cerberusv1.GetStatusResponse
	// offset is how far its clock is ahead of this machine's.
	offset time.Duration
}

func (env *Env) Contact(ctx context.Context, address string) (_ NodeContact, err error) {
	one := *env
	one.node = address
	conn, err := one.open(ctx)
	if err != nil {
		return NodeContact{}, err
	}
	defer func() { err = errors.Join(err, conn.close(ctx)) }()
	bounded, stop := context.WithTimeout(ctx, statusTimeout)
	defer stop()
	s, err := conn.Connect(bounded, env.AcceptNew)
	if err != nil && bounded.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w: %s has not answered for %s: the node is frozen or cut off",
			client.ErrUnreachable, address, statusTimeout)
	}
	return NodeContact{conn.Node(), s, time.Until(time.UnixMilli(s.GetTimeMs()))}, err
}

package peer

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

// formingTimeout bounds a call among nodes that are no cluster yet.
const formingTimeout = 10 * time.Second

// Announce calls whichever node is at an endpoint and returns who answered. ask makes the
// request when that is known, because its proof is for this node alone.
func (p *Peers) Announce(
	ctx context.Context, endpoint string, ask func(callee abi.Address) *peerv1.AnnounceRequest,
) (callee abi.Address, resp *peerv1.AnnounceResponse, err error) {
	var met atomic.Pointer[abi.Address]
	l := newLink(p.cfg.Dialer, endpoint, p.cfg.Dialer.TLSToAny(func(a abi.Address) error {
		met.Store(&a)
		return nil
	}))
	defer func() { err = errors.Join(err, l.close()) }()
	ctx, cancel, _ := begin(ctx, formingTimeout)
	defer cancel()
	if _, err := l.connect(ctx); err != nil {
		return callee, nil, errors.Join(ErrUnreachable, err)
	}
	callee = *met.Load()
	resp, err = l.Announce(ctx, ask(callee))
	if err == nil {
		return callee, resp, nil
	}
	remoteErr := p.words.decode(err)
	if remoteErr == nil {
		remoteErr = errors.Join(ErrUnreachable, err)
	}
	return callee, nil, fmt.Errorf("node %s at %s: %w", callee, endpoint, remoteErr)
}

// Grant asks a node to promise not to form a cluster with any other founder.
func (p *Peers) Grant(ctx context.Context, to raftstore.Member, req *peerv1.GrantRequest) error {
	_, err := ask(ctx, p, to, formingTimeout, req, (*link).Grant)
	return err
}

// Join asks a member of a cluster to make this node one.
func (p *Peers) Join(
	ctx context.Context, to raftstore.Member, req *peerv1.JoinRequest,
) (*peerv1.JoinResponse, error) {
	return ask(ctx, p, to, callTimeout, req, (*link).Join)
}

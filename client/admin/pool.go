package admin

import (
	"context"
	"path"
	"strings"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/pool"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// Pools lists the pools whose workers mine and validate from outside the cluster. A Brain other
// than 0 selects the pools that may work for it, and adds its members. An address other than zero
// selects the pools with that key or account.
func (c *Client) Pools(
	ctx context.Context, brain abi.BrainID, address abi.Address,
) (*cerberusv1.ListPoolsResponse, error) {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return nil, err
	}
	req := &cerberusv1.ListPoolsRequest{Brain: uint32(brain)}
	if !address.IsZero() {
		req.Address = address[:]
	}
	resp, err := c.conn.Pools.ListPools(ctx, req)
	return resp, base.WrapRPC("list pools", err)
}

// PoolTerms describes a pool.
type PoolTerms struct {
	// Account gets the pay and owns the bond; zero means the client's.
	Account abi.Address
	// Miner and Validator are the pool's roles.
	Miner, Validator bool
	// Brain and Bond, in units, are set for a bonded pool. Without them, the pool is admitted.
	Brain abi.BrainID
	Bond  string
	// Key is the pool's key. Only a new bonded pool needs it.
	Key *client.IdentityKey
}

// SetPool adds or changes a pool. Terms without a role remove it, and return its bond. Admins
// manage admitted pools, and accounts their own bonded ones.
func (c *Client) SetPool(ctx context.Context, address abi.Address, terms PoolTerms) error {
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return err
	}
	if terms.Account.IsZero() {
		terms.Account = c.conn.Address()
	}
	req := &cerberusv1.SetPoolRequest{
		Pool: address[:], Account: terms.Account[:], Miner: terms.Miner, Validator: terms.Validator,
		Brain: uint32(terms.Brain), Bond: terms.Bond,
	}
	if terms.Key != nil {
		consent := terms.Key.Sign(pool.Consent(conn.Cluster, terms.Account))
		req.Consent = consent[:]
	}
	_, err = c.conn.Pools.SetPool(ctx, req)
	return base.WrapRPC("set the pool", err)
}

// SetPoolStake sets the units that one assignment of a bonded pool puts at risk. "0" closes the
// cluster to bonded pools. It needs the admin role.
func (c *Client) SetPoolStake(ctx context.Context, units string) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Pools.SetPoolStake(ctx, &cerberusv1.SetPoolStakeRequest{Stake: units})
	return base.WrapRPC("set the stake", err)
}

// SetBrainMembers changes the accounts whose bonded pools may work for a Brain. The caller must be
// its owner or an admin.
func (c *Client) SetBrainMembers(
	ctx context.Context, req *cerberusv1.SetBrainMembersRequest,
) error {
	if _, err := c.conn.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Pools.SetBrainMembers(ctx, req)
	return base.WrapRPC("set the members", err)
}

// WorkerService returns the service client of a worker, for a client whose identity is a pool's
// key. Call [client.Client.Connect] first. Refusals are of the type [*client.RPCError].
func (c *Client) WorkerService() cerberusv1connect.WorkerServiceClient {
	t := c.conn.Transport
	return cerberusv1connect.NewWorkerServiceClient(t.HTTP, c.conn.Addresses[0],
		connect.WithInterceptors(connect.UnaryInterceptorFunc(asRPCErrors)), t.Options)
}

func asRPCErrors(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		resp, err := next(ctx, req)
		return resp, base.WrapRPC(strings.ToLower(path.Base(req.Spec().Procedure)), err)
	}
}

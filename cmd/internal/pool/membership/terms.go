package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Admit adds a pool that is trusted like a node, or changes its terms. With keepAccount, an
// existing pool keeps the account that gets its pay.
func Admit(
	ctx context.Context, c *client.Client, pool abi.Address, terms admin.PoolTerms, keepAccount bool,
) error {
	old, err := find(ctx, c, pool)
	if err != nil {
		return err
	}

	if keepAccount {
		copy(terms.Account[:], old.GetAccount())
	}
	return admin.New(c).SetPool(ctx, pool, terms)
}

// SetBond raises or lowers the bond of a bonded pool. The amount is in its canonical spelling.
func SetBond(ctx context.Context, c *client.Client, pool abi.Address, bond string) error {
	old, err := find(ctx, c, pool)
	switch {
	case err != nil:
		return err
	case old.GetBrain() == 0:
		return usage.Errorf("%s is not a bonded pool; see `cerberus pool list --own`", pool)
	case bond == "0":
		return usage.Errorf("to withdraw the whole bond, run `cerberus pool remove %s`", pool)
	}

	return admin.New(c).SetPool(ctx, pool, admin.PoolTerms{
		Miner: old.GetMiner(), Validator: old.GetValidator(), Brain: abi.BrainID(old.GetBrain()),
		Bond: bond,
	})
}

// Remove removes a pool, which returns its bond. The result is the pool's last record.
func Remove(ctx context.Context, c *client.Client, pool abi.Address) (*cerberusv1.Pool, error) {
	old, err := find(ctx, c, pool)
	if err != nil {
		return nil, err
	}

	err = admin.New(c).SetPool(ctx, pool, admin.PoolTerms{})
	if refusal, refused := errors.AsType[*client.RPCError](err); refused && old.GetBrain() != 0 {
		switch refusal.Reason {
		case "bond_too_small":
			err = fmt.Errorf("%w To withdraw the rest now, lower the bond with `cerberus pool bond`", err)
		case "permission_denied":
			err = fmt.Errorf("%w: the pool belongs to the account %#x: use the --home that created it",
				client.ErrRefused, old.GetAccount())
		}
	}
	return old, err
}

// find returns the record of a pool, which is empty if there is no such pool.
func find(ctx context.Context, c *client.Client, pool abi.Address) (*cerberusv1.Pool, error) {
	resp, err := admin.New(c).Pools(ctx, 0, pool)
	if err != nil {
		return nil, err
	}

	for _, p := range resp.GetPools() {
		if slices.Equal(p.GetAddress(), pool[:]) {
			return p, nil
		}
	}
	return &cerberusv1.Pool{}, nil
}

package billing

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Uncovered says what keeps all nodes from a question with a price; empty if bonds may cover it.
func Uncovered(n *cerberusv1.GetNetworkResponse, price string) (string, error) {
	each, err := QuantityOf(price).Units()
	if err != nil {
		return "", err
	}

	bonds, err := QuantityOf(n.GetBooks().GetBonded()).Units()
	if err != nil {
		return "", err
	}

	times := typed.Amount(n.GetTerms().GetBondPrices())
	if times == 0 || each <= bonds/times {
		return "", nil
	}

	return fmt.Sprintf("no node takes a question for %s units: its bond has to be %d times that, and "+
		"all bonds together are %s; who runs a node can put up more with `cerberus account bond`",
		each, times, bonds), nil
}

// NodeBonds returns the terms and books without the bonds of pools, which cover no node's tasks. If
// an admitted pool mines, the terms ask for no bond.
func NodeBonds(ctx context.Context, c *client.Client) (*cerberusv1.GetNetworkResponse, error) {
	n, err := admin.New(c).Network(ctx)
	if err != nil || n.GetTerms().GetBondPrices() == 0 || n.GetBooks() == nil {
		return n, err
	}

	pools, err := admin.New(c).Pools(ctx, 0, abi.Address{})
	if err != nil {
		return nil, err
	}

	bonds, err := QuantityOf(n.GetBooks().GetBonded()).Units()
	for _, p := range pools.GetPools() {
		bond, _ := typed.ParseAmount(p.GetBond())
		bonds -= min(bonds, bond)
		if p.GetBrain() == 0 && p.GetMiner() {
			n.Terms.BondPrices = 0
		}
	}

	n.Books.Bonded = bonds.String()
	return n, err
}

// TakesVouchers reports whether a Brain's active version is paid with vouchers, which need no bond.
func TakesVouchers(b *cerberusv1.Brain) bool {
	return slices.ContainsFunc(b.GetVersions(), func(v *cerberusv1.ModuleVersion) bool {
		return v.GetState() == cerberusv1.ModuleState_MODULE_STATE_ACTIVE &&
			v.GetParams() == abi.ParamsMasked
	})
}

// CheckBonds looks for Brains whose price no node's bond covers.
func CheckBonds(n *cerberusv1.GetNetworkResponse, brains []*cerberusv1.Brain) error {
	for _, b := range brains {
		if b.GetPrice() == "" || TakesVouchers(b) {
			continue
		}

		why, err := Uncovered(n, b.GetPrice())
		if err != nil {
			return err
		}
		if why != "" {
			return fmt.Errorf("questions to %s wait: %s", display.Plain(b.GetName()), why)
		}
	}
	return nil
}

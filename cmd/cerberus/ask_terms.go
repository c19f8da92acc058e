package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// attestRows returns the default mode of eval. It asks for no proof unless the Brain's price is
// paid on one, and does not wait for it then. A Brain without proofs is rerun.
func attestRows(ctx context.Context, o *opened, ref string) (client.AttestMode, error) {
	brain, err := o.Describe(ctx, ref)
	switch {
	case err != nil:
		return "", err
	case brain.Sealed(): // eval refuses it for want of the model
		return client.AttestDefault, nil
	case brain.Manifest().NeedsRerun():
		return client.AttestRerun, nil
	case brain.Price() == "":
		return client.AttestNone, nil
	}
	n, err := o.Network(ctx)
	if err != nil {
		return "", err
	}
	if n.GetTerms().GetPaidOn() == cerberusv1.PaidOn_PAID_ON_PROOF {
		return client.AttestLater, nil
	}
	return client.AttestNone, nil
}

// uncovered says what keeps all nodes from a question with a price; empty if bonds may cover it.
func uncovered(n *cerberusv1.GetNetworkResponse, price string) (string, error) {
	each, err := billing.QuantityOf(price).Units()
	if err != nil {
		return "", err
	}
	bonds, err := billing.QuantityOf(n.GetBooks().GetBonded()).Units()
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

// nodeBonds returns the terms and books without the bonds of pools, which cover no node's tasks. If
// an admitted pool mines, the terms ask for no bond.
func nodeBonds(ctx context.Context, o *opened) (*cerberusv1.GetNetworkResponse, error) {
	n, err := o.Network(ctx)
	if err != nil || n.GetTerms().GetBondPrices() == 0 || n.GetBooks() == nil {
		return n, err
	}
	bonds, err := billing.QuantityOf(n.GetBooks().GetBonded()).Units()
	pools, _ := o.Pools(ctx, 0, abi.Address{}) // a node of an earlier release has none
	for _, p := range pools.GetPools() {
		bond, _ := typed.ParseAmount(p.GetBond())
		if bonds -= min(bonds, bond); p.GetBrain() == 0 && p.GetMiner() {
			n.Terms.BondPrices = 0
		}
	}
	n.Books.Bonded = bonds.String()
	return n, err
}

// noticeBonds tells whoever pays for a question that it will wait.
func (g *globals) noticeBonds(ctx context.Context, o *opened, price string) error {
	if g.quiet {
		return nil
	}
	n, err := nodeBonds(ctx, o)
	if err != nil {
		return err
	}
	why, err := uncovered(n, price)
	if err != nil || why == "" {
		return err
	}
	o.progress.done()
	if _, err := fmt.Fprintf(g.err, "the question will wait: %s\n", why); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}

// takesVouchers reports whether a Brain's active version is paid with vouchers, which need no bond.
func takesVouchers(b *cerberusv1.Brain) bool {
	return slices.ContainsFunc(b.GetVersions(), func(v *cerberusv1.ModuleVersion) bool {
		return v.GetState() == cerberusv1.ModuleState_MODULE_STATE_ACTIVE &&
			v.GetParams() == abi.ParamsMasked
	})
}

// checkBonds looks for Brains whose price no node's bond covers.
func checkBonds(n *cerberusv1.GetNetworkResponse, brains []*cerberusv1.Brain) error {
	for _, b := range brains {
		if b.GetPrice() == "" || takesVouchers(b) {
			continue
		}
		why, err := uncovered(n, b.GetPrice())
		if err != nil {
			return err
		}
		if why != "" {
			return fmt.Errorf("questions to %s wait: %s", display.Plain(b.GetName()), why)
		}
	}
	return nil
}

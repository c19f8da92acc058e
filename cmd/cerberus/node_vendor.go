package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// vendorCredit replaces the default --credit. Quotas already bound a client's questions, and a
// small credit would shorten the blocks of an expensive model.
const vendorCredit = 1_000_000 * typed.Unit

// vendorConfig is the configuration of "node --vendor". It adds the user's account to the admins
// and the authors of seals, and lets it receive the node's earnings unless --account names another.
func (g *globals) vendorConfig(c *cobra.Command, flags *nodeFlags) (config.Config, error) {
	var self abi.Address
	err := g.withKeys(func(o *opened, _ []string) error {
		self = o.Address()
		return nil
	})(c, nil)
	if err != nil {
		return config.Config{}, err
	}
	cfg, err := flags.load(c, nil)
	if err != nil { // A node without admins may not listen on the network.
		cfg, err = flags.load(c, map[string]string{"admins": self.String()})
	}
	if err != nil {
		return cfg, err
	}
	if len(cfg.Join) > 0 {
		return cfg, usagef("--vendor starts a cluster's first node; on further ones, use --seals-of %s "+
			"--account %[1]s", self)
	}
	for _, list := range []*[]abi.Address{&cfg.Admins, &cfg.SealsOf} {
		if !slices.Contains(*list, self) {
			*list = append(*list, self)
		}
	}
	if cfg.Credit == config.CreditDefault && !flags.given(c, "credit") {
		cfg.Credit = vendorCredit
	}
	if cfg.Account.IsZero() {
		cfg.Account = self
	}
	return cfg, nil
}

// useVendorTerms gives a cluster without prices the terms "vendor". It also pins the node for the
// user's client, in place of an earlier one at its address.
func (g *globals) useVendorTerms(ctx context.Context, n *host.Node) (err error) {
	own := *g
	own.node, own.accept, own.wait = nodeURL(n), true, 0
	if a, ok := n.Addr().(*net.TCPAddr); ok && a.IP.IsUnspecified() {
		own.node = fmt.Sprintf("http://127.0.0.1:%d", a.Port)
	}
	o, err := own.openReady(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.close(ctx)) }()
	network, err := o.Network(ctx)
	if err != nil || network.GetTerms().GetPaidOn() != cerberusv1.PaidOn_PAID_ON_UNSPECIFIED {
		return err
	}
	terms, err := presetTerms(presetVendor)
	if err != nil {
		return err
	}
	if err := o.SetNetwork(ctx, terms); err != nil {
		return fmt.Errorf("--vendor: %w", err)
	}
	return nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/telemetry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// renewalInterval is how often a vendor's node looks for seals to renew.
const renewalInterval = 10 * time.Minute

// vendorConfig is the configuration of "node --vendor", whose vendor is the user's account.
func (g *globals) vendorConfig(c *cobra.Command, flags *nodeFlags) (config.Config, error) {
	var self abi.Address
	err := g.withKeys(func(o *opened, _ []string) error {
		self = o.Address()
		return nil
	})(c, nil)
	if err != nil {
		return config.Config{}, err
	}

	cfg, err := flags.load(c, map[string]string{"vendor_address": self.String()})
	if err == nil && cfg.VendorAddress != self {
		return cfg, usage.Errorf("--vendor-address is not this home's account, %s; pass the vendor's --home, "+
			"or omit --vendor", self)
	}
	return cfg, err
}

// startVendor prepares the cluster of "node --vendor", and renews the user's seals until stop is
// called. It also pins the node for the user's client, in place of an earlier one at its address.
func (g *globals) startVendor(
	ctx context.Context, n *host.Node, cfg config.Config,
) (stop func(), _ error) {
	log, err := telemetry.NewLogger(g.err, cfg.LogFormat, cfg.LogLevel)
	if err != nil {
		return nil, err
	}
	own := *g
	own.node, own.accept, own.wait, own.quiet = nodeURL(n), true, 0, true
	if a, ok := n.Addr().(*net.TCPAddr); ok && a.IP.IsUnspecified() {
		own.node = fmt.Sprintf("http://127.0.0.1:%d", a.Port)
	}
	o, err := own.openReady(ctx)
	if err != nil {
		return nil, err
	}
	if _, admin, err := adminRoles(ctx, o.Client); err == nil && !admin {
		log.WarnContext(ctx, "this home is not the cluster's: its account is no admin, and can neither "+
			"sell nor invoice; restart with the original --home or its backup", "account", o.Address())
	}
	if err := useVendorTerms(ctx, o.Client); err != nil {
		return nil, errors.Join(err, o.close(ctx))
	}

	running, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { keepRenewed(running, o.Client, own.home, log) })

	return func() {
		cancel()
		wg.Wait()
		_ = o.close(ctx) // The client has nothing left to save.
	}, nil
}

// renewSeals renews the user's seals that are due. The caller must hold the lock on them.
func renewSeals(ctx context.Context, c *client.Client, log *slog.Logger) error {
	ctx, cancel := context.WithTimeout(ctx, renewalInterval)
	defer cancel()
	due, failed := c.DueSeals(ctx)
	for _, s := range due {
		renewed, err := c.SetSeal(ctx, s.Name, client.SealTerms{})
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", s.Name, err))
			continue
		}
		log.InfoContext(ctx, "renewed a seal", "seal", s.Name,
			"last_day", renewed.LastDay.Format(time.DateOnly))
	}
	return failed
}

// useVendorTerms gives a cluster without prices the terms "vendor".
func useVendorTerms(ctx context.Context, c *client.Client) error {
	network, err := c.Network(ctx)
	if err != nil || network.GetTerms().GetPaidOn() != cerberusv1.PaidOn_PAID_ON_UNSPECIFIED {
		return err
	}
	terms, err := billing.PresetTerms(billing.PresetVendor)
	if err != nil {
		return err
	}
	if err := c.SetNetwork(ctx, terms); err != nil {
		return fmt.Errorf("--vendor: %w", err)
	}
	return nil
}

// keepRenewed renews the seals of a home when they are due, until ctx ends. It logs failures, and
// tries again later.
func keepRenewed(ctx context.Context, c *client.Client, home string, log *slog.Logger) {
	renew := func() error { return renewSeals(ctx, c, log) }

	for ctx.Err() == nil {
		err := withLock(ctx, home, func() {}, renew)
		if err != nil && ctx.Err() == nil {
			log.WarnContext(ctx, "renewing the seals failed", "error", err)
		}

		select {
		case <-time.After(renewalInterval):
		case <-ctx.Done():
		}
	}
}

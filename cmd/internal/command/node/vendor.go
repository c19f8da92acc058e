package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/home"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/telemetry"
)

// useVendorHome makes the setting vendor_home the directory of the command's client.
func useVendorHome(env *cli.Env, c *cobra.Command, cfg config.Config) error {
	named := c.Flags().Changed("home") || c.Flags().Changed("vendor")
	if named && !userfile.Same(env.Home, cfg.VendorHome) {
		return usage.Errorf("vendor_home is %s, but your --home is %s; change the setting, or override "+
			"it with --vendor-home", cfg.VendorHome, env.Home)
	}

	// A client would create another account in a home without a key.
	key, err := home.ReadIdentity(cmp.Or(env.Identity, filepath.Join(cfg.VendorHome, "identity.key")))
	if err != nil {
		return usage.Errorf("vendor_home: %w; run this node where the vendor's home is, name that "+
			"directory with --vendor-home, or pass --vendor-home= to run without renewing seals", err)
	}
	if !cfg.VendorAddress.IsZero() && cfg.VendorAddress != key.Address() {
		return usage.Errorf("vendor_home has the account %s, but vendor_address is %s; correct one of "+
			"them", key.Address(), cfg.VendorAddress)
	}

	env.Home = cfg.VendorHome
	return nil
}

// vendorConfig is the configuration of "node --vendor", whose vendor is the user's account.
func vendorConfig(env *cli.Env, c *cobra.Command, flags *nodeFlags) (config.Config, error) {
	var self abi.Address
	err := env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
		self = conn.Address()
		return nil
	})(c, nil)
	if err != nil {
		return config.Config{}, err
	}

	cfg, err := flags.load(c, map[string]string{"vendor_address": self.String()})
	if err == nil && cfg.VendorAddress != self {
		return cfg,
			usage.Errorf("--vendor-address is not this home's account, %s; pass the vendor's --home, "+
				"or omit --vendor", self)
	}
	return cfg, err
}

// startVendor prepares the cluster of "node --vendor", and renews the user's seals until stop is
// called. It also pins the node for the user's client, in place of an earlier one at its address.
func startVendor(
	ctx context.Context, env *cli.Env, n *host.Node, cfg config.Config,
) (stop func(), _ error) {
	log, err := telemetry.NewLogger(env.Err, cfg.LogFormat, cfg.LogLevel)
	if err != nil {
		return nil, err
	}
	own := *env
	own.Node = nodeURL(n)
	own.AcceptNew = true
	own.Wait = 0
	own.Quiet = true
	if a, ok := n.Addr().(*net.TCPAddr); ok && a.IP.IsUnspecified() {
		own.Node = fmt.Sprintf("http://127.0.0.1:%d", a.Port)
	}
	conn, err := own.OpenReady(ctx)
	if err != nil {
		return nil, err
	}
	if _, admin, err := seller.AdminRoles(ctx, conn.Client); err == nil && !admin {
		log.WarnContext(ctx, "this home is not the cluster's: its account is no admin, and can neither "+
			"sell nor invoice; restart with the original --home or its backup", "account", conn.Address())
	}
	if err := seller.UseVendorTerms(ctx, conn.Client); err != nil {
		return nil, errors.Join(err, conn.Shutdown(ctx))
	}

	running, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { seller.KeepRenewed(running, conn.Client, own.Home, log) })

	return func() {
		cancel()
		wg.Wait()
		_ = conn.Shutdown(ctx) // The client has nothing left to save.
	}, nil
}

package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

const devLong = `Dev runs a single node for development, with you as its admin. It registers and
activates the Brains that ship with cerberus, or those in the --brains
directory, through the same API that authors use. You can register more.

With --model, it also registers a language model. The first start downloads and
imports it as "cerberus brain import" does, and caches the result under --home.

Without --data-dir, the node uses a temporary directory that is removed on exit.
In an existing data directory the shipped Brains are not updated, because
clients have pinned them; Brains from --brains and --model replace those of the
same name.

Results are proved under a development setup, which the first start generates in
a few seconds and caches under --home. Such a setup is insecure: its creator can
forge proofs, so clients need --allow-development-setup. Use --setup-dir DIR for
another setup, or --setup-dir= to disable proofs.

The other flags are the settings of "cerberus node".`

// setupSize is the size of the setup that the shipped Brains are proven under.
const setupSize = 8192

func newDev(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:   "dev",
		Short: "Run a local development node with the shipped Brains",
		Long:  devLong,
		Args:  cobra.NoArgs,
	}
	var brains string
	c.Flags().StringVar(&brains, "brains", defaultBrains(), brainsUsage)
	var sources []string
	c.Flags().StringArrayVar(&sources, "model", nil, modelUsage)
	flags := addNodeFlags(c)
	c.Flags().Lookup("setup-dir").Usage = "directory of the proving setup (default: a development setup)"
	c.RunE = func(c *cobra.Command, _ []string) error { return g.runDev(c, flags, brains, sources) }
	return c
}

// runDev starts the node, registers the Brains of a directory and the models, and waits.
func (g *globals) runDev(
	c *cobra.Command, flags *nodeFlags, brains string, sources []string,
) (err error) {
	shipped, err := readBrains(brains)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "cerberus-dev-")
	if err != nil {
		return fmt.Errorf("create temporary directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	cfg, key, err := devConfig(c, flags, scratch)
	if err != nil {
		return err
	}
	err = g.withKeys(func(o *opened, _ []string) error {
		cfg.Admins = append(cfg.Admins, o.Address())
		return nil
	})(c, nil)
	if err != nil {
		return err
	}
	models, err := g.readModels(c.Context(), sources, shipped)
	if err != nil {
		return err
	}
	setup, err := g.devSetup(c.Context(), cfg, flags.given(c, "setup_dir"))
	if err != nil {
		return err
	}
	prepared := make(chan struct{})
	n, err := g.startNode(c.Context(), cfg, setup, prepared)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeNode(n)) }()
	if err := g.meet(c.Context(), nodeURL(n)); err != nil {
		return err
	}
	list, err := registerAll(c.Context(), nodeURL(n), key, shipped, c.Flags().Changed("brains"))
	if err == nil && len(models) > 0 {
		var more []devBrain
		more, err = registerAll(c.Context(), nodeURL(n), key, models, true)
		list = append(list, more...)
	}
	if err != nil {
		return err
	}
	debug.FreeOSMemory() // of the imports and the uploads
	close(prepared)
	if err := g.announce(n, cfg.DataDir, list, setup); err != nil {
		return err
	}
	return waitNode(c.Context(), n)
}

// meet has the user's client take the node for what it is: another cluster than the last one that
// was tried out at this address.
func (g *globals) meet(ctx context.Context, node string) error {
	own := *g
	own.node, own.accept, own.wait = node, true, 0
	o, err := own.openReady(ctx)
	if err != nil {
		return err
	}
	return o.close(ctx)
}

// devSetup returns the setup in the configured folder or, if none was named, the development
// setup under --home, which it makes once.
func (g *globals) devSetup(
	ctx context.Context, cfg config.Config, named bool,
) (*opening.Setup, error) {
	if named || cfg.SetupDir != "" {
		return loadSetup(cfg.SetupDir)
	}
	p := newProgress(g)
	defer p.done()
	setup, err := opening.LoadDevelopment(ctx,
		filepath.Join(g.home, "cache", "development-setup"), setupSize, p.steps)
	if err != nil {
		return nil, fmt.Errorf("development setup: %w", err)
	}
	return setup, nil
}

// devConfig is the configuration of a node whose admin is a key in its data directory and
// which takes everybody as a client.
func devConfig(
	c *cobra.Command, flags *nodeFlags, scratch string,
) (config.Config, *identity.Key, error) {
	own := map[string]string{
		"data_dir": filepath.Join(scratch, "node"), "open_to_clients": "true",
	}
	cfg, err := flags.load(c, own)
	if err != nil {
		return config.Config{}, nil, err
	}
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return config.Config{}, nil, fmt.Errorf("create data directory: %w", err)
	}
	key, _, err := identity.LoadOrCreateKey(filepath.Join(cfg.DataDir, "dev-admin.key"), rand.Reader)
	if err != nil {
		return config.Config{}, nil, fmt.Errorf("load or create admin key: %w", err)
	}
	cfg.Admins = append(cfg.Admins, key.Address())
	return cfg, key, nil
}

// announce tells that the node is ready: people in words, scripts in one JSON object.
func (g *globals) announce(
	n *host.Node, dataDir string, list []devBrain, setup *opening.Setup,
) error {
	url := nodeURL(n)
	digest, development := "", false
	if setup != nil {
		digest = setup.Verifier().Digest().String()
		development = setup.Verifier().Kind() == opening.SetupDevelopment
	}
	if g.json {
		return g.printJSON(map[string]any{
			"node": url, "data_dir": dataDir, "brains": list, "setup": digest,
		})
	}
	if err := g.printf("node listens on %s, data in %s\n", url, dataDir); err != nil {
		return err
	}
	for _, b := range list {
		if err := g.printf("  Brain %d  %-16s %s\n", b.Number, b.Name, b.Module); err != nil {
			return err
		}
	}
	if digest != "" {
		err := g.printf("  proves under setup %s (%s)\n", digest, setup.Verifier().Kind())
		if err != nil {
			return err
		}
	}
	try := "brains"
	if slices.ContainsFunc(list, func(b devBrain) bool { return b.Name == "sentiment" }) {
		try = `ask sentiment "a joy from start to end"`
		if development {
			try += " --allow-development-setup"
		}
	}
	if i := slices.IndexFunc(list, func(b devBrain) bool { return b.chat }); i >= 0 {
		try = "chat " + list[i].Name
	}
	if url != client.DefaultNode {
		try = "--node " + url + " " + try
	}
	return g.printf("try:  cerberus %s\n", try)
}

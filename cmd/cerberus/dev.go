package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

const devLong = `Dev runs a single node for development, with you as its admin. It registers and
activates the Brains that ship with cerberus, or those in the --brains
directory, through the same API that authors use. You can register more,
and the node is a member for your seals.

With --model, it also registers a language model. The first start downloads and
imports it as "cerberus brain import" does, and caches the result under --home.
An empty --brains directory then leaves out the shipped Brains.

Without --data-dir, the node uses a temporary directory that is removed on exit.
In an existing data directory the shipped Brains are not updated, because
clients have pinned them; Brains from --brains and --model replace those of the
same name.

Results are proved under a development setup, which the first start generates in
a few seconds and caches under --home. Its creator could forge proofs, so only
clients with the same --home accept it, and only from this node; others need
--allow-development-setup. Use --setup-dir= to disable proofs.

With --attached, the node belongs to the program that started it: it prints one
line of JSON when it is ready, and stops when that program or its input ends.

The other flags are the settings of "cerberus node".`

func newDev(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:         "dev",
		Annotations: cli.UsualFlags("model", "brains", "data-dir", "listen", "setup-dir", "attached"),
		Short:       "Run a local development node with the shipped Brains",
		Example: "  cerberus dev\n" +
			"  cerberus dev --model HuggingFaceTB/SmolLM2-135M-Instruct\n" +
			"  cerberus dev --data-dir ./node --listen 127.0.0.1:7500",
		Long: devLong,
		Args: cobra.NoArgs,
	}
	var brains string
	c.Flags().StringVar(&brains, "brains", modules.DefaultDir(), brainsUsage)
	var sources []string
	c.Flags().StringArrayVar(&sources, "model", nil, modelUsage)
	var attached bool
	c.Flags().BoolVar(&attached, "attached", false,
		"report readiness in one line of JSON; stop with the parent process or standard input")
	flags := addNodeFlags(c)
	c.Flags().Lookup(
		"setup-dir").Usage = "directory of the proving setup (default: a development setup)"
	c.RunE = func(c *cobra.Command, _ []string) error {
		if attached {
			defer attach(env, c)()
		}
		return runDev(env, c, flags, brains, sources)
	}
	return c
}

// attach makes the command end with the parent process or with standard input, and print JSON.
func attach(env *cli.Env, c *cobra.Command) context.CancelFunc {
	ctx, cancel := cli.WithParent(c.Context())
	c.SetContext(ctx)
	env.JSON = true
	go func() {
		_, _ = io.Copy(io.Discard, env.In) // an error ends the input too
		cancel()
	}()
	return cancel
}

// runDev starts the node, registers the Brains of a directory and the models, and waits.
func runDev(
	env *cli.Env, c *cobra.Command, flags *nodeFlags, brains string, sources []string,
) (err error) {
	scratch, err := os.MkdirTemp("", "cerberus-dev-")
	if err != nil {
		return fmt.Errorf("create temporary directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	cfg, key, err := devConfig(c, flags, scratch)
	if err != nil {
		return err
	}
	started := env.MarkStarting(cfg.Listen)
	defer started()
	shipped, err := readBrains(brains, len(sources) > 0)
	if err != nil {
		return err
	}
	err = env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
		cfg.Admins = append(cfg.Admins, conn.Address())
		cfg.SealsOf = append(cfg.SealsOf, conn.Address())
		return nil
	})(c, nil)
	if err != nil {
		return err
	}
	models, err := readModels(c.Context(), env, sources, shipped)
	if err != nil {
		return err
	}
	generated := cfg.SetupDir == "" && !flags.given(c, "setup_dir")
	setup, err := devSetup(c.Context(), env, cfg, generated)
	if err != nil {
		return err
	}
	prepared := make(chan struct{})
	n, err := startNode(c.Context(), env, cfg, setup, prepared, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeNode(n)) }()
	started()
	if err := meet(c.Context(), env, nodeURL(n), setup, generated); err != nil {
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
	if err := announce(env, c, n, cfg.DataDir, list, setup, generated); err != nil {
		return err
	}
	return waitNode(c.Context(), n)
}

// meet pins the node's cluster for the user's client, in place of the last one at this address. If
// dev generated the setup, the client also accepts this cluster's proofs under it.
func meet(
	ctx context.Context, env *cli.Env, node string, setup *opening.Setup, generated bool,
) (err error) {
	own := *env
	own.Node, own.AcceptNew, own.Wait = node, true, 0
	conn, err := own.OpenReady(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(ctx)) }()
	if !generated {
		return nil
	}
	var key bytes.Buffer
	if err := setup.WriteVerifier(&key); err != nil {
		return fmt.Errorf("development setup: %w", err)
	}
	return conn.TrustOwnSetup(ctx, key.Bytes())
}

// devSetup returns the setup in the configured folder or, if none was named, the development
// setup under --home, which it makes once.
func devSetup(
	ctx context.Context, env *cli.Env, cfg config.Config, generated bool,
) (*opening.Setup, error) {
	if !generated {
		return setups.Load(cfg.SetupDir)
	}
	p := cli.NewProgress(env)
	defer p.Done()
	setup, err := opening.LoadDevelopment(ctx,
		filepath.Join(env.Home, "cache", "development-setup"), setups.Size, p.Steps)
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
	if cfg.TaskTimeout == config.TaskTimeoutDefault && !flags.given(c, "task_timeout") {
		cfg.TaskTimeout *= 3 // the node shares its cores with the client's rerun
	}
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return config.Config{}, nil, fmt.Errorf("create data directory: %w", err)
	}
	key, _, err := identity.LoadOrCreateKey(filepath.Join(cfg.DataDir, "dev-admin.key"), rand.Reader)
	if err != nil {
		return config.Config{}, nil, fmt.Errorf("load or create admin key: %w", err)
	}
	cfg.Admins = append(cfg.Admins, key.Address())
	cfg.SealsOf = append(cfg.SealsOf, key.Address())
	return cfg, key, nil
}

// announce tells that the node is ready: people in words, scripts in one JSON object.
func announce(
	env *cli.Env, c *cobra.Command, n *host.Node, dataDir string, list []devBrain,
	setup *opening.Setup,
	generated bool,
) error {
	url := nodeURL(n)
	digest, foreign := "", false
	if setup != nil {
		digest = setup.Verifier().Digest().String()
		foreign = !generated && setup.Verifier().Kind() == opening.SetupDevelopment
	}
	if env.JSON {
		ready := map[string]any{"node": url, "data_dir": dataDir, "brains": list, "setup": digest}
		if attached, _ := c.Flags().GetBool("attached"); !attached {
			return env.PrintJSON(ready)
		}
		line, err := json.Marshal(ready)
		if err != nil {
			return fmt.Errorf("write output: %w", err)
		}
		return env.Printf("%s\n", line)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "node listens on %s, data in %s\n", url, dataDir)
	if env.Brief() {
		names := make([]string, len(list))
		for i, brain := range list {
			names[i] = brain.Name
		}
		fmt.Fprintf(&b, "  Brains: %s\n", strings.Join(names, ", "))
	} else {
		for _, brain := range list {
			fmt.Fprintf(&b, "  Brain %d  %-16s %s\n", brain.Number, brain.Name, brain.Module)
		}
		if digest != "" {
			fmt.Fprintf(&b, "  proves under setup %s (%s)\n", digest, setup.Verifier().Kind())
		}
	}
	try := firstCommand(list, foreign)
	if url != client.DefaultNode {
		try = "--node " + url + " " + try
	}
	if c.Flags().Changed("home") {
		try = fmt.Sprintf("--home %q %s", env.Home, try)
	}
	return env.Printf("%stry:  cerberus %s\n", b.String(), try)
}

// firstCommand returns a command to try with these Brains. A foreign setup is a development setup
// that dev did not generate.
func firstCommand(list []devBrain, foreign bool) string {
	if i := slices.IndexFunc(list, func(b devBrain) bool { return b.chat }); i >= 0 {
		return "chat " + list[i].Name
	}
	if !slices.ContainsFunc(list, func(b devBrain) bool { return b.Name == "sentiment" }) {
		return "brains"
	}
	const ask = `ask sentiment "a joy from start to end"`
	if foreign {
		return ask + " --allow-development-setup"
	}
	return ask
}

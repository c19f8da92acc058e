package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/raftstore"
)

const nodeLong = `Node runs one node of a cluster. It serves the Connect RPC API, health checks,
metrics and the registered Brains. On its own it forms a single-node cluster.
See "cerberus cluster --help" to connect several nodes, and
docs/operate/cluster.md to operate them.

With a proving setup (--setup-dir), the node proves results for clients that
request it. See "cerberus setup --help" to generate a setup.

With --vendor, the node sells the answers of your seals. Your account becomes its
admin, may seal models to it and receives its earnings. A cluster without prices
gets the payment rules "vendor", and --credit is 1000000. The node renews your
seals, except those with a --valid other than 40d. In a cluster, give --vendor to
one node, and --vendor-address to the others; "cerberus cluster init --vendor"
writes such configurations. See docs/offer/sell.md.

Each other setting below is also an environment variable and a key in the
configuration file: --data-dir is CERBERUS_DATA_DIR and "data_dir". Flags
override the environment, which overrides the file. To listen on anything but
loopback, a node must have --admins or join an existing cluster.`

// nodeFlags are the flags of the commands that run a node.
type nodeFlags struct {
	file   string
	values map[string]*string
}

// addNodeFlags adds a flag for every setting of the configuration's table.
func addNodeFlags(c *cobra.Command) *nodeFlags {
	f := &nodeFlags{values: make(map[string]*string)}
	c.Flags().StringVar(&f.file, "config", "", "configuration file, a JSON object")
	for _, s := range config.Settings() {
		// The help would take what stands between backquotes for the name of the value.
		help := strings.ReplaceAll(s.Help, "`", `"`)
		if s.Default != "" {
			help += " (default " + s.Default + ")"
		}
		f.values[s.Key] = c.Flags().String(s.Flag(), "", help)
		if s.Default == "false" {
			// Else it would take the next flag for its value.
			c.Flags().Lookup(s.Flag()).NoOptDefVal = "true"
		}
	}

	cli.GroupFlags(c,
		cli.FlagGroup{Title: "Cluster Flags", Names: []string{
			"advertise", "join", "expect", "token-file", "roles", "region", "account", "min-price",
			"credit",
		}},
		cli.FlagGroup{Title: "Access Flags", Names: []string{
			"admins", "open-to-clients", "allowed-origins", "tls-cert", "tls-key",
		}},
		cli.FlagGroup{Title: "Compute Flags", Names: []string{
			"engine", "workers", "memory-bytes", "seal-memory-bytes", "library-memory-bytes",
			"language-memory-bytes", "seal-gpu",
			"task-timeout", "stop-timeout",
		}},
		cli.FlagGroup{Title: "Storage Flags", Names: []string{
			"task-retention", "disk-floor-bytes", "blob-bytes-max", "blob-cache-bytes-max", "bucket",
			"bucket-credentials", "backup-to", "backup-interval", "backup-keep",
		}},
	)

	return f
}

// given reports whether a setting was given as a flag, be it empty.
func (f *nodeFlags) given(c *cobra.Command, key string) bool {
	for _, s := range config.Settings() {
		if s.Key == key {
			return c.Flags().Changed(s.Flag())
		}
	}
	return false
}

// load merges file, environment and those flags that were given. If the result is invalid, it is
// returned with the error.
func (f *nodeFlags) load(c *cobra.Command, overrule map[string]string) (config.Config, error) {
	given := make(map[string]string)
	for _, s := range config.Settings() {
		if c.Flags().Changed(s.Flag()) {
			given[s.Key] = *f.values[s.Key]
		}
	}

	for key, value := range overrule {
		if _, ok := given[key]; !ok {
			given[key] = value
		}
	}

	cfg, err := config.Load(config.Sources{File: f.file, Env: os.LookupEnv, Flags: given})
	if err != nil {
		return cfg, usage.Wrap(err)
	}
	return cfg, nil
}

// New returns "cerberus node".
func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:         "node --data-dir DIR",
		Annotations: cli.UsualFlags("data-dir", "listen", "config", "setup-dir", "join"),
		Short:       "Run a node",
		Example: "  cerberus node --data-dir /var/lib/cerberus\n" +
			"  cerberus node --config /etc/cerberus/node.json",
		Long: nodeLong,
		Args: cobra.NoArgs,
	}

	flags := addNodeFlags(c)
	vendor := c.Flags().Bool("vendor", false, "sell the answers of your own seals from this node")
	c.RunE = func(c *cobra.Command, _ []string) (err error) {
		cfg, err := flags.load(c, nil)
		if cfg.VendorHome != "" {
			if err := useVendorHome(env, c, cfg); err != nil {
				return err
			}
			*vendor = true
		}
		if *vendor {
			cfg, err = vendorConfig(env, c, flags)
		}
		if err != nil {
			return err
		}

		hangups := make(chan os.Signal, 1)
		signal.Notify(hangups, syscall.SIGHUP)
		defer close(hangups)
		defer signal.Stop(hangups)

		started := func() {}
		if cli.IsTerminal(env.In) { // a service has no use for a home directory
			started = env.MarkStarting(cfg.Listen)
		}
		defer started()

		setup, err := setups.Load(cfg.SetupDir)
		if err != nil {
			return err
		}

		n, err := startNode(c.Context(), env, cfg, setup, hangups)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, closeNode(n)) }()

		started()
		if *vendor {
			stop, err := startVendor(c.Context(), env, n, cfg)
			if err != nil {
				return err
			}
			defer stop()
		}

		if err := announceNode(env, n, cfg); err != nil {
			return err
		}
		return waitNode(c.Context(), n)
	}

	return c
}

// nodeURL is where a client finds the node: plain HTTP is for the same machine only.
func nodeURL(n *host.Node) string {
	if a, ok := n.Addr().(*net.TCPAddr); ok && a.IP.IsLoopback() {
		return "http://" + a.String()
	}
	return "https://" + n.Addr().String()
}

// announceNode tells that the node is ready: people in words, scripts in one JSON object.
func announceNode(env *cli.Env, n *host.Node, cfg config.Config) error {
	url := nodeURL(n)
	if cfg.Advertise != "" && strings.HasPrefix(url, "https") {
		url = "https://" + cfg.Advertise // it may listen on every address of the machine
	}

	if env.JSON {
		return env.PrintJSON(map[string]string{
			"node": url, "address": n.Address().String(), "data_dir": cfg.DataDir,
		})
	}
	return env.Printf("node %s listens on %s\n", n.Address(), url)
}

// startNode opens and starts a node which proves if setup is not nil, and waits until it takes
// tasks. Unless reloads is nil, the node reloads its certificate for each signal on it, until it is
// closed.
func startNode(
	ctx context.Context, env *cli.Env, cfg config.Config, setup *opening.Setup,
	reloads <-chan os.Signal,
) (*host.Node, error) {
	log, err := telemetry.NewLogger(env.Err, cfg.LogFormat, cfg.LogLevel)
	if err != nil {
		return nil, usage.Wrap(err)
	}

	n, err := host.Open(ctx, host.Options{
		Config: cfg, Now: time.Now, Log: log, Version: env.Version,
		Setup: setup, Compiler: cli.CompilerCommand(),
		LimitMemory: true, TracerProvider: env.NodeTracing(ctx, log),
	})
	if err != nil {
		return nil, openError(cfg, err)
	}

	if reloads != nil {
		go func() {
			for range reloads {
				log.InfoContext(ctx, "received SIGHUP")
				n.ReloadCertificate()
			}
		}()
	}

	err = n.Start(ctx)
	if err == nil {
		err = n.WaitReady(ctx)
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted before the node was ready")
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start node: %w", err), closeNode(n))
	}

	return n, nil
}

// openError adds what to do about a machine that does not let the node open.
func openError(cfg config.Config, err error) error {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("open node: %w: stop the process that listens on %s (perhaps another node), "+
			"or choose another address with --listen", err, cfg.Listen)
	case errors.Is(err, raftstore.ErrLocked):
		return fmt.Errorf(
			"open node: %w: stop the node that uses this directory, or choose another with --data-dir", err)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return fmt.Errorf("open node: %w: make the directory writable for this user, or choose another "+
			"with --data-dir", err)
	default:
		return fmt.Errorf("open node: %w", err)
	}
}

// waitNode returns when the user stops the node, or with the error that stopped it.
func waitNode(ctx context.Context, n *host.Node) error {
	if err := n.Wait(ctx); err != nil {
		return fmt.Errorf("node stopped: %w", err)
	}
	return nil
}

func closeNode(n *host.Node) error {
	if err := n.Close(); err != nil {
		return fmt.Errorf("close node: %w", err)
	}
	return nil
}

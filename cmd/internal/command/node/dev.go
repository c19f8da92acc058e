package node

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/devnode"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

const devLong = `Dev runs a single node for development, with you as its admin. It registers and
activates the Brains that ship with cerberus, or those in the --brains
directory, through the same API that authors use. You can register more,
and the node is a member for your seals.

With DIR, it watches the Brain in that directory. After each save it builds the
Brain, checks it on DIR/rows.csv, and activates or publishes it for this --home.
A broken edit leaves the last good version running. --json then prints one line
for the node, and one for each build; see docs/reference/brains.md.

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

const brainsUsage = "directory of built Brains to use instead of the shipped ones"

// NewDev returns "cerberus dev".
func NewDev(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "dev [DIR]",
		Short: "Run a local development node with the shipped Brains",
		Long:  devLong,
		Example: "  cerberus dev\n" +
			"  cerberus dev greeting\n" +
			"  cerberus dev --model HuggingFaceTB/SmolLM2-135M-Instruct\n" +
			"  cerberus dev --data-dir ./node --listen 127.0.0.1:7500",
		Annotations: cli.UsualFlags("model", "brains", "data-dir", "listen", "setup-dir", "attached"),
		Args:        cobra.MaximumNArgs(1),
	}
	var brains string
	c.Flags().StringVar(&brains, "brains", modules.DefaultDir(), brainsUsage)
	var sources []string
	c.Flags().StringArrayVar(&sources, "model", nil, modelUsage)
	var attached bool
	c.Flags().BoolVar(&attached, "attached", false,
		"report readiness in one line of JSON; stop with the parent process or standard input")
	flags := addNodeFlags(c)
	c.Flags().Lookup("vendor-home").Hidden = true
	setupDir := c.Flags().Lookup("setup-dir")
	setupDir.Usage = "directory of the proving setup (default: a development setup)"
	c.RunE = func(c *cobra.Command, args []string) error {
		var dir string
		if len(args) == 1 {
			dir = args[0]
			if info, err := os.Stat(dir); err != nil || !info.IsDir() {
				return usage.Errorf("%q is not a directory; `cerberus brain new` creates one for a Brain", dir)
			}
		}

		if attached {
			defer attach(env, c)()
		}
		return runDev(env, c, flags, brains, sources, dir)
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

// runDev starts the node, prepares it with the Brains of a directory and the models, and waits.
// Meanwhile it watches dir, unless that is empty.
func runDev(
	env *cli.Env, c *cobra.Command, flags *nodeFlags, brains string, sources []string, dir string,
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
	if env.Brief() && cli.IsTerminal(env.Err) && !flags.given(c, "log_level") {
		cfg.LogLevel = "warn" // Raft's progress would bury the reports that a person waits for.
	}

	started := env.MarkStarting(cfg.Listen)
	defer started()

	plan := devnode.Config{
		Admin: key, Replace: c.Flags().Changed("brains"), Compiler: cli.CompilerCommand(),
	}
	if plan.Brains, err = devnode.ReadBrains(brains, len(sources) > 0); err != nil {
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
	if plan.Models, err = readModels(c.Context(), env, sources, plan.Brains); err != nil {
		return err
	}

	// A program that reads JSON from both streams would stumble over a sentence.
	report := devReport{
		dataDir: cfg.DataDir, early: !env.JSON && cfg.LogFormat != "json", watched: dir,
	}
	if report.setup, err = setups.Load(cfg.SetupDir); err != nil {
		return err
	}
	if cfg.SetupDir == "" && !flags.given(c, "setup_dir") {
		plan.MakeSetup = func(ctx context.Context) (*opening.Setup, error) { return devSetup(ctx, env) }
	}

	preparation := devnode.New(plan)
	n, err := startNode(preparation.Guard(c.Context()), env, cfg, report.setup, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeNode(n)) }()

	if err := prepareDev(env, c, preparation, n, report); err != nil {
		return err
	}
	started()

	if dir != "" && c.Context().Err() == nil {
		return watchBrain(env, c, n, report, scratch)
	}
	return waitNode(c.Context(), n)
}

// devReport is what dev says about its node.
type devReport struct {
	url, dataDir string
	brains       []devnode.Brain
	// setup is nil if the node proves nothing. generated reports that dev has made it.
	setup     *opening.Setup
	generated bool
	// early allows a notice about the node before it is complete.
	early bool
	// watched is the directory of the Brain to watch, or is empty.
	watched string
}

// prepareDev takes the node through its preparation. It writes to standard output only at the end,
// because scripts take any line there to mean that the node is complete.
func prepareDev(
	env *cli.Env, c *cobra.Command, p *devnode.Preparation, n *host.Node, r devReport,
) (err error) {
	ctx := c.Context()
	r.url = nodeURL(n)

	own := *env
	own.Node = r.url
	user, err := own.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, user.Shutdown(ctx)) }()

	if r.brains, err = p.Serve(ctx, user.Client); err != nil {
		return err
	}
	if r.early {
		env.Note("serving seals at " + r.url + " while the rest starts")
	}

	generated, err := p.Finish(ctx, n)
	if err != nil {
		return err
	}
	if generated != nil {
		r.setup, r.generated = generated, true
	}
	return announce(env, c, r)
}

// devSetup returns the development setup under --home, which it makes once.
func devSetup(ctx context.Context, env *cli.Env) (*opening.Setup, error) {
	p := cli.NewProgress(env)
	defer p.Done()
	defer context.AfterFunc(ctx, p.Done)() // An interrupted command does not wait for the generation.
	return opening.LoadDevelopment(ctx, filepath.Join(env.Home, "cache", "development-setup"),
		setups.Size, p.Steps)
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
	if cfg.VendorHome != "" {
		return config.Config{}, nil, usage.Errorf("vendor_home applies only to `cerberus node`")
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

// announce tells that the node is complete: people in words, scripts in one JSON object.
func announce(env *cli.Env, c *cobra.Command, r devReport) error {
	if env.JSON {
		return announceJSON(env, c, r)
	}
	return env.Printf("%s%s", brainsText(env, r), nextStepText(env, c, r))
}

func announceJSON(env *cli.Env, c *cobra.Command, r devReport) error {
	ready := map[string]any{"node": r.url, "data_dir": r.dataDir, "brains": r.brains, "setup": ""}
	if r.setup != nil {
		ready["setup"] = r.setup.Verifier().Digest().String()
	}
	if attached, _ := c.Flags().GetBool("attached"); !attached && r.watched == "" {
		return env.PrintJSON(ready)
	}
	return printJSONLine(env, ready)
}

func printJSONLine(env *cli.Env, v any) error {
	line, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return env.Printf("%s\n", line)
}

// brainsText returns the lines about the node and its Brains.
func brainsText(env *cli.Env, r devReport) string {
	var b strings.Builder
	fmt.Fprintf(&b, "node listens on %s, data in %s\n", r.url, r.dataDir)

	if env.Brief() {
		names := make([]string, len(r.brains))
		for i, brain := range r.brains {
			names[i] = brain.Name
		}
		fmt.Fprintf(&b, "  Brains: %s\n", strings.Join(names, ", "))
		return b.String()
	}

	for _, brain := range r.brains {
		fmt.Fprintf(&b, "  Brain %d  %-16s %s\n", brain.Number, brain.Name, brain.Module)
	}
	return b.String()
}

// nextStepText returns the lines about the setup and a command to try.
func nextStepText(env *cli.Env, c *cobra.Command, r devReport) string {
	proves, foreign := "", false
	if r.setup != nil {
		v := r.setup.Verifier()
		foreign = !r.generated && v.Kind() == opening.SetupDevelopment
		if !env.Brief() {
			proves = fmt.Sprintf("  proves under setup %s (%s)\n", v.Digest(), v.Kind())
		}
	}

	if r.watched != "" {
		return fmt.Sprintf("%swatching %s\n", proves, r.watched)
	}
	return proves + tryText(env, c, r.url, firstCommand(r.brains, foreign))
}

// tryText returns the line that suggests a command for the node at url.
func tryText(env *cli.Env, c *cobra.Command, url, try string) string {
	if url != client.DefaultNode {
		try = "--node " + url + " " + try
	}
	if c.Flags().Changed("home") {
		try = fmt.Sprintf("--home %q %s", env.Home, try)
	}
	return fmt.Sprintf("try:  cerberus %s\n", try)
}

// firstCommand returns a command to try with these Brains. A foreign setup is a development setup
// that dev did not generate.
func firstCommand(list []devnode.Brain, foreign bool) string {
	if i := slices.IndexFunc(list, func(b devnode.Brain) bool { return b.Chat }); i >= 0 {
		return "chat " + list[i].Name
	}
	if !slices.ContainsFunc(list, func(b devnode.Brain) bool { return b.Name == "sentiment" }) {
		return "brains"
	}
	const ask = `ask sentiment "a joy from start to end"`
	if foreign {
		return ask + " --allow-development-setup"
	}
	return ask
}

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// Streams are the three standard streams, so that tests can stand in for them.
type Streams struct {
	In  io.Reader
	Out io.Writer
	Err io.Writer
}

// Env is what every command gets: the streams, and the values of the shared flags. Those are set
// only once the command runs. A copy with other values opens another kind of client.
type Env struct {
	Streams

	// Version is that of the program.
	Version string

	// Node is a node's address, or a comma-separated list.
	Node string
	// Home is the directory for keys, pins and caches. It can be empty: see [Env.HomeDir].
	Home string
	// Identity is the file of the signing key, or empty for the key in Home.
	Identity string
	// JSON prints results as JSON.
	JSON bool
	// Quiet suppresses progress and notices.
	Quiet bool
	// Verbose turns the brief forms for terminals off.
	Verbose bool

	// Wait is how long to wait for the node, and WaitGiven reports whether the user has set that.
	Wait      time.Duration
	WaitGiven bool
	// AcceptNew takes a cluster or Brain that differs from the one of first use.
	AcceptNew bool
	// AllowDevelopment allows attestations under development setups.
	AllowDevelopment bool
	// staleness is how old the cluster's state may be. Zero asks for the current state.
	staleness time.Duration

	// Small keeps less in memory. A command that waits most of the time sets it.
	Small bool
	// command is the path of the running command, such as "seal show".
	command string
}

// NewEnv connects the root command to the streams, and adds the flags that every command has. It
// returns the environment that receives their values.
func NewEnv(root *cobra.Command, s Streams, version string) *Env {
	env := &Env{Streams: s, Version: version}

	// [Run] prints the error.
	root.SilenceErrors = true
	root.SilenceUsage = true

	root.SetIn(s.In)
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usage.Wrap(err) })

	flags := root.PersistentFlags()
	flags.StringVar(&env.Node, "node", envOr("CERBERUS_NODE", defaultNode),
		"node address, or a comma-separated list (env: CERBERUS_NODE)")
	flags.StringVar(&env.Home, "home", envOr("CERBERUS_HOME", DefaultHome()),
		"directory for keys, pins and caches (env: CERBERUS_HOME)")
	flags.StringVar(&env.Identity, "identity", os.Getenv("CERBERUS_IDENTITY"),
		"read-only `file` with your signing key (env: CERBERUS_IDENTITY)")
	flags.BoolVar(&env.JSON, "json", false, "print results as JSON")
	flags.BoolVarP(&env.Quiet, "quiet", "q", false, "suppress progress and notices on standard error")
	flags.BoolVarP(&env.Verbose, "verbose", "v", false, "show details that are otherwise left out")

	return env
}

// Prepare gives all commands below root the same help, exit codes for wrong arguments, and advice
// after common errors. It is called once, after the last command was added.
func (env *Env) Prepare(root *cobra.Command) {
	for _, c := range root.Commands() {
		usageArgs(c)
	}
	env.addAdvice(root)
	refuseUnknown(root)
	GroupFlags(root)
}

// NodeGiven reports whether the user has named a node, with --node or in the environment.
func NodeGiven(c *cobra.Command) bool {
	return c.Flags().Changed("node") || os.Getenv("CERBERUS_NODE") != ""
}

func envOr(name, otherwise string) string {
	if v := os.Getenv(name); v != "" {
		return v
	}
	return otherwise
}

// DefaultHome returns the user's own directory for cerberus, or "" if the system names none.
func DefaultHome() string {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "" // HomeDir reports the error
	}
	return filepath.Join(dir, "cerberus")
}

// HomeDir returns the directory of keys, pins and caches. It does not fall back to the working
// directory, because the user would get different keys after changing directory.
func (env *Env) HomeDir() (string, error) {
	if env.Home == "" {
		return "", usage.Errorf("no directory for your keys: HOME is not set; use --home DIR or set " +
			"CERBERUS_HOME")
	}
	return env.Home, nil
}

// argsKey is the context's key for the arguments of [Run].
type argsKey struct{}

// Run executes a command line, prints its error, and returns the exit code.
func Run(ctx context.Context, root *cobra.Command, args []string) int {
	root.SetArgs(args)
	err := root.ExecuteContext(context.WithValue(ctx, argsKey{}, args))
	if err == nil {
		return 0
	}

	text := err.Error()
	if ctx.Err() != nil || errors.Is(err, context.Canceled) {
		text = strings.ReplaceAll(text, context.Canceled.Error(), "interrupted")
	}
	fmt.Fprintf(root.ErrOrStderr(), "cerberus: %s\n", text)

	return gateway.KindOf(err).ExitCode()
}

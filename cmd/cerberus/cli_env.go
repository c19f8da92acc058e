package main

import (
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// Streams are the three standard streams, so that tests can stand in for them.
type Streams struct {
	in  io.Reader
	out io.Writer
	err io.Writer
}

// Env are the flags that every client command has.
type Env struct {
	Streams
	// Version is that of the program.
	Version string

	node  string
	Home  string
	JSON  bool
	quiet bool
	// identity is the file of the signing key, or empty for the key in home.
	identity string
	// command is the path of the running command, such as "seal show".
	command string
	// verbose turns the brief forms for terminals off.
	verbose bool
	wait    time.Duration
	// waitGiven reports whether --wait is on the command line.
	waitGiven bool
	// staleness is how old answers may be; 0 means not at all.
	staleness time.Duration
	// AcceptNew takes a cluster or Brain that differs from the one of first use.
	AcceptNew bool
	// AllowDevelopment allows attestations under development setups.
	AllowDevelopment bool
	// small keeps less in memory, for a program that waits most of the time.
	small bool
}

// NewEnv connects the root command to the streams, and adds the flags that every command has. It
// returns the environment that receives their values.
func NewEnv(root *cobra.Command, s Streams, version string) *Env {
	env := &Env{Streams: s, Version: version}

	root.SetIn(s.in)
	root.SetOut(s.out)
	root.SetErr(s.err)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usage.Wrap(err) })

	flags := root.PersistentFlags()
	flags.StringVar(&env.node, "node", envOr("CERBERUS_NODE", defaultNode),
		"node address, or a comma-separated list (env: CERBERUS_NODE)")
	flags.StringVar(&env.Home, "home", envOr("CERBERUS_HOME", defaultHome()),
		"directory for keys, pins and caches (env: CERBERUS_HOME)")
	flags.StringVar(&env.identity, "identity", os.Getenv("CERBERUS_IDENTITY"),
		"read-only `file` with your signing key (env: CERBERUS_IDENTITY)")
	flags.BoolVar(&env.JSON, "json", false, "print results as JSON")
	flags.BoolVarP(&env.quiet, "quiet", "q", false, "suppress progress and notices on standard error")
	flags.BoolVarP(&env.verbose, "verbose", "v", false, "show details that are otherwise left out")

	return env
}

// prepare gives all commands below root the same help, exit codes for wrong arguments, and advice
// after common errors. It is called once, after the last command was added.
func (env *Env) prepare(root *cobra.Command) {
	for _, c := range root.Commands() {
		usageArgs(c)
	}
	env.addAdvice(root)
	refuseUnknown(root)
	groupFlags(root)
}

func envOr(name, otherwise string) string {
	if v := os.Getenv(name); v != "" {
		return v
	}
	return otherwise
}

// defaultHome is the user's own directory for cerberus.
func defaultHome() string {
	dir, err := os.UserConfigDir()
	if err != nil {
		return "" // homeDir reports the error
	}
	return filepath.Join(dir, "cerberus")
}

// homeDir returns the directory of keys, pins and caches. It does not fall back to the working
// directory, because the user would get different keys after changing directory.
func (env *Env) homeDir() (string, error) {
	if env.Home == "" {
		return "", usage.Errorf("no directory for your keys: HOME is not set; use --home DIR or set " +
			"CERBERUS_HOME")
	}
	return env.Home, nil
}

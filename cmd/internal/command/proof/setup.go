package proof

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

const setupLong = `Attestations are proved under a setup. Anyone who knows a setup's secrets can
forge attestations, so the client accepts only setups that you have explicitly
trusted, identified by digest. It never trusts a setup because a node or a
bundle names it.

There are three kinds (see docs/operate/proving-setup.md):

  operator     made by "cerberus setup create". Trust it if you trust its
               creator and got the digest from them.
  ceremony     made by several parties with "cerberus ceremony". Trust it if you
               verified the ceremony, or got the digest from someone who did.
  development  made by "cerberus dev", for tests. It counts for the node that
               dev ran with the same --home. Otherwise, even if trusted, it is
               rejected without --allow-development-setup.`

const setupCreateLong = `Create generates an operator setup in DIR, in a few seconds and offline, and
trusts it on this client. Copy DIR to every node and start each with
--setup-dir. The files hold no secret.

The setup's secrets come from the operating system's random generator, are never
written to a file, and are discarded when this command exits. Clients cannot
check that, so they must trust you: with the secrets, you could forge any
attestation. Each client accepts that once with "cerberus setup trust DIGEST".
If clients should not have to trust you, see "cerberus ceremony --help".`

const setupShowLong = `Show prints the digest and kind of a verifying key, without trusting it.`

const setupTrustLong = `Trust pins a setup, given its verifying key in FILE or its digest. With a
digest, the key is fetched from the first node, bundle or directory that has it.`

// NewSetup returns "cerberus setup".
func NewSetup(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "setup", Short: "Create proving setups, and choose which to trust", Long: setupLong,
		Example: "  cerberus setup list\n" +
			"  cerberus setup trust setup/setup.vk",
	}
	c.AddCommand(newSetupCreate(env), newSetupList(env), newSetupShow(env), newSetupTrust(env),
		newSetupRemove(env))
	return c
}

func newSetupCreate(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "create DIR",
		Short:   "Generate a setup for clients that trust you",
		Long:    setupCreateLong,
		Example: "  cerberus setup create setup",
		Args:    cobra.ExactArgs(1),
		RunE: env.WithStore(func(ctx context.Context, conn *cli.Conn, args []string) error {
			s, err := setups.Create(ctx, conn.Client, args[0], conn.Progress.Steps)
			conn.Progress.Done()
			if err != nil {
				return err
			}
			return printCreatedSetup(env, s, args[0])
		}),
	}
}

func newSetupList(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the setups that you trust",
		Example: "  cerberus setup list",
		Args:    cobra.NoArgs,
		RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
			return listSetups(env, conn)
		}),
	}
}

func newSetupShow(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "show FILE",
		Short:   "Show a verifying key's digest and kind",
		Long:    setupShowLong,
		Example: "  cerberus setup show setup/setup.vk",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			s, err := setups.Inspect(args[0])
			if err != nil {
				return err
			}
			return printSetup(env, s)
		},
	}
}

func newSetupTrust(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:               "trust FILE | sha256:DIGEST",
		Short:             "Trust a setup",
		Long:              setupTrustLong,
		Example:           "  cerberus setup trust setup/setup.vk",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault),
		RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, args []string) error {
			s, err := setups.Trust(conn.Client, args[0])
			if err != nil {
				return err
			}

			if s.Kind == "" && env.Brief() {
				return env.Printf("trusted setup %s\nits key is fetched with the first proof\n", s.Digest)
			}
			return printSetup(env, s)
		}),
	}
}

func newSetupRemove(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:               "remove sha256:DIGEST",
		Short:             "Stop trusting a setup",
		Example:           "  cerberus setup remove sha256:9c1d…",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeSetups(env),
		RunE: func(c *cobra.Command, args []string) error {
			digest, err := abi.ParseDigest(args[0])
			if err != nil {
				return usage.Wrap(err)
			}

			return env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
				return conn.RemoveSetup(digest)
			})(c, nil)
		},
	}
}

func printCreatedSetup(env *cli.Env, s client.Setup, dir string) error {
	if env.JSON {
		return env.PrintJSON(s)
	}
	return env.Printf("wrote an operator setup to %s; this client trusts it\n"+
		"copy the directory to every node, and start each with --setup-dir\n"+
		"clients that trust you run: cerberus setup trust %s\n", dir, s.Digest)
}

func listSetups(env *cli.Env, conn *cli.Conn) error {
	list, err := conn.Setups()
	if err != nil {
		return err
	}
	if env.JSON {
		return env.PrintJSON(append([]client.Setup{}, list...))
	}

	t := cli.NewTable("setup", "kind", "size")
	for _, s := range list {
		t.Row(s.Digest, cmp.Or(s.Kind, "key not here yet"), s.Size)
	}

	return t.Print(env)
}

func printSetup(env *cli.Env, s client.Setup) error {
	if env.JSON {
		return env.PrintJSON(s)
	}
	if s.Kind == "" {
		return env.Printf("setup %s, its key is not here yet\n", s.Digest)
	}

	note := ""
	if s.Kind == string(opening.SetupOperator) {
		note = "; its creator could forge attestations"
	}
	return env.Printf("setup %s, kind %s, vectors of %d%s\n", s.Digest, s.Kind, s.Size, note)
}

// completeSetups offers the digests of the trusted setups to the shell.
func completeSetups(env *cli.Env) cobra.CompletionFunc {
	return func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		var digests []cobra.Completion
		for _, pin := range setups.Pins(env.Home) {
			digests = append(digests, display.Plain(pin))
		}
		return digests, cobra.ShellCompDirectiveNoFileComp
	}
}

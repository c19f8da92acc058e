package proof

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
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

func NewSetup(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "setup", Short: "Create proving setups, and choose which to trust", Long: setupLong,
		Example: "  cerberus setup list\n" +
			"  cerberus setup trust setup/setup.vk",
	}
	c.AddCommand(
		&cobra.Command{
			Use: "create DIR", Short: "Generate a setup for clients that trust you",
			Example: "  cerberus setup create setup",
			Long:    setupCreateLong, Args: cobra.ExactArgs(1),
			RunE: func(c *cobra.Command, args []string) error {
				return env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
					s, err := setups.Create(c.Context(), conn.Client, args[0], conn.Progress.Steps)
					conn.Progress.Done()
					if err != nil {
						return err
					}
					return printCreatedSetup(env, s, args[0])
				})(c, nil)
			},
		},
		&cobra.Command{
			Use: "list", Short: "List the setups that you trust", Args: cobra.NoArgs,
			Example: "  cerberus setup list",
			RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
				return listSetups(env, conn)
			}),
		},
		&cobra.Command{
			Use: "show FILE", Short: "Show a verifying key's digest and kind",
			Example: "  cerberus setup show setup/setup.vk",
			Long:    setupShowLong,
			Args:    cobra.ExactArgs(1),
			RunE:    func(_ *cobra.Command, args []string) error { return showSetup(env, args[0]) },
		},
		&cobra.Command{
			Use: "trust FILE | sha256:DIGEST", Short: "Trust a setup",
			Example: "  cerberus setup trust setup/setup.vk",
			Long:    setupTrustLong,
			Args:    cobra.ExactArgs(1), ValidArgsFunction: cobra.FixedCompletions(nil,
				cobra.ShellCompDirectiveDefault),
			RunE: env.WithStore(func(_ context.Context, conn *cli.Conn, args []string) error {
				return trustSetup(env, conn, args[0])
			}),
		},
		&cobra.Command{
			Use: "remove sha256:DIGEST", Short: "Stop trusting a setup",
			Example: "  cerberus setup remove sha256:9c1d…",
			Args:    cobra.ExactArgs(1),
			ValidArgsFunction: func(*cobra.Command, []string, string) (
				[]cobra.Completion, cobra.ShellCompDirective,
			) {
				return completeSetups(env)
			},
			RunE: func(c *cobra.Command, args []string) error {
				d, err := abi.ParseDigest(args[0])
				if err != nil {
					return usage.Wrap(err)
				}
				return env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
					return conn.RemoveSetup(d)
				})(c, nil)
			},
		},
	)
	return c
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

func showSetup(env *cli.Env, file string) error {
	key, err := userfile.Read(file, client.SetupBytesMax)
	if err != nil {
		return err
	}
	s, err := client.ReadSetup(key)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return printSetup(env, s)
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

// trustSetup takes a digest for a digest and anything else for a file.
func trustSetup(env *cli.Env, conn *cli.Conn, arg string) error {
	if strings.HasPrefix(arg, "sha256:") {
		d, err := abi.ParseDigest(arg)
		if err != nil {
			return usage.Wrap(err)
		}
		if err := conn.TrustSetupDigest(d); err != nil {
			return err
		}
		return printSetup(env, client.Setup{Digest: d})
	}

	key, err := userfile.Read(arg, client.SetupBytesMax)
	if err != nil {
		return err
	}

	s, err := conn.TrustSetup(key)
	if err != nil {
		return fmt.Errorf("%s: %w", arg, err)
	}
	return printSetup(env, s)
}

// completeSetups offers the digests of the trusted setups to the shell. It makes no store
// where there is none.
func completeSetups(env *cli.Env) ([]cobra.Completion, cobra.ShellCompDirective) {
	files, err := filepath.Glob(filepath.Join(env.Home, "setups", "*.pin"))
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	var out []cobra.Completion
	for _, f := range files {
		if text, err := os.ReadFile(f); err == nil {
			out = append(out, display.Plain(strings.TrimSpace(string(text))))
		}
	}

	return out, cobra.ShellCompDirectiveNoFileComp
}

package seal

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

const removeLong = `Remove takes a seal out of service and frees its name and number. Only its author
or an admin may remove it. Former members may keep the secret, and they keep
their counts in case it is published again.

With the --home that published the seal, the command first sets all quotas to 0
and names the members that have not confirmed this. Those members stop when they
receive the removal from the log. Seals are experimental.

A model stays on disk in that home, so that "cerberus seal prove" can certify its
scores. To delete it for good, pass --forget and its module's digest, which
"cerberus seal show --archive" prints.`

func newRemove(env *cli.Env) *cobra.Command {
	var forget bool
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove a seal from the cluster (authors, admins)",
		Long: removeLong, Args: cobra.ExactArgs(1),
		Example: "  cerberus seal remove watch\n  cerberus seal remove --forget sha256:4f…c2",
		RunE: func(c *cobra.Command, args []string) error {
			if forget {
				return env.WithStore(func(ctx context.Context, conn *cli.Conn, args []string) error {
					return forgetVersion(ctx, env, conn, args[0])
				})(c, args)
			}
			return withSealLock(env, func(ctx context.Context, conn *cli.Conn, args []string) error {
				return removeSeal(ctx, c, env, conn, args[0])
			})(c, args)
		},
	}
	env.AddWait(c)
	c.Flags().BoolVar(&forget, "forget", false,
		"take a digest, and delete that version from this home")
	return c
}

func removeSeal(
	ctx context.Context, c *cobra.Command, env *cli.Env, conn *cli.Conn, name string,
) error {
	removal, err := seller.Remove(ctx, conn.Client, name)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if removal.Withdrawal != nil {
		warnOfRemoval(c, env, removal)
	}
	return printRemovedSeal(env, name, removal.Unconfirmed)
}

// printRemovedSeal prints the removal, and the members that know of it only through the log.
func printRemovedSeal(env *cli.Env, name string, unconfirmed []abi.Address) error {
	if env.JSON {
		return env.PrintJSON(struct {
			Removed     string        `json:"removed"`
			Unconfirmed []abi.Address `json:"unconfirmed"`
		}{name, append([]abi.Address{}, unconfirmed...)})
	}

	text := "removed the seal " + name + "\n"
	if len(unconfirmed) > 0 {
		text += "  not confirmed by " + membersText(unconfirmed) + "; a member that does not receive " +
			"the log serves the seal until its last day\n"
	}
	return env.Printf("%s", text)
}

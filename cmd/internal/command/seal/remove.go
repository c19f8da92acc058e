package seal

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

const removeLong = `Remove takes a seal out of service and frees its name and number. Only its author
or an admin may remove it. Former members may keep the secret, and they keep
their counts in case it is published again.

With the --home that published the seal, the command first sets all quotas to 0
and names the members that have not confirmed this. Those members stop when they
receive the removal from the log. Seals are experimental.`

func newRemove(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove a seal from the cluster (authors, admins)",
		Long: removeLong, Example: "  cerberus seal remove watch", Args: cobra.ExactArgs(1),
		RunE: withSealLock(env, func(ctx context.Context, conn *cli.Conn, args []string) error {
			unconfirmed, err := conn.RemoveSeal(ctx, args[0])
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return printRemovedSeal(env, args[0], unconfirmed)
		}),
	}
	env.AddWait(c)
	return c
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

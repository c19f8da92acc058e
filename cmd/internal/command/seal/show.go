package seal

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

const showLong = `Show lists the cluster's seals, or describes one. A client sees the remainder of
its quota. The author sees all quotas, which members have confirmed the seal, and
how many questions they have counted. Seals are experimental.

With --archive, it needs no node, and lists the versions whose modules and secret
models this --home has kept since it published them.`

func newShow(env *cli.Env) *cobra.Command {
	var archive bool
	c := &cobra.Command{
		Use: "show [NAME]", Short: "List the seals, or describe one", Long: showLong,
		Example: "  cerberus seal show\n  cerberus seal show watch\n  cerberus seal show --archive",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if archive {
				return env.WithStore(func(_ context.Context, conn *cli.Conn, args []string) error {
					return listArchive(env, conn, args)
				})(c, args)
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
				return showSeals(ctx, env, conn, args)
			})(c, args)
		},
	}
	env.AddWait(c)
	c.Flags().BoolVar(&archive, "archive", false, "list the published versions that this home keeps")
	return c
}

func showSeals(ctx context.Context, env *cli.Env, conn *cli.Conn, args []string) error {
	if len(args) == 0 {
		return listSeals(ctx, env, conn)
	}

	status, err := publish.New(conn.Client).SealStatus(ctx, args[0])
	if err != nil {
		return err
	}
	return printSeal(ctx, env, conn, status)
}

func listSeals(ctx context.Context, env *cli.Env, conn *cli.Conn) error {
	seals, err := conn.Seals(ctx)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(append([]*client.Seal{}, seals...))
	}
	if len(seals) == 0 {
		return env.Printf("the cluster has no seals\n")
	}

	t := cli.NewTable("seal", "kind", "serial", "last day", "members", "price", "author")
	for _, s := range seals {
		t.Row(s.Name, s.Kind, s.Serial, s.LastDay.Format(time.DateOnly), len(s.Members),
			cmp.Or(s.Price, "free"), s.Author)
	}

	return t.Print(env)
}

package operate

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const auditLong = `Audit lists the administrative commands that changed the cluster: the signer,
the action, the time, the node that received the command and the caller's
network address. Every node has the same log.

The cluster retains the latest 4,096 commands from admins, and as many from
authors and nodes. Commands are numbered consecutively. To archive all of them,
run audit periodically with --after set to the highest number that you have.`

func newClusterAudit(env *cli.Env) *cobra.Command {
	var (
		after uint64
		table bool
	)

	c := &cobra.Command{
		Use: "audit", Short: "Show the audit log of administrative commands (admins)",
		Example: "  cerberus cluster audit --after 1200 --json",
		Long:    auditLong, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if table && env.JSON {
				return usage.Errorf("--csv and --json cannot be combined")
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				rows, err := cluster.ReadAudit(ctx, conn.Client, after)
				if err != nil {
					return err
				}

				conn.Progress.Done()
				if err := printAudit(env, rows, table); err != nil {
					return err
				}
				if len(rows) > 0 && rows[0].Number > after+1 && !env.Quiet {
					fmt.Fprintf(env.Err, "commands %d to %d have been pruned from the audit log\n",
						after+1, rows[0].Number-1)
				}
				return nil
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().Uint64Var(&after, "after", 0, "list only commands numbered above this")
	c.Flags().BoolVar(&table, "csv", false, "print CSV")
	return c
}

func printAudit(env *cli.Env, rows []cluster.AuditRecord, table bool) error {
	switch {
	case env.JSON:
		return env.PrintJSON(rows)
	case table:
		return cluster.WriteAuditCSV(env.Out, rows)
	}

	t := cli.NewTable("number", "time", "signer", "action", "details", "from")
	for _, r := range rows {
		t.Row(r.Number, r.Time, r.Signer, r.Action, r.DetailsText, r.Remote)
	}

	return t.Print(env)
}

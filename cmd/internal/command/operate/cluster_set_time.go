package operate

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const setTimeLong = `Set-time repairs a cluster whose log time is ahead of the true time, and which
therefore refuses signed writes as expired. Correct the nodes' clocks first;
this machine's clock has to agree with them.

The command saves a backup and moves log time back, together with the deadlines
and expiries that the wrong time produced. It needs cluster level 5 and raises
the level if necessary, so install this release on all nodes first.

In a cluster with units, payments and admin commands pause for six minutes
afterwards, so that none that was signed earlier can be applied twice.`

func newClusterSetTime(env *cli.Env) *cobra.Command {
	var (
		file    string
		without bool
	)

	c := &cobra.Command{
		Use: "set-time", Short: "Move a log time that is ahead back to now (admins)",
		Example: "  cerberus cluster set-time",
		Long:    setTimeLong, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if file != "" && without {
				return usage.Errorf("--backup cannot be combined with --no-backup")
			}
			if !without {
				file = cmp.Or(file, "before-set-time-"+time.Now().UTC().Format("20060102-150405")+".backup")
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				v, err := cluster.RepairTime(ctx, conn.Client, cluster.TimeOptions{
					BackupFile: file, AcceptNew: env.AcceptNew, Now: time.Now,
				})
				if err != nil {
					return err
				}
				conn.Progress.Done()
				return printSetTime(env, v)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().StringVar(&file, "backup", "", "backup file (default: before-set-time-TIME.backup)")
	c.Flags().BoolVar(&without, "no-backup", false, "skip the backup")
	return c
}

func printSetTime(env *cli.Env, v *cluster.TimeRepair) error {
	if env.JSON {
		return env.PrintJSON(v)
	}
	if !v.Changed {
		return env.Printf("log time is %s, which is not ahead; nothing was changed\n", v.LogTime)
	}

	text := fmt.Sprintf("log time was %s and is %s now\n", v.Before, v.LogTime)
	if v.Backup != "" {
		text += "the backup from before is " + v.Backup + "\n"
	}
	if v.RaisedTo > 0 {
		text += fmt.Sprintf("the cluster has level %d now\n", v.RaisedTo)
	}
	if v.RefusedUntil != "" {
		text += "to prevent replay, calls that expire by " + v.RefusedUntil + " are refused\n"
	}

	text += "if the cluster has units, payments and admin commands resume in six minutes\n"
	return env.Printf("%s", text)
}

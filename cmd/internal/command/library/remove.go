package library

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

const removeLong = `Remove withdraws all versions of a library and frees its name. Only the
library's author or an admin may remove it. Clients keep any texts that they
have already read.`

func newRemove(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove a library from the cluster (authors, admins)",
		Example: "  cerberus library remove handbook",
		Long:    removeLong, Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			return admin.New(conn.Client).RemoveLibrary(ctx, args[0])
		}),
	}
	env.AddWait(c)
	return c
}

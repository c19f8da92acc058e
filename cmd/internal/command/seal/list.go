package seal

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

// NewList returns the hidden command that keeps "list build" working as "seal build".
func NewList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "list",
		Hidden:  true,
		Short:   "Build sealed lists from tables (experimental)",
		Example: "  cerberus list build watch.csv --key name=name --value reason",
	}
	c.AddCommand(newBuild(env))
	return c
}

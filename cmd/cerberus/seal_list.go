package main

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

// newList returns the hidden command that keeps "list build" working as "seal build".
func newList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "list",
		Hidden:  true,
		Short:   "Build sealed lists from tables (experimental)",
		Example: "  cerberus list build watch.csv --key name=name --value reason",
	}
	c.AddCommand(newListBuild(env))
	return c
}

package main

import "github.com/spf13/cobra"

const listLong = `A sealed list, such as a watch list or leaked passwords, answers whether it has
a key. Clients cannot read the list, and nodes do not see the question. Build
one, publish it with "cerberus seal publish", and ask it with
"cerberus ask NAME KEY". For details, see docs/SEALED.md.

Sealed lists are experimental: no outside cryptographer has reviewed them.`

func newList(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:     "list",
		Short:   "Build sealed lists from tables (experimental)",
		Long:    listLong,
		Example: "  cerberus list build watch.csv --key name=name --value reason",
	}
	c.AddCommand(newListBuild(g))
	return c
}

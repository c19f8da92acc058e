package library

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

const libraryLong = `A library is a collection of texts that clients search without revealing the
question or the results to the nodes. Build one, publish it, and search it with
"cerberus ask NAME QUESTION". For details, see docs/other-uses/search.md.`

// New returns the command "cerberus library".
func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "library",
		Short: "Build and publish text collections for private search",
		Example: "  cerberus library build handbook/\n" +
			"  cerberus library publish handbook.library\n" +
			"  cerberus ask handbook \"who approves travel?\"",
		Long: libraryLong,
	}
	c.AddCommand(newBuild(env), newPublish(env), newList(env), newRemove(env))
	return c
}

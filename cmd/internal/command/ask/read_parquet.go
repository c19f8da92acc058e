package ask

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/table/parquet"
)

// NewReadParquet returns the hidden "cerberus read-parquet", the child process that reads the
// Parquet file on its standard input.
func NewReadParquet(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: input.ParquetCommand, Hidden: true, DisableFlagParsing: true,
		Run: func(_ *cobra.Command, args []string) {
			if err := parquet.Child(os.Stdin, args, env.Out); err != nil {
				fmt.Fprintln(env.Err, err)
				os.Exit(gateway.KindUsage.ExitCode())
			}
		},
	}
}

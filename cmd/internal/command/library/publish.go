package library

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const publishLong = `Publish uploads a library file and makes it the current version of that library.
The node first checks that the file is consistent. Publishing requires the
author role.

Parts that the cluster already has are not uploaded again, so rerun the command
to resume an interrupted upload or to publish changed texts. The previous
version is still served for seven days.

Anyone who may search a library can read all of it.`

func newPublish(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "publish FILE",
		Short:   "Publish a library to the cluster (authors)",
		Long:    publishLong,
		Example: "  cerberus library publish handbook.library",
		Args:    cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) (err error) {
			f, err := os.Open(args[0])
			if err != nil {
				return usage.Errorf("open library: %w", err)
			}
			defer func() { err = errors.Join(err, f.Close()) }()

			info, err := f.Stat()
			if err != nil {
				return fmt.Errorf("open library: %w", err)
			}

			if info.IsDir() {
				return usage.Errorf("%s is a directory: pass the .library file that "+
					"`cerberus library build` writes", args[0])
			}

			record, err := conn.PublishLibrary(ctx, f, info.Size())
			if err != nil {
				return publishAdvice(err)
			}

			conn.Progress.Done()
			row := newLibraryRow(record)
			if env.JSON {
				return env.PrintJSON(row)
			}

			return env.Printf("%s  serial %d can be asked: cerberus ask %q \"…\"\n",
				display.Plain(row.Name), row.Serial, row.Name)
		}),
	}
	env.AddWait(c)
	return c
}

// publishAdvice names the flag of "library build" that resolves a node's refusal.
func publishAdvice(err error) error {
	var refused *client.RPCError
	if !errors.As(err, &refused) {
		return err
	}

	advised := *refused
	switch refused.Reason {
	case "name_taken":
		advised.Message = "a Brain already has the library's name"
		advised.Fix = "Rebuild the library with another --name"
	case "serial_used":
		advised.Fix = "Rebuild the library with a --serial above the newest one"
	default:
		return err
	}

	return &advised
}

package library

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const libraryPublishLong = `Publish uploads a library file and makes it the current version of that library.
The node first checks that the file is consistent. Publishing requires the
author role.

Parts that the cluster already has are not uploaded again, so rerun the command
to resume an interrupted upload or to publish changed texts. The previous
version is still served for seven days.

Anyone who may search a library can read all of it.`

func newLibraryPublish(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "publish FILE",
		Short:   "Publish a library to the cluster (authors)",
		Long:    libraryPublishLong,
		Example: "  cerberus library publish handbook.library",
		Args:    cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) (err error) {
			f, err := os.Open(args[0])
			if err != nil {
				return usage.Wrap(fmt.Errorf("open library: %w", err))
			}
			defer func() { err = errors.Join(err, f.Close()) }()

			info, err := f.Stat()
			if err != nil {
				return fmt.Errorf("open library: %w", err)
			}

			if info.IsDir() {
				return usage.Wrap(fmt.Errorf("%s is a directory: pass the .library file that "+
					"`cerberus library build` writes", args[0]))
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

			return env.Printf("%s  serial %d can be asked: cerberus ask %q \"…\"\n", display.Plain(row.Name),
				row.Serial, row.Name)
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

// libraryRow is a library in the listing.
type libraryRow struct {
	Name      string `json:"name"`
	Serial    uint64 `json:"serial"`
	Published string `json:"published"`
	Bytes     int64  `json:"bytes"`
	Author    string `json:"author"`
	Digest    string `json:"digest"`
}

func newLibraryRow(l *cerberusv1.LibraryRecord) libraryRow {
	return libraryRow{
		Name: l.GetName(), Serial: l.GetSerial(), Bytes: l.GetBytes(),
		Published: time.UnixMilli(l.GetPublishedMs()).UTC().Format(time.RFC3339),
		Author:    "0x" + hex.EncodeToString(l.GetAuthor()), Digest: display.Digest(l.GetHeaderDigest()),
	}
}

func newLibraryList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: "List the published libraries", Args: cobra.NoArgs,
		Example: "  cerberus library list",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			list, err := conn.Libraries(ctx)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			rows := make([]libraryRow, 0, len(list))
			for _, l := range list {
				rows = append(rows, newLibraryRow(l))
			}

			if env.JSON {
				return env.PrintJSON(rows)
			}

			t := cli.NewTable("library", "serial", "published", "size", "author")
			for _, r := range rows {
				t.Row(r.Name, r.Serial, r.Published, display.Megabytes(r.Bytes), r.Author)
			}

			return t.Print(env)
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	return c
}

const libraryRemoveLong = `Remove withdraws all versions of a library and frees its name. Only the
library's author or an admin may remove it. Clients keep any texts that they
have already read.`

func newLibraryRemove(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove a library from the cluster (authors, admins)",
		Example: "  cerberus library remove handbook",
		Long:    libraryRemoveLong, Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			return conn.RemoveLibrary(ctx, args[0])
		}),
	}
	env.AddWait(c)
	return c
}

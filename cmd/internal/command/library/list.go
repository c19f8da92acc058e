package library

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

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

func newList(env *cli.Env) *cobra.Command {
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

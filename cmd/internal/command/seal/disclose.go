package seal

import (
	"bytes"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const discloseLong = `Disclose records in your --home that the vendor of a sealed Brain knows the rows
of a table, for example after a dispute. "cerberus ask --controls" then never
uses them, because a member could recognise them. No row is sent.`

func newDisclose(env *cli.Env) *cobra.Command {
	var f cli.RowFlags
	c := &cobra.Command{
		Use: "disclose NAME FILE", Short: "Exclude rows that a vendor knows from your controls (clients)",
		Long: discloseLong, Args: cobra.ExactArgs(2),
		Example: "  cerberus seal disclose risk disputed.csv",
	}

	c.RunE = env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
		data, err := input.LoadFile(ctx, args[1])
		if err != nil {
			return err
		}

		brain, err := conn.Open(ctx, args[0], client.OpenOptions{AcceptNew: env.AcceptNew})
		conn.Progress.Done()
		if err != nil {
			return err
		}

		table, err := brain.ReadRows(bytes.NewReader(data), f.RowOptions)
		if err != nil {
			return err
		}

		var requests [][]byte
		for _, row := range table.List {
			requests = append(requests, row.Request)
			if row.Err != nil {
				return usage.Wrap(row.Err)
			}
		}

		if err := errors.Join(env.NoticeTable(table), conn.Disclose(requests)); err != nil {
			return err
		}

		if env.JSON {
			return env.PrintJSON(map[string]int{"rows": len(requests)})
		}
		return env.Printf("%s will never serve as controls\n", display.Counted(len(requests), "row"))
	})

	env.AddWait(c)
	f.AddReading(c)
	return c
}

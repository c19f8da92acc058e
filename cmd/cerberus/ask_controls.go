package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// readControls returns the files of --controls, or nil without that flag.
func readControls(ctx context.Context, files []string) (c *gateway.Controls, err error) {
	if files == nil {
		return nil, nil //nolint:nilnil // The table has no controls.
	} else if len(files) != 2 {
		return nil, usage.Errorf("--controls takes known rows and their result, such as known.csv,scores.csv")
	}
	c = new(gateway.Controls)
	if c.Data, err = input.LoadFile(ctx, files[0]); err == nil {
		c.Scores, err = input.LoadFile(ctx, files[1])
	}
	if err != nil {
		return nil, fmt.Errorf("--controls: %w", err)
	}
	return c, nil
}

const sealDiscloseLong = `Disclose records in your --home that the vendor of a sealed Brain knows the rows
of a table, for example after a dispute. "cerberus ask --controls" then never
uses them, because a member could recognise them. No row is sent.`

func newSealDisclose(g *globals) *cobra.Command {
	var f rowFlags
	c := &cobra.Command{
		Use: "disclose NAME FILE", Short: "Exclude rows that a vendor knows from your controls (clients)",
		Long: sealDiscloseLong, Args: cobra.ExactArgs(2),
		Example: "  cerberus seal disclose risk disputed.csv",
	}
	c.RunE = g.withClient(func(ctx context.Context, o *opened, args []string) error {
		data, err := input.LoadFile(ctx, args[1])
		if err != nil {
			return err
		}
		brain, err := o.Open(ctx, args[0], client.OpenOptions{AcceptNew: g.accept})
		if o.progress.done(); err != nil {
			return err
		}
		table, err := brain.ReadRows(bytes.NewReader(data), f.RowOptions)
		if err != nil {
			return err
		}
		var requests [][]byte
		for _, row := range table.List {
			if requests = append(requests, row.Request); row.Err != nil {
				return usage.Wrap(row.Err)
			}
		}
		if err := errors.Join(g.noticeTable(table), o.Disclose(requests)); err != nil {
			return err
		} else if g.json {
			return g.printJSON(map[string]int{"rows": len(requests)})
		}
		return g.printf("%s will never serve as controls\n", display.Counted(len(requests), "row"))
	})
	g.addWait(c)
	f.addReading(c)
	return c
}

package tasks

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

const placementLong = `Placement asks every node that may have stored a task's data whether and when it
did, and verifies the nodes' signatures. With -o it also saves the report, which
"cerberus verify" can check offline.

Regions are declared by node operators and are not verified. You also trust the
node that you ask to list all the nodes involved.`

func newPlacement(env *cli.Env) *cobra.Command {
	var out string
	c := &cobra.Command{
		Use: "placement TASK", Short: "Show which nodes stored a task's data, signed by each node",
		Example: "  cerberus tasks placement 3fa9c1d2",
		Long:    placementLong, Args: cobra.ExactArgs(1), ValidArgsFunction: env.CompleteTasks,
		RunE: env.WithTask(func(ctx context.Context, conn *cli.Conn, id abi.TaskID) error {
			p, err := conn.Placement(ctx, id)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			if out != "" {
				data, err := p.Encode()
				if err != nil {
					return err
				}
				if err := userfile.Create(out, data, 0o644); err != nil {
					return err
				}
			}

			return printPlacement(env, p, "no node was named")
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	c.Flags().StringVarP(&out, "out", "o", "", "also write the report to this new file")
	return c
}

// PlacementVerifier checks a report from "cerberus tasks placement".
func PlacementVerifier() cli.Verifier {
	return cli.Verifier{
		Accepts: func(e cli.Evidence) bool { return client.IsPlacement(e.Data) },
		Verify: func(env *cli.Env, e cli.Evidence) error {
			return verifyPlacement(env, e.Name, e.Data)
		},
	}
}

// verifyPlacement checks a report that was written to a file, and shows it.
func verifyPlacement(env *cli.Env, name string, data []byte) error {
	p, err := client.ParsePlacement(data)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if env.JSON {
		return env.PrintJSON(p)
	}

	err = env.Printf("every word is signed by its node, for cluster %s\n", display.Plain(p.Cluster))
	if err != nil {
		return err
	}
	return printPlacement(env, p, "no node was named")
}

// printPlacement prints where blobs are or were; none is the word for a blob about which no node
// was asked.
func printPlacement(env *cli.Env, p *client.Placement, none string) error {
	if env.JSON {
		return env.PrintJSON(p)
	}

	t := cli.NewTable("blob", "node", "region (declared)", "state", "had it")
	for _, b := range p.Blobs {
		if len(b.Holdings) == 0 {
			t.Row(b.Name, "-", "-", none, "-")
		}
		for _, h := range b.Holdings {
			region := h.Region
			if region == "" {
				region = "undeclared"
			}
			if h.State == client.HoldingUnknown {
				region = "-"
			}
			t.Row(b.Name, h.Node, region, h.State, staysText(h))
		}
	}

	if err := t.Print(env); err != nil {
		return err
	}

	for _, node := range p.Silent() {
		err := env.Printf("no word from %s: what it had may still be there\n", node)
		if err != nil {
			return err
		}
	}

	return nil
}

// staysText tells when and why a node had a blob.
func staysText(h client.Holding) string {
	if h.State == client.HoldingUnknown {
		return h.Missing
	}

	var parts []string
	if h.Omitted > 0 {
		parts = append(parts, fmt.Sprintf("%d earlier times", h.Omitted))
	}

	at := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
	for _, s := range h.Stays {
		text := fmt.Sprintf("%s (%s) to ", at(s.CameMS), s.CameWhy)
		if s.WentWhy == "" {
			text += "now"
		} else {
			text += fmt.Sprintf("%s (%s)", at(s.WentMS), s.WentWhy)
		}
		parts = append(parts, text)
	}

	if len(parts) == 0 {
		return "never"
	}
	return strings.Join(parts, ", ")
}

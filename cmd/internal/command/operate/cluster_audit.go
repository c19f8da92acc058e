package operate

import (
	"context"
	"encoding/csv"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const auditLong = `Audit lists the administrative commands that changed the cluster: the signer,
the action, the time, the node that received the command and the caller's
network address. Every node has the same log.

The cluster retains the latest 4,096 commands from admins, and as many from
authors and nodes. Commands are numbered consecutively. To archive all of them,
run audit periodically with --after set to the highest number that you have.`

func newClusterAudit(env *cli.Env) *cobra.Command {
	var (
		after uint64
		table bool
	)

	c := &cobra.Command{
		Use: "audit", Short: "Show the audit log of administrative commands (admins)",
		Example: "  cerberus cluster audit --after 1200 --json",
		Long:    auditLong, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if table && env.JSON {
				return usage.Errorf("--csv and --json cannot be combined")
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				list, _, err := conn.AuditRecords(ctx, after)
				if err != nil {
					return err
				}

				conn.Progress.Done()
				rows := make([]auditRow, 0, len(list))
				for _, r := range list {
					rows = append(rows, newAuditRow(r))
				}

				if err := printAudit(env, rows, table); err != nil {
					return err
				}
				if len(rows) > 0 && rows[0].Number > after+1 && !env.Quiet {
					fmt.Fprintf(env.Err, "commands %d to %d have been pruned from the audit log\n", after+1,
						rows[0].Number-1)
				}
				return nil
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().Uint64Var(&after, "after", 0, "list only commands numbered above this")
	c.Flags().BoolVar(&table, "csv", false, "print CSV")
	return c
}

// auditRow is one administrative command.
type auditRow struct {
	Number uint64 `json:"number"`
	Time   string `json:"time"`
	// Signer is who did it.
	Signer  string            `json:"signer"`
	Action  string            `json:"action"`
	Details map[string]string `json:"details"`
	// Node took the call, Remote is the caller's address as it saw it; both may be empty.
	Node   string `json:"node"`
	Remote string `json:"remote"`
	// words are the details in order.
	words []string
}

func newAuditRow(r *cerberusv1.AuditRecord) auditRow {
	row := auditRow{
		Number: r.GetNumber(), Time: time.UnixMilli(r.GetTimeMs()).UTC().Format(time.RFC3339),
		Signer: "0x" + hex.EncodeToString(r.GetSigner()), Action: r.GetAction(),
		Details: make(map[string]string), Remote: r.GetRemote(),
	}

	if len(r.GetNode()) > 0 {
		row.Node = "0x" + hex.EncodeToString(r.GetNode())
	}

	for _, d := range r.GetDetails() {
		row.Details[d.GetName()] = d.GetValue()
		row.words = append(row.words, d.GetName()+"="+d.GetValue())
	}

	return row
}

func printAudit(env *cli.Env, rows []auditRow, table bool) error {
	switch {
	case env.JSON:
		return env.PrintJSON(rows)
	case table:
		return printAuditCSV(env, rows)
	}

	t := cli.NewTable("number", "time", "signer", "action", "details", "from")
	for _, r := range rows {
		t.Row(r.Number, r.Time, r.Signer, r.Action, strings.Join(r.words, " "), r.Remote)
	}

	return t.Print(env)
}

func printAuditCSV(env *cli.Env, rows []auditRow) error {
	w := csv.NewWriter(env.Out)
	lines := [][]string{{"number", "time", "signer", "action", "details", "node", "remote"}}
	for _, r := range rows {
		lines = append(lines, []string{
			strconv.FormatUint(r.Number, 10), r.Time, r.Signer, r.Action, strings.Join(r.words, " "),
			r.Node, r.Remote,
		})
	}

	for _, line := range lines {
		for i := range line {
			line[i] = cell(line[i])
		}
	}

	if err := w.WriteAll(lines); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// cell makes a text that somebody else wrote a text for spreadsheets, too: they take one that
// begins with these characters for a formula and run it.
func cell(s string) string {
	s = display.Plain(s)
	if s != "" && strings.ContainsRune("=+-@", rune(s[0])) {
		return "'" + s
	}
	return s
}

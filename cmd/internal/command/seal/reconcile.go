package seal

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
)

const reconcileLong = `Reconcile compares, for each buyer, the rows that the members have counted with
the rows on all invoices, and the balance with the price of the unused quota. It
covers all versions of the seal, and other names that share their counts.

It changes nothing, and prints the commands that repair a balance or a role. Rows
are invoiced when their session ends, which can take ten minutes or more. You
must be the seal's author and an admin of the cluster.`

func newReconcile(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "reconcile NAME", Short: "Compare each buyer's counts, invoices and balance (vendors)",
		Long: reconcileLong, Example: "  cerberus seal reconcile risk", Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			r, err := seller.Reconcile(ctx, conn.Client, args[0])
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return printReconciliation(env, r)
		}),
	}
	env.AddWait(c)
	return c
}

func printReconciliation(env *cli.Env, r *seller.Reconciliation) error {
	if env.JSON {
		return env.PrintJSON(r)
	}

	t := cli.NewTable("buyer", "quota", "counted", "invoiced", "refunded", "difference", "unused",
		"needed", "balance")
	notes := []string{"this covers all versions of " + strings.Join(r.Seals, ", ")}
	for _, reason := range r.Incomplete {
		notes = append(notes, "incomplete: "+display.Plain(reason))
	}

	for _, b := range r.Buyers {
		t.Row(b.Client, b.Quota, b.Counted, b.Invoiced, b.Refunded, b.Difference, b.Unused, b.Needed,
			b.Balance)
		notes = append(notes, buyerNotes(b)...)
	}

	return cmp.Or(t.Print(env), env.Printf("%s\n", strings.Join(notes, "\n")))
}

// buyerNotes explains the differences in the row of a buyer, and how to repair them.
func buyerNotes(b *billing.Buyer) (notes []string) {
	if b.Unchecked > 0 {
		notes = append(notes, fmt.Sprintf("absent or former members have booked %s for %s, which the "+
			"difference treats as counted", display.Counted(int(b.Unchecked), "row"), b.Client))
	}

	if b.Difference > 0 {
		notes = append(notes, fmt.Sprintf("%s has %s without a paid receipt; invoice them yourself, "+
			"unless they were free or asked in the last minutes", b.Client,
			display.Counted(int(b.Difference), "row")))
	} else if b.Difference < 0 {
		notes = append(notes, b.Client+" has paid for rows that are not in the counts; "+
			"docs/reference/selling.md lists the causes")
	}

	if len(b.Repairs) > 0 && b.Difference > 0 {
		notes = append(notes, "take no units back while "+b.Client+" is scoring: its open sessions "+
			"will still be booked, so it would pay twice")
	}
	if len(b.Repairs) > 0 {
		notes = append(notes, "to match the role and balance of "+b.Client+" to its quota:\n  "+
			strings.Join(b.Repairs, "\n  "))
	}
	return notes
}

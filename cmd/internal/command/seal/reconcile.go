package seal

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const sealReconcileLong = `Reconcile compares, for each buyer, the rows that the members have counted with
the rows on all invoices, and the balance with the price of the unused quota. It
covers all versions of the seal, and other names that share their counts.

It changes nothing, and prints the commands that repair a balance or a role. Rows
are invoiced when their session ends, which can take ten minutes or more. You
must be the seal's author and an admin of the cluster.`

// A reconciliation is the result of "seal reconcile".
type reconciliation struct {
	// Seals names the current seals that it covers, beginning with the requested one.
	Seals      []string         `json:"seals"`
	Incomplete []string         `json:"incomplete"`
	Buyers     []*billing.Buyer `json:"buyers"`
}

func newSealReconcile(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "reconcile NAME", Short: "Compare each buyer's counts, invoices and balance (vendors)",
		Long: sealReconcileLong, Example: "  cerberus seal reconcile risk", Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			r := new(reconciliation)
			if err := r.run(ctx, conn, args[0]); err != nil {
				return err
			}
			conn.Progress.Done()
			return printReconciliation(env, r)
		}),
	}
	env.AddWait(c)
	return c
}

func (r *reconciliation) run(ctx context.Context, conn *cli.Conn, name string) error {
	s, err := conn.SealStatus(ctx, name)
	if err != nil {
		return err
	}
	roles, admin, err := seller.AdminRoles(ctx, conn.Client)
	if !admin || s.Author != conn.Address() {
		return cmp.Or(err, fmt.Errorf("%w: only its author can reconcile %s, and only as an admin; "+
			"check --home", client.ErrRefused, s.Name))
	}
	books := billing.NewReconciliation(s.Author)
	if err := r.addReports(ctx, conn, books, s.Seal); err != nil {
		return err
	}
	r.Buyers, err = books.Buyers(ctx, conn.BookedReceipts)
	if err != nil {
		return err
	}
	for _, move := range s.Moving {
		books.Incomplete = append(books.Incomplete, fmt.Sprintf(
			"a move has not finished; repeat `cerberus seal move %s %s`", move.From, move.To))
	}
	r.Incomplete = books.Incomplete

	price, _ := typed.ParseAmount(s.Price) // A free seal has none.
	for _, b := range r.Buyers {
		account, err := abi.ParseAddress(b.Client)
		if err != nil {
			continue // the pool
		}

		purse, err := conn.Account(ctx, account)
		balance, invalid := billing.QuantityOf(purse.GetFree()).Units()
		if err := cmp.Or(err, invalid); err != nil {
			return err
		}

		books.Advise(b, price, balance, roles.GetOpenToClients() ||
			seller.HasRole(roles, account, cerberusv1.Role_ROLE_CLIENT) ||
			seller.HasRole(roles, account, cerberusv1.Role_ROLE_ADMIN))
	}
	return nil
}

// addReports asks the members of a seal and of its kept versions, and then those of each seal that
// a report covers, since it may have other members.
func (r *reconciliation) addReports(
	ctx context.Context, conn *cli.Conn, books *billing.Reconciliation, s *client.Seal,
) error {
	kept, err := conn.KeptSeals(ctx, s.Name)
	if err != nil {
		return err
	}

	add := func(s *client.Seal, quotas bool) {
		r.Seals = append(r.Seals, s.Name)
		for _, usage := range conn.SealUsage(ctx, s) {
			usage.Quotas = grantedQuotas(usage.Quotas, usage.Totals)
			books.Add(s, usage, quotas)
		}
	}

	add(s, true)
	for _, s := range slices.Concat(kept.Covered, kept.Ending) {
		add(s, true)
	}

	seals, err := conn.Seals(ctx)
	next := func(s *client.Seal) bool { return books.Covers(s) && !slices.Contains(r.Seals, s.Name) }
	for i := slices.IndexFunc(seals, next); i >= 0; i = slices.IndexFunc(seals, next) {
		add(seals[i], false)
	}

	return err
}

func printReconciliation(env *cli.Env, r *reconciliation) error {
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
	}

	return cmp.Or(t.Print(env), env.Printf("%s\n", strings.Join(notes, "\n")))
}

package seller

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A Reconciliation compares each buyer's counts, invoices and balance.
type Reconciliation struct {
	// Seals names the current seals that it covers, beginning with the requested one.
	Seals []string `json:"seals"`
	// Incomplete lists the reasons for which counts or receipts are missing.
	Incomplete []string         `json:"incomplete"`
	Buyers     []*billing.Buyer `json:"buyers"`
}

// Reconcile gathers the members' counts and the receipts for all versions of a seal. The user must
// be its author and an admin.
func Reconcile(ctx context.Context, c *client.Client, name string) (*Reconciliation, error) {
	s, err := publish.New(c).SealStatus(ctx, name)
	if err != nil {
		return nil, err
	}

	roles, isAdmin, err := AdminRoles(ctx, c)
	if err != nil {
		return nil, err
	}
	if !isAdmin || s.Author != c.Address() {
		return nil, fmt.Errorf("%w: only its author can reconcile %s, and only as an admin; check --home",
			client.ErrRefused, s.Name)
	}

	books := billing.NewReconciliation(s.Author)
	covered, err := addReports(ctx, c, books, s.Seal)
	if err != nil {
		return nil, err
	}

	buyers, err := books.Buyers(ctx, admin.New(c).BookedReceipts)
	if err != nil {
		return nil, err
	}

	for _, move := range s.Moving {
		books.Incomplete = append(books.Incomplete, fmt.Sprintf(
			"a move has not finished; repeat `cerberus seal move %s %s`", move.From, move.To))
	}

	price, _ := typed.ParseAmount(s.Price) // A free seal has none.
	for _, b := range buyers {
		account, err := abi.ParseAddress(b.Client)
		if err != nil {
			continue // The pool has no account.
		}

		balance, err := freeUnits(ctx, c, account)
		if err != nil {
			return nil, err
		}
		books.Advise(b, price, balance, mayAsk(roles, account))
	}

	return &Reconciliation{Seals: covered, Incomplete: books.Incomplete, Buyers: buyers}, nil
}

// addReports asks the members of a seal and of its kept versions, and then those of each seal that
// a report covers, since it may have other members. It returns the names of all these seals.
func addReports(
	ctx context.Context, c *client.Client, books *billing.Reconciliation, s *client.Seal,
) (covered []string, _ error) {
	kept, err := publish.New(c).KeptSeals(ctx, s.Name)
	if err != nil {
		return nil, err
	}

	add := func(s *client.Seal, quotas bool) {
		covered = append(covered, s.Name)
		for _, report := range publish.New(c).SealUsage(ctx, s) {
			report.Quotas = grantedQuotas(report.Quotas, report.Totals)
			books.Add(s, report, quotas)
		}
	}

	add(s, true)
	for _, version := range slices.Concat(kept.Covered, kept.Ending) {
		add(version, true)
	}

	seals, err := c.Seals(ctx)
	if err != nil {
		return nil, err
	}

	missing := func(s *client.Seal) bool {
		return books.Covers(s) && !slices.Contains(covered, s.Name)
	}
	for i := slices.IndexFunc(seals, missing); i >= 0; i = slices.IndexFunc(seals, missing) {
		add(seals[i], false)
	}
	return covered, nil
}

func freeUnits(ctx context.Context, c *client.Client, account abi.Address) (typed.Amount, error) {
	purse, err := c.Account(ctx, account)
	if err != nil {
		return 0, err
	}
	return billing.QuantityOf(purse.GetFree()).Units()
}

package account

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const correctLong = `Correct reverses the payment for an answer, or an issue of units. The command
shows the amounts and asks for confirmation. A receipt can be corrected once.

For an answer, the payer gets back the shares of the miner, of a bonded
validator and of the Brain's owner; other validators and the fund keep theirs.
Use it when an answer turns out to be wrong although validators accepted it. It
works only while the units are held: until the end of the next day (UTC). The
pay for a contribution to a study is reversed in the same way.

An issue can be reversed at any time, as far as its recipient has free units.
They cease to exist, or, with --to-fund, go to the fund.`

// correctFlags are the flags of correct.
type correctFlags struct {
	note, amount string
	yes, toFund  bool
}

// plannedCorrection is a correction with its description for the admin.
type plannedCorrection struct {
	req *cerberusv1.CorrectUnitsRequest
	// question is shown before the correction is made, and result afterwards.
	question, result string
}

func newCorrect(env *cli.Env) *cobra.Command {
	var f correctFlags
	c := &cobra.Command{
		Use: "correct RECEIPT", Short: "Refund a wrong answer, or reverse an issue of units (admins)",
		Long:    correctLong,
		Args:    cobra.ExactArgs(1),
		Example: "  cerberus account correct 1234 --note \"the answer was wrong: see ticket 7\"",
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		number, err := strconv.ParseUint(args[0], 10, 64)
		if err != nil {
			return usage.Errorf("invalid receipt number %.80q; `cerberus account statement` lists receipts",
				args[0])
		}
		if f.note == "" {
			return usage.Errorf("--note is required: give the reason, which is recorded in the new receipt")
		}
		if err := checkNote(f.note); err != nil {
			return err
		}

		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			plan, err := f.plan(ctx, conn, number)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			if !f.yes {
				if err := env.Confirm(plan.question); err != nil {
					return err
				}
			}

			made, err := admin.New(conn.Client).CorrectUnits(ctx, plan.req)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			return env.PrintReceiptLine(made, "%s", plan.result)
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().StringVar(&f.note, "note", "", "reason, recorded in the new receipt (required)")
	c.Flags().StringVar(&f.amount, "amount", "", "reverse at most this many `units` of an issue")
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask for confirmation")
	c.Flags().BoolVar(&f.toFund, "to-fund", false, "return the units of an issue to the fund")
	return c
}

// plan returns the reversal of an issue, or else the refund of a payment.
func (f *correctFlags) plan(
	ctx context.Context, conn *cli.Conn, number uint64,
) (*plannedCorrection, error) {
	const onlyIssues = "%s applies only to an issue of units, which receipt %d is not"

	r, err := billing.FetchReceipt(ctx, conn.Client, number)
	switch {
	case err != nil:
		return nil, err
	case r.IsIssue():
		return f.planReversal(ctx, conn, r)
	case f.amount != "":
		return nil, usage.Errorf(onlyIssues, "--amount", number)
	case f.toFund:
		return nil, usage.Errorf(onlyIssues, "--to-fund", number)
	}

	req, err := billing.PlanRefund(ctx, conn.Client, r, f.note)
	if err != nil {
		return nil, err
	}
	return describeRefund(req)
}

func (f *correctFlags) planReversal(
	ctx context.Context, conn *cli.Conn, issue *billing.VerifiedReceipt,
) (*plannedCorrection, error) {
	r, err := billing.PlanReversal(ctx, conn.Client, issue)
	if err != nil {
		return nil, err
	}

	r.ToFund = f.toFund
	if f.amount != "" {
		r.Limit, err = cli.ParseTypedAmount(f.amount)
		if err != nil {
			return nil, usage.Errorf("--amount: %w", err)
		}
	}

	what := fmt.Sprintf("%s of the %s units that receipt %d issued",
		r.Amount(), r.Issued, issue.Receipt.GetNumber())
	question := fmt.Sprintf("%s loses %s", r.From, what)
	if r.FallsShort() {
		question += "\nIt has no more free units, and the rest cannot be taken back later"
	} else if r.Amount() < r.Issued {
		question += "\nThe rest cannot be taken back later"
	}

	return &plannedCorrection{
		req:      r.Request(f.note),
		question: question,
		result:   fmt.Sprintf("%s has returned %s", r.From, what),
	}, nil
}

// describeRefund says who loses units by a refund, and how many the payer gets back.
func describeRefund(req *cerberusv1.CorrectUnitsRequest) (*plannedCorrection, error) {
	var losses strings.Builder
	back := billing.Quantity("0")
	for _, t := range req.GetTakings() {
		if err := back.Add(billing.Quantity(t.GetAmount())); err != nil {
			return nil, err
		}
		fmt.Fprintf(&losses, "%s loses %s units\n", billing.AddressText(t.GetFrom()), t.GetAmount())
	}

	payer := billing.AddressText(req.GetTo())
	return &plannedCorrection{
		req:      req,
		question: fmt.Sprintf("%s%s gets %s units back", &losses, payer, back),
		result:   fmt.Sprintf("%s has %s units back", payer, back),
	}, nil
}

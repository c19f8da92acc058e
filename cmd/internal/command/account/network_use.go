package account

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const useLong = `Use switches the cluster to a preset of payment rules:

  free       Nothing has a price. The cluster records receipts and enforces
             work budgets.
  shared     For groups that run the nodes together. Admins issue units, and
             the node that answers receives the whole price.
  market     For authors and operators. The price is paid once validators
             accept the proof, and is split among the node, the validators,
             the Brain's owner and a fund.
  community  Like market, but each Brain number needs a licence, bought by
             burning or staking units.
  vendor     For selling the answers of a sealed model. Admins issue units;
             the Brain's owner receives 90 % of a price, and the node 10 %.

--shares divides a price differently, under a preset or under the current rules.

Open questions finish under the previous rules. Once the cluster has units,
validators are trusted with them; see docs/operate/payments.md.`

func newNetworkUse(env *cli.Env) *cobra.Command {
	var dry bool
	var values []string
	var names []cobra.Completion
	for _, p := range billing.Presets() {
		names = append(names, p.Name)
	}

	c := &cobra.Command{
		Use: "use [free|shared|market|community|vendor]", Long: useLong, Args: cobra.MaximumNArgs(1),
		Short:             "Choose the payment rules and the shares of a price (admins)",
		Example:           "  cerberus network use vendor\n  cerberus network use --shares owner=70,node=30",
		ValidArgsFunction: cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp),
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if len(args) == 0 && len(values) == 0 {
			return usage.Errorf("name a preset, or give --shares; see `cerberus network use --help`")
		}

		var terms *cerberusv1.Terms
		if len(args) > 0 {
			terms, err = billing.PresetTerms(args[0])
			if err != nil {
				return err
			}
		}

		var split *billing.Split
		if len(values) > 0 {
			split, err = billing.ParseSplit(values)
			if err != nil {
				return err
			}
		}

		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			return useTerms(ctx, env, conn, terms, split, dry)
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().BoolVar(&dry, "dry-run", false, "show the changes without applying them")
	c.Flags().StringSliceVar(&values, "shares", nil,
		"`percentages` of a price for owner, node, validators and fund, which add up to 100")
	return c
}

// useTerms sets the cluster's terms. Nil terms stand for the current ones, and a nil split keeps
// their shares.
func useTerms(
	ctx context.Context, env *cli.Env, conn *cli.Conn,
	terms *cerberusv1.Terms, split *billing.Split, dry bool,
) error {
	network, err := admin.New(conn.Client).Network(ctx)
	if err != nil {
		return err
	}

	before := network.GetTerms()
	after := cmp.Or(terms, before)
	if split != nil {
		after, err = split.Apply(after)
		if err != nil {
			return err
		}
	}

	if !dry {
		if err := admin.New(conn.Client).SetNetwork(ctx, after); err != nil {
			return err
		}
	}

	conn.Progress.Done()
	return printChange(env, termsChange{
		Changed: !dry,
		From:    billing.PresetName(before),
		To:      billing.PresetName(after),
		Before:  newTermsView(before),
		After:   newTermsView(after),
	})
}

// termsChange is what `network use --json` prints.
type termsChange struct {
	// Changed is false after --dry-run.
	Changed bool      `json:"changed"`
	From    string    `json:"from"`
	To      string    `json:"to"`
	Before  termsView `json:"before"`
	After   termsView `json:"after"`
}

func printChange(env *cli.Env, c termsChange) error {
	if env.JSON {
		return env.PrintJSON(c)
	}
	if c.Before == c.After {
		return env.Printf("nothing changes: the cluster's rules are %s already\n", c.To)
	}

	t := cli.NewTable("rule", "before", "after")
	was := c.Before.rows()
	is := c.After.rows()
	for i := range is {
		if was[i] != is[i] {
			t.Row(is[i][0], was[i][1], is[i][1])
		}
	}

	if err := t.Print(env); err != nil {
		return err
	}

	lead := "From now on:"
	if !c.Changed {
		lead = "Nothing was changed. It would mean:"
	}
	return env.Printf("%s\n  %s\n", lead, strings.Join(c.After.meaning(), "\n  "))
}
